#include "models/operator/condition.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "models/protocol/directory.h"
#include "models/protocol/nodes_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::oper {

namespace {

using protocol::Reply;
using SlotKind = protocol::SlotColumn::Kind;
using Test = Condition::Test;
using Keyword = std::pair<std::string_view, Test>;

// "is not" must precede "is", because the first match wins.
constexpr Keyword kKeywords[] = {
    {"is not", Test::is_not},
    {"is", Test::is},
    {"contains", Test::contains},
    {"lacks", Test::lacks},
    {"begins with", Test::begins_with},
    {"failed", Test::failed},
    {"succeeded", Test::succeeded},
    {"at least", Test::at_least},
    {"migration", Test::migration},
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
bool has_slot(const Condition& condition) {
  return condition.test == Test::migration || condition.tests_slot();
}
bool has_number(const Condition& condition) {
  return condition.test == Test::at_least || condition.test == Test::epoch || has_slot(condition);
}

// SOURCE: CLUSTER GETSLOTMIGRATIONS of Valkey 9.1.0, and CLUSTER MIGRATION STATUS of Redis 8.8.0.
constexpr std::array kValkeyStates = {"success", "failed", "cancelled"};
constexpr std::array kRedisStates = {"completed", "failed", "canceled"};

bool is_final_state(std::string_view state) {
  return contains(kValkeyStates, state) || contains(kRedisStates, state);
}

// Returns the reply from the state of the first, and so the newest, migration of the slot on.
// Returns "" if there is none.
std::string_view find_migration(std::string_view reply, std::uint64_t slot) {
  bool is_in_ranges = false, is_listed = false, is_state = false;
  for (const std::string_view word : split_whitespace(reply)) {
    if (is_state) return reply.substr(static_cast<std::size_t>(word.data() - reply.data()));
    const auto range = is_in_ranges ? protocol::parse_slot_range(word) : std::nullopt;
    is_listed = is_listed || (range && range->first <= slot && slot <= range->last);
    is_in_ranges = range || word == "slots" || word == "slot_ranges";
    is_state = is_listed && word == "state";
  }
  return "";
}

std::string_view find_migration_state(std::string_view reply, std::uint64_t slot) {
  const std::string_view rest = find_migration(reply, slot), state = rest.substr(0, rest.find(' '));
  return state.empty() || is_final_state(state) ? state : "running";
}

// Returns "state failed", and the error if there is one.
std::string excerpt_migration(std::string_view reply, std::uint64_t slot) {
  const std::vector<std::string_view> words = split_whitespace(find_migration(reply, slot));
  if (words.empty()) return "no migration of slot " + std::to_string(slot);
  std::string text = "state " + std::string(words[0]);
  // The fields are "state S message M cow_size" on Valkey, and "state S last_error M retries".
  for (std::size_t i = 2; i < words.size() && words[i] != "cow_size" && words[i] != "retries"; ++i)
    text.append(i == 2 ? ": " : " ").append(words[i]);
  return text;
}

// Removes the text up to and including `separator` from `rest`, and returns it without that.
std::string_view take_field(std::string_view& rest, char separator) {
  const std::string_view field = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(field.size() + 1, rest.size()));
  return field;
}

// A line of CLUSTER NODES, in which `id` is a name.
struct ViewLine : protocol::NodeColumns {
  std::uint64_t config_epoch = 0;

