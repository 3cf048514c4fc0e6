// Model-checks a target, combines the verdicts of its properties and compares them with the
// scenario's expectations.
//   delay               one deviation from the default schedule, such as a late message
//   default properties  those of a scenario without a `check` key. Only permanent damage fails.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/bounded/bounded_search.h"
#include "sim/explorer.h"
#include "tools/analysis/check/run_table.h"
#include "tools/analysis/check/target.h"
#include "tools/analysis/check/timeline.h"
#include "tools/analysis/context.h"

namespace slotlab {

// The first line of a report. It does not depend on the expectations.
enum class Answer : std::uint8_t {
  pass,              // An exhaustive search has found no failure.
  no_failure_found,  // A bounded search or a sample has found none.
  documented_loss,   // The worst run found loses a slot, key or write in a documented way.
  inconclusive,      // Less than the minimum was searched, or some input was not honoured.
  fail,
};

// The description of a counterexample. Its severity is in sim::PropertyResult.
// check_target() sets only `outcome`; explain_violations() adds the rest.
struct ViolationSummary {
  // A variant of the scenario in which the same run no longer ends in this violation.
  struct Change {
    std::string advice;  // "send step 4 before step 5"
    scenario::Scenario scenario;
  };
  std::string outcome = {};   // How the run ends, which is the reason for the severity.
  std::string headline = {};  // The outcome as a clause for a user: "slot 7 is left without ..."
  std::string cause = {};     // Sentences; empty unless removing a cause avoids the outcome.
  std::uint32_t line = 0;     // The line of the scenario file that has the cause, or 0.
  std::vector<std::string> delays = {};  // The delays that the outcome needs.
  std::vector<Change> changes = {};
  RunTable table = {};
  properties::Violation violation = {};  // The structured form of `outcome`.
  std::string mechanism = {};  // The name of the known failure mechanism (see ../cause), or "".
  std::optional<int> finding = {};  // The number of that mechanism in docs/findings.md.
};

// The initial config epochs and node IDs, and the delays, with which a search has found a run.
struct RunOrigin {
  std::shared_ptr<const CheckTarget> target = {};  // The scenario with those epochs and IDs.
  std::string order = {};                          // "config epochs B 1, A 2; node IDs A1 < B"
  std::uint32_t delays = 0;                        // How many delays the run needs.
  bool has_exact_delays = false;                   // If false, `delays` is only a lower bound.
};

// A run in which an operator gets no further, because of an error or a condition that stays false.
struct ProcedureStop {
  std::string step, reply;  // The label of the step, and the error; either can be empty.
  std::optional<properties::Violation> open_slot = {};  // The slot that it leaves open, if any.
  bool needs_fault = false, needs_delay = false;
  bool is_endless = false;       // The operator waits forever, in a run without faults.
  bool is_in_every_run = false;  // No run was found in which the procedure finishes.
};

struct CheckResult {
  // What the search has found. The vectors have one element per property.
  sim::ExploreResult search;  // The verdicts, and the state counts of the search that finished.
  std::vector<RunOrigin> origins;     // Empty unless SearchOptions::allow_bounded is set.
  bool always_recovers = false;       // The exhaustive search has shown that every violation ends.
  std::optional<ProcedureStop> stop;  // Searched only with the default properties.

  // How far the search went.
  std::optional<std::uint32_t> max_delays;     // The bound that the user has requested.
  std::optional<sim::BoundedSummary> bounded;  // Set if a delay-bounded search has run.
  sim::WalkStatistics walks;                   // The random walks of that search.
  sim::SearchCoverage coverage;                // The faults and steps that some run has reached.
  bool varies_epochs = false, varies_ids = false;  // Whether all their orders were searched.

  // What the search has not covered, as text for the report, or "".
  std::vector<std::string> gaps;  // Per property: why it cannot pass, though no run may violate it.
  std::string ignored_input;      // What the model ignores in the scenario. Then nothing can pass.
  std::string unreached_step;     // "no run completes step 2"; listed among the assumptions

  // The conclusions. An expected violation has the answer `fail`, but the status `passed`.
  sim::Verdict verdict = sim::Verdict::inconclusive;  // The worst verdict of any property.
  Answer answer = Answer::inconclusive;               // The first word of the report.
  Status status = Status::inconclusive;               // Determines the exit status.
  std::vector<bool> unexpected;  // Per property: conclusive, but not the expected verdict.

  // The evidence for a report.
  std::vector<std::optional<Timeline>> timelines;  // Per property: counterexample or witness.
  std::vector<std::optional<ViolationSummary>> violations;  // Per property, if a run violates it.
  // The violations of default properties that are not permanent. They count in no verdict.
  std::vector<properties::Violation> tolerated;
  std::vector<scenario::Assumption> assumptions;  // Those of the target, then those of the search.
  std::size_t initial_states = 1;
  std::optional<std::size_t> selected_property;  // Set by the caller to choose the reported trace.

  // Returns the greatest N for which all runs with up to N delays were searched, if there is one.
  std::optional<std::uint32_t> completed_delays() const {
    if (!bounded || bounded->level_states.empty()) return std::nullopt;
    return static_cast<std::uint32_t>(bounded->level_states.size() - 1);
  }
  // Returns what the model lacks: a part of the scenario, or a server rule that a run has needed.
  const std::string& describe_unmodelled() const {
    return ignored_input.empty() ? search.omission : ignored_input;
  }
};

// Returns the target on which the run of `property` replays. `result` may own it.
const CheckTarget& find_run_target(const CheckTarget& target, const CheckResult& result,
                                   std::size_t property);

// Returns the index of the property whose trace a report shows, or nullopt if there is no such
// trace. This is `selected_property` if set. Otherwise it is a violated property, preferring
// unexpected violations, then the severity, and then the fewest faults, delays and events.
std::optional<std::size_t> find_reported_property(const CheckResult& result);

// Like find_reported_property(), except that a scenario with only `sometimes` properties is
// answered by the witness of its first one.
std::optional<std::size_t> find_reported_property_or_witness(const CheckResult& result);

// Explores the target and evaluates its properties. If `target.pruned` (the cluster without its
// uninvolved nodes) is set, explores that instead and validates its traces on the full cluster. If
// validation fails, discards the reduction and explores the full cluster. See stages.h for the
// searches that `options.allow_bounded` adds.
// With the default properties, only a permanent violation counts, and the first ends the search.
CheckResult check_target(CheckTarget& target, const SearchOptions& options,
                         const AnalysisContext& context = {});

// Returns true if the property at `index` has its expected verdict and severity, or holds in a
// target without expectations. `bounded` counts as `holds`.
bool meets_expectation(const CheckTarget& target, const CheckResult& result, std::size_t index);

// Returns "PASS", "NO FAILURE FOUND", "DOCUMENTED LOSS", "INCONCLUSIVE" or "FAIL".
const char* answer_name(Answer answer);
// Returns "holds", "violated", "inconclusive" or "bounded".
const char* verdict_name(sim::Verdict verdict);
}  // namespace slotlab
