// Counts keys during a repair, and checks that they reach masters and replicas. Only reads.
// Internal to tools/analysis/repair/execute.
// ERRORS: all functions throw RepairStop if the check fails or a reply is missing.
#pragma once

#include "tools/analysis/repair/execute/plan_runner.h"

namespace slotlab::repair {

// By job id, the number of keys that the target of an active atomic migration has received.
std::map<std::string, std::uint64_t> measure_migrations(const Evidence& evidence,
                                                        Transport& transport);

// Waits until each running replica has applied all that `master` has written so far. Returns the
// total number of commands that they have rejected and of keys that they have evicted.
std::uint64_t await_replicas(const RepairEnvironment& environment, const Topology& topology,
                             Sessions& sessions, const Member& master);

// Requires each running replica of `master` to have as many keys as the master in each of `slots`.
void verify_replica_keys(const RepairEnvironment& environment, const Topology& topology,
                         const Member& master, const SlotSet& slots);

// Requires that no node was flushed since the diagnosis `start`, and that expiry or clients can
// explain a decrease from RepairResult::keys_before to keys_after.
// REQUIRES: keys_after is set, and `now` is the diagnosis that counted it.
void verify_key_total(const RepairEnvironment& environment, const Topology& start,
                      const Topology& now);

}  // namespace slotlab::repair
