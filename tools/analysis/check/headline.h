// States the outcome of a violating run in one clause.
#pragma once

#include <string>

#include "tools/analysis/check/run_history.h"

namespace slotlab {

// Returns the violation that states the outcome of `run` to a user: the one that lasts, or else the
// first. REQUIRES: `run` is a result of `classifier`, and violates `property`.
properties::Violation select_outcome(Classifier& classifier, const sim::Property& property,
                                     const Classification& run);
// Formats a result of select_outcome(), with the fact that makes a loss documented: "the key k is
// lost: B crashed and does not persist k".
std::string format_headline(const properties::Violation& outcome);

// Like format_headline(), but leaves all reasons to the cause that follows it.
std::string make_headline(const RunHistory& history, Classifier& classifier,
                          const sim::Property& property);

// Whether the outcome of `run` is a procedure that does not terminate.
bool is_hang(const Classification& run, const sim::Property& property);

}  // namespace slotlab
