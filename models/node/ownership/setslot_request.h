// Parses CLUSTER SETSLOT and checks it against the node's own view. setslot.cc executes it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "models/node/context.h"
#include "models/protocol/command.h"

namespace slotlab::node {

// A validated SETSLOT command.
struct SetslotRequest {
  enum class Action : std::uint8_t { migrating, importing, stable, node };
  SlotClass slot = 0;
  Action action = Action::stable;
  NodeId node = kNoNode;            // unused for STABLE
  std::uint64_t timeout_ms = 2000;  // Valkey: the wait for the replicas; 0: unlimited
};

// Fills `request`, or returns the server's error reply. Does not change the node, and does not
// reject a replica, which can receive the command from its master.
// REQUIRES: `args` is the whole command and has at least four elements.
std::optional<protocol::Reply> parse_setslot(Context& context, const std::vector<std::string>& args,
                                             SetslotRequest& request);

}  // namespace slotlab::node
