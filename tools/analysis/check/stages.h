// Chooses the searches of a check and their limits: the exhaustive search, delay-bounded levels
// and guided walks. See docs/internals/search.md.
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

// Returns the state limit that applies if `options` has none. Any other limit lifts it,
// unless the exhaustive search has no prospect of finishing.
std::uint64_t choose_default_max_states(const CheckTarget& target, const SearchOptions& options);

// Returns the delay bound that `options` or the scenario asks for, if any.
// ERRORS: throws InputError if it is combined with a textbook model.
std::optional<std::uint32_t> find_requested_delays(const CheckTarget& target,
                                                   const SearchOptions& options);

// Returns the options of a delay-bounded search with the same limits.
sim::BoundedOptions make_bounded_options(const sim::ExploreOptions& options,
                                         const AnalysisContext& context);

// Returns the severity that ends the search, which is set only for the default properties.
std::optional<sim::Severity> choose_stop_severity(const CheckTarget& target);

// With automatic failover on five or more nodes, the exhaustive search does not reach a promotion.
bool has_deep_failover(const CheckTarget& target);

}  // namespace slotlab
