// A value with its position in an input file, for error messages.
#pragma once

#include "sim/base/input_error.h"

namespace slotlab {

template <class T>
struct Sourced {
  T value{};
  Position at = {};  // line 0 if the value does not come from a file
  // Ignores the position.
  bool operator==(const Sourced& other) const { return value == other.value; }
};

}  // namespace slotlab
