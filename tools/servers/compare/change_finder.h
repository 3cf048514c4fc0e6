// Reduces the mismatches of many runs to a few changes. A mismatch is one value in which the old
// and the new side differ in one run. Suppose that B has another epoch after event 3, and C another
// slot owner after event 5. The first mismatch is primary: no earlier one can have caused it. The
// second is its effect. Both go into one ChangeGroup, which the report shows as one change.
//
// The primary mismatch of another run joins that group if it looks alike, or if the same rule (a
// known behaviour that only some releases have) explains both.
#pragma once

#include <deque>
#include <span>

#include "tools/servers/compare/change_group.h"
#include "tools/servers/compare/side_runner.h"

namespace slotlab::compare {

class ChangeFinder {
 public:
  ChangeFinder(Comparison& result, const SideRunner& runner) : result_(result), runner_(runner) {}

  ChangeGroup& add_group(protocol::Rule rule);  // It has no mismatches yet.
  ChangeGroup* find_group(protocol::Rule rule);

  // Assigns each mismatch to a group, and adds the runs to the counts of the Comparison.
  // REQUIRES: `results` has one element per run. ERRORS: see SideRunner.
  void attribute_runs(std::span<const TestCasePtr> runs, std::span<const RunComparison> results);
  std::deque<ChangeGroup>& groups() { return groups_; }
  // The first mismatch of each run in which, with any seed, only the new side has crashed.
  const std::vector<Occurrence>& new_crashes() const { return new_crashes_; }

  // Whether the first change ends the comparison. It cannot if the user has named intended changes
  // with --accept, because the name of a change depends on all runs.
  bool stops_early() const {
    return runner_.options().stops_early && runner_.options().accepted.empty();
  }
  bool should_stop() const { return stops_early() && !groups_.empty(); }

 private:
  // What a primary mismatch has in common with the changes so far.
  struct Match {
    std::optional<protocol::Rule> rule = {};  // that explains it
    ChangeGroup* group = nullptr;             // the change that it repeats, if any
  };

  void count_run(const TestCase& run, const RunComparison& result);
  void attribute_run(const TestCasePtr& run, std::span<const Mismatch> mismatches,
                     ClusterCache& cache);
  Match match_known_changes(const TestCase& run, const Mismatch& primary,
                            std::span<const Mismatch> later);
  ChangeGroup& find_or_add_group(const Match& match, const TestCase& run, const Mismatch& primary);

  Comparison& result_;
  const SideRunner& runner_;
  std::deque<ChangeGroup> groups_;
  std::vector<Occurrence> new_crashes_;
};

// After all runs: sorts the groups, and gives each change its name and a short example run.
void prepare_for_report(std::deque<ChangeGroup>& groups, const SideRunner& runner);

}  // namespace slotlab::compare
