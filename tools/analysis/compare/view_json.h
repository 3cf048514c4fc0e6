// Converts a node snapshot to a transcript view: role, epochs, owners, open slots and keys.
#pragma once

#include "models/properties/snapshot.h"
#include "tools/analysis/compare/name_map.h"

namespace slotlab::compare {

Json make_view_json(const properties::NodeSnapshot& snapshot, const NameMap& names);

}  // namespace slotlab::compare
