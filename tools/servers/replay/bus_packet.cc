#include "tools/servers/replay/bus_packet.h"

#include <fmt/format.h>

#include <stdexcept>

#include "models/node/heartbeat.h"
#include "models/node/ownership/slot_table.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"
#include "models/protocol/server_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::replay {
namespace {

using protocol::PacketType;

// The position of a field, in bytes. Numbers are big-endian.
struct WireField {
  std::size_t offset, size;
  WireField within(std::size_t start) const { return {start + offset, size}; }
};
constexpr std::size_t kHeaderSize = 2256;
constexpr WireField kLength{4, 4};
constexpr WireField kVersion{8, 2};
constexpr WireField kPort{10, 2};
constexpr WireField kType{12, 2};
constexpr WireField kGossipCount{14, 2};
constexpr WireField kCurrentEpoch{16, 8};
constexpr WireField kConfigEpoch{24, 8};
constexpr WireField kReplicationOffset{32, 8};
constexpr WireField kSender{40, 40};
constexpr WireField kClaimedSlots{80, 2048};
constexpr WireField kMaster{2128, 40};
constexpr WireField kExtensionCount{2214, 2};
constexpr WireField kBusPort{2248, 2};
constexpr WireField kNodeFlags{2250, 2};
constexpr WireField kClusterState{2252, 1};
constexpr WireField kMessageFlags{2253, 1};
constexpr WireField kFailedNode{kHeaderSize, 40};
constexpr WireField kUpdateEpoch{kHeaderSize, 8};
constexpr WireField kUpdateNode{kHeaderSize + 8, 40};
constexpr WireField kUpdateSlots{kHeaderSize + 48, 2048};
// Within a gossip entry.
constexpr std::size_t kGossipSize = 104;
constexpr WireField kGossipNode{0, 40};
constexpr WireField kGossipFlags{98, 2};
// Within an extension.
constexpr WireField kExtensionLength{0, 4};
constexpr WireField kExtensionType{4, 2};
constexpr WireField kForgottenTtl{48, 8};  // only in a forgotten-node extension
constexpr std::uint64_t kForgottenNodeExtension = 2, kBlacklistTtlSeconds = 60;

constexpr std::uint64_t kPausedFlag = 1, kForceAckFlag = 2, kExtensionsFlag = 4;  // kMessageFlags
constexpr std::uint64_t kPfailOrFailFlags = 4 | 8, kNoFailoverFlag = 512;         // node flags
constexpr std::uint64_t kCapabilityFlags = 0x1c00;  // in kNodeFlags; see BusPacket::capabilities
constexpr std::uint64_t kPingCode = 0, kPongCode = 1, kPublishCode = 4, kPublishShardCode = 10;
// In kType, this says that the header ends after that field and two unused bytes.
// SOURCE: Valkey 9.1.0, clusterMsgLight in src/cluster_legacy.h.
constexpr std::uint64_t kLightHeaderFlag = 0x8000;
constexpr std::size_t kLightHeaderSize = 16;
constexpr std::pair<std::uint64_t, PacketType> kTypeCodes[] = {
    {kPingCode, PacketType::ping}, {kPongCode, PacketType::pong}, {2, PacketType::meet},
    {3, PacketType::fail},         {5, PacketType::auth_request}, {6, PacketType::auth_ack},
    {7, PacketType::update},       {8, PacketType::mfstart}};

std::string_view read_field(std::string_view bytes, WireField field) {
  if (bytes.size() < field.offset + field.size) throw std::out_of_range("truncated bus packet");
  return bytes.substr(field.offset, field.size);
}

std::uint64_t read_integer(std::string_view bytes, WireField field) {
  std::uint64_t value = 0;
  for (const char byte : read_field(bytes, field)) {
    value = value << 8 | static_cast<unsigned char>(byte);
  }
  return value;
}

void write_integer(std::string& bytes, WireField field, std::uint64_t value) {
  for (std::size_t i = field.size; i-- > 0; value >>= 8) {
    bytes[field.offset + i] = static_cast<char>(value & 0xff);
  }
}

std::string read_slots(std::string_view bytes, WireField field) {
  std::vector<protocol::SlotRange> ranges;
  unsigned first = 0;
  for (const char byte : read_field(bytes, field)) {
    for (unsigned bit = 0; byte != 0 && bit < 8; ++bit) {
      const auto slot = static_cast<protocol::Slot>(first + bit);
      if ((static_cast<unsigned char>(byte) >> bit & 1) != 0) ranges.push_back({slot, slot});
    }
    first += 8;
  }
  return format_slot_ranges(ranges);
}

PacketFields read_packet_fields(std::optional<PacketType> type, std::string_view bytes) {
  const std::uint64_t flags = read_integer(bytes, kMessageFlags);
  PacketFields fields{.current_epoch = read_integer(bytes, kCurrentEpoch),
                      .config_epoch = read_integer(bytes, kConfigEpoch),
                      .slots = read_slots(bytes, kClaimedSlots),
                      .paused = (flags & kPausedFlag) != 0,
                      .force_ack = (flags & kForceAckFlag) != 0};
  if (bytes[kMaster.offset] != '\0') fields.master = read_field(bytes, kMaster);
  if (type == PacketType::fail) fields.subject = read_field(bytes, kFailedNode);
  if (type == PacketType::update) {
    fields.subject = read_field(bytes, kUpdateNode);
    fields.subject_epoch = read_integer(bytes, kUpdateEpoch);
    fields.subject_slots = read_slots(bytes, kUpdateSlots);
  }
  return fields;
}

std::uint64_t read_type_code(std::string_view bytes) {
  return read_integer(bytes, kType) & ~kLightHeaderFlag;
}

bool has_usual_header(std::string_view bytes) {
  return (read_integer(bytes, kType) & kLightHeaderFlag) == 0 && bytes.size() >= kHeaderSize;
}

BusPacket read_unmodelled_packet(const std::string& bytes) {
  BusPacket packet{.type = std::nullopt, .bytes = bytes};
  if (has_usual_header(bytes)) packet.fields = read_packet_fields(std::nullopt, bytes);
  return packet;
}

std::string format_unmodelled_body(std::string_view bytes) {
  const std::size_t start = has_usual_header(bytes) ? kHeaderSize : kLightHeaderSize;
  if (bytes.size() <= start) return "";
  const std::string_view body = bytes.substr(start);
  return fmt::format(", body of {} bytes with CRC16 {:#06x}", body.size(), protocol::crc16(body));
}

BusPacket read_packet(const std::string& bytes) {
  const auto* known = find_first_if(
      kTypeCodes, [&](const auto& each) { return each.first == read_integer(bytes, kType); });
  if (known == nullptr) return read_unmodelled_packet(bytes);
  const PacketType type = known->second;
  BusPacket packet{.type = type,
                   .fields = read_packet_fields(type, bytes),
                   .has_extensions = read_integer(bytes, kExtensionCount) > 0,
                   .capabilities = read_integer(bytes, kNodeFlags) & kCapabilityFlags,
                   .bytes = bytes};
  for (std::size_t i = 0; i < read_integer(bytes, kGossipCount); ++i) {
    const std::string_view entry = read_field(bytes, {kHeaderSize + i * kGossipSize, kGossipSize});
    packet.gossip.emplace(read_field(entry, kGossipNode),
                          (read_integer(entry, kGossipFlags) & kPfailOrFailFlags) != 0);
  }
  return packet;
}

std::string format_slot_set(const protocol::SlotSet& set, const protocol::SlotClasses& classes) {
  return format_slot_ranges(node::to_slot_ranges(classes, set));
}

std::string make_packet(std::uint64_t type_code, const std::string& sender, std::size_t body_size) {
  std::string bytes = "RCmb";  // the signature of a cluster bus message
  bytes.resize(kHeaderSize + body_size);
  write_integer(bytes, kLength, bytes.size());
  write_integer(bytes, kVersion, 1);
  write_integer(bytes, kType, type_code);
  write_integer(bytes, kMessageFlags, kExtensionsFlag);
  return bytes.replace(kSender.offset, kSender.size, sender);
}

std::vector<std::size_t> list_extension_offsets(std::string_view heartbeat) {
  std::vector<std::size_t> offsets;
  std::size_t at = kHeaderSize + read_integer(heartbeat, kGossipCount) * kGossipSize;
  while (offsets.size() < read_integer(heartbeat, kExtensionCount) &&
         at + kExtensionType.offset + kExtensionType.size <= heartbeat.size()) {
    offsets.push_back(at);
    at += read_integer(heartbeat, kExtensionLength.within(at));
  }
  return offsets;
}

// A server sends the remaining time of a ban, but in the model the receiver starts a full one.
void reset_blacklist_ttls(std::string& heartbeat) {
  for (const std::size_t at : list_extension_offsets(heartbeat)) {
    const WireField ttl = kForgottenTtl.within(at);
    if (ttl.offset + ttl.size > heartbeat.size()) return;  // too short to hold a TTL
    if (read_integer(heartbeat, kExtensionType.within(at)) == kForgottenNodeExtension) {
      write_integer(heartbeat, ttl, kBlacklistTtlSeconds);
    }
  }
}

}  // namespace

