#include "models/operator/condition.h"

#include <algorithm>
#include <array>
#include <utility>

#include "models/protocol/slots.h"
#include "sim/base/text.h"

namespace slotlab::oper {

namespace {

using protocol::Reply;
using Test = Condition::Test;

// "is not" must precede "is", because the first match wins.
constexpr std::pair<std::string_view, Test> kKeywords[] = {
    {"is not", Test::is_not},
    {"is", Test::is},
    {"contains", Test::contains},
    {"lacks", Test::lacks},
    {"begins with", Test::begins_with},
    {"failed", Test::failed},
    {"succeeded", Test::succeeded},
    {"at least", Test::at_least},
    {"myself", Test::myself},
    {"master", Test::master},
    {"replica", Test::replica},
    {"healthy", Test::healthy},
    {"failing", Test::failing},
    {"epoch", Test::epoch},
    {"greatest-epoch", Test::greatest_epoch},
    {"knows-epoch", Test::knows_epoch},
    {"owner", Test::owner},
    {"migrating", Test::migrating},
    {"importing", Test::importing},
};

bool has_no_operand(Test test) { return test == Test::failed || test == Test::succeeded; }
bool has_text(Test test) { return test <= Test::begins_with; }
bool has_number(const Condition& condition) {
  return condition.test == Test::at_least || condition.test == Test::epoch ||
         condition.tests_slot();
}

// Removes the text up to and including `separator` from `rest`, and returns it without that.
std::string_view take_field(std::string_view& rest, char separator) {
  const std::string_view field = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(field.size() + 1, rest.size()));
  return field;
}

// The columns of a CLUSTER NODES line that conditions test.
struct ViewLine {
  std::string_view name, flags;
  std::uint64_t epoch = 0;
  std::string_view slots;  // ranges, followed by the open slots in brackets

  bool has_flag(std::string_view flag) const {
    for (std::string_view rest = flags; !rest.empty();) {
      if (take_field(rest, ',') == flag) return true;
    }
    return false;
  }

  bool owns(std::uint64_t slot) const {
    for (std::string_view rest = slots; !rest.empty() && rest.front() != '[';) {
      std::string_view range = take_field(rest, ' ');
      const auto first = read_digits<std::uint64_t>(take_field(range, '-'));
      const auto last = range.empty() ? first : read_digits<std::uint64_t>(range);
      if (first && last && *first <= slot && slot <= *last) return true;
    }
    return false;
  }

  // Returns the peer of an open slot, or "". `arrow` is "->-" or "-<-".
  std::string_view find_peer(std::uint64_t slot, const char* arrow) const {
    std::string prefix = "[";
    append_number(prefix, slot) += arrow;
    const auto start = slots.find(prefix);
    if (start == slots.npos) return {};
    std::string_view rest = slots.substr(start + prefix.size());
    return take_field(rest, ']');
  }
};

// Returns the lines with the sender's first, or none if `reply` is not a node table.
std::vector<ViewLine> parse_view(std::string_view reply) {
  std::vector<ViewLine> view;
  while (!reply.empty()) {
    std::string_view line = take_field(reply, '\n');
    std::array<std::string_view, 8> columns;
    for (std::string_view& column : columns) column = take_field(line, ' ');
    const auto epoch = read_digits<std::uint64_t>(columns[6]);
    if (!epoch) return {};
    view.push_back({columns[0], columns[2], *epoch, line});
    if (view.back().has_flag("myself")) std::swap(view.front(), view.back());
  }
  if (!view.empty() && !view.front().has_flag("myself")) return {};
  return view;
}

bool matches_slot(const std::vector<ViewLine>& view, const Condition& condition,
                  const std::string& node) {
  if (condition.test != Test::owner) {
    const char* arrow = condition.test == Test::migrating ? "->-" : "-<-";
    return view.front().find_peer(condition.number, arrow) == node;
  }
  for (const ViewLine& line : view) {
    if (line.owns(condition.number)) return line.name == node;
  }
  return node.empty();
}

bool matches_node(const std::vector<ViewLine>& view, const Condition& condition,
                  const std::string& node, const ReportedEpochs& epochs) {
  const auto line = std::ranges::find(view, std::string_view(node), &ViewLine::name);
  if (line == view.end()) return false;
  switch (condition.test) {
    case Test::myself:
      return line == view.begin();
    case Test::master:
      return line->has_flag("master");
    case Test::replica:
      return line->has_flag("slave");
    case Test::healthy:
      return !line->has_flag("fail") && !line->has_flag("fail?");
    case Test::failing:
      return line->has_flag("fail") || line->has_flag("fail?");
    case Test::epoch:
      return line->epoch == condition.number;
    case Test::greatest_epoch:
      return std::ranges::none_of(view, [&](const ViewLine& other) {
        return other.name != node && other.has_flag("master") && other.epoch >= line->epoch;
      });
    default:
      return epochs.contains(node) && line->epoch >= epochs.at(node);
  }
}

bool matches_view(std::string_view reply, const Condition& condition,
                  const ReportedEpochs& epochs) {
  const std::vector<ViewLine> view = parse_view(reply);
  return !view.empty() && std::ranges::any_of(condition.nodes, [&](const std::string& node) {
    return condition.tests_slot() ? matches_slot(view, condition, node)
                                  : matches_node(view, condition, node, epochs);
  });
}

std::optional<Condition> parse_operands(Test test, std::string_view rest) {
  if (has_text(test)) return Condition{.test = test, .text = std::string(rest)};
  Condition condition{.test = test};
  if (has_number(condition)) {
    const auto number = read_number<std::uint64_t>(take_field(rest, ' '));
    if (!number || (condition.tests_slot() && *number >= protocol::kSlots)) return std::nullopt;
    condition.number = *number;
  }
  const std::vector<std::string_view> tokens = split_whitespace(rest);
  if (condition.tests_view() ? tokens.size() % 2 == 0 : !tokens.empty()) return std::nullopt;
  for (std::size_t i = 0; i < tokens.size(); i += 2) {
    if (i > 0 && tokens[i - 1] != "or") return std::nullopt;
    condition.nodes.emplace_back(condition.tests_slot() && tokens[i] == "none" ? "" : tokens[i]);
  }
  return condition;
}

}  // namespace

