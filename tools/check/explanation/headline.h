// States the outcome of a violating run in one clause.
#pragma once

#include <string>

#include "tools/check/explanation/run_history.h"

namespace slotlab {

// For example "slot 7 has no owner". It gives no reasons, as the cause follows it.
std::string make_headline(const RunHistory& history, Classifier& classifier,
                          const sim::Property& property);

// Whether the outcome of `run` is a procedure that does not terminate.
bool is_hang(const Classification& run, const std::string& property);

}  // namespace slotlab