std::vector<BusPacket> take_bus_packets(std::string& input) {
  std::vector<BusPacket> packets;
  const std::size_t length_end = kLength.offset + kLength.size;
  while (input.size() >= length_end && input.size() >= read_integer(input, kLength)) {
    const std::string bytes = input.substr(0, read_integer(input, kLength));
    input.erase(0, bytes.size());
    packets.push_back(read_packet(bytes));
  }
  return packets;
}

BusPacket to_bus_packet(const protocol::Packet& packet, const node::NodeSettings& settings) {
  const protocol::Header& header = packet.header;
  const protocol::Directory& directory = settings.directory;
  BusPacket result{.type = header.type, .has_extensions = !packet.forgotten.empty()};
  result.fields = {.current_epoch = header.current_epoch,
                   .config_epoch = header.config_epoch,
                   .slots = format_slot_set(header.slots, settings.slots),
                   .paused = header.paused,
                   .force_ack = header.force_ack && header.type == PacketType::auth_request,
                   .subject_epoch = packet.subject_epoch,
                   .subject_slots = format_slot_set(packet.subject_slots, settings.slots)};
  if (header.replica_of != protocol::kNoNode)
    result.fields.master = directory[header.replica_of].id;
  if (header.type == PacketType::fail || header.type == PacketType::update) {
    result.fields.subject = directory[packet.subject].id;
  }
  for (const protocol::GossipEntry& entry : packet.gossip) {
    result.gossip[directory[entry.node].id] = entry.pfail || entry.fail;
  }
  return result;
}

