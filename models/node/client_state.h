// Client-related node state: per-connection flags and transactions, the MIGRATE in progress, and
// postponed commands. A crash discards it. It stays empty in scenarios without key commands, so it
// adds no states there.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "models/protocol/command.h"
#include "models/protocol/replication.h"
#include "models/protocol/resp.h"
#include "models/protocol/slots.h"

namespace slotlab::node {

using protocol::Args, protocol::Reply;

// Identifies the connection that sent a command.
struct Caller {
  sim::ActorId actor = sim::kNoActor;
  std::uint32_t connection = 0;
  bool is_node = false;  // a MIGRATE source; it gets the reply asynchronously, over a link
  auto members() const { return std::tie(actor, connection, is_node); }
  auto operator<=>(const Caller&) const = default;
};

// A Pub/Sub subscription of one connection.
struct Subscription {
  enum class Kind : std::uint8_t { channel, pattern, sharded };
  Kind kind = Kind::channel;
  std::string name;
  auto members() const { return std::tie(kind, name); }
  auto operator<=>(const Subscription&) const = default;
};

// Per-connection state, stored only while it differs from that of a new connection.
// SOURCE: Redis 7.0.15, client flags and multiState in src/server.h.
struct Connection {
  enum class Auth : std::uint8_t { not_required, pending, done };
  Auth auth = Auth::not_required;
  bool asking = false;
  bool readonly = false;
  bool in_multi = false;
  bool dirty_exec = false;  // a command was rejected while queueing
  bool dirty_cas = false;   // a watched key was changed
  std::vector<Args> queue;
  std::set<std::string> watched;
  std::uint8_t protocol = 2;  // RESP version, 2 or 3
  std::string name;           // set by CLIENT SETNAME
  std::set<Subscription> subscriptions;
  std::uint64_t write_offset = 0;  // the replication offset that WAIT waits for (woff)
  auto members() const {
    return std::tie(asking, readonly, in_multi, dirty_exec, dirty_cas, queue, watched, protocol,
                    name, subscriptions, write_offset, auth);
  }
  bool operator==(const Connection&) const = default;
};

struct StoredValue {
  std::string value;
  std::uint64_t ttl_ms = 0;  // 0: no expiry
  auto members() const { return std::tie(value, ttl_ms); }
  bool operator==(const StoredValue&) const = default;
};

// A MIGRATE in progress. The node is blocked until it ends.
struct Migration {
  enum class Phase : std::uint8_t {
    connecting,  // nothing sent yet
    reading,     // all commands are sent; replies are read one at a time
  };
  Caller caller;
  Phase phase = Phase::connecting;
  std::string address;                  // target name or host:port, for traces
  sim::ActorId target = sim::kNoActor;  // kNoActor: no node has that address
  protocol::SlotClass slot = 0;
  std::vector<std::string> keys;      // awaiting a reply, in order; may contain duplicates
  std::vector<Args> preamble;         // AUTH and SELECT, sent before the keys
  std::uint8_t preamble_replies = 0;  // number of preamble replies received
  bool copy = false;
  bool replace = false;
  bool retried = false;             // all commands were resent after a connection reset
  bool key_reply_received = false;  // at least one RESTORE-ASKING reply was read
  bool preamble_failed = false;
  std::uint64_t timeout_ms = 0;
  std::string error;  // first error reply from the target
  // Keys that were acknowledged and deleted, but not yet propagated to the replicas or the AOF.
  std::map<std::string, StoredValue> deleted_keys;
  // The enclosing transaction, if any.
  bool in_exec = false;
  std::vector<Args> remaining_commands;  // queued after the MIGRATE
  std::vector<Reply> replies;            // replies to the commands before the MIGRATE
  auto members() const {
    return std::tie(caller, phase, address, target, slot, keys, preamble, preamble_replies, copy,
                    replace, retried, key_reply_received, preamble_failed, timeout_ms, error,
                    deleted_keys, in_exec, remaining_commands, replies);
  }
  bool operator==(const Migration&) const = default;
};

// A client that is blocked in WAIT, or on a key.
struct PendingWait {
  Caller caller;
  std::uint64_t offset = 0;
  std::uint64_t needed = 0;                      // number of replicas
  std::uint64_t timeout_ms = 0;                  // 0: none
  std::optional<protocol::SlotClass> slot = {};  // set if it is blocked on a key
  auto members() const { return std::tie(caller, offset, needed, timeout_ms, slot); }
  bool operator==(const PendingWait&) const = default;
};

// A pause that postpones the commands of clients until a timer ends it.
struct ClientPause {
  std::uint64_t length_ms = 0;
  bool writes_only = true;
  auto members() const { return std::tie(length_ms, writes_only); }
  bool operator==(const ClientPause&) const = default;
};

struct WaitingCommand {
  Caller caller;
  Args args;
  bool is_replicated = false;  // a SETSLOT that the replicas have acknowledged
  // Instead of `args`: a message from the source of an atomic slot migration.
  std::optional<protocol::StreamEntry> job_message = {};
  auto members() const { return std::tie(caller, args, is_replicated, job_message); }
  bool operator==(const WaitingCommand&) const = default;
};

// A key's expiry. The TTL counts down only on a served node. Elsewhere a timer sets `expired`:
// after the TTL in the timed driver, and at any point in the exhaustive search.
struct Expiry {
  std::uint64_t ttl_ms = 0;
  bool expired = false;           // logically expired, not yet deleted
  std::uint64_t deadline_ms = 0;  // Unix time; 0 unless the node is served
  auto members() const { return std::tie(ttl_ms, expired, deadline_ms); }
  bool operator==(const Expiry&) const = default;
};

}  // namespace slotlab::node
