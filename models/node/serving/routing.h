// Decides whether a node serves a key command, redirects it or rejects it. The checks run in the
// server's order and apply to single commands, queued commands and whole transactions at EXEC.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/node/context.h"

namespace slotlab::node {

// The routing attributes of one command, or of all commands in a transaction.
struct RoutedRequest {
  std::vector<std::string> keys;   // in argument order, including duplicates
  bool write = false;              // the command has the write flag (EXEC does not)
  bool has_queued_writes = false;  // EXEC: a queued command has the write flag
  bool readonly_flag = false;      // the readonly command flag; 3.0 requires it on replicas
  bool asking_flag = false;        // RESTORE-ASKING
  bool migrate = false;
  bool queued = false;       // in a transaction, to be run by EXEC
  bool pubsubshard = false;  // sharded pub/sub: channels, not keys
};

// Returns the redirection or error reply, or nullopt if this node serves the request.
// SOURCE: Redis 7.0.15, getNodeByQuery in src/cluster.c.
std::optional<Reply> route(const Context& context, const RoutedRequest& request,
                           const Connection& connection);

// Returns the error for a client that is blocked on a key in `slot`, or nullopt if it keeps
// waiting.
std::optional<Reply> route_blocked_client(const Context& context, SlotClass slot);

}  // namespace slotlab::node
