// One run under ordinary conditions, with each fault at a uniformly random instant of its window.
// The length of a window is known only afterwards, so each run is first made without faults. The
// seed then repeats it up to the first fault.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/trace/trace.h"
#include "tools/analysis/frequency/timed_scenario.h"
#include "tools/cluster/run/run_context.h"

namespace slotlab::frequency {

// Each call returns the cluster in the same state, and invalidates the result of the previous one.
using ClusterSource = std::function<cluster::Cluster&()>;

struct Backend {
  // The cluster is in the scenario's initial state, and has the latency of its `timing`.
  std::function<ClusterSource(const scenario::Scenario&, std::uint64_t seed)> start;
  std::string server = {};  // "redis 8.8.0"; empty for the model
};
Backend make_model_backend();

// The state in which a run ends, from the mildest to the worst.
enum class Damage : std::uint8_t {
  none,
  documented_loss,
  unavailable,  // a master is down, and its replica waits for a manual failover
  other,        // This and the following are permanent.
  keys,
  writes,
  split,
  lost,
};
Damage classify_damage(const properties::Violation& violation);  // never `unavailable`

struct OrdinaryRun {
  std::uint64_t seed = 0;
  Damage damage = Damage::none;
  std::optional<properties::Violation> violation = {};  // set unless the damage is `none`
  std::vector<std::string> faults = {};                 // such as "crash of B, 3200us after step 3"
  bool lacks_fault = false;                             // one of them could not occur
  std::string unchecked = {};                           // why the run has no verdict, if so
  sim::Duration window = {};                            // the longest of any fault
  std::vector<sim::Duration> step_lengths = {};         // of the first operator, without faults
  bool is_finished = false;                             // Every operator has taken its last step.

  auto members() {  // for serialization
    return std::tie(seed, damage, violation, faults, lacks_fault, unchecked, window, step_lengths,
                    is_finished);
  }
};

// Returns `run` with the worst damage in `outcome`. The cluster must still be in the state `end`.
OrdinaryRun add_verdict(OrdinaryRun run, const run::RunContext& context, run::RunOutcome outcome,
                        const std::optional<cluster::Evidence>& end);

// The seed alone determines the run, including its order of config epochs and node IDs.
// ERRORS: these two functions throw as the backend's cluster does.
OrdinaryRun run_ordinary(const TimedScenario& timed, const Backend& backend, std::uint64_t seed);

struct RecordedRun : OrdinaryRun {
  sim::Instant start = {};  // on the cluster's clock; the times of the events count from it
  // Its commands, replies and faults, and last its violation. On the model, also what each node has
  // changed, except for the keys that the violation does not name.
  std::vector<sim::TraceEvent> events = {};
  std::string cause = {};  // of the violation; empty on a binary, and if no reason is known
};
// Makes the same run as run_ordinary(), and records it.
RecordedRun record_ordinary(const TimedScenario& timed, Backend backend, std::uint64_t seed);

}  // namespace slotlab::frequency
