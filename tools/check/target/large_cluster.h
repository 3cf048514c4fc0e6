// The part of a dump that is simulated, if it has more nodes than a simulation can hold.
#pragma once

#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab {

// Removes shards from a cluster of more than kMaxNodes, and counts them in its DumpNotes. Another
// uninvolved master gets their slots. The shards of the `involved` nodes remain, and one of each
// kind of shard; other names in that list are ignored.
// REQUIRES: `cluster` has no operators or faults. ERRORS: throws InputError if those are too many.
void omit_uninvolved_shards(const std::vector<std::string>& involved, scenario::Scenario& cluster);

}  // namespace slotlab
