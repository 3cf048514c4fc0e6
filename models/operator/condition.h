// Conditions on the reply to a step. An operator uses them to poll (Step::until) and to skip steps
// (Step::only_if). A condition is evaluated on the text of one reply, with node ids replaced by
// names. It has no access to node state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace slotlab::oper {

struct Condition {
  enum class Test : std::uint8_t {
    is,           // the reply equals `text`
    is_not,       // a reply arrived and differs from `text`
    contains,     // the reply contains `text`
    lacks,        // a reply arrived and does not contain `text`
    begins_with,  // the reply starts with `text`, such as an error code
    failed,       // error reply, no reply, or skipped step
    succeeded,    // any reply other than an error
  };
  Test test = Test::succeeded;
  std::string text;  // empty for failed and succeeded
  bool operator==(const Condition&) const = default;
};

// The result of executing or skipping one step.
struct StepResult {
  enum class Status : std::uint8_t { no_reply, error, ok };
  Status status = Status::no_reply;
  // Errors have no leading '-', integers are decimal, and arrays are joined with spaces.
  std::string text;
};

bool matches(const StepResult& result, const Condition& condition);

// Parses a condition such as "is not 0" or "failed". Returns nullopt on invalid syntax.
std::optional<Condition> parse_condition(std::string_view text);
std::string format_condition(const Condition& condition);

}  // namespace slotlab::oper
