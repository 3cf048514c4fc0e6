// Processes a bus packet in the server's order: the common header first, then the type-specific
// part. The order matters; for example, the PONG reply is built before the PING changes slot
// ownership. Ignored input produces a note with the reason.
#pragma once

#include <vector>

#include "models/node/handlers.h"
#include "models/protocol/packet.h"

namespace slotlab::node {

// SOURCE: Redis 7.0.15, clusterProcessPacket in src/cluster.c.
void receive_packet(Context& context, Sender from, const protocol::Packet& packet);
std::vector<MessageHandler> bus_messages();

}  // namespace slotlab::node
