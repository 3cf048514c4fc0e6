// One run under ordinary conditions, with each fault at a uniformly random instant of its window.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "models/properties/outcome.h"
#include "sim/system/world.h"
#include "sim/trace/trace.h"
#include "tools/check/counterexample/recovery.h"
#include "tools/check/timed/run_plot.h"
#include "tools/check/timed/timed_scenario.h"
#include "tools/cluster/cause/chain.h"
#include "tools/cluster/cause/finding.h"
#include "tools/cluster/cause/operator_command.h"
#include "tools/cluster/run/traffic.h"

namespace slotlab::timed {

// Each call returns the cluster in the same state, and invalidates the result of the previous one.
// The model takes its random numbers through `draws`, if they are given. Binaries use the seed.
using ClusterSource = std::function<cluster::Cluster&(sim::Draws* draws)>;

struct Backend {
  // The cluster is in the scenario's initial state, and has the latency of its `timing`.
  // REQUIRES: the scenario outlives the result.
  std::function<ClusterSource(const scenario::Scenario&, std::uint64_t seed)> start;
  std::string server = {};  // "redis 8.8.0"; empty for the model
  // For a recorded run on binaries. The context outlives the result.
  std::function<std::unique_ptr<ReasonObserver>(run::RunContext&)> make_observer = {};
};
Backend make_model_backend();

// How much a run has cost its users. Times are in microseconds.
enum class Measure : std::uint8_t {
  duration,         // until the operators have taken their last step
  moved_slots,      // see count_moved_slots()
  longest_command,  // see run::CommandTime
  failovers,
  unowned_slots,  // These six are the extent of the outcome.
  down_slots,
  lost_slots,
  lost_keys,
  unreadable_keys,
  lost_writes,
  unreplicated_writes,  // see cluster::Judgement
  longest_wait,         // see run::ClientReport; kForever after an outage
  error_time,           // likewise
  error_time_commands,
  final_commands,  // see run::ClientReport
  final_errors,
  commands,
  redirected_commands,
  failed_commands,  // the first of one for each run::ClientError
};
inline constexpr std::size_t kMeasureCount =
    static_cast<std::size_t>(Measure::failed_commands) + run::kClientErrorCount;
inline constexpr std::uint64_t kForever = UINT64_MAX;

struct OrdinaryRun {
  std::uint64_t seed = 0;
  Outcome outcome = {};
  std::optional<properties::Violation> violation =
      {};                                   // the worst that is permanent or does damage
  OutcomeKind failure = OutcomeKind::done;  // in an Estimate: the outcome of its failing damage
  // One such violation for each property that the scenario names, if it has one.
  std::vector<properties::Violation> named_violations = {};
  std::vector<std::string> faults = {};  // such as "crash of B, 3200us after step 3"
  std::uint64_t fault_count = 0;         // how many of them have had an effect
  run::Departure departure = {};
  bool lacks_fault = false;    // one of them could not occur
  std::string unchecked = {};  // why the run has no verdict, if so
  bool is_exhausted = false;   // The reason is its limit of events, so others would be in vain.
  sim::Duration window = {};   // the longest of any fault
  std::vector<sim::Duration> step_lengths = {};  // of the first operator, without faults
  OperatorStop stop = {};                // of the first that was refused, or else is unfinished
  std::string stop_without_faults = {};  // where the procedure stops anyway, with work left
  bool has_interrupted_command = false;  // see run::RunContext
  bool has_taken_all_steps = false;      // and none of them has failed
  std::optional<SlotState> slot = {};    // see select_followed_slot()
  bool has_awaited_fault = false;        // A fault has ended a poll that is endless without one.
  std::array<std::uint64_t, kMeasureCount> extent = {};  // by Measure
  ClusterChange change = {};
  std::uint64_t work = 0;  // of simulating it, in the events of Cluster::count_events()

  std::uint64_t get(Measure measure) const { return extent[static_cast<std::size_t>(measure)]; }

  auto members() {  // for serialization
    return std::tie(seed, outcome, violation, named_violations, faults, fault_count, departure,
                    lacks_fault, unchecked, window, step_lengths, stop, stop_without_faults,
                    has_interrupted_command, has_taken_all_steps, slot, has_awaited_fault, extent,
                    change, work, is_exhausted);
  }
};

bool is_failed_run(const OrdinaryRun& run, const scenario::Scenario& scenario,
                   std::optional<sim::Severity> fail_on);

Finding make_timed_finding(const OrdinaryRun& run);  // without its causes

// What the runs of a scenario need to know in advance. It does not depend on their seeds.
using Pilot = std::map<std::string, sim::Duration>;  // the time of each independent operator, alone
Pilot make_pilot(const TimedScenario& timed, const Backend& backend);

// Returns `run` with the outcome of `judged`, and the worst violation that the scenario asks about.
OrdinaryRun add_verdict(OrdinaryRun run, const run::RunContext& context, run::RunOutcome judged);

// The seed alone determines the run, including its order of config epochs and node IDs.
// ERRORS: the functions with a backend throw as its cluster does.
OrdinaryRun run_ordinary(const TimedScenario& timed, const Backend& backend, const Pilot& pilot,
                         std::uint64_t seed);

// Returns a function that repeats a run of the model, and continues it with a recovery under the
// same traffic. REQUIRES: `timed` and `known` outlive it.
using Recoverer = std::function<RecoveredRun(const scenario::OperatorSpec& recovery)>;
Recoverer prepare_recoveries(const TimedScenario& timed, const Pilot& pilot,
                             const OrdinaryRun& known, bool records);

struct RecordedRun : OrdinaryRun {
  sim::Instant start = {};  // on the cluster's clock; the times of the events count from it
  // Its commands, replies and faults, and last its violation. On the model, also what each node has
  // changed, except for the keys that the violation does not name.
  std::vector<sim::TraceEvent> events = {};
  std::vector<std::pair<sim::Duration, sim::Fault>> injections = {};  // of nodes, and recoveries
  std::vector<RunPlot::Mark> failovers = {};
  std::vector<OperatorCommand> commands = {};
  std::map<std::string, OperatorStop> stops = {};  // by operator, if it has not finished
  cause::ReasonLog reasons = {};  // of its ReasonObserver, if it has one and a violation
  cause::Chain chain = {};        // empty if no reason is known
  Finding told = {};              // with its story
  RunPlot plot = {};
  std::shared_ptr<const sim::Draws> draws = {};  // with its plan; see recorded_plan.h
};
// Repeats and records a run. On a binary, `known` needs only its seed.
RecordedRun record_ordinary(const TimedScenario& timed, Backend backend, const Pilot& pilot,
                            const OrdinaryRun& known, bool has_plot = false,
                            const sim::Draws& earlier = {});

// Gets the nodes after each event, and the time since the start of the run.
using RunWatcher = std::function<void(const properties::ActorRoles&, const sim::World&,
                                      const sim::World::Event*, sim::Duration)>;
// Repeats a recorded run of the model. The first and the last call of `watch` have no event.
void watch_ordinary(const TimedScenario& timed, const RecordedRun& run, const RunWatcher& watch);

// Records a run that takes the `earlier` draws, and from its seed only what they lack. It reports
// a violation of `property`, if it has several.
RecordedRun replay_ordinary(const TimedScenario& timed, const Backend& backend, std::uint64_t seed,
                            const sim::Draws& earlier = {}, const std::string& property = {});

}  // namespace slotlab::timed
