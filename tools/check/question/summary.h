// Combines the results of the search jobs of a check into the verdicts of its properties, and into
// the claim on what was searched.
#pragma once

#include "tools/check/question/evidence.h"

namespace slotlab {

struct SearchSummary {
  std::shared_ptr<const CheckTarget> target;            // The cluster that the result is about.
  SearchResult result;                                  // It lacks timelines and shrunk runs.
  std::map<std::size_t, sim::Run> tolerated_runs = {};  // by property
  bool has_added_refusal = false;                       // `target` is Variant::has_refusal.
};

// With `failure`, the result has that run, and no failure with another outcome. By default, it has
// the one of select_failure(). REQUIRES: the question has a target.
SearchSummary summarize_search(const Question& question, JobResults results,
                               const KeptRun* failure = nullptr);

// Returns the result with shrunk runs, their descriptions and the tolerated violations. It is
// inconclusive if the budget ends before these runs have been replayed.
SearchResult replay_runs(SearchSummary summary, const sim::Budget& budget, bool finds_causes);

}  // namespace slotlab
