// Turns the explanations of the properties into the words of an operator. Internal to
// tools/analysis/check.
#pragma once

#include <string>

#include "tools/analysis/check/run_history.h"

namespace slotlab {

// For example "a client reads an outdated value of the key k" for "GET k by c returned v0, expected
// v1". Returns any text that it does not know unchanged.
std::string reword_problem(const std::string& text);

// For example "MIGRATE on A blocks until it times out". Empty unless the outcome of the run is a
// procedure that does not terminate.
std::string describe_hang(const RunHistory& history);

}  // namespace slotlab
