// Accessors for volatile per-peer state. The map stores only non-default entries, so that equal
// states have equal encodings. update_peer_state() maintains this invariant.
#pragma once

#include "models/node/context.h"

namespace slotlab::node {

inline const PeerState kDefaultPeerState;

// Returns the state for `node`, or the default if it has no entry.
inline const PeerState& peer_state(const NodeState& state, NodeId node) {
  const PeerState* peer = find_or_null(state.memory.peers, node);
  return peer ? *peer : kDefaultPeerState;
}

// Calls `change` on the state for `node`, then erases the entry if it equals the default.
template <class Change>
void update_peer_state(Context& context, NodeId node, Change change) {
  PeerState& peer = context.memory().peers[node];
  change(peer);
  if (peer == kDefaultPeerState) context.memory().peers.erase(node);
}

}  // namespace slotlab::node
