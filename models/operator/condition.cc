#include "models/operator/condition.h"

#include <utility>

namespace slotlab::oper {

namespace {

using Test = Condition::Test;

// "is not" must precede "is", because the first match wins.
constexpr std::pair<std::string_view, Test> kKeywords[] = {
    {"is not", Test::is_not},           {"is", Test::is},
    {"contains", Test::contains},       {"lacks", Test::lacks},
    {"begins with", Test::begins_with}, {"failed", Test::failed},
    {"succeeded", Test::succeeded},
};

bool has_no_operand(Test test) { return test == Test::failed || test == Test::succeeded; }

}  // namespace

bool matches(const StepResult& result, const Condition& condition) {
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
  }
  return false;
}

std::optional<Condition> parse_condition(std::string_view text) {
  for (const auto& [keyword, test] : kKeywords) {
    if (!text.starts_with(keyword)) continue;
    const std::string_view rest = text.substr(keyword.size());
    if (has_no_operand(test)) {
      if (rest.empty()) return Condition{.test = test, .text = {}};
    } else if (rest.size() > 1 && rest.front() == ' ') {
      return Condition{.test = test, .text = std::string(rest.substr(1))};
    }
  }
  return std::nullopt;
}

std::string format_condition(const Condition& condition) {
  for (const auto& [keyword, test] : kKeywords) {
    if (test != condition.test) continue;
    return has_no_operand(test) ? std::string(keyword)
                                : std::string(keyword) + " " + condition.text;
  }
  return {};
}

}  // namespace slotlab::oper
