// Counts keys during a repair, and checks that they reach masters and replicas. Only reads.
// Internal to this directory.
// ERRORS: all functions throw RepairStop if the check fails or a reply is missing.
#pragma once

#include "tools/analysis/repair/plan_runner.h"

namespace slotlab::repair {

// Returns the keys of `slots` on all masters, or nullopt if a running master was not counted.
std::optional<std::uint64_t> count_keys(const Topology& topology, const SlotSet& slots);

// Waits until each running replica has applied all that `master` has written so far. Returns the
// total number of commands that they have rejected and of keys that they have evicted.
std::uint64_t await_replicas(const RepairEnvironment& environment, Sessions& sessions,
                             const Member& master);

// Requires the running replicas of each owner to have as many keys as it in each repaired slot.
// `start` and `now` are the first and the last diagnosis; `receivers` were sent keys, by id.
void verify_replicas(const RepairEnvironment& environment, const Topology& start,
                     const Topology& now, const Names& receivers);

// If the repaired slots had 100 keys and now have 90, requires an explanation for the other 10:
// deleted duplicates, expiry, eviction or a client's command for each. A flushed node always fails.
// REQUIRES: RepairResult::keys_after is set, from `now`.
void verify_key_total(const RepairEnvironment& environment, const Topology& start,
                      const Topology& now, const Names& receivers);

}  // namespace slotlab::repair
