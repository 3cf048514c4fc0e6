// Reduces the mismatches of many runs to a few changes. A mismatch is one value in which the two
// sides (old and new) differ in one run. Mismatches form one change if the same protocol::Rule
// explains them, or else if they have the same kind of event and field. A change is reported only
// if its first mismatch repeats with other seeds. Each change gets one shrunk example.
//
// Call find_changed_rules() once both dialects are known, attribute_runs() for each batch of runs,
// and describe_changes() at the end.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/analysis/compare/side_runner.h"

namespace slotlab::compare {

// Adds the changes and the counts of runs to a Comparison. ERRORS: see SideRunner.
class ChangeFinder {
 public:
  ChangeFinder(Comparison& result, const SideRunner& runner, const CompareOptions& options,
               const AnalysisContext& context)
      : result_(result), runner_(runner), options_(options), context_(context) {}

  // Finds the rules in which the dialects of the two sides differ. Only these can explain a change.
  void find_changed_rules();
  bool is_changed(protocol::Rule rule) const;

  // Assigns each run to the changes that it shows. The shortest run becomes the example.
  // REQUIRES: `results` has one element per run.
  void attribute_runs(std::span<const TestRunPtr> runs, std::span<const RunComparison> results);
  Change* find_change(const std::string& name);  // null if there is none
  // Adds a change that no run has shown yet.
  Change& add_change(const std::string& name, std::optional<protocol::Rule> rule);
  // Whether the comparison has already failed and the caller asked to stop in that case.
  bool should_stop() const { return options_.stops_early && result_.has_failed(); }

  // Sorts the changes, and shrinks and describes their examples.
  // REQUIRES: the caller runs inside os::run_pinned_workers().
  void describe_changes();

 private:
  // The mismatches of a run with another seed.
  struct Repetition {
    std::size_t last_event = 0;  // the run was executed only up to this event
    std::vector<Mismatch> mismatches;
  };
  using Repetitions = std::map<std::uint64_t, Repetition>;  // by the number of the attempt, from 1

  void attribute_run(const TestRunPtr& run, const RunComparison& result, ClusterCache& cache);
  bool attribute_mismatch(const TestRunPtr& run, const Mismatch& mismatch, Repetitions& repetitions,
                          ClusterCache& cache);
  std::optional<std::string> find_unsupported_event(const Mismatch& mismatch) const;
  std::optional<protocol::Rule> find_cause(const TestRun& run, const Mismatch& mismatch) const;
  std::string select_name(const Mismatch& mismatch) const;
  std::uint64_t count_seeds(const TestRun& run) const;
  bool is_repeatable(const TestRun& run, const Mismatch& mismatch, Repetitions& repetitions,
                     ClusterCache& cache) const;
  RecordPair shrink_example(Change& change, std::size_t budget, ClusterCache& cache);
  void describe_example(Change& change, const RecordPair& records) const;
  void debug_example(const Change& change, ClusterCache& cache) const;

  Comparison& result_;
  const SideRunner& runner_;
  const CompareOptions& options_;
  const AnalysisContext& context_;
  std::vector<protocol::Rule> changed_rules_;   // see find_changed_rules()
  std::map<std::string, TestRunPtr> examples_;  // by the name of the change
};

}  // namespace slotlab::compare
