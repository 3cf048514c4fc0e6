// Generates random scripts for differential testing: a small cluster and a sequence of commands,
// kills and pauses. A script is a transcript without replies. Live servers supply the replies, and
// simulated nodes are compared with them. random_script.cc lists the cases that are excluded
// because real servers handle them nondeterministically.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "models/analysis/conformance/json.h"

namespace slotlab::conformance {

struct ScriptOptions {
  std::uint64_t seed = 1;
  std::size_t steps = 30;  // commands and faults, 1 to 10000; waits are not counted
};

// Returns a transcript as JSON, with dummy replies ("nil") and views ("down").
Json generate_script(const ScriptOptions& options);

// Formats a script as a transcript file, with one node, step or view per line.
std::string format_script(const Json& script);

}  // namespace slotlab::conformance
