// Assertions that are enabled in every build. They detect bugs in Slotlab only: no scenario file,
// trace or flag may trigger one. A failed assertion throws InternalError, which tests can catch and
// the program maps to exit status 70.
#pragma once

#include <stdexcept>
#include <string>

namespace slotlab::sim {

// Indicates a bug in Slotlab. what() gives the source location and the failed condition.
class InternalError : public std::logic_error {
  using std::logic_error::logic_error;
};

[[noreturn]] void fail_assert(const char* file, int line, const char* condition,
                              const std::string& detail = {});

}  // namespace slotlab::sim

// Asserts `condition`. An optional second argument (a std::string) is added to the message.
#define SIM_ASSERT(condition, ...) \
  (static_cast<bool>(condition)    \
       ? static_cast<void>(0)      \
       : ::slotlab::sim::fail_assert(__FILE__, __LINE__, #condition __VA_OPT__(, ) __VA_ARGS__))
