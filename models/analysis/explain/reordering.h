// Whether it would be mended by two steps the other way round: tried, not guessed.
#pragma once

#include <string>

#include "models/analysis/explain/cause.h"
#include "sim/explorer.h"

namespace slotlab::cli {

// "step 4 before step 5: then 'owned' holds in all 9,427 states"; empty if the cause names no two
// steps, or the other order does not help. What could happen between the two steps can still happen
// between them. `found` is what the search of the order as it is found: nothing that holds in it
// may be violated by the other one, and no key may be lost.
std::string other_order(const Subject& subject, const sim::ExploreResult& found,
                        std::size_t property, const Cause& cause, std::uint64_t states_max,
                        const sim::Budget& budget);

}  // namespace slotlab::cli
