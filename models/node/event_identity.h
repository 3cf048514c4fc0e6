// The arguments that identify a node's steps and incoming messages in a sim::EventId. The first one
// names the step or message type. They are stored in trace files, so changing one requires a new
// version of the trace format.
//
// An identity must be the same with and without the bystander reduction. It therefore refers to
// nodes by name and to slots by number, and omits gossip about healthy nodes.
#pragma once

#include <string>
#include <vector>

#include "models/node/context.h"
#include "models/protocol/command.h"
#include "models/protocol/packet.h"
#include "models/protocol/replication.h"
#include "models/protocol/slot_migration.h"

namespace slotlab::node {

using EventArgs = std::vector<std::string>;

// REQUIRES: the step is enabled in `state`.
EventArgs identify_step(const NodeState& state, const NodeSettings& settings, sim::StepCode code);

EventArgs identify(const protocol::Packet& packet, const NodeSettings& settings);
EventArgs identify(const protocol::Command& command, const NodeSettings& settings);
EventArgs identify(const protocol::ReplyMessage& message, const NodeSettings& settings);
EventArgs identify(const protocol::ConnectionClosed& closed, const NodeSettings& settings);
EventArgs identify(const protocol::Disconnected& message, const NodeSettings& settings);
EventArgs identify(const protocol::SyncRequest& request, const NodeSettings& settings);
EventArgs identify(const protocol::SyncContinue& reply, const NodeSettings& settings);
EventArgs identify(const protocol::SyncData& data, const NodeSettings& settings);
EventArgs identify(const protocol::ReplicatedCommand& command, const NodeSettings& settings);
EventArgs identify(const protocol::ReplicationAck& ack, const NodeSettings& settings);
EventArgs identify(const protocol::ReplicaDetach& message, const NodeSettings& settings);
EventArgs identify(const protocol::JobMessage& message, const NodeSettings& settings);
EventArgs identify(const protocol::ReplicatedJob& job, const NodeSettings& settings);

}  // namespace slotlab::node
