// The wire format of the cluster bus, as far as a replay reads or writes it.
// SOURCE: Redis 7.0.15, clusterMsg in src/cluster.h. Later versions keep these offsets.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "models/node/config.h"
#include "models/protocol/packet.h"

namespace slotlab::replay {

// The fields that must be equal in a server's packet and the model's. Nodes are given by their IDs.
struct PacketFields {
  protocol::Epoch current_epoch = 0, config_epoch = 0;
  std::string slots = {};             // "7 9-12"
  std::string master = {};            // empty unless the sender is a replica
  bool paused = false;                // the sender is a master in a manual failover
  bool force_ack = false;             // only in AUTH_REQUEST
  std::string subject = {};           // the node that a FAIL or UPDATE is about
  protocol::Epoch subject_epoch = 0;  // only in UPDATE
  std::string subject_slots = {};     // only in UPDATE
  bool operator==(const PacketFields&) const = default;
};

struct BusPacket {
  // nullopt for an *unmodelled* packet: one of Pub/Sub, of a module, or of a type that is unknown.
  std::optional<protocol::PacketType> type = protocol::PacketType::pong;
  PacketFields fields = {};
  std::map<std::string, bool> gossip = {};  // by node ID: whether it is flagged PFAIL or FAIL
  bool has_extensions = false;
  std::uint64_t capabilities = 0;  // node flags that Valkey reads from every packet
  std::string bytes = {};          // empty for a packet of the model
  bool is_reply = false;           // it was sent on a link that its receiver has opened
};

// Removes and returns the complete packets at the start of `input`, whatever their type. Of an
// unmodelled one, only the header is decoded, and only if it is the usual one.
// ERRORS: throws std::out_of_range if a packet is shorter than its contents.
std::vector<BusPacket> take_bus_packets(std::string& input);

BusPacket to_bus_packet(const protocol::Packet& packet, const node::NodeSettings& settings);

// Whether a server's packet is a PUBLISH or PUBLISHSHARD.
bool is_publish(const BusPacket& packet);
// Formats the type of a server's packet: "PONG", or "type 11" for an unmodelled one.
std::string format_packet_type(const BusPacket& packet);
// Formats a packet on one line, without its gossip. The body of an unmodelled packet is shown as
// its length and its checksum.
std::string format_bus_packet(const BusPacket& packet, const protocol::Directory& directory);

// Returns a PING from an unknown node. A server replies with a PONG and otherwise ignores it.
std::string make_probe_packet();

// Sets a field that has its name from clusterMsg, such as "ver" or "gossip.flags". A field of the
// gossip section is set in every entry, and of a node ID only the first byte is set.
// ERRORS: throws std::out_of_range for an unknown field.
void set_packet_field(std::string& packet, const std::string& name, std::uint64_t value);
// Formats the flags, ports and types of extensions of a server's heartbeat, which the model lacks.
std::string format_wire_details(const std::string& heartbeat);
// Returns `heartbeat` with the gossip section of `sample`.
BusPacket replace_gossip(BusPacket heartbeat, const BusPacket& sample);
// Changes a server's packet so that it affects the receiver as the model's packet does.
BusPacket adapt_to_model(BusPacket sent, const protocol::Header& model, bool is_sender_known);

// Returns an empty PUBLISH from `sender_id`. The receiver counts it as traffic from that node and
// raises that node's config epoch to `config_epoch`, but learns no slots, role or gossip.
std::string make_keepalive_packet(const std::string& sender_id, std::uint64_t capabilities,
                                  protocol::Epoch config_epoch = 0);

// Returns a PONG that only identifies its sender. It ends a handshake with a node that is known.
std::string make_handshake_reply(const std::string& sender_id, std::uint16_t port,
                                 std::uint16_t bus_port, std::uint64_t capabilities);

// Formats ascending ranges as in CLUSTER NODES, joining adjacent ones: "7 9-12".
std::string format_slot_ranges(const std::vector<protocol::SlotRange>& ranges);

}  // namespace slotlab::replay
