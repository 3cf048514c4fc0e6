// Chooses the searches of a check and their limits. A staged check combines three: the exhaustive
// search, levels (level N has the runs with up to N deviations, or "delays", from a default
// schedule) and guided random walks. See docs/internals/search.md.
#pragma once

#include "sim/bounded/bounded_search.h"
#include "tools/analysis/check/check.h"

namespace slotlab {

// Describes a scenario to sim::search_bounded().
// REQUIRES: `target` is a scenario and outlives the model.
sim::BoundedModel make_bounded_model(const CheckTarget& target);

// Gives levels and walks about as much work as an exhaustive search of `max_states` states takes.
void limit_by_states(std::uint64_t max_states, sim::BoundedOptions& options);

// Whether the check is staged. A check with SearchKind::full or a requested delay bound is not,
// for example. ERRORS: see find_requested_delays().
bool uses_stages(const CheckTarget& target, const SearchOptions& options);

// Returns the state limit that applies if `options` has none. A staged check with a deep failover
// (see below) always gets one. Others get UINT64_MAX if `options` limits the depth, time or memory.
std::uint64_t choose_default_max_states(const CheckTarget& target, const SearchOptions& options);

// Returns the delay bound that `options` or the scenario asks for, if any.
// ERRORS: throws InputError if `options` asks for a bound on a textbook model.
std::optional<std::uint32_t> find_requested_delays(const CheckTarget& target,
                                                   const SearchOptions& options);

// Converts the limits of an exhaustive search into the options of a delay-bounded one.
sim::BoundedOptions make_bounded_options(const sim::ExploreOptions& options,
                                         const AnalysisContext& context);

// Returns the severity at which a violation ends the search; nullopt if the file names its checks.
std::optional<sim::Severity> choose_stop_severity(const CheckTarget& target);

// Whether the scenario has automatic failover on five or more nodes. A promotion then takes more
// events than the exhaustive search can reach.
bool has_deep_failover(const CheckTarget& target);

}  // namespace slotlab
