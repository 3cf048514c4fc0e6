// The changes of a model run that no view shows: misplaced keys, and the replies to clients and
// operators. "The slot" and "the key" are run.slot() and run.key(), those of the violation.
#pragma once

#include "tools/analysis/cause/model_history.h"

namespace slotlab::cause {

using Changes = std::vector<Change>;

Changes list_leftovers(const RunHistory& run);  // Masters start with keys in the slot of another.
// These look at one event. Each of the first two returns at most one change.
Changes list_disputed_writes(const RunHistory& run, const RunFocus::Write& write);
Changes list_migrate_faults(const RunHistory& run, std::size_t position, std::size_t receiver);
Changes list_redirections(const RunHistory& run, std::size_t position);
// These look at the last position that can belong to the cause.
Changes list_missed_values(const RunHistory& run, const RunFocus& focus);
Changes list_blocked_migrates(const RunHistory& run, std::size_t end);
Changes list_refusals(const RunHistory& run,
                      std::size_t end);  // errors that have ended a procedure

bool is_replication(const RunHistory& run, std::size_t position);  // It delivers on that stream.

}  // namespace slotlab::cause
