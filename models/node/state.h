// The state of a model node: a plain value without pointers or clocks. It consists of the durable
// state that nodes.conf stores, the volatile state that a crash loses, the data set, and the last
// written and last synced images of nodes.conf.
//
// Where a server compares clocks, the state has a flag that a timer sets or clears (see node.h).
// The timer fires after its real delay in the timed driver, and at any point that the scenario
// allows in the exhaustive search.
#pragma once

#include <bit>
#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "models/node/client_state.h"
#include "models/node/job_state.h"
#include "models/node/replication_state.h"
#include "models/protocol/dialect.h"
#include "models/protocol/directory.h"
#include "models/protocol/handover.h"
#include "models/protocol/node_set.h"
#include "models/protocol/packet.h"
#include "models/protocol/slot_map.h"
#include "models/protocol/slots.h"
#include "sim/base/flat_map.h"
#include "sim/base/shared_value.h"
#include "sim/time/instant.h"

namespace slotlab::node {

using protocol::DataSet;
using protocol::Epoch;
using protocol::Keys;
using protocol::kNoNode;
using protocol::NodeId;
using protocol::NodeSet;
using protocol::PacketType;
using protocol::Release;
using protocol::Rule;
using protocol::ServerString;
using protocol::Slot;
using protocol::SlotClass;
using protocol::SlotMap;
using protocol::SlotRange;
using protocol::SlotSet;

// The persistent fields of a node table entry.
// SOURCE: Redis 7.0.15, clusterNode in src/cluster.h.
struct NodeRecord {
  bool replica = false;  // role flag; false: master
  bool pfail = false;    // PFAIL: suspected locally
  bool fail = false;     // FAIL: confirmed by a quorum
  bool handshake = false;
  bool no_addr = false;
  bool no_failover = false;
  NodeId master = kNoNode;  // a replica's master; kNoNode if unknown
  // 7.2+: the shard ID, represented by the node that created the shard. kNoNode stands for the
  // random ID that a new record has until a heartbeat replaces it.
  NodeId shard = kNoNode;
  Epoch config_epoch = 0;
  auto members() const {
    return std::tie(replica, pfail, fail, handshake, no_addr, no_failover, master, config_epoch,
                    shard);
  }
  bool operator==(const NodeRecord& other) const {  // A search compares millions of these.
    static_assert(std::has_unique_object_representations_v<NodeRecord>);
    struct Words {
      std::uint64_t first, second;
      bool operator==(const Words&) const = default;
    };
    return std::bit_cast<Words>(*this) == std::bit_cast<Words>(other);
  }
};

// The contents of nodes.conf.
struct DurableState {
  NodeId me = kNoNode;
  Epoch current_epoch = 0;
  Epoch last_vote_epoch = 0;
  sim::FlatMap<NodeId, NodeRecord> nodes;           // includes `me`
  SlotMap owner;                                    // kNoNode: unassigned
  SlotMap migrating_to, importing_from;             // kNoNode: not set
  std::optional<protocol::HandoverState> handover;  // set with Rule::slot_records
  auto members() const {
    return std::tie(me, current_epoch, last_vote_epoch, nodes, owner, migrating_to, importing_from,
                    handover);
  }
  bool operator==(const DurableState&) const = default;
};

// Volatile per-peer state.
struct PeerState {
  NodeSet fail_reports;            // nodes that report this peer as failing
  bool fail_undo_elapsed = false;  // FAIL for longer than twice the node timeout
  bool voted_recently = false;     // this node recently voted for a replica of this peer
  bool migrate_target = false;     // eligible for replica migration (MIGRATE_TO)
  bool no_link = false;            // no outbound link, for example after the peer restarted
  // Rule::meet_without_inbound_link:
  bool awaits_reply = false;     // the peer is unknown, and has sent a merged heartbeat
  bool no_inbound_link = false;  // the peer replies, but does not know this node
  std::uint64_t offset = 0;      // last advertised replication offset
  auto members() const {
    return std::tie(fail_reports, fail_undo_elapsed, voted_recently, migrate_target, no_link,
                    awaits_reply, no_inbound_link, offset);
  }
  bool operator==(const PeerState&) const = default;
};

// A replica's election. SOURCE: failover_auth_* in clusterState.
struct Election {
  bool scheduled = false;  // failover_auth_time is set and not yet expired
  bool due = false;        // the election delay has elapsed
  bool sent = false;       // AUTH_REQUEST has been sent
  Epoch epoch = 0;
  std::uint8_t votes = 0;
  std::uint8_t rank = 0;
  auto members() const { return std::tie(scheduled, due, sent, epoch, votes, rank); }
  bool operator==(const Election&) const = default;
};

struct ManualFailover {
  bool running = false;  // mf_end is set
  bool can_start = false;
  NodeId replica = kNoNode;   // master side: the replica that sent MFSTART
  bool offset_known = false;  // replica side: master_offset is valid
  std::uint64_t master_offset = 0;
  bool master_has_no_stream = false;  // replica side: Header::has_no_stream
  auto members() const {
    return std::tie(running, can_start, replica, offset_known, master_offset, master_has_no_stream);
  }
  bool operator==(const ManualFailover&) const = default;
};

// A SETSLOT whose client is blocked until the replicas have executed it (Valkey 8.0).
struct PendingSetslot {
  std::vector<std::string> args;
  Caller caller = {};
  std::uint64_t timeout_ms = 0;  // 0: none
  std::uint8_t timer = 0;        // unique among the pending commands
  std::uint64_t offset = 0;      // replication offset that the replicas must acknowledge
  std::uint8_t needed = 0;       // number of acknowledgements required
  NodeSet acknowledged;
  // The dialect `handover` also waits for other reasons; see handover/waits.cc.
  enum class Purpose : std::uint8_t { setslot, hand_over, restore, prepare };
  Purpose purpose = Purpose::setslot;
  SlotSet slots = {};  // those whose record has not changed since
  auto members() const {
    return std::tie(args, caller, timeout_ms, timer, offset, needed, acknowledged, purpose, slots);
  }
  bool operator==(const PendingSetslot&) const = default;
};

struct UnloggedDeletion {
  SlotClass slot = 0;
  StoredValue stored;
  auto members() const { return std::tie(slot, stored); }
  bool operator==(const UnloggedDeletion&) const = default;
};

// The delay before a master may leave cluster state FAIL. The values are part of the state
// encoding.
enum class RejoinDelay : std::uint8_t { after_minority = 0, none = 1, after_start = 2 };

// Used only in a search; see lag.h.
struct Lag {
  RejoinDelay skipped_delay = RejoinDelay::none;  // Nothing has shown yet that it has ended.
  bool defers_work = false;
  bool save = false, fsync = false, broadcast = false;  // the work that has been deferred
  auto members() const { return std::tie(skipped_delay, defers_work, save, fsync, broadcast); }
  bool operator==(const Lag&) const = default;
};

struct VolatileState {
  sim::FlatMap<NodeId, PeerState> peers;  // non-default entries only
  SlotSet not_claiming;                   // slots missing from their owner's last header
  NodeSet blacklist;                      // forgotten nodes that gossip must not add again
  bool state_ok = false;                  // cluster state
  std::uint8_t size = 1;                  // masters with slots, as of the last evaluation
  RejoinDelay rejoin_delay = RejoinDelay::none;
  Lag lag;
  bool has_aborted = false;  // A server would have failed an assertion. The model goes on.
  Election election;
  // Rule::best_replica_skips_delay: this process has flagged a master of its own FAIL. A server
  // never resets this. SOURCE: Valkey 9.1.0, CLUSTER_NODE_MY_PRIMARY_FAIL.
  bool has_flagged_master = false;
  ManualFailover manual;
  NodeId replicating_from = kNoNode;  // the master, while the link is up and in sync
  bool is_link_reset = false;  // That master has crashed, but what it has sent can still arrive.
  bool loading = false;        // until it has acknowledged the master's snapshot
  // The SyncData that has been sent to this replica, and that it has yet to load.
  std::optional<protocol::StreamEntry> snapshot;
  NodeSet attached;              // connected replicas
  bool awaits_snapshot = false;  // Its master has accepted a full sync, but not begun it.
  NodeSet announced;        // the replicas that wait for that; only with NodeSettings::reports_link
  NodeSet syncing;          // attached replicas that are still loading the snapshot
  NodeSet without_setslot;  // attached replicas too old for a replicated SETSLOT
  std::uint64_t offset = 0;                  // own replication offset, produced or processed
  std::vector<PendingSetslot> pending;       // in arrival order
  std::map<Caller, Connection> connections;  // non-default entries only
  std::optional<Migration> migration;        // the MIGRATE that blocks the node
  std::vector<WaitingCommand> waiting;       // postponed commands, in arrival order
  std::uint32_t data_connection = 0;         // ID of the current MIGRATE connection
  // Both are empty unless NodeSettings::uses_wait is set.
  std::map<NodeId, std::uint64_t> acknowledged;  // replication offset by attached replica
  std::map<std::uint8_t, PendingWait> waits;     // by timer number
  ReplicationHistory history;
  // cluster-replica-validity-factor forbids an automatic election until the next sync.
  bool data_too_old = false;
  std::uint8_t master_connection = 0;                  // SyncRequest::connection; wraps around
  std::map<NodeId, std::uint8_t> replica_connections;  // the same by attached replica, unless 0
  std::optional<ClientPause> client_pause;
  std::vector<protocol::StreamEntry> unapplied;  // received from the master during the pause
  std::uint64_t redirect_offset = 0;             // see handover::can_redirect()
  bool is_out_of_memory = false;                 // maxmemory is 1 byte
  // These are not encoded, since a search has no clock and no random choices.
  std::map<NodeId, sim::Instant> ban_ends;  // of `blacklist`; only with NodeSettings::clock
  std::vector<std::string> shuffled_keys;   // the next keys for GETKEYSINSLOT, last first
  std::uint64_t gossip_count = 0;           // of the random choices so far
  auto members() const {
    return std::tie(peers, not_claiming, blacklist, state_ok, size, rejoin_delay, lag, has_aborted,
                    election, has_flagged_master, manual, replicating_from, is_link_reset, loading,
                    snapshot, attached, syncing, without_setslot, offset, pending, connections,
                    migration, waiting, data_connection, acknowledged, waits, history, data_too_old,
                    master_connection, replica_connections, client_pause, unapplied,
                    redirect_offset, is_out_of_memory, awaits_snapshot, announced);
  }
  bool operator==(const VolatileState&) const = default;
};

struct NodeState {
  DurableState config;  // the in-memory cluster configuration
  VolatileState memory;
  DataSet keys;
  std::map<std::string, Expiry> expires;  // keys with a TTL
  // Keys deleted in memory but not in the AOF. A restart restores them.
  std::map<std::string, UnloggedDeletion> unlogged;
  // Clients that were waiting for a reply at a crash. The restart resets their connections.
  std::set<sim::ActorId> interrupted_clients;
  Jobs jobs;                               // empty unless the run uses atomic slot migration
  sim::SharedValue<DurableState> written;  // nodes.conf in the operating system's page cache
  // nodes.conf as of the last fsync. Equals `written` unless power loss faults are enabled.
  sim::SharedValue<DurableState> synced;
  SavedSnapshot dump;                         // tracked only if a restart can load it
  std::optional<SavedSnapshot> pending_dump;  // what the child of BGSAVE is writing
  // What a command or an expiry has removed here. No server has this; see properties/own_writes.h.
  std::set<std::string> removed_keys;
  std::uint16_t histories_started = 0;  // keeps replication IDs unique across restarts
  auto members() const {
    return std::tie(config, memory, keys, expires, unlogged, interrupted_clients, dump,
                    pending_dump, removed_keys, histories_started, jobs, written, synced);
  }
  bool operator==(const NodeState&) const = default;
};

static_assert(std::regular<NodeState>);

}  // namespace slotlab::node
