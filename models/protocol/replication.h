// Replication messages: the initial full sync, the command stream, and the acknowledgements that
// Valkey's SETSLOT waits for. Replication uses its own connection, so it is unordered with respect
// to the cluster bus.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "models/protocol/data_set.h"
#include "models/protocol/directory.h"
#include "models/protocol/handover.h"
#include "models/protocol/slot_map.h"
#include "models/protocol/slots.h"

namespace slotlab::protocol {

// Identifies a replication history. A server generates 40 random digits; the model uses the node
// that began the history and a sequence number.
struct ReplicationId {
  NodeId creator = kNoNode;
  std::uint16_t number = 0;
  bool is_set() const { return creator != kNoNode; }
  auto members() const { return std::tie(creator, number); }
  bool operator==(const ReplicationId&) const = default;
};

// A stored message of a stream, such as a ReplicatedCommand or a ReplicatedJob.
struct StreamEntry {
  sim::MessagePtr message;
  void encode(sim::Encoder& out) const {
    out.nest([&] { sim::encode_message(out, *message); });
  }
  bool operator==(const StreamEntry& other) const {
    return message == other.message ||
           sim::encode_message(*message) == sim::encode_message(*other.message);
  }
};

// PSYNC, sent as a call. The reply is SyncData or SyncContinue. There is no reply unless the
// receiver is a master.
struct SyncRequest final : sim::Message {
  NodeId replica = kNoNode;
  NodeId master = kNoNode;
  ReplicationId history;  // unset: the replica needs a full sync
  std::uint64_t offset = 0;
  bool is_ahead = false;        // of `offset`, by periodic PINGs that its former master sent alone
  std::uint8_t connection = 0;  // distinguishes the replica's successive connections
  // The master derives these from the replica's REPLCONF VERSION.
  std::uint8_t rdb_version = 0;
  bool executes_setslot = false;
  bool has_waited = false;  // for repl-diskless-sync-delay
  std::optional<HandoverGossip> handover;
  auto members() const {
    return std::tie(replica, master, history, offset, is_ahead, connection, rdb_version,
                    executes_setslot, has_waited, handover);
  }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

// A partial resync: +CONTINUE and the commands that the replica has missed.
struct SyncContinue final : sim::Message {
  NodeId master = kNoNode;
  ReplicationId history;
  std::vector<StreamEntry> commands;
  auto members() const { return std::tie(master, history, commands); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

// A full sync: +FULLRESYNC and the snapshot.
struct SyncData final : sim::Message {
  NodeId master = kNoNode;
  ReplicationId history;
  std::uint64_t offset = 0;
  DataSet keys;
  std::map<std::string, std::uint64_t> ttl_ms;  // only keys with an expiry
  SlotMap migrating_to;  // Valkey 8.0: the snapshot includes the master's open slots
  SlotMap importing_from;
  bool awaits_ack = false;  // Valkey 8.0: the replica is online once it has loaded the snapshot
  bool is_delayed = false;  // It has no snapshot yet. The replica asks again when that is due.
  std::uint8_t rdb_version = 0;
  std::optional<ShardUpdate> handover;
  auto members() const {
    return std::tie(master, history, offset, keys, ttl_ms, migrating_to, importing_from, awaits_ack,
                    is_delayed, rdb_version, handover);
  }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

// One complete command in the replication stream.
struct ReplicatedCommand final : sim::Message, std::enable_shared_from_this<ReplicatedCommand> {
  enum class Kind : std::uint8_t { set, remove, setslot };
  Kind kind = Kind::set;
  NodeId master = kNoNode;
  std::uint64_t offset = 0;       // after this command
  SlotClass slot = 0;             // set, remove
  std::string key, value;         // set, remove
  std::uint64_t ttl_ms = 0;       // set; 0: no expiry
  std::vector<std::string> args;  // setslot; remove: the keys after `key`
  std::uint8_t rdb_version = 0;   // set: of the payload of a RESTORE; 0: every version accepts it
  bool is_restore = false;        // set: it takes time; recorded only with clocks
  std::optional<ShardUpdate> handover;  // setslot: `args` is then only a label
  auto members() const {
    return std::tie(kind, master, offset, slot, key, value, ttl_ms, args, rdb_version, is_restore,
                    handover);
  }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
  // Returns a copy only if it has no shared owner, so that all backlogs have the same object.
  sim::MessagePtr share() const;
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
  std::uint8_t connection = 0;  // as in its SyncRequest
  auto members() const { return std::tie(replica, connection); }
  void encode(sim::Encoder& out) const override { sim::encode(out, members()); }
};

// Each overload formats a message on one line.
std::string to_text(const SyncRequest& request, const Directory& directory);
std::string to_text(const SyncContinue& reply, const Directory& directory);
std::string to_text(const SyncData& data, const Directory& directory);
std::string to_text(const ReplicatedCommand& command, const Directory& directory);
std::string to_text(const ReplicationAck& ack, const Directory& directory);
std::string to_text(const ReplicaDetach& detached, const Directory& directory);

}  // namespace slotlab::protocol
