// States the outcome of a violating run in one clause. Internal to tools/analysis/check.
#pragma once

#include <string>

#include "tools/analysis/check/run_history.h"

namespace slotlab {

// For example "the key k is lost: B crashed and does not persist k". Includes the fact that makes a
// loss documented. REQUIRES: `run` is a result of `classifier`, and violates `property`.
std::string describe_outcome(Classifier& classifier, const sim::Property& property,
                             const Classification& run);

// Like describe_outcome(), but leaves all reasons to the cause that follows it.
std::string make_headline(const RunHistory& history, Classifier& classifier,
                          const sim::Property& property);

// Whether the outcome of `run` is a procedure that does not terminate.
bool is_hang(const Classification& run, const sim::Property& property);

}  // namespace slotlab
