// How far the searches of one scenario have got. There is an exhaustive search, and a bounded one
// that goes level by level. Level N has the runs with up to N delays, such as late messages. Effort
// is measured as work, about one unit per transition, which is the same on every machine.
#pragma once

#include <optional>
#include <string>
#include "tools/analysis/search/search.h"

namespace slotlab {

inline constexpr std::uint32_t kMaxDefaultDelays = 2;  // The last level, unless the user sets one.
inline constexpr std::uint64_t kMinUsefulWork = 20'000;  // A shorter search finds too little.

struct StageProgress {
  std::uint32_t required_level = 0;            // A verdict needs this level, or else all states.
  std::optional<sim::StopCause> cancelled_by;  // An interrupt, or the limit on time or memory.
  sim::StopCause limited_by = sim::StopCause::states;  // Why the latest incomplete search ended.

  // The latest exhaustive search. Its counts are unset before the first one.
  std::optional<sim::ExploreResult> exhaustive_counts;
  std::uint64_t exhaustive_state_limit = 0;
  bool has_explored_all_states = false;

  std::optional<sim::ExploreResult> level_counts;  // Of the latest level that was begun.
  std::uint64_t last_level_work = 0;               // What the highest complete level has cost.
  sim::BoundedSummary summary;  // The size of each complete level, and the work so far.

  // What the runs of all searches have reached.
  sim::SearchCoverage coverage;    // The steps and faults.
  std::vector<sim::Bound> bounds;  // Limits such as "1 crash of B", and whether they were hit.
  std::string ignored_input;       // A part of the scenario that the model ignores, if any.
  std::string omitted_rule;   // A server rule that a run has needed, but the model lacks, if any.
  bool has_overflow = false;  // A counterexample was set aside, because it overflows a link.

  // Records the work of any search, what its runs have reached, and whether it was cancelled.
  void add_search(const SearchFindings& found);
  // An exhaustive search or a level has one part for each order of the initial epochs and IDs.
  void begin_exhaustive_search(std::uint64_t max_states);
  void add_exhaustive_part(const sim::ExploreResult& part);
  void begin_level() { level_counts.emplace(); }
  void add_level_part(const sim::ExploreResult& part);
  void complete_level(std::uint64_t level_work);

  // Returns the counts, bounds and stop cause of all searches together, without properties.
  // `is_decided` says that no further search was needed.
  sim::ExploreResult summarize(bool is_decided) const;
  bool has_finished_required_levels() const {
    return !cancelled_by && has_completed_level(required_level);
  }
  // Returns the reason if that is false, such as "level 1 is incomplete", and otherwise "".
  std::string describe_unfinished() const;

  std::uint32_t next_level() const {
    return static_cast<std::uint32_t>(summary.level_states.size());
  }
  bool has_completed_level(std::uint32_t level) const { return level < next_level(); }
  std::uint64_t work() const { return summary.work; }
  std::uint64_t remaining_work(std::uint64_t limit) const {
    return limit - std::min(limit, work());
  }
};

// Combines what several searches have found about one property. `check` repeats each search in
// every order of the initial config epochs and node IDs. A counterexample in one order suffices,
// but a pass needs all orders.

// A counterexample, or the witness of a `sometimes` property. A witness has no severity.
struct FoundRun {
  sim::PropertyResult result;     // `result.run` is set.
  std::size_t order = 0;          // The index of its epochs and IDs in InitialOrders.
  std::uint32_t min_delays = 0;   // The deviations from the default schedule that it needs.
  bool has_exact_delays = false;  // If false, `min_delays` is only a lower bound.
};

struct PropertyEvidence {
  std::string name;
  sim::Modality modality = sim::Modality::always;
  bool prefers_fewer_faults = true;       // Whether add_run() breaks a tie by the number of faults.
  std::optional<FoundRun> kept_run = {};  // The worst counterexample, or a witness.
  // The verdicts of the exhaustive search and of the last delay-bounded one that has finished.
  std::optional<sim::PropertyResult> exhaustive_verdict = {}, bounded_verdict = {};
  std::string gap = {};  // Why even a finished search may have missed a violation, or "".

  // Keeps `found` if it is the first run, or more severe.
  void add_run(const FoundRun& found);
  void add_gap(const std::string& reason) {
    if (gap.empty()) gap = reason;
  }
  bool has_run() const { return kept_run.has_value(); }
  // Returns nullopt if no counterexample is known.
  std::optional<sim::Severity> severity() const;
  // Whether the exhaustive search has shown that there is no counterexample or witness.
  bool is_proved() const;
  // Whether no further run can change the verdict or the severity.
  bool is_final() const;
  // Returns the overall verdict. `unfinished` says why a required search has not finished, such as
  // "the search stopped early", or is empty.
  sim::PropertyResult decide(const std::string& unfinished) const;
};

}  // namespace slotlab