bool is_publish(const BusPacket& packet) {
  const std::uint64_t code = read_type_code(packet.bytes);
  return code == kPublishCode || code == kPublishShardCode;
}

std::string format_packet_type(const BusPacket& packet) {
  if (packet.type) return std::string(protocol::packet_name(*packet.type));
  return fmt::format("type {}", read_type_code(packet.bytes));
}

std::string format_bus_packet(const BusPacket& packet, const protocol::Directory& directory) {
  if (!packet.type && !has_usual_header(packet.bytes))
    return format_packet_type(packet) + ", light header" + format_unmodelled_body(packet.bytes);
  const PacketFields& fields = packet.fields;
  std::string text =
      fmt::format("{} currentEpoch {} configEpoch {} slots {{{}}}", format_packet_type(packet),
                  fields.current_epoch, fields.config_epoch, fields.slots);
  if (!fields.master.empty()) text += ", replica of " + fields.master;
  if (fields.paused) text += ", paused";
  if (fields.force_ack) text += ", FORCEACK";
  if (!fields.subject.empty()) text += ", about " + fields.subject;
  if (packet.type == PacketType::update) {
    text += fmt::format(" configEpoch {} slots {{{}}}", fields.subject_epoch, fields.subject_slots);
  }
  if (!packet.type) text += format_unmodelled_body(packet.bytes);
  return protocol::replace_ids(std::move(text), directory.identities);
}

std::string make_probe_packet() {
  return make_packet(kPingCode, "5107ab5107ab5107ab5107ab5107ab5107ab5107", 0);  // no node's ID
}

