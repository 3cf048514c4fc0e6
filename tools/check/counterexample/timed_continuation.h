// Continues a run of the search in virtual time. Without clocks, a node can put off its messages
// forever, and a ban of CLUSTER FORGET can be renewed forever. With the timers of a server, neither
// lasts, and so neither may count as lasting damage.
#pragma once

#include <memory>
#include <optional>
#include <span>

#include "tools/check/target/target.h"
#include "tools/cluster/judge/model_run.h"

namespace slotlab {

struct TimedEnd {
  std::shared_ptr<const sim::SystemView> state;
  cluster::ModelRun run;  // It has observed all events up to that state.
};

// Executes `actions` on `system`, and goes on without faults and without the steps that may be put
// off forever. Returns nullopt if the cluster does not become quiescent. The seed decides the
// latencies and the lengths of the timers.
// REQUIRES: `actions` is a path of `system`, which has the actors of the scenario `target` and
// outlives the result. `recorded` has observed that path.
std::optional<TimedEnd> continue_with_clocks(const CheckTarget& target,
                                             const std::shared_ptr<const sim::System>& system,
                                             std::span<const sim::Action> actions,
                                             cluster::ModelRun recorded, std::uint64_t seed);

}  // namespace slotlab
