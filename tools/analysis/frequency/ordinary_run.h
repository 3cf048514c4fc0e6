// One run under ordinary conditions, with each fault at a uniformly random instant of its window.
// The length of a window is known only afterwards, so each run is first made without faults. The
// seed then repeats it up to the first fault. Long runs differ little, and share that first one.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/trace/trace.h"
#include "tools/analysis/frequency/run_plot.h"
#include "tools/analysis/frequency/timed_scenario.h"
#include "tools/analysis/search/extent.h"
#include "tools/cluster/run/traffic.h"

namespace slotlab::frequency {

// Each call returns the cluster in the same state, and invalidates the result of the previous one.
using ClusterSource = std::function<cluster::Cluster&()>;

struct Backend {
  // The cluster is in the scenario's initial state, and has the latency of its `timing`.
  // REQUIRES: the scenario outlives the result.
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
  open,
  split,
  keys,
  writes,
  lost,
};
Damage classify_damage(const properties::Violation& violation);  // never `unavailable`
// Returns the kind that the violation would have if it were permanent. With the `extent` of its
// run, returns the kind that the headline names first.
Damage identify_damage(const properties::Violation& violation, const Extent& extent = {});

// How much a run has cost its users. Times are in microseconds.
enum class Measure : std::uint8_t {
  duration,     // until the operators have taken their last step
  moved_slots,  // see count_moved_slots()
  unowned_slots,
  lost_keys,  // These three are as in cluster::DataLoss.
  unreadable_keys,
  lost_writes,
  longest_wait,  // see run::ClientReport; kForever if a key stays unavailable
  commands,
  redirected_commands,
  failed_commands,  // the first of one for each run::ClientError
};
inline constexpr std::size_t kMeasureCount =
    static_cast<std::size_t>(Measure::failed_commands) + run::kClientErrorCount;
inline constexpr std::uint64_t kForever = UINT64_MAX;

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
  std::string stop = {};  // where a single operator stops without a fault: "at step 5, with ..."
  std::array<std::uint64_t, kMeasureCount> extent = {};  // by Measure

  std::uint64_t get(Measure measure) const { return extent[static_cast<std::size_t>(measure)]; }

  auto members() {  // for serialization
    return std::tie(seed, damage, violation, faults, lacks_fault, unchecked, window, step_lengths,
                    is_finished, stop, extent);
  }
};

// Returns the lasting damage of a run with its extent, such as "12 slots have no owner".
// REQUIRES: it has a violation.
std::string describe_timed_damage(const OrdinaryRun& run);

// What the runs of a scenario need to know in advance. It does not depend on their seeds.
struct Pilot {
  std::map<std::string, sim::Duration> lengths = {};  // of the independent operators, each alone
  // A run without faults, if it is long enough to stand for that of any seed.
  std::optional<run::RunOutcome> shared_run = {};
};
Pilot make_pilot(const TimedScenario& timed, const Backend& backend);

// Returns `run` with the worst damage in `outcome`. The cluster must still be in the state `end`.
OrdinaryRun add_verdict(OrdinaryRun run, const run::RunContext& context, run::RunOutcome outcome,
                        const std::optional<cluster::Evidence>& end);

// The seed alone determines the run, including its order of config epochs and node IDs.
// ERRORS: the functions with a backend throw as its cluster does.
OrdinaryRun run_ordinary(const TimedScenario& timed, const Backend& backend, const Pilot& pilot,
                         std::uint64_t seed);

struct RecordedRun : OrdinaryRun {
  sim::Instant start = {};  // on the cluster's clock; the times of the events count from it
  // Its commands, replies and faults, and last its violation. On the model, also what each node has
  // changed, except for the keys that the violation does not name.
  std::vector<sim::TraceEvent> events = {};
  std::vector<std::string> causes = {};  // empty on a binary, and if no reason is known
  RunPlot plot = {};
};
// Repeats and records a run. Of `known`, only the seed is needed, but the key of its violation
// must be there too if the run changes more keys than can be recorded.
RecordedRun record_ordinary(const TimedScenario& timed, Backend backend, const Pilot& pilot,
                            const OrdinaryRun& known);

}  // namespace slotlab::frequency
