// Model-checks a target, combines the verdicts of its properties and compares them with the
// scenario's expectations.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/check/run_table.h"
#include "tools/analysis/check/search_findings.h"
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
// check_target() sets only `outcome` and `violation`; explain_violations() adds the rest.
struct ViolationSummary {
  // A variant of the scenario in which the same run no longer ends in this violation.
  struct Change {
    std::string advice;  // "send step 4 before step 5"
    scenario::Scenario scenario;
  };
  // One sentence of the chain of reasons (see ../cause/chain.h).
  struct Link {
    std::size_t event = 0, row = 0;  // in the run and in `table`; 0 is the initial state
    std::string node = {}, kind = {}, text = {};
  };
  std::string outcome = {};   // How the run ends, which is the reason for the severity.
  std::string headline = {};  // The outcome as a clause for a user: "slot 7 is left without ..."
  std::string cause = {};     // Why it happens, in sentences; empty if no cause was found.
  std::uint32_t line = 0;     // The line of the scenario file that has the cause, or 0.
  std::vector<std::string> delays = {};  // The late messages and timers that the outcome needs.
  std::vector<Change> changes = {};
  RunTable table = {};
  properties::Violation violation = {};  // The structured form of `outcome`.
  std::vector<Link> chain = {};
  std::string mechanism = {};  // The kinds of reason that the damage needs, or "" if none is known.
  std::optional<int> finding = {};  // The finding of docs/findings.md that has this chain.
};

// Adds the conclusions, and the material for a report, to what the search has found.
struct CheckResult : SearchFindings {
  // An expected violation has the answer `fail`, but the status `passed`.
  sim::Verdict verdict = sim::Verdict::inconclusive;  // The worst verdict of any property.
  Answer answer = Answer::inconclusive;
  Status status = Status::inconclusive;  // Determines the exit status.

  // These have one element per property.
  std::vector<bool> unexpected;  // The verdict is conclusive, but not the expected one.
  std::vector<std::optional<Timeline>> timelines;  // Its counterexample or witness, for display.
  std::vector<std::optional<ViolationSummary>> violations;

  // The violations that are milder than SearchOptions::fail_on.
  std::vector<properties::Violation> tolerated;
  std::vector<scenario::Assumption> assumptions;  // The limits within which the verdicts are valid.
  std::optional<std::size_t> selected_property;   // Set by the caller to choose the reported trace.
};

// Returns `target` with the initial config epochs and node IDs with which the run of `property` was
// found. The reference may point into `result`.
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
// validation fails, resets `target.pruned` and explores the full cluster.
CheckResult check_target(CheckTarget& target, const SearchOptions& options,
                         const AnalysisContext& context = {});

// A step of check_target(): completes `assumptions`, and adds the bounds in `options`.
void add_search_limits(const CheckTarget& target, const SearchOptions& options,
                       CheckResult& result);
// The last step of check_target(): sets `verdict`, `answer`, `status` and `unexpected`.
void draw_conclusions(const CheckTarget& target, CheckResult& result);

// Returns true if the property at `index` has its expected verdict and severity, or holds in a
// target without expectations. A bounded search without a violation counts as `holds`.
bool meets_expectation(const CheckTarget& target, const CheckResult& result, std::size_t index);
// Whether its verdict contradicts the expected one or, without expectations, is `violated`.
bool is_unexpected_verdict(const CheckTarget& target, const CheckResult& result, std::size_t index);

// Returns "PASS", "NO FAILURE FOUND", "DOCUMENTED LOSS", "INCONCLUSIVE" or "FAIL".
const char* answer_name(Answer answer);
// Returns "holds", "violated", "inconclusive" or "bounded".
const char* verdict_name(sim::Verdict verdict);
}  // namespace slotlab
