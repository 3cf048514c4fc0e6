// Converts a node snapshot to a transcript view: role, epochs, owners, open slots and keys.
#pragma once

#include <string>
#include <vector>

#include "models/properties/snapshot.h"
#include "tools/analysis/compare/name_map.h"

namespace slotlab::compare {

// Formats slot ranges as "0-99,101".
std::string format_ranges(const std::vector<protocol::SlotRange>& slots);

Json make_view_json(const properties::NodeSnapshot& snapshot, const NameMap& names);

}  // namespace slotlab::compare
