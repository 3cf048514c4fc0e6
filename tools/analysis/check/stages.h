// Chooses and combines the searches of a check: the exhaustive search, delay-bounded levels and
// guided walks. See docs/internals/delay-bounding.md.
#pragma once

#include "sim/bounded/bounded_search.h"
#include "tools/analysis/check/check.h"

namespace slotlab {

// Describes a scenario to sim::search_bounded().
// REQUIRES: `target` is a scenario and outlives the model.
sim::BoundedModel make_bounded_model(const CheckTarget& target);

// Gives levels and walks about as much work as an exhaustive search of `max_states` states takes.
void limit_by_states(std::uint64_t max_states, sim::BoundedOptions& options);

// Whether a check combines the searches. The unreduced search and a delay bound each
// select a single one. ERRORS: see find_requested_delays().
bool uses_stages(const CheckTarget& target, const SearchOptions& options);

// Returns the state limit that applies if `options` has none. Any other limit or a checkpoint
// option lifts it, unless the exhaustive search has no prospect of finishing.
std::uint64_t choose_default_max_states(const CheckTarget& target, const SearchOptions& options);

// Returns the delay bound that `options` or the scenario asks for, if any.
// ERRORS: throws InputError if it is combined with a textbook model, checkpoints or spilling.
std::optional<std::uint32_t> find_requested_delays(const CheckTarget& target,
                                                   const SearchOptions& options);

// The next three functions set only `search`, `max_delays` and `bounded`. All runs in their results
// are paths of the unreduced system.

CheckResult search_exhaustively(const CheckTarget& target, const sim::ExploreOptions& options);

// Searches levels 0 to `max_delays` within the limits of `options`. A property is `bounded` only if
// all of them are complete.
CheckResult search_with_delays(const CheckTarget& target, std::uint32_t max_delays,
                               const sim::ExploreOptions& options, const AnalysisContext& context);

// Runs a small exhaustive search, then the levels and the walks, then the exhaustive search up to
// options.max_states, until all properties are decided. `limits` has the user's explicit limits.
// May replace target.space. REQUIRES: uses_stages(target, limits).
CheckResult search_in_stages(CheckTarget& target, const SearchOptions& limits,
                             const sim::ExploreOptions& options, const AnalysisContext& context);

}  // namespace slotlab
