// The search of `check`. Within a fixed budget of work, it combines three searches: the exhaustive
// one, levels (level N has the runs with up to N deviations, or "delays", from a default schedule)
// and guided random walks. A stage runs one of them in every order of the initial config epochs and
// node IDs. See docs/internals/search.md.
#pragma once

#include "tools/analysis/search/search.h"

namespace slotlab {

// Without a requested bound, a check is inconclusive unless it completes this level.
inline constexpr std::uint32_t kRequiredDelays = 1;

// Returns the verdicts for all orders together. With a requested delay bound, runs only the levels.
// If a counterexample overflows a link whose capacity the scenario leaves open, starts again with
// longer links.
// The run of property p replays on result.origins[p].target.
// REQUIRES: `target` is a scenario.
SearchResult search_in_stages(const CheckTarget& target, const SearchOptions& options,
                              const AnalysisContext& context);

// Returns the state limit of an exhaustive search. A scenario gets a default limit if `options`
// limits neither the states nor the depth, time or memory.
std::uint64_t choose_max_states(const CheckTarget& target, const SearchOptions& options);

// Returns the options of an exhaustive search that has the whole budget.
sim::ExploreOptions make_exhaustive_options(const CheckTarget& target, const SearchOptions& options,
                                            const AnalysisContext& context);

std::uint32_t count_faults(const sim::Run& run);

}  // namespace slotlab
