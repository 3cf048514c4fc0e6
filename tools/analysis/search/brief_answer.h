// The answer of `check` without its evidence, for a report on many questions: the cells of
// `crash-points`, the orders of steps, or a list of dialects.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "tools/analysis/search/search.h"

namespace slotlab {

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
  std::string headline = {};  // Of the run with `violation`, if more is known of that.
  Extent extent = {};         // Likewise, for a run of the search.
};

// Calls search_target() as `slotlab check` does: without the uninvolved masters.
SearchResult search_pruned_target(CheckTarget& target, const SearchOptions& options,
                                  const AnalysisContext& context = {});

BriefAnswer make_brief_answer(const SearchResult& result);
std::string describe_inconclusive(const SearchResult& result);  // Why a verdict is, as a clause.

// Appends each of `more` whose text is not yet in `list`.
void merge_assumptions(const std::vector<scenario::Assumption>& more,
                       std::vector<scenario::Assumption>& list);

// Returns the clusters of an all-clear: "5 masters", "3 and 5 masters" or, if `delays` is not the
// bound of both, "3 masters (and on 5 with up to 1 delay)".
std::string describe_sizes(const AnswerScope& scope, std::optional<std::uint32_t> delays);

std::string describe_headline(const BriefAnswer& brief);  // REQUIRES: it has a violation.

// Returns a clause to follow the name of the answer, such as "the key k is lost (2 delays)".
std::string describe_answer(const BriefAnswer& brief);

// Returns the index of the worst answer: a failure, an inconclusive check, a documented loss, a
// bounded search, and last a proof. Of equal answers, the first with the fewest delays is worst.
// REQUIRES: `answers` is not empty.
std::size_t find_worst_answer(std::span<const BriefAnswer> answers);

}  // namespace slotlab
