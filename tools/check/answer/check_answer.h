// The answer to a question: a status, the findings, and how far the check has looked. Every report
// is made from it. The functions here word it briefly, for a table of many questions.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "tools/check/answer/search_result.h"

namespace slotlab {

using OutcomeCounts = std::map<OutcomeKind, std::uint64_t>;  // of timed runs; none of them is 0

// A run that reaches a goal.
struct Witness {
  std::string goal, event;  // `event` says how, as a clause, if that is known.
  RunTable table = {};
};

struct CheckAnswer {
  Answer answer = Answer::inconclusive;  // What was found, from best to worst.
  AnalysisStatus status =
      AnalysisStatus::inconclusive;      // For the exit status: an expected failure has passed.
  std::string unchecked = {};            // Why that is inconclusive, as a clause; otherwise empty.
  std::vector<std::string> doubts = {};  // All that the check has left open, as clauses.
  std::vector<std::string> unmet = {};   // A clause for each expectation that is not met.
  bool is_expected = false;              // The scenario expects the result that it has.

  // The run to tell comes first, and then one for each other way in which runs end badly.
  std::vector<Finding> findings = {};
  std::optional<Witness> witness = {};
  bool names_outcome = false;  // See checks_outcome().
  // The properties that have no violation, for a scenario that names its own.
  std::vector<std::string> kept_properties = {};

  // The binaries, if the answer rests on their random runs, and not on the model.
  std::string server = {};

  // The coverage of the search.
  AnswerScope scope = {};
  std::optional<std::uint32_t> bound = {};  // on the delays, unless all runs were searched
  std::string unsearched = {};              // why it may have missed a worse outcome, or ""
  std::optional<ProcedureStop> stop = {};   // where an operator can get stuck

  // All timed runs by their outcome, and the failing ones by that of their failing damage.
  OutcomeCounts runs = {}, failed_runs = {};
  std::uint64_t dropped_writes = 0;  // The most that were lost in one as unreplicated or unsaved.
  bool may_drop_unsaved = false;     // A node can restart without an append-only file.
  bool is_measurable = true;  // False if the failure needs something that the timed runs lack.

  const Finding* told() const { return findings.empty() ? nullptr : &findings.front(); }
  // Returns the first finding that fails the check, or null.
  const Finding* find_failure() const { return find_by(findings, &Finding::is_failure, true); }
  // The outcome of the run that is told. Without one, it is the most frequent.
  OutcomeKind kind() const;
  OutcomeKind find_worst_outcome() const;  // of any finding or timed run
  // Returns the delays of the search that a failure needs, or without a failure `bound`.
  std::optional<std::uint32_t> count_delays() const;
  std::uint64_t count_runs() const;
};

// Returns the answer of the search alone.
CheckAnswer make_answer(const CheckTarget& target, const SearchResult& result);
CheckAnswer make_answer(const Finding& failure);
// Returns the outcome of the damage that is as severe as `violation`, the worst one of its run.
OutcomeKind rate_outcome(const Outcome& outcome, const properties::Violation& violation);
// Of equally frequent outcomes, returns the worse. Returns `done` if there is none.
OutcomeKind find_most_frequent(const OutcomeCounts& counts);
std::string describe_inconclusive(const SearchResult& result);  // Why a verdict is, as a clause.

// Appends each of `more` whose text is not yet in `list`.
void merge_assumptions(const std::vector<scenario::Assumption>& more,
                       std::vector<scenario::Assumption>& list);

inline constexpr std::uint64_t kMinRunsForPercentage = 20;  // Of fewer, it would claim too much.
// Returns "74 of 100 runs", "all 100 runs" or "2 of only 3 runs".
std::string format_share_of_runs(std::uint64_t count, std::uint64_t runs);

// Returns "outage in 74 of 100 runs; for example, slot 7 has no owner". REQUIRES: it has a finding.
std::string describe_headline(const CheckAnswer& answer);
// Returns Finding::headline, and says so if nothing is lost or down.
std::string describe_damage(const Finding& finding);
// Returns a clause for each loss or outage of the timed runs that does not fail the check, and that
// the answer would otherwise leave out.
std::vector<std::string> list_unjudged_damage(const CheckAnswer& answer);
// Returns a clause to follow the name of the answer, such as "the key k is lost (needs a race)".
std::string describe_answer(const CheckAnswer& answer);

// Returns the index of the worst answer: a failure, an inconclusive check, a documented loss, a
// bounded search, and last a proof. Of equal answers, the first with the fewest delays is worst.
// REQUIRES: `answers` is not empty.
std::size_t find_worst_answer(std::span<const CheckAnswer> answers);

// Returns the worst outage or loss of data with an excuse in a range of violations, if any.
std::optional<properties::Violation> find_documented_damage(const auto& violations) {
  std::optional<properties::Violation> worst;
  for (const properties::Violation& each : violations) {
    if (each.is_documented_damage() && (!worst || each.rank() > worst->rank())) worst = each;
  }
  return worst;
}

}  // namespace slotlab
