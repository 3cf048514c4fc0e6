// Pure functions that group keys by slot, or by node according to the client's slot map.
//
// The keys of a node group can share a connection but not a command: servers reject a command whose
// keys are in different slots, even if one node owns them all.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/protocol/slots.h"

namespace slotlab::client {

using Keys = std::vector<std::string>;

// The client's map from slot to master address. Unknown slots are absent.
using SlotMap = std::map<protocol::Slot, std::string>;

// Groups keys by slot, in ascending slot order. Each group keeps input order and duplicates.
// SOURCE: redisc v1.4.0, SplitBySlot.
std::vector<Keys> split_by_slot(const Keys& keys);

// Groups keys by their node in `map`. Keys in unmapped slots are grouped by slot. Groups are sorted
// by their smallest slot, and each keeps input order and duplicates. Pass an empty map for a closed
// client.
std::vector<Keys> split_by_node(const Keys& keys, const SlotMap& map);

}  // namespace slotlab::client