std::string flatten_reply(const Reply& reply) {
  switch (reply.type) {
    case Reply::Type::integer:
      return std::to_string(reply.number);
    case Reply::Type::nil:
      return "nil";
    case Reply::Type::array: {
      std::string out;
      for (const Reply& item : reply.items) out += (out.empty() ? "" : " ") + flatten_reply(item);
      return out;
    }
    case Reply::Type::status:
    case Reply::Type::error:
    case Reply::Type::bulk:
      return reply.text;
  }
  return {};
}

void record_reported_epoch(std::string_view reply, ReportedEpochs& epochs) {
  const std::vector<ViewLine> view = parse_view(reply);
  if (!view.empty()) epochs[std::string(view.front().name)] = view.front().epoch;
}

bool matches(const StepResult& result, const Condition& condition, const ReportedEpochs& epochs) {
  const bool has_reply = result.status != StepResult::Status::no_reply;
  switch (condition.test) {
    case Test::is:
      return has_reply && result.text == condition.text;
    case Test::is_not:
      return has_reply && result.text != condition.text;
    case Test::contains:
      return has_reply && result.text.find(condition.text) != std::string::npos;
    case Test::lacks:
      return has_reply && result.text.find(condition.text) == std::string::npos;
    case Test::begins_with:
      return has_reply && result.text.starts_with(condition.text);
    case Test::failed:
      return result.status != StepResult::Status::ok;
    case Test::succeeded:
      return result.status == StepResult::Status::ok;
    case Test::at_least:
      return read_digits<std::uint64_t>(result.text) >= condition.number;
    default:
      return matches_view(result.text, condition, epochs);
  }
}

std::optional<Condition> parse_condition(std::string_view text) {
  for (const auto& [keyword, test] : kKeywords) {
    if (!text.starts_with(keyword)) continue;
    const std::string_view rest = text.substr(keyword.size());
    if (has_no_operand(test)) {
      if (rest.empty()) return Condition{.test = test};
    } else if (rest.size() > 1 && rest.front() == ' ') {
      return parse_operands(test, rest.substr(1));
    }
  }
  return std::nullopt;
}

std::string format_condition(const Condition& condition) {
  std::vector<std::string> tokens;
  for (const auto& [keyword, test] : kKeywords) {
    if (test == condition.test) tokens.emplace_back(keyword);
  }
  if (has_text(condition.test)) tokens.push_back(condition.text);
  if (has_number(condition)) tokens.push_back(std::to_string(condition.number));
  for (const std::string& node : condition.nodes) {
    if (&node != &condition.nodes.front()) tokens.emplace_back("or");
    tokens.push_back(node.empty() ? "none" : node);
  }
  return join_with_spaces(tokens);
}

}  // namespace slotlab::oper
