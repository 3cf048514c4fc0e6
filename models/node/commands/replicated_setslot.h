// Replicated SETSLOT. In Valkey 8.0 the replicas execute SETSLOT before their master does, so that
// an acknowledged change survives a failover. The command is sent in the replication stream and the
// client blocks until the replicas acknowledge it. This module implements both sides and also
// receives the other replicated commands.
#pragma once

#include <vector>

#include "models/node/handlers.h"
#include "models/protocol/replication.h"

namespace slotlab::node {

std::vector<TimerHandler> replicated_setslot_steps();
std::vector<MessageHandler> replicated_setslot_messages();

// Executes a SETSLOT that the replicas have acknowledged, and replies. While writes are paused, it
// postpones the command instead, without a timeout.
void finish_setslot(Context& context, const Caller& caller, const Args& args);

// Applies stored stream messages as if the current master had just sent them.
void apply_stream(Context& context, const std::vector<protocol::StreamEntry>& entries);

}  // namespace slotlab::node
