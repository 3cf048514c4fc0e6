#include "tools/cluster/steps/step_text.h"

#include <fmt/format.h>

#include "models/protocol/node_names.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::steps {
namespace {

// Splits "to A.old!" into "to", " ", "A.old" and "!". A.old names A before it got a new ID.
std::vector<std::string> split_into_tokens(const oper::Binding& binding, std::string text) {
  std::vector<std::string> tokens;
  while (!text.empty()) {
    std::string word(text.begin(), std::ranges::find_if_not(text, is_name_character));
    if (binding.nodes.by_name(word) != protocol::kNoNode && text.starts_with(word + ".old"))
      word += ".old";
    tokens.push_back(word.empty() ? text.substr(0, 1) : word);
    text.erase(0, tokens.back().size());
  }
  return tokens;
}

// Whether the line of `node` in `view`, a reply to CLUSTER NODES, shows why the condition failed.
// For "owner 7 A", that is the line of the actual owner. Only the `myself` line has open slots.
bool is_relevant_node(const std::string& node, const std::string& view, oper::Condition condition) {
  if (!condition.tests_slot()) return contains(condition.nodes, node);
  if (condition.test != oper::Condition::Test::owner)
    condition.test = oper::Condition::Test::myself;
  condition.nodes = {node};  // now it asks: is `node` the owner, or the `myself` line?
  return oper::matches({oper::StepResult::Status::ok, view}, condition);
}

std::string select_view_lines(const std::string& text, const oper::Condition& condition) {
  std::string lines;
  for (const std::string_view line : split(text, '\n')) {
    const std::string name(line.substr(0, line.find(' ')));
    if (name.empty() || !is_relevant_node(name, text, condition)) continue;
    lines += (lines.empty() ? "" : "; ") + std::string(line);
  }
  return lines;
}

// Returns the position of the longest part of `pattern` that occurs in `text`, or npos.
std::size_t find_similar_text(std::string_view text, std::string_view pattern) {
  constexpr std::size_t kMinLength = 4, kMaxLength = 64, kMaxTextBytes = 1 << 16;
  if (const std::size_t position = text.find(pattern); position != text.npos) return position;
  const std::size_t tail_start = text.size() > kMaxTextBytes ? text.size() - kMaxTextBytes : 0;
  pattern = pattern.substr(0, kMaxLength);  // this and `tail_start` bound the cost of the loops
  for (std::size_t length = pattern.size(); length >= kMinLength; --length) {
    for (std::size_t start = 0; start + length <= pattern.size(); ++start) {
      const std::size_t position = text.find(pattern.substr(start, length), tail_start);
      if (position != text.npos) return position;
    }
  }
  return text.npos;
}

}  // namespace

std::string expand_placeholders(const oper::Binding& binding, std::string text) {
  if (text.find('<') == std::string::npos) return text;
  for (const auto& [placeholder, value] :
       protocol::list_node_placeholders(binding.nodes.identities))
    replace_all(text, "<" + placeholder + ">", value);
  return text;
}

bool lacks_old_id(const oper::Binding& binding, const std::string& text) {
  return std::ranges::any_of(split_into_tokens(binding, text), [&](const std::string& token) {
    return token.ends_with(".old") && binding.nodes.by_name(token) == protocol::kNoNode;
  });
}

std::vector<std::string> list_patterns(const oper::Binding& binding, const std::string& text) {
  constexpr std::size_t kMaxPatterns = 256;  // beyond this, a name expands only to its ID
  const std::string literal = expand_placeholders(binding, text);
  const protocol::Directory& nodes = binding.nodes;
  std::vector<std::string> patterns = {""};
  for (const std::string& token : split_into_tokens(binding, literal)) {
    const protocol::NodeId node = nodes.by_name(token);
    const bool is_name = node != protocol::kNoNode;
    std::vector<std::string> forms = {is_name ? nodes[node].id : token};
    const bool is_whole_text = token == literal;  // `contains B` asks for the node, not its address
    if (is_name && !is_whole_text && patterns.size() < kMaxPatterns) {
      forms.push_back(fmt::format("{}:{}", nodes[node].ip, nodes[node].port));
      forms.push_back(fmt::format("{} {}", nodes[node].ip, nodes[node].port));
    }
    for (const std::string& prefix : std::exchange(patterns, {})) {
      for (const std::string& form : forms) patterns.push_back(prefix + form);
    }
  }
  patterns.push_back(literal);  // "B" may also be plain text, such as the value of a key
  return patterns;
}

oper::Condition use_node_names(const oper::Binding& binding, oper::Condition condition) {
  const std::string expanded = expand_placeholders(binding, condition.text);
  condition.text = binding.replace_ids_with_names(expanded);
  return condition;
}

std::optional<std::string> find_excerpt(const std::string& text, const oper::Condition& condition) {
  constexpr std::size_t kContextBytes = 60;
  if (condition.tests_view()) {  // `text` is a reply to CLUSTER NODES
    const std::string lines = select_view_lines(text, condition);
    return lines.empty() ? std::nullopt : std::optional(lines);
  }
  const std::size_t position = find_similar_text(text, condition.text);
  if (position == text.npos || condition.text.empty()) return std::nullopt;
  const std::size_t previous_newline = text.substr(0, position).rfind('\n');
  const std::size_t line_start = previous_newline == text.npos ? 0 : previous_newline + 1;
  const std::string up_to_line_end = text.substr(0, text.find_first_of("\r\n", position));
  if (position - line_start <= kContextBytes) return up_to_line_end.substr(line_start);
  return "..." + up_to_line_end.substr(position - kContextBytes);
}

bool contains_any(const std::string& text, const std::vector<std::string>& parts) {
  return std::ranges::any_of(parts, [&](const auto& part) { return text.find(part) != text.npos; });
}

TimedStepResult fail_assertion(const std::string& step_name, const std::string& assertion,
                               const std::string& outcome) {
  return {.error = "its assertion failed",
          .violation = {{.property = properties::kScriptAssertion,
                         .kind = properties::Violation::Kind::failed_assertion,
                         .values = {step_name, assertion, outcome}}}};
}

ResultHandler join_results(std::size_t count, ResultHandler end) {
  const auto parts = std::make_shared<std::vector<TimedStepResult>>();
  return [=](const TimedStepResult& result) {
    parts->push_back(result);
    if (parts->size() < count) return;
    const TimedStepResult* const failed =
        find_first_if(*parts, [](auto& p) { return !p.error.empty(); });
    TimedStepResult joined = failed ? *failed : parts->front();
    for (TimedStepResult& part : *parts) {
      if (!joined.violation) joined.violation = part.violation;
      joined.achieved.merge(part.achieved);
      joined.replies.merge(part.replies);
    }
    end(joined);
  };
}

}  // namespace slotlab::steps
