// The answer of `check` without its evidence, for a report on many questions: the cells of
// `crash-points`, the orders of steps, or a list of dialects.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "tools/analysis/answer/search_result.h"

namespace slotlab {

using OutcomeCounts = std::map<OutcomeKind, std::uint64_t>;  // of timed runs; none of them is 0

struct BriefAnswer {
  Answer answer = Answer::inconclusive;  // What was found, from best to worst.
  Status status = Status::inconclusive;  // For the exit status: an expected failure has passed.
  std::optional<properties::Violation> violation = {};  // The failure, or the documented damage.
  // For a failure, the delays that it needs. Otherwise the number of delays up to which all runs
  // were searched; nullopt after an exhaustive search, or if no bound was completed.
  std::optional<std::uint32_t> delays = {};
  bool may_need_more = false;  // For a failure, `delays` is only a lower bound.
  std::string unchecked = {};  // Why the status is inconclusive, as a clause; otherwise empty.
  bool has_client = false;     // The failure was found in a scenario with a client.
  AnswerScope scope = {};
  std::string headline = {};               // Of the run with `violation`, if more is known of that.
  Outcome outcome = {};                    // Likewise.
  bool names_outcome = false;              // See checks_outcome().
  std::optional<std::uint64_t> seed = {};  // Set if that run is a timed one.
  OutcomeKind worst_failure = OutcomeKind::done;  // That any stage has found.
  // All timed runs by their outcome, and the failing ones by that of their failing damage.
  OutcomeCounts runs = {}, failed_runs = {};
  std::uint64_t stopped_runs = 0;    // The timed runs in which an operator has not finished.
  std::uint64_t dropped_writes = 0;  // The most that asynchronous replication has lost in one.
  bool is_measurable = true;  // False if the failure needs something that the timed runs lack.

  // The outcome that the headline names. Without a violation, that is the most frequent one.
  OutcomeKind kind() const;
  std::uint64_t count_runs() const;
  // Returns "74 %", the share of the timed runs with an outcome. For a failure, only failing damage
  // counts. REQUIRES: there are timed runs.
  std::string format_share(OutcomeKind of) const;
};

BriefAnswer make_brief_answer(const SearchResult& result);
BriefAnswer make_brief_answer(const ViolationSummary& summary);  // As a failure.
// Returns the outcome of the damage that is as severe as `violation`, the worst one of its run.
OutcomeKind rate_outcome(const Outcome& outcome, const properties::Violation& violation);
// Of equally frequent outcomes, returns the worse. Returns `done` if there is none.
OutcomeKind find_most_frequent(const OutcomeCounts& counts);
std::string describe_inconclusive(const SearchResult& result);  // Why a verdict is, as a clause.

// Appends each of `more` whose text is not yet in `list`.
void merge_assumptions(const std::vector<scenario::Assumption>& more,
                       std::vector<scenario::Assumption>& list);

inline constexpr std::uint64_t kMinRunsForPercentage = 20;  // Of fewer, it would claim too much.
// Returns "74 % of runs", or "2 of only 3 runs".
std::string format_share_of_runs(std::uint64_t count, std::uint64_t runs);

// Returns "outage in 74 % of runs; for example, slot 7 has no owner". REQUIRES: it has a violation.
std::string describe_headline(const BriefAnswer& brief);
// Returns a clause for each other outcome that the reader of the headline must know of.
std::vector<std::string> list_other_outcomes(const BriefAnswer& brief);
// Returns a clause for each loss or outage of the timed runs that does not fail the check, and that
// the answer would otherwise leave out.
std::vector<std::string> list_unjudged_damage(const BriefAnswer& brief);
// Returns a clause to follow the name of the answer, such as "the key k is lost (2 delays)".
std::string describe_answer(const BriefAnswer& brief);

// Returns the index of the worst answer: a failure, an inconclusive check, a documented loss, a
// bounded search, and last a proof. Of equal answers, the first with the fewest delays is worst.
// REQUIRES: `answers` is not empty.
std::size_t find_worst_answer(std::span<const BriefAnswer> answers);

// Returns the worst outage or loss of data with an excuse in a range of violations, if any.
std::optional<properties::Violation> find_documented_damage(const auto& violations) {
  std::optional<properties::Violation> worst;
  for (const properties::Violation& each : violations) {
    if (each.is_documented_damage() && (!worst || each.rank() > worst->rank())) worst = each;
  }
  return worst;
}

}  // namespace slotlab
