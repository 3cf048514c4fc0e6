// What the evidence shows about the keys on replicas.
#pragma once

#include <cstdint>
#include <string>

#include "tools/analysis/repair/findings/topology.h"

namespace slotlab::repair {

// Advice for an operator who must select a replica. It can follow "First".
inline constexpr const char* kChooseReplica =
    "save the data of every replica, and find the one that has the shard's keys (INFO keyspace and "
    "CLUSTER COUNTKEYSINSLOT; offsets compare only if master_replid is the same)";

// Returns the sum of the counts of `slots`.
std::uint64_t count_keys_in(const NodeKeys& keys, const SlotSet& slots);

// Returns the number of keys that the connected replica certainly lacks: those that the writes
// between the two offsets cannot account for. Returns 0 if a fact is unknown.
std::uint64_t count_missing_keys(const Evidence& evidence, const Member& replica,
                                 const Member& master);

// Whether a disconnected replica has keys whose slots its server hides, and that cannot be traced
// to a running master.
bool has_hidden_foreign_keys(const Topology& topology, const Member& replica);

// Returns why a running replica may not receive its master's next write, such as "is not
// connected", or an empty string. Pasted input without INFO shows no reason.
std::string describe_broken_link(const Evidence& evidence, const Member& replica);

// Texts have no final period.
struct Promotion {
  const Member* replica = nullptr;
  std::string obstacle = {};  // why `replica` is null
  std::string loss = {};      // the keys that the promotion keeps and deletes
};

// Selects the running replica whose data is known to supersede that of all others.
// REQUIRES: `master` has a running replica.
Promotion select_promotion(const Evidence& evidence, const Topology& topology,
                           const Member& master);

}  // namespace slotlab::repair