  std::optional<protocol::SlotColumn> find_slot(std::uint64_t slot, SlotKind kind) const {
    for (std::string_view rest = slots; !rest.empty();) {
      const auto column = protocol::parse_slot_column(protocol::take_column(rest));
      if (column && column->kind == kind && column->contains(slot)) return column;
    }
    return std::nullopt;
  }
};

// Returns the lines with the sender's first, or none if `reply` is not a node table.
std::vector<ViewLine> parse_view(std::string_view reply) {
  std::vector<ViewLine> view;
  while (!reply.empty()) {
    const protocol::NodeColumns columns = protocol::split_node_line(take_field(reply, '\n'));
    const auto epoch = read_digits<std::uint64_t>(columns.epoch);
    if (!epoch) return {};
    view.push_back({columns, *epoch});
    if (view.back().has_flag("myself")) std::swap(view.front(), view.back());
  }
  if (!view.empty() && !view.front().has_flag("myself")) return {};
  return view;
}

bool matches_slot(const std::vector<ViewLine>& view, const Condition& condition,
                  const std::string& node) {
  if (condition.test != Test::owner) {
    const SlotKind kind =
        condition.test == Test::migrating ? SlotKind::migrating : SlotKind::importing;
    const auto open = view.front().find_slot(condition.number, kind);
    return open ? open->peer == node : node.empty();
  }
  for (const ViewLine& line : view) {
    if (line.find_slot(condition.number, SlotKind::owned)) return line.id == node;
  }
  return node.empty();
}

bool matches_node(const std::vector<ViewLine>& view, const Condition& condition,
                  const std::string& node, const ReportedEpochs& epochs) {
  const ViewLine* const line = find_by(view, &ViewLine::id, node);
  if (line == nullptr) return false;
  switch (condition.test) {
    case Test::myself:
      return line == &view.front();
    case Test::master:
      return line->has_flag("master");
    case Test::replica:
      return line->has_flag("slave");
    case Test::healthy:
      return !line->has_flag("fail") && !line->has_flag("fail?");
    case Test::failing:
      return line->has_flag("fail") || line->has_flag("fail?");
    case Test::epoch:
      return line->config_epoch == condition.number;
    case Test::greatest_epoch:
      sim::InputWatch::note_read(protocol::kLowerEpochOrder);
      return std::ranges::none_of(view, [&](const ViewLine& other) {
        return other.id != node && other.has_flag("master") &&
               other.config_epoch >= line->config_epoch;
      });
    default:
      sim::InputWatch::note_read(protocol::kLowerEpochOrder);
      return epochs.contains(node) && line->config_epoch >= epochs.at(node);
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

// Returns the lines of the nodes that the condition names, or of the slot's owner and the sender.
std::string excerpt_view(std::string_view reply, const Condition& condition) {
  const std::vector<ViewLine> view = parse_view(reply);
  std::vector<std::string> lines;
  for (const ViewLine& line : view) {
    const bool is_tested = condition.test == Test::owner
                               ? line.find_slot(condition.number, SlotKind::owned).has_value()
                           : condition.tests_slot() ? &line == &view.front()
                                                    : contains(condition.nodes, line.id);
    if (!is_tested) continue;
    lines.push_back(fmt::format("{} {}, config epoch {}{}{}", line.id, line.flags, line.epoch,
                                line.slots.empty() ? "" : ", slots ", line.slots));
  }
  if (!lines.empty()) return join(lines, "; ");
  return condition.tests_slot() ? "no owner of slot " + std::to_string(condition.number)
                                : "no line for " + join(condition.nodes, " or ");
}

// Of a reply with lines such as "cluster_state:fail", returns that with the field of `wanted`.
std::string excerpt_text(std::string_view reply, std::string_view wanted) {
  const std::size_t colon = wanted.find(':');
  const std::size_t at =
      colon == wanted.npos ? reply.npos : reply.find(wanted.substr(0, colon + 1));
  if (at != reply.npos) reply = reply.substr(at, reply.find_first_of("\r\n", at) - at);
  const std::vector<std::string_view> words = split_whitespace(reply);
  return join_with_spaces({words.begin(), words.end()});
}

// The opening and the closing mark. A word processor or a wiki makes the last two.
using Quotes = std::pair<std::string_view, std::string_view>;
constexpr Quotes kQuotes[] = {{"\"", "\""}, {"'", "'"}, {"\u201c", "\u201d"}, {"\u2018", "\u2019"}};

const Quotes* find_opening_quote(std::string_view text) {
  return find_first_if(kQuotes, [&](const Quotes& each) { return text.starts_with(each.first); });
}

// A text that starts with a quote must end at the first that closes it.
std::optional<Condition> parse_text_operand(Test test, std::string_view text) {
  if (const Quotes* const quotes = find_opening_quote(text)) {
    text.remove_prefix(quotes->first.size());
    const std::size_t end = text.find(quotes->second);
    if (end == text.npos || end + quotes->second.size() != text.size()) return std::nullopt;
    text = text.substr(0, end);
  }
  return Condition{.test = test, .text = std::string(text)};
}

std::string format_text_operand(const std::string& text) {
  if (!text.empty() && !find_opening_quote(text)) return text;
  const Quotes* const quotes = find_first_if(
      kQuotes, [&](const Quotes& each) { return text.find(each.second) == text.npos; });
  return quotes ? fmt::format("{}{}{}", quotes->first, text, quotes->second) : text;
}

std::optional<Condition> parse_operands(Test test, std::string_view rest) {
  if (has_text(test)) return parse_text_operand(test, rest);
  Condition condition{.test = test};
  if (has_number(condition)) {
    const auto number = read_number<std::uint64_t>(take_field(rest, ' '));
    if (!number || (has_slot(condition) && *number >= protocol::kSlots)) return std::nullopt;
    condition.number = *number;
  }
  const std::vector<std::string_view> tokens = split_whitespace(rest);
  const bool has_list = condition.tests_view() || test == Test::migration;
  if (has_list ? tokens.size() % 2 == 0 : !tokens.empty()) return std::nullopt;
  for (std::size_t i = 0; i < tokens.size(); i += 2) {
    if (i > 0 && tokens[i - 1] != "or") return std::nullopt;
    if (test == Test::migration) {
      if (tokens[i] != "running" && !is_final_state(tokens[i])) return std::nullopt;
      condition.text.append(i > 0 ? " or " : "").append(tokens[i]);
    } else {
      condition.nodes.emplace_back(condition.tests_slot() && tokens[i] == "none" ? "" : tokens[i]);
    }
  }
  return condition;
}

}  // namespace

std::string flatten_reply(const Reply& reply) {
  if (reply.type == Reply::Type::integer) return std::to_string(reply.number);
  if (reply.type == Reply::Type::nil) return "nil";
  if (reply.type != Reply::Type::array) return reply.text;
  std::string out;
  for (const Reply& item : reply.items) out += (out.empty() ? "" : " ") + flatten_reply(item);
  return out;
}

void record_reported_epoch(std::string_view reply, ReportedEpochs& epochs) {
  const std::vector<ViewLine> view = parse_view(reply);
  if (!view.empty()) epochs[std::string(view.front().id)] = view.front().config_epoch;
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
    case Test::migration:
      return contains(split_whitespace(condition.text),
                      find_migration_state(result.text, condition.number));
    default:
      return matches_view(result.text, condition, epochs);
  }
}

std::string excerpt_reply(std::string_view reply, const Condition& condition) {
  constexpr std::size_t kMaxLength = 160;
  const std::string text = condition.test == Test::migration
                               ? excerpt_migration(reply, condition.number)
                           : condition.tests_view() ? excerpt_view(reply, condition)
                                                    : excerpt_text(reply, condition.text);
  return text.size() > kMaxLength ? text.substr(0, kMaxLength) + "..." : text;
}

std::vector<std::string> list_final_states(std::string_view command) {
  const std::string text = to_upper(command);
  if (text.starts_with("CLUSTER GETSLOTMIGRATIONS"))
    return {kValkeyStates.begin(), kValkeyStates.end()};
  if (text.starts_with("CLUSTER MIGRATION STATUS"))
    return {kRedisStates.begin(), kRedisStates.end()};
  return {};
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
  const auto* keyword = find_by(kKeywords, &Keyword::second, condition.test);
  std::vector<std::string> tokens = {std::string(keyword->first)};
  if (has_number(condition)) tokens.push_back(std::to_string(condition.number));
  if (has_text(condition.test) || condition.test == Test::migration) {
    tokens.push_back(format_text_operand(condition.text));
  }
  for (const std::string& node : condition.nodes) {
    if (&node != &condition.nodes.front()) tokens.emplace_back("or");
    tokens.push_back(node.empty() ? "none" : node);
  }
  return join_with_spaces(tokens);
}

}  // namespace slotlab::oper
