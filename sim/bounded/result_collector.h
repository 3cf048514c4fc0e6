// Merges the reports of a bounded search's tasks, and keeps the worst validated counterexample or a
// witness for each property. Every rank merges all reports in the same order.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "sim/bounded/property_monitor.h"

namespace slotlab::sim {

class ResultCollector {
 public:
  // The arguments must outlive the collector.
  ResultCollector(const BoundedModel& model, const BoundedOptions& options);

  // ERRORS: throws BudgetExceeded if the task was abandoned, after keeping its runs.
  void merge(const TaskReport& report, SearchStage stage);
  // Passes `stage` and the totals to BoundedOptions::progress, if a report is due.
  void report_progress(std::string stage);

  // Whether no further run can change the result, or BoundedOptions::stop_at applies.
  bool is_finished() const;
  std::uint64_t work() const { return work_; }
  const KnownRuns& known() const { return known_; }
  const std::vector<EndRun>& ends() const { return ends_; }
  // A property without a run is inconclusive.
  const std::vector<PropertyResult>& results() const { return results_; }
  const std::vector<std::string>& gaps() const { return gaps_; }  // see BoundedResult
  bool needs_longer_links() const;                                // likewise
  // The step budget beyond which some run had to be continued to reach the goal, or "".
  const std::string& blocking_bound(std::size_t property) const {
    return blocking_bounds_[property];
  }
  bool was_satisfied(std::size_t property) const { return (satisfied_ >> property & 1) != 0; }

 private:
  void examine(const CandidateRun& candidate, SearchStage stage);
  void add_end(EndRun candidate);
  bool hides_worse_run(std::size_t property) const;
  Run shrink_candidate(const Property& refuted, const CandidateRun& candidate) const;

  const BoundedModel& model_;
  const BoundedOptions& options_;
  std::vector<PropertyResult> results_;
  KnownRuns known_;  // those that overflow no link
  std::vector<EndRun> ends_;
  std::set<EndClass> overflowing_ends_;
  std::vector<std::string> gaps_;
  std::vector<std::string> blocking_bounds_;
  std::vector<std::uint64_t> overflows_;  // by property: candidates that overflowed a link
  std::vector<Severity> worst_overflow_;  // by property: the worst of those candidates
  std::uint32_t satisfied_ = 0;
  std::uint64_t work_ = 0;
  double reported_seconds_;
};

}  // namespace slotlab::sim
