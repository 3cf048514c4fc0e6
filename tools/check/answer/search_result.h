// What the jobs of a search have found together: the verdicts of the properties, their runs, and
// how far the search went. question/summary.h makes it, and the reports read it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/protocol/reason.h"
#include "sim/trace/trace.h"
#include "tools/check/answer/claim.h"
#include "tools/check/context.h"
#include "tools/check/counterexample/timeline.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/search/engines.h"
#include "tools/check/target/initial_orders.h"

namespace slotlab {

// The initial config epochs and node IDs, and the delays, with which a search has found a run.
struct RunOrigin {
  std::shared_ptr<const CheckTarget> target = {};  // The scenario with those epochs and IDs.
  InitialOrder order = {};
  std::string order_text = {};    // "config epochs B 1, A 2; node IDs A1 < B"
  std::uint32_t delays = 0;       // How many delays the run needs.
  bool has_exact_delays = false;  // If false, `delays` is only a lower bound.
};

// A run in which an operator gets no further, because of an error or a condition that stays false.
struct ProcedureStop {
  std::string step, reply;  // The label of the step, and the error; either can be empty.
  std::string wait = {};    // See describe_wait().
  std::vector<protocol::Reason> causes = {};  // what the polled node has done to that effect
  std::optional<properties::Violation> open_slot = {};  // The slot that it leaves open, if any.
  bool needs_fault = false, needs_delay = false;
  bool is_endless = false;       // The operator waits forever, in a run without faults.
  bool awaits_fault = false;     // It waits in every run without one, and is meant to.
  bool is_in_every_run = false;  // No run was found in which the procedure finishes.
};

// The first line of a report. An expected violation is `fail` too.
enum class Answer : std::uint8_t {
  found,              // A run reaches the goal.
  pass,               // An exhaustive search of the whole scenario has found no failure.
  no_failure_found,   // A bounded search or a sample has found none.
  documented_outage,  // The worst run found has that outcome, in a documented way.
  documented_loss,    // Likewise.
  inconclusive,       // Less than the minimum was searched, or some input was not honoured.
  fail,
};
inline bool is_documented(Answer answer) {
  return answer == Answer::documented_outage || answer == Answer::documented_loss;
}
inline Answer make_documented_answer(OutcomeKind kind) {
  return kind == OutcomeKind::data_loss ? Answer::documented_loss : Answer::documented_outage;
}

// Adds the conclusions, and the material for a report, to what the search has found.
struct SearchResult : SearchFindings {
  // An expected violation has the answer `fail`, but the status `passed`.
  sim::Verdict verdict = sim::Verdict::inconclusive;  // The worst verdict of any property.
  Answer answer = Answer::inconclusive;
  AnalysisStatus status = AnalysisStatus::inconclusive;  // Determines the exit status.

  AnswerScope scope;
  std::optional<ProcedureStop> stop;
  std::string client_error;  // How a command of the scenario's clients can fail, as a clause.
  std::optional<std::uint32_t> max_delays;         // The bound that the user has requested.
  bool varies_epochs = false, varies_ids = false;  // Whether all their orders were searched.
  // A property with a permanent violation that there was no time to replay, or "".
  std::string unconfirmed_property;

  // These have one element per property.
  std::vector<RunOrigin> origins;  // Empty if all runs belong to the target as it is.
  std::vector<bool> unexpected;    // The verdict is conclusive, but not the expected one.
  std::vector<std::optional<Timeline>> timelines;  // Its counterexample or witness, for display.
  std::vector<std::optional<Finding>> violations;

  std::string witness_event;  // How the reported run reaches its goal, as a clause, if known.
  RunTable witness_table;

  // The violations that are milder than SearchOptions::fail_on.
  std::vector<properties::Violation> tolerated;
  // The worst of them that is an outage or a loss of data, with its property and its run.
  std::optional<Finding> documented;
  std::pair<std::size_t, sim::Run> documented_run;
  std::vector<scenario::Assumption> assumptions;  // The limits within which the verdicts are valid.
  std::optional<std::size_t> selected_property;   // The one whose run the user has asked for.

  // Whether a limit or an interrupt has ended the search. The two other causes are normal ends.
  bool has_stopped_early() const {
    const std::optional<sim::StopCause> cause = search.stopped_by;
    return cause && cause != sim::StopCause::delays && cause != sim::StopCause::decided;
  }
  // Whether some property was checked only with a limited number of delays, nodes, slots or keys.
  bool has_bounded_verdict() const {
    return contains(search.properties, sim::Verdict::bounded, &sim::PropertyResult::verdict);
  }
};

// Returns `target` with the initial config epochs and node IDs with which the run of `property` was
// found. The reference may point into `result`.
const CheckTarget& find_run_target(const CheckTarget& target, const SearchResult& result,
                                   std::size_t property);

// Returns the index of the property whose trace a report shows, or nullopt if there is no such
// trace. This is `selected_property` if set. Otherwise it is a violated property, preferring
// unexpected violations, then the severity, and then the fewest faults, delays and events.
std::optional<std::size_t> find_reported_property(const SearchResult& result);

// Like find_reported_property(), except that a scenario with only `sometimes` properties is
// answered by the witness of its first one.
std::optional<std::size_t> find_reported_property_or_witness(const SearchResult& result);

// Returns the trace of the counterexample or witness of a property. REQUIRES: it has one.
sim::Trace make_trace(const CheckTarget& target, const SearchResult& result, std::size_t index);

// Calls shrink_and_summarize() for each counterexample of a scenario, and fills result.violations.
void shrink_counterexamples(const CheckTarget& target, const sim::Budget& budget,
                            SearchResult& result);

// Sets `verdict`, `answer`, `status` and `unexpected` from the verdicts of the properties.
void draw_conclusions(const CheckTarget& target, SearchResult& result);

// Returns true if the property at `index` has its expected verdict and severity, or holds in a
// target without expectations. A bounded search without a violation counts as `holds`.
bool meets_expectation(const CheckTarget& target, const SearchResult& result, std::size_t index);
// Whether its verdict contradicts the expected one or, without expectations, is `violated`.
bool is_unexpected_verdict(const CheckTarget& target, const SearchResult& result,
                           std::size_t index);

// Returns the first words of a report, such as "NO FAILURE FOUND".
const char* answer_name(Answer answer);
// Returns "holds", "violated", "inconclusive" or "bounded".
const char* verdict_name(sim::Verdict verdict);
}  // namespace slotlab
