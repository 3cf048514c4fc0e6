// The state of a cluster in the model's terms, derived from evidence.
#pragma once

#include <cstdint>
#include <string>

#include "models/repair/health.h"

namespace slotlab::repair {

struct Snapshot {
  Health health;
  scenario::ImportResult cluster;  // has no nodes if health.dumps is empty
  KeysByNode keys;                 // masters only, by node name
};

// ERRORS: throws InputError, with file and line, for malformed CLUSTER NODES output or for a key
// count from a node that no view lists.
Snapshot make_snapshot(const Evidence& evidence);

// Records that the node at `address` has `count` keys in each open, unowned or disputed slot,
// unless the evidence shows more. Returns false if the cluster has nodes but none at that address.
bool add_key_count(Snapshot& snapshot, const std::string& address, std::uint64_t count);

}  // namespace slotlab::repair
