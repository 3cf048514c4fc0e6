// Counts keys during a repair, and checks that they reach masters and replicas. Only reads.
// Internal to tools/analysis/repair/execute.
// ERRORS: all functions throw RepairStop if the check fails or a reply is missing.
#pragma once

#include "tools/analysis/repair/execute/plan_runner.h"

namespace slotlab::repair {

// Returns the keys of `slots` on all masters, or nullopt if a running master was not counted.
std::optional<std::uint64_t> count_keys(const Topology& topology, const SlotSet& slots);

// By job id, the number of keys that the target of an active atomic migration has received.
std::map<std::string, std::uint64_t> measure_migrations(const Evidence& evidence,
                                                        Transport& transport);

// Waits until each running replica has applied all that `master` has written so far. Returns the
// total number of commands that they have rejected and of keys that they have evicted.
std::uint64_t await_replicas(const RepairEnvironment& environment, const Topology& topology,
                             Sessions& sessions, const Member& master);

// Requires the running replicas of each owner to have as many keys as it in each repaired slot.
// `start` and `now` are the first and the last diagnosis; `receivers` were sent keys, by id.
void verify_replicas(const RepairEnvironment& environment, const Topology& start,
                     const Topology& now, const Names& receivers);

// Requires that a node has evicted no key since the diagnosis in which it was `earlier`.
void require_no_eviction(const Member& earlier, const Statistics& now);

// The keys that some slots have on all masters together.
struct KeyTotal {
  SlotSet slots = {};
  std::uint64_t before = 0, after = 0;
  // The ids of the nodes that were sent keys, and of those whose evictions were announced.
  Names receivers = {}, may_evict = {};
};

// Requires that no node was flushed since the diagnosis `start`, and that expiry or clients can
// explain a decrease of the total. `now` is the diagnosis that counted KeyTotal::after.
void verify_key_total(const RepairEnvironment& environment, const Topology& start,
                      const Topology& now, const KeyTotal& total);

}  // namespace slotlab::repair
