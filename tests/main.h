// What all test programs share. They run in the root of the source tree, so tests name files by
// relative paths. Each test file has a namespace of its own name, because the files of a program
// are compiled as one unit.
//
// Environment variables:
//   SLOTLAB_SEED   the seed of the generated cases (default: random)
//   SLOTLAB_CASES  the number of cases per property (default: 100)
#pragma once

#include <string>

namespace slotlab {

// Returns the absolute path of the program built from tests/sim/process/test_guest.cc.
std::string test_guest_path();

}  // namespace slotlab
