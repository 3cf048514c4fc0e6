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
    is,  // the reply equals `text`
    is_not,  // a reply arrived and differs from `text`
    contains,  // the reply contains `text`
    lacks,  // a reply arrived and does not contain `text`
    begins_with,  // the reply starts with `text`, such as an error code
    failed,  // error reply, no reply, or skipped step
    succeeded,  // any reply other than an error
  };
  Test test = Test::succeeded;
  std::string text;  // empty for failed and succeeded
  bool operator==(const Condition&) const = default;
};

// The result of executing or skipping one step.
struct Answered {
  enum class How : std::uint8_t { not_at_all, error, well };
  How how = How::not_at_all;
  // Errors have no leading '-', integers are decimal, and arrays are joined with spaces.
  std::string text;
};

bool meets(const Answered& answered, const Condition& condition);

// Parses a condition such as "is not 0" or "failed". Returns nullopt on invalid syntax.
std::optional<Condition> condition_of(std::string_view text);
std::string condition_text(const Condition& condition);

}  // namespace slotlab::oper
