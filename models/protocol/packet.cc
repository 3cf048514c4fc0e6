#include "models/protocol/packet.h"

#include "sim/base/text.h"

namespace slotlab::protocol {
namespace {

std::string_view node_name(const Directory& directory, NodeId node) {
  return index(node) < directory.count() ? std::string_view(directory[node].name) : "?";
}

// Hot path: a timed run formats every packet to compute its fingerprint.
void append_claims(std::string& out, const SlotClasses& classes, SlotSet slots) {
  for (const SlotClass anchor : classes.anchors) slots.remove(anchor);
  append_slots(out += " slots {", classes, slots);
  out += '}';
}

void append_header(std::string& out, const Header& header, const Directory& directory,
                   const SlotClasses& classes) {
  append_number(out += "currentEpoch ", header.current_epoch);
  append_number(out += " configEpoch ", header.config_epoch);
  append_claims(out, classes, header.slots);
  if (header.replica) {
    out += " replica of ";
    out +=
        header.replica_of == kNoNode ? "unknown master" : node_name(directory, header.replica_of);
  }
  if (header.no_failover) out += " nofailover";
  if (header.paused) append_number(out += " paused at offset ", header.offset);
  if (header.force_ack) out += " forceack";
}

void append_gossip(std::string& out, const std::vector<GossipEntry>& gossip,
                   const Directory& directory) {
  for (const GossipEntry& entry : gossip) {
    if (!entry.pfail && !entry.fail) continue;
    ((out += ' ') += node_name(directory, entry.node)) += entry.fail ? " fail" : " fail?";
  }
}

}  // namespace

std::string_view packet_name(PacketType type) {
  static constexpr std::string_view kNames[] = {
      "PING", "PONG", "MEET", "FAIL", "UPDATE", "AUTH_REQUEST", "AUTH_ACK", "MFSTART", "HEARTBEAT"};
  const auto i = static_cast<std::size_t>(type);
  return i < std::size(kNames) ? kNames[i] : "?";
}

std::string to_text(const Packet& packet, const Directory& directory, const SlotClasses& classes) {
  std::string out;
  out.reserve(120);
  (out += packet_name(packet.header.type)) += ' ';
  if (packet.header.type == PacketType::update) {
    (out += "about ") += node_name(directory, packet.subject);
    append_number(out += " configEpoch ", packet.subject_epoch);
    append_claims(out, classes, packet.subject_slots);
    out += ", ";
  }
  if (packet.header.type == PacketType::fail) {
    ((out += "of ") += node_name(directory, packet.subject)) += ", ";
  }
  append_header(out, packet.header, directory, classes);
  append_gossip(out, packet.gossip, directory);
  for (const NodeId node : packet.forgotten) {
    (out += " forgets ") += node_name(directory, node);
  }
  return out;
}

}  // namespace slotlab::protocol
