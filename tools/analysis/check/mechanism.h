// Names the server rules that turned the events of a run into its outcome. Internal to
// tools/analysis/check.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/check/run_history.h"

namespace slotlab {

// Returns clauses such as "SETSLOT NODE makes A give up slot 7", in the order of
// their events. Each states a change of role, epoch, owner or keys in `history`. May be empty.
// REQUIRES: the run violates `property`.
std::vector<std::string> describe_mechanism(const RunHistory& history,
                                            const sim::Property& property);

}  // namespace slotlab
