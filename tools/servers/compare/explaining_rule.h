// A rule is a known behaviour that only some releases have. If the two sides differ in one, the
// report can name it instead of describing a mismatch. The model decides which rule that is: it
// executes the run with and without each of them.
#pragma once

#include <optional>

#include "tools/servers/compare/compare.h"

namespace slotlab::compare {

// Returns the rule that explains a primary mismatch, among those that only one side has.
// `seed` is that of the run.
std::optional<protocol::Rule> find_explaining_rule(const Comparison& sides, const TestCase& run,
                                                   std::uint64_t seed, const Mismatch& mismatch);

}  // namespace slotlab::compare
