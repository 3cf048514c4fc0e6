// Chooses and combines the searches of a check: the exhaustive search, delay-bounded levels and
// guided walks. See docs/internals/delay-bounding.md.
#pragma once

#include "models/analysis/check/check.h"
#include "sim/bounded/bounded_search.h"

namespace slotlab {

// Describes a scenario to sim::search_bounded(). REQUIRES: target.system is not null.
sim::BoundedModel make_bounded_model(const CheckTarget& target);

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

// Runs a small exhaustive search. If that does not finish, runs the levels, the walks and the
// exhaustive search up to options.max_states, until all properties are decided. May replace
// target.space. REQUIRES: the target is a scenario with SearchKind::exact.
CheckResult search_in_stages(CheckTarget& target, const sim::ExploreOptions& options,
                             const AnalysisContext& context);

}  // namespace slotlab
