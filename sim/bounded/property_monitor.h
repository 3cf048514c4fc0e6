// Evaluates properties along the runs of a bounded search, and keeps one validated and shrunk
// counterexample or witness for each.
#pragma once

#include <vector>

#include "sim/bounded/delay_scheduler.h"

namespace slotlab::sim {

class PropertyMonitor {
 public:
  // All arguments must outlive the monitor. `stepper` operates on `space`.
  PropertyMonitor(const BoundedModel& model, const BoundedOptions& options,
                  const SystemSpace& space, Stepper& stepper, WorkMeter& meter);

  // Checks the `always` and `sometimes` properties and updates `state.unmet`. Call it for every
  // state of a run. `path` leads from the initial state to `state`.
  void observe(ScheduledState& state, const std::vector<Action>& path);
  // Extends `path` with a fair schedule that ignores all suspensions, until a state repeats, and
  // checks the liveness properties on that lasso.
  void check_liveness(const ScheduledState& from, const std::vector<Action>& path);

  // Bit p is set while property p has no counterexample or witness.
  std::uint32_t undecided() const { return undecided_; }
  void set_stage(SearchStage stage) { stage_ = stage; }
  // A property without a run is inconclusive. It has an explanation if it could not be evaluated.
  const std::vector<PropertyResult>& results() const { return results_; }

 private:
  struct FairRound;
  std::uint32_t update_unmet(ScheduledState& state) const;
  void run_fair_round(ScheduledState& state, Run& run, FairRound& round);
  void check_lasso(const ScheduledState& state, const Run& run, std::span<const FairRound> cycle);
  void record(std::size_t property, const Run& run);

  const BoundedModel& model_;
  const BoundedOptions& options_;
  const SystemSpace& space_;
  Stepper& stepper_;
  WorkMeter& meter_;
  SearchStage stage_ = SearchStage::level;
  // Sets of properties, one bit each.
  std::uint32_t always_ = 0, sometimes_ = 0, eventually_ = 0, leads_to_ = 0, undecided_ = 0;
  std::vector<PropertyResult> results_;
  std::vector<std::uint64_t> candidates_;  // by property: runs passed to record()
  IdMap round_ids_;  // key of the state at the start of a fair round -> serial number
  Successors successors_;
};

}  // namespace slotlab::sim
