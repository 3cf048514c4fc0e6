// Cluster bus messages. The receiver processes a packet's header before its type-specific body.
// SOURCE: Redis 7.0.15, clusterProcessPacket in src/cluster.c.
//
// Exhaustive search can abstract PING, PONG and broadcast PONG into `heartbeat`, which has the same
// header, may be sent at any time on any bus stream, and gets no reply. See
// docs/internals/search.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/handover.h"
#include "models/protocol/slots.h"
#include "sim/time/instant.h"

namespace slotlab::protocol {

enum class PacketType : std::uint8_t {
  ping,
  pong,
  meet,
  fail,
  update,
  auth_request,
  auth_ack,
  mfstart,
  heartbeat,
};

// The two FIFO bus streams from X to Y: packets on X's outbound connection, and X's replies on the
// connection that Y opened. A single-stream system uses stream 0 for both.
inline constexpr std::uint8_t kOutbound = 0;
inline constexpr std::uint8_t kReplies = 1;
// The replication connection: commands from the master and acknowledgements from the replica.
// Exists only in systems with replicas. See replication.h.
inline constexpr std::uint8_t kReplication = 2;
// The MIGRATE connection: requests from the source and replies from the target. Exists only in
// systems with keys.
inline constexpr std::uint8_t kData = 3;
inline constexpr std::uint8_t kDataReplies = 4;
// The atomic slot migration connection. Exists only in systems that start such a migration. See
// slot_migration.h.
inline constexpr std::uint8_t kMigration = 5;
// Commands that an operator or a client has given up on, and that the node has yet to read. Exists
// only if a fault can pause the node or cut it off from that sender.
inline constexpr std::uint8_t kAbandoned = 6;

struct Header {
  PacketType type = PacketType::heartbeat;
  NodeId sender = kNoNode;
  Epoch current_epoch = 0;
  Epoch config_epoch = 0;       // the sender's, or its master's if the sender is a replica
  SlotSet slots = {};           // the sender's, or its master's if the sender is a replica
  NodeId replica_of = kNoNode;  // the sender's master, or kNoNode
  bool replica = false;         // the sender's role flag
  bool no_failover = false;
  bool paused = false;  // a master in a manual failover
  // With `paused`: the server's offset is 0, because it has no backlog. Otherwise it is above 0
  // even if `offset` is not, because the model omits the periodic PINGs of the replication stream.
  bool has_no_stream = false;
  bool force_ack = false;  // AUTH_REQUEST of a manual failover
  bool first_after_start =
      false;                 // the first packet after a process starts; models a new TCP connection
  std::uint64_t offset = 0;  // replication offset
  auto members() const {
    return std::tie(type, sender, current_epoch, config_epoch, slots, replica_of, replica,
                    no_failover, paused, has_no_stream, force_ack, first_after_start, offset);
  }
  bool operator==(const Header&) const = default;
};

// The sender's view of one other node. Carries no epoch, master or slots.
struct GossipEntry {
  NodeId node = kNoNode;
  bool replica = false;
  bool pfail = false;
  bool fail = false;
  bool no_addr = false;
  auto members() const { return std::tie(node, replica, pfail, fail, no_addr); }
  bool operator==(const GossipEntry&) const = default;
};

struct Packet final : sim::Message {
  Header header;
  std::vector<GossipEntry> gossip;  // ping, pong, meet, heartbeat; ascending by node
  NodeId subject = kNoNode;         // fail: the failed node; update: the owner of the slots
  Epoch subject_epoch = 0;          // update
  SlotSet subject_slots;            // update
  NodeId shard = kNoNode;           // 7.2+: the sender's shard, named by its first master
  std::vector<NodeId> forgotten;    // 7.2+: nodes on the sender's blacklist, ascending
  // When those entries expire. It is not encoded, since only a timed run has a clock.
  std::map<NodeId, sim::Instant> ban_ends;
  std::optional<HandoverGossip> handover;
  auto members() const {
    return std::tie(header, gossip, subject, subject_epoch, subject_slots, shard, forgotten,
                    handover);
  }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
  // Only spontaneous heartbeats count against link capacity. Packets that the protocol triggers
  // neither block them nor are blocked by them.
  bool uses_capacity() const override {
    return header.type == PacketType::heartbeat || header.type == PacketType::ping;
  }
};

// Formats a packet on one line with node names: "PING currentEpoch 4 configEpoch 3 slots {7}".
std::string to_text(const Packet& packet, const Directory& directory, const SlotClasses& classes);
// Examples: "PING", "AUTH_REQUEST", "HEARTBEAT".
std::string_view packet_name(PacketType type);

}  // namespace slotlab::protocol
