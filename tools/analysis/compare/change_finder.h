// Reduces the mismatches of many runs to a few changes. A mismatch is one value in which the two
// sides (old and new) differ in one run. It is derived if the value only presents a node's state,
// as nodes.conf does. Event 0 is the initial state. A run is lost if it cannot be compared in full.
//
// A mismatch is primary unless an earlier one of its run can have caused it. Primary mismatches
// form one change if the same protocol::Rule explains them, or if they look alike. Their effects
// belong to that change too. This grouping is a heuristic, and only shapes the report: the name of
// a change has a checksum of all its mismatches, so accepting it accepts no other mismatch.
//
// Call find_changed_rules() once both dialects are known, attribute_runs() for each batch of runs,
// and then describe_changes() and list_changes().
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "tools/analysis/compare/change_group.h"
#include "tools/analysis/compare/side_runner.h"

namespace slotlab::compare {

// Also adds the counts of runs to the Comparison. ERRORS: see SideRunner.
class ChangeFinder {
 public:
  ChangeFinder(Comparison& result, const SideRunner& runner, const CompareOptions& options,
               const AnalysisContext& context)
      : result_(result), runner_(runner), options_(options), context_(context) {}

  // Finds the rules in which the dialects of the two sides differ. Only these can explain a change.
  void find_changed_rules();
  bool is_changed(protocol::Rule rule) const;

  // Assigns each mismatch to a change. REQUIRES: `results` has one element per run.
  void attribute_runs(std::span<const TestRunPtr> runs, std::span<const RunComparison> results);
  bool has_change(protocol::Rule rule) { return find_group(rule) != nullptr; }
  // Adds a change that the measured rules show, but no run. See Change::is_undecided.
  void add_unseen_rule(protocol::Rule rule, bool is_undecided);

  // Whether the first change ends the comparison. Accepted ones are known only after all runs.
  bool stops_early() const { return options_.stops_early && options_.accepted.empty(); }
  bool should_stop() const { return stops_early() && !groups_.empty(); }

  // Names and sorts the changes, and shrinks and describes their examples.
  // REQUIRES: the caller runs inside os::run_pinned_workers().
  void describe_changes();
  std::vector<Change> list_changes() const;

 private:
  // The mismatches of one run with other seeds, as far as it has been repeated.
  using Repetitions = std::vector<std::vector<Mismatch>>;

  void attribute_run(const TestRunPtr& run, const RunComparison& result, ClusterCache& cache);
  ChangeGroup* attribute_primary(const TestRunPtr& run, std::span<const Mismatch> mismatches,
                                 Repetitions& repetitions, ClusterCache& cache);
  ChangeGroup* find_group(protocol::Rule rule);
  ChangeGroup& add_group(const std::string& kind, std::optional<protocol::Rule> rule);
  std::optional<std::string> find_unsupported_event(const Mismatch& mismatch) const;
  std::optional<protocol::Rule> find_rule(const TestRun& run, const Mismatch& mismatch) const;
  std::size_t count_seeds(const TestRun& run) const;
  bool is_repeatable(const TestRun& run, const Mismatch& mismatch, Repetitions& repetitions,
                     ClusterCache& cache) const;
  bool is_repeatable(const Occurrence& occurrence, ClusterCache& cache) const;
  void select_example(ChangeGroup& group, ClusterCache& cache) const;
  void name_change(ChangeGroup& group, ClusterCache& cache) const;
  Occurrence shrink_example(const Occurrence& example, std::size_t budget,
                            ClusterCache& cache) const;
  void describe_example(ChangeGroup& group, ClusterCache& cache) const;
  void debug_example(const Occurrence& example, ClusterCache& cache) const;

  Comparison& result_;
  const SideRunner& runner_;
  const CompareOptions& options_;
  const AnalysisContext& context_;
  std::vector<protocol::Rule> changed_rules_;  // see find_changed_rules()
  std::deque<ChangeGroup> groups_;
};

}  // namespace slotlab::compare