BusPacket replace_gossip(BusPacket heartbeat, const BusPacket& sample) {
  std::string& bytes = heartbeat.bytes;
  const std::size_t count = read_integer(sample.bytes, kGossipCount);
  bytes.replace(kHeaderSize, read_integer(bytes, kGossipCount) * kGossipSize, sample.bytes,
                kHeaderSize, count * kGossipSize);
  write_integer(bytes, kGossipCount, count);
  write_integer(bytes, kLength, bytes.size());
  heartbeat.gossip = sample.gossip;
  return heartbeat;
}

BusPacket adapt_to_model(BusPacket sent, const protocol::Header& model, bool is_sender_known) {
  // The model's type `heartbeat` has the effects of a PONG, but the server may have sent a PING.
  if (model.type == PacketType::heartbeat && sent.type == PacketType::ping && is_sender_known) {
    sent.type = PacketType::pong;
    write_integer(sent.bytes, kType, kPongCode);
  }
  // The replay sets cluster-replica-no-failover to delay elections. Peers must not see that flag.
  if (!model.no_failover)
    write_integer(sent.bytes, kNodeFlags, read_integer(sent.bytes, kNodeFlags) & ~kNoFailoverFlag);
  if (node::is_heartbeat(sent.type.value())) reset_blacklist_ttls(sent.bytes);
  return sent;
}

void set_packet_field(std::string& packet, const std::string& name, std::uint64_t value) {
  const std::map<std::string, WireField> fields = {{"ver", kVersion},
                                                   {"totlen", kLength},
                                                   {"type", kType},
                                                   {"port", kPort},
                                                   {"flags", kNodeFlags},
                                                   {"mflags", kMessageFlags},
                                                   {"sender", {kSender.offset, 1}},
                                                   {"slaveof", {kMaster.offset, 1}},
                                                   {"gossip.nodename", {kGossipNode.offset, 1}},
                                                   {"gossip.flags", kGossipFlags}};
  const WireField field = fields.at(name);
  if (!name.starts_with("gossip.")) return write_integer(packet, field, value);
  for (std::size_t i = 0; i < read_integer(packet, kGossipCount); ++i) {
    write_integer(packet, field.within(kHeaderSize + i * kGossipSize), value);
  }
}

std::string format_wire_details(const std::string& heartbeat) {
  const auto read = [&](WireField field) { return read_integer(heartbeat, field); };
  std::string text = fmt::format("ver {}, port {}, cport {}, flags {:#x}, state {}, mflags {:#x}",
                                 read(kVersion), read(kPort), read(kBusPort), read(kNodeFlags),
                                 read(kClusterState), read(kMessageFlags));
  for (const std::size_t at : list_extension_offsets(heartbeat)) {
    text += fmt::format(", extension {}", read(kExtensionType.within(at)));
  }
  return text;
}

std::string make_keepalive_packet(const std::string& sender_id, std::uint64_t capabilities,
                                  protocol::Epoch config_epoch) {
  constexpr std::size_t kEmptyPublishSize = 8;  // the lengths of the channel and the message
  std::string bytes = make_packet(kPublishCode, sender_id, kEmptyPublishSize);
  write_integer(bytes, kConfigEpoch, config_epoch);
  write_integer(bytes, kNodeFlags, capabilities);
  write_integer(bytes, kReplicationOffset, 1);  // 0 would mean that a replica has never synced
  return bytes;
}

std::string make_handshake_reply(const std::string& sender_id, std::uint16_t port,
                                 std::uint16_t bus_port, std::uint64_t capabilities) {
  std::string bytes = make_packet(kPongCode, sender_id, 0);
  write_integer(bytes, kPort, port);
  write_integer(bytes, kBusPort, bus_port);
  write_integer(bytes, kNodeFlags, capabilities);
  return bytes;
}

std::string format_slot_ranges(const std::vector<protocol::SlotRange>& ranges) {
  std::vector<std::string> parts;
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    const protocol::Slot first = ranges[i].first;
    while (i + 1 < ranges.size() && ranges[i + 1].first == ranges[i].last + 1) ++i;
    parts.push_back(protocol::format_slot_range({first, ranges[i].last}));
  }
  return join_with_spaces(parts);
}

}  // namespace slotlab::replay
