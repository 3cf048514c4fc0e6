// Model-checks a target, combines the verdicts of its properties and compares them with the
// scenario's expectations.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/properties/outcome.h"
#include "sim/bounded/bounded_search.h"
#include "tools/analysis/context.h"
#include "tools/analysis/search/run_table.h"
#include "tools/analysis/search/target.h"
#include "tools/analysis/search/timeline.h"

namespace slotlab {

// What a search has found, and how far it went. An exhaustive search explores all runs. A bounded
// one explores those with few delays: deviations from the default schedule, such as a late message.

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

struct SearchFindings {
  sim::ExploreResult search;  // The verdict and the run of each property, and the state counts.
  std::vector<RunOrigin> origins;  // Per property. Only search_in_stages() fills it.
  bool always_recovers = false;    // The exhaustive search has shown that every violation ends.
  std::optional<ProcedureStop> stop;

  // How far the search went.
  std::uint64_t work = 0;                      // Of all its stages; see ../work_budget.h.
  std::optional<std::uint32_t> max_delays;     // The bound that the user has requested.
  std::optional<sim::BoundedSummary> bounded;  // Set if a bounded search has run.
  sim::WalkStatistics walks;                   // The random walks of that search.
  sim::SearchCoverage coverage;                // The faults and steps that some run has reached.
  std::string unreached_step;  // "no run completes step 2", or "" if all steps are reached.
  bool varies_epochs = false, varies_ids = false;  // Whether all their orders were searched.

  // Per property, why a violation may have been missed, such as "the search stopped early", or "".
  std::vector<std::string> gaps;
  bool has_overflow = false;  // One of these is that a counterexample overflows a link.
  // Describes an option, fault or step of the scenario that the model ignores, or is empty.
  std::string ignored_input;
  // A property with a permanent violation whose run was not replayed before the budget ended, or
  // "".
  std::string unconfirmed_property;

  // Returns the greatest N for which all runs with up to N delays were searched, if there is one.
  std::optional<std::uint32_t> completed_delays() const {
    if (!bounded || bounded->level_states.empty()) return std::nullopt;
    return static_cast<std::uint32_t>(bounded->level_states.size() - 1);
  }
  // Whether a limit or an interrupt has ended the search. The two other causes are normal ends.
  bool has_stopped_early() const {
    const std::optional<sim::StopCause> cause = search.stopped_by;
    return cause && cause != sim::StopCause::delays && cause != sim::StopCause::decided;
  }
  // Whether some property was checked only with a limited number of delays, slots or keys.
  bool has_bounded_verdict() const {
    return contains(search.properties, sim::Verdict::bounded, &sim::PropertyResult::verdict);
  }
  // Returns the ignored input, or else a server rule that a run has needed but the model omits.
  // Unless this is empty, no property can pass.
  const std::string& describe_unmodelled() const {
    return ignored_input.empty() ? search.omission : ignored_input;
  }
};

// The first line of a report. It does not depend on the expectations.
enum class Answer : std::uint8_t {
  pass,               // An exhaustive search has found no failure.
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

// The description of a counterexample. Its severity is in sim::PropertyResult.
// search_target() sets what the run has done, and explain_violations() adds why.
struct ViolationSummary {
  // A variant of the scenario in which the same run no longer ends in this violation.
  struct Change {
    std::string advice;  // "send step 4 before step 5"
    scenario::Scenario scenario;
    std::uint32_t line = 0;  // in the scenario file, or 0
  };
  // One sentence of the chain of reasons (see ../cause/chain.h).
  struct Link {
    std::size_t event = 0, row = 0;  // in the run and in `table`; 0 is the initial state
    std::string node = {}, kind = {}, text = {};
  };
  std::string reason = {};    // For the severity.
  std::string headline = {};  // The worst lasting damage, as a clause for a user.
  Outcome outcome = {};
  bool names_outcome = false;            // See checks_outcome().
  std::uint32_t line = 0;                // The line of the scenario file that has the cause, or 0.
  std::vector<std::string> delays = {};  // The late messages and timers that the outcome needs.
  std::vector<Change> changes = {};
  RunTable table = {};
  properties::Violation violation = {};  // The structured form of `reason`.
  std::vector<Link> chain = {};          // Why it happens, in the order of time.
  std::string mechanism = {};  // The kinds of reason that the damage needs, or "" if none is known.
  std::optional<int> finding = {};  // The finding of docs/findings.md that has this chain.

  std::vector<std::string> list_causes() const { return map_to_vector(chain, &Link::text); }
};

// The clusters to which an answer applies.
struct AnswerScope {
  std::size_t masters = 0;                       // Before the reduction; 0 for a textbook model.
  std::size_t kept_masters = 0;                  // Those of them that the search has.
  std::string kept_nodes = {}, kept_slots = {};  // See CheckTarget.
  // If the size is open: the other one that was searched and has nothing worse, or 0.
  std::size_t other_masters = 0;
  // The masters and the bound of that search, if its cluster is the larger.
  std::size_t other_kept_masters = 0;
  std::uint32_t other_delays = 0;
  bool needs_refusal = false;  // The damage needs a full destination, which no fault lists.

  bool needs_more_masters() const { return other_masters > 0 && other_masters < masters; }
};

// Adds the conclusions, and the material for a report, to what the search has found.
struct SearchResult : SearchFindings {
  // An expected violation has the answer `fail`, but the status `passed`.
  sim::Verdict verdict = sim::Verdict::inconclusive;  // The worst verdict of any property.
  Answer answer = Answer::inconclusive;
  Status status = Status::inconclusive;  // Determines the exit status.

  AnswerScope scope;

  // These have one element per property.
  std::vector<bool> unexpected;  // The verdict is conclusive, but not the expected one.
  std::vector<std::optional<Timeline>> timelines;  // Its counterexample or witness, for display.
  std::vector<std::optional<ViolationSummary>> violations;

  // The violations that are milder than SearchOptions::fail_on.
  std::vector<properties::Violation> tolerated;
  // The worst of them that is an outage or a loss of data, with its property and its run.
  std::optional<ViolationSummary> documented;
  std::pair<std::size_t, sim::Run> documented_run;
  std::vector<scenario::Assumption> assumptions;  // The limits within which the verdicts are valid.
  std::optional<std::size_t> selected_property;   // Set by the caller to choose the reported trace.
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

// Explores the target and evaluates its properties.
SearchResult search_target(const CheckTarget& target, const SearchOptions& options,
                           const AnalysisContext& context = {});

// The last step of search_target(): sets `verdict`, `answer`, `status` and `unexpected`.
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
