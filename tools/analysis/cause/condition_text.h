// Phrases for the conditions under which a violation occurs. They are written for a reader who
// knows neither the scenario nor the numbers of its steps. A `position` counts the events of the
// run, and `op` is the index of an operator. The names of nodes are marked by mention(), so that
// introduce_nodes() can add their roles. history.slot() is the slot that the violation concerns.
#pragma once

#include <cstddef>
#include <string>

#include "models/protocol/rules.h"
#include "tools/analysis/cause/prompt_replay.h"
#include "tools/analysis/cause/run_history.h"

namespace slotlab {

// Migrations, in migration_text.cc.

// Whether the event sends CLUSTER MIGRATESLOTS (Valkey) or CLUSTER MIGRATION IMPORT (Redis).
bool starts_atomic_migration(const RunHistory& history, std::size_t position);

bool has_migration(const RunHistory& history);  // whether history.slot() migrates
// For example "in a migration from A to B, ", or "" if history.slot() does not migrate.
std::string describe_setting(const RunHistory& history);

// For example "slot 8 moves from C to A at the same time". Empty unless the operator `first_op` or
// `second_op` starts a migration other than the one that describe_setting() names.
std::string describe_other_migration(const RunHistory& history, std::size_t first_op,
                                     std::size_t second_op);

// Removes the marks from `text`. The first mention of each node gets its initial role, as in "B's
// replica B1" or "the third master C", except for the source and destination of the migration.
std::string introduce_nodes(const RunHistory& history, const std::string& text);

// Commands and the setup, in condition_text.cc.

// For example "A1 runs CLUSTER FAILOVER". REQUIRES: an operator sends `command` at `position`.
std::string describe_command(const RunHistory& history, std::size_t position,
                             const std::string& command);

// For example "step 4 (SETSLOT NODE on B)". REQUIRES: `op` is unfinished at `position`.
std::string describe_next_step(const RunHistory& history, std::size_t position, std::size_t op);

// For example " after step 4 (SETSLOT NODE on B)". Empty unless there is exactly one
// operator. REQUIRES: position > 0.
std::string describe_timing(const RunHistory& history, std::size_t position);

// Names `rule` as the cause, for a server that was modified to have it (`is_enabled`) or lack it.
std::string describe_rule(protocol::Rule rule, bool is_enabled);

// For example "A runs redis-7.2.11". Empty if no node has a dialect of its own.
std::string describe_versions(const RunHistory& history);

// For example "C starts with a wrong view in which B, not A, owns slot 7".
std::string describe_initial_views(const RunHistory& history);

// Faults and delays, in fault_text.cc.

// For example "B crashes permanently". REQUIRES: the event injects a fault.
std::string describe_fault(const RunHistory& history, std::size_t position);

// For example "gossip from B is delayed". REQUIRES: `delays` is not empty.
std::string summarize_delays(const RunHistory& history, const std::vector<Delay>& delays);

// The last two phrases have no marks.
// For example "gossip from B to A and C, until B crashes"; one for each kind of delay and sender.
std::vector<std::string> describe_delays(const RunHistory& history,
                                         const std::vector<Delay>& delays);

// For example "B takes slot 7 (step 4)".
std::string describe_event(const RunHistory& history, std::size_t position);

}  // namespace slotlab
