// Evaluates properties along the runs of one task of a bounded search.
#pragma once

#include <map>
#include <tuple>
#include <vector>

#include "sim/bounded/bounded_search.h"
#include "sim/bounded/delay_scheduler.h"
#include "sim/bounded/history_cache.h"
#include "sim/bounded/predicate_cache.h"

namespace slotlab::sim {

// By property: the severity of its worst run so far. A witness counts as permanent, and so does any
// counterexample in a model without a classifier.
using WorstSeverities = std::vector<std::optional<Severity>>;

struct KnownRuns {
  WorstSeverities worst;
  KnownEnds ends;
  bool lacks(const EndRun& candidate) const;  // Whether it is new, or has fewer faults.
};

// A counterexample or witness that has not been validated yet.
struct CandidateRun {
  std::size_t property = 0;
  Severity severity = Severity::permanent;
  Run run;
  auto members() { return std::tie(property, severity, run); }
};

// The observations of one task. They do not depend on the thread or rank that ran it.
struct TaskReport {
  std::uint64_t work = 0;
  std::optional<StopCause> stopped_by;  // if set, the task was abandoned
  std::vector<CandidateRun> candidates;
  std::vector<EndRun> ends;
  std::uint32_t satisfied = 0;  // bit p: the predicate P of property p was true in some state
  bool is_unsettled = false;    // a fair continuation never repeated a state
  std::vector<std::string> blocking_bounds;  // by property; see Space::find_blocking_bound()
  SearchCoverage coverage;

  auto members() {
    return std::tie(work, stopped_by, candidates, ends, satisfied, is_unsettled, blocking_bounds,
                    coverage);
  }
};

// In all functions, `path` leads from the initial state to `state`.
class PropertyMonitor {
 public:
  // All arguments must outlive the monitor. `stepper` operates on `space`.
  PropertyMonitor(const BoundedModel& model, const SystemSpace& space, Stepper& stepper,
                  const HistoryCache& histories, WorkMeter& meter);

  // The task reports only runs that are worse than `known`.
  void begin_task(const KnownRuns& known);
  // Call after begin_task() if the task gives each state its history, and judges every end.
  void rely_on_judge() { tracks_invariants_ = tracks_invariants_ && !model_.make_judge; }
  TaskReport end_task();

  // Checks the `always` and `sometimes` properties and updates `state.unmet`. Call it for every
  // state of a run.
  void observe(ScheduledState& state, const std::vector<Action>& path);
  // Checks a run that is quiescent or repeats itself: classifies its invariant violations, and
  // checks liveness on a round-robin continuation if a goal is unmet.
  void check_outcome(const ScheduledState& state, const std::vector<Action>& path);
  // Passes such a run to the model's judge, if there is one. Unless it `is_final`, a continuation
  // could change it, and its history is not needed.
  void judge_end(const ScheduledState& state, const std::vector<Action>& path, bool is_final);
  // Extends `path` with a periodic fair schedule that ignores all suspensions, until a state
  // repeats, and checks the liveness properties on that lasso. Schedule 0 is round-robin; any other
  // value is the seed of a random one.
  void check_liveness(const ScheduledState& from, const std::vector<Action>& path,
                      std::uint64_t schedule);
  // Adds the faults of a finished run to the coverage.
  void count_faults(const ScheduledState& state);

  // Bit p is set while property p has neither a witness nor a permanent violation.
  std::uint32_t undecided() const { return undecided_; }
  bool has_open_question() const { return undecided_ != 0 || model_.make_judge; }

 private:
  struct FairRound;
  std::uint32_t update_unmet(ScheduledState& state);
  std::vector<Action> plan_pass(const ScheduledState& state, std::uint64_t schedule,
                                std::uint64_t pass);
  FairRound run_fair_round(ScheduledState& state, Run& run, std::uint64_t schedule);
  void check_lasso(const ScheduledState& state, const Run& run, std::span<const FairRound> cycle);
  void record(std::size_t property, Run run);
  bool is_held_by_budget(const SystemView& view) const;

  const BoundedModel& model_;
  const SystemSpace& space_;
  Stepper& stepper_;
  const HistoryCache& histories_;
  WorkMeter& meter_;
  PredicateCache predicates_;
  RunClassifier classify_;           // created on first use
  std::unique_ptr<EndJudge> judge_;  // likewise
  // Sets of properties, one bit each.
  const std::uint32_t always_, sometimes_, eventually_, leads_to_;
  std::map<std::pair<Fingerprint, std::size_t>, Watched<std::string>> blocking_bounds_;  // a cache
  std::vector<ActorId> other_actors_;  // A server has no phases.

  // The current task.
  KnownRuns known_;
  bool tracks_invariants_ = false;  // in ScheduledState::unmet
  std::uint32_t undecided_ = 0;
  std::uint64_t initial_work_ = 0;
  IdMap round_ids_;  // schedule and state at the start of a fair round -> serial number
  TaskReport report_;
};

}  // namespace slotlab::sim
