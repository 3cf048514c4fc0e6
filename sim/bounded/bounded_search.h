// Searches a system that is too large for sim::explore(): first all runs with up to 0, 1, 2, ...
// delays (delay_scheduler.h), then coverage-guided random walks. It finds counterexamples and
// witnesses, but never proves a property. See docs/internals/search.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/bounded/fork.h"
#include "sim/bounded/summary.h"
#include "sim/explorer.h"
#include "sim/property/history.h"

namespace slotlab::sim {

// Returns the severity of a counterexample, which may continue past the violation of an invariant.
// The result must not depend on earlier calls.
using RunClassifier = std::function<Severity(const Property&, const Run&)>;

// One of the few ways in which a run can end badly. The model numbers the kinds.
struct EndClass {
  Severity severity = Severity::permanent;
  std::uint8_t kind = 0;
  auto operator<=>(const EndClass&) const = default;
};

// Returns nullopt for a harmless end. The results must not depend on earlier calls.
class EndJudge {
 public:
  virtual ~EndJudge() = default;
  // For a state in which nothing remains to happen. `history` is from BoundedModel::history.
  virtual std::optional<EndClass> judge_state(const SystemView& end,
                                              const HistoryVariable& history) = 0;
  // Continues the run until it is quiescent. This is slower, and overrides judge_state().
  virtual std::optional<EndClass> judge_run(const Run& run) = 0;
};

// For each class, the fewest faults of a known run.
using KnownEnds = std::map<EndClass, std::uint32_t>;

struct EndRun {
  EndClass end;
  Run run;
  SearchStage found_by = SearchStage::level;
  auto members() { return std::tie(end, run, found_by); }
};

struct BoundedModel {
  std::shared_ptr<const System> system;
  std::vector<Property> properties;
  // The actors whose fair steps are timers. All other steps are external events.
  std::vector<ActorId> servers;
  // Encodes the significant part of a server's state; see routine_events.h. Required for walks and
  // for sparse levels.
  std::function<std::string(const Actor&)> encode_feature = nullptr;
  // Creates the classifier of one thread. The search for a property then continues until it has a
  // permanent violation. If null, any violation decides its property.
  std::function<RunClassifier()> make_classifier = nullptr;
  // All that the classifier knows of a run besides its last state. The levels merge no runs that
  // differ in this.
  std::optional<HistoryModel> history = {};
  // If set, creates the judge of one thread. That sees the end of every run of a level, whether or
  // not a property has failed, so only the first violation of an invariant is classified.
  // REQUIRES: there is a `history`, and some property has no permanent violation.
  std::function<std::unique_ptr<EndJudge>()> make_judge = nullptr;
  OpenInputs tracked_inputs = 0;  // The levels record their forks. REQUIRES: there is one level.
};

// Work is a deterministic estimate of CPU time. One unit is one transition. Limits on states and
// work are checked between batches of tasks, so the search may exceed them slightly.
struct BoundedOptions {
  std::uint32_t min_delays = 0;           // the first level; the caller has searched the lower ones
  std::uint32_t max_delays = kMaxDelays;  // the last level; 0 to kMaxDelays
  std::uint32_t max_faults = UINT32_MAX;  // per run of a level
  // If set, the level has only the runs that continue these. They are from the same level of a
  // system that differs only in open inputs, and has the same properties.
  std::optional<std::vector<Fork>> starts = {};
  // The levels leave the default schedule only where it is about to change a server's feature. They
  // are then far smaller, but only a sample.
  bool is_sparse = false;
  std::optional<Duration> max_suspension = {};  // of the levels; see DelayScheduler
  std::uint64_t max_states = UINT64_MAX;        // distinct states of all levels
  std::uint32_t max_depth = UINT32_MAX;         // events per run
  std::uint64_t max_level_work = UINT64_MAX;    // the levels stop after this much work
  std::uint64_t max_total_work = 0;             // the walks use what the levels leave of this
  std::uint64_t max_walks = UINT64_MAX;
  std::optional<std::size_t> max_walk_events = {};  // random events; default: 100 per actor
  bool settles_every_walk = false;  // otherwise, only a sample continues to quiescence
  std::uint64_t seed = 1;           // of the walks
  // A violation or an end of at least this severity ends the whole search, but not before it has
  // done `min_work`.
  std::optional<Severity> stop_at = {};
  std::uint64_t min_work = 0;
  KnownEnds known_ends = {};            // Only a run with fewer faults is reported for these.
  bool shrinks_counterexamples = true;  // witnesses are always shrunk
  unsigned threads = 1;                 // at least 1; ignored with a communicator
  Budget budget = {};
  Communicator* communicator = nullptr;  // the ranks that share the work; null for one process
  // Called about twice a second with a line such as "1 delay: 20,000 states".
  std::function<void(const std::string&)> progress = nullptr;
};

struct BoundedResult {
  // Never `complete`. The counts are those of the levels, and `stopped_by` is StopCause::delays if
  // the last level was completed. A property without a run is `bounded` if level 0 is complete,
  // except that an unreached `sometimes` property is inconclusive. Runs are paths of the unreduced
  // system. A run overflows a link only if no other was found.
  ExploreResult search;
  BoundedSummary summary;
  SearchCoverage coverage;  // of the complete levels
  // By property: why its result is unreliable, or an empty string. If it has a run nevertheless,
  // that run overflows a link or, if it has a severity, a worse one may have been missed.
  std::vector<std::string> gaps;
  // For each class that the judge has found, the first run with the fewest faults.
  std::vector<EndRun> ends;
  // A permanent end was found only in runs that overflow a link, or one of the gaps is such a run.
  bool needs_longer_links = false;
  // Unset unless the level is complete, or if they would take too much memory.
  std::optional<Forks> forks;
};

// Stops early once every property is decided. Unless `options.budget` runs out, the result is
// deterministic and independent of the number of threads and ranks. Callbacks in `options` run on
// the calling thread.
BoundedResult search_bounded(const BoundedModel& model, const BoundedOptions& options);

}  // namespace slotlab::sim
