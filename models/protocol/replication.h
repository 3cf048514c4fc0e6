// Replication messages: the initial full sync, the command stream, and the acknowledgements that
// Valkey's SETSLOT waits for. Replication uses its own connection, so it is unordered with respect
// to the cluster bus.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/slot_map.h"
#include "models/protocol/slots.h"

namespace slotlab::protocol {

// A replica's request for a full sync, sent as a call. The reply is SyncData. There is no reply
// unless the receiver is a master that knows the replica.
struct SyncRequest final : sim::Message {
  NodeId replica = kNoNode;
  NodeId master = kNoNode;
  auto members() const { return std::tie(replica, master); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

struct SyncData final : sim::Message {
  NodeId master = kNoNode;
  std::uint64_t offset = 0;
  std::vector<std::map<std::string, std::string>> keys;  // indexed by slot class
  std::map<std::string, std::uint64_t> ttl_ms;           // only keys with an expiry
  SlotMap migrating_to;  // Valkey 8.0: the snapshot includes the master's open slots
  SlotMap importing_from;
  auto members() const {
    return std::tie(master, offset, keys, ttl_ms, migrating_to, importing_from);
  }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

// One complete command in the replication stream.
struct ReplicatedCommand final : sim::Message {
  enum class Kind : std::uint8_t { set, remove, setslot };
  Kind kind = Kind::set;
  NodeId master = kNoNode;
  std::uint64_t offset = 0;       // after this command
  SlotClass slot = 0;             // set, remove
  std::string key, value;         // set, remove
  std::uint64_t ttl_ms = 0;       // set; 0: no expiry
  std::vector<std::string> args;  // setslot
  auto members() const { return std::tie(kind, master, offset, slot, key, value, ttl_ms, args); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

// A replica has processed the stream up to `offset`.
struct ReplicationAck final : sim::Message {
  NodeId replica = kNoNode;
  std::uint64_t offset = 0;
  auto members() const { return std::tie(replica, offset); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

// The replica closes the connection because it no longer replicates this master.
struct ReplicaDetach final : sim::Message {
  NodeId replica = kNoNode;
  auto members() const { return std::tie(replica); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

// Each overload formats a message on one line.
std::string to_text(const SyncRequest& request, const Directory& directory);
std::string to_text(const SyncData& data, const Directory& directory);
std::string to_text(const ReplicatedCommand& command, const Directory& directory);
std::string to_text(const ReplicationAck& ack, const Directory& directory);
std::string to_text(const ReplicaDetach& detached, const Directory& directory);

}  // namespace slotlab::protocol
