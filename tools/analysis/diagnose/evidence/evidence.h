// The facts that were read from a cluster or from saved files, and the queries that failed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/dialect.h"
#include "sim/base/ranges.h"
#include "tools/analysis/diagnose/evidence/address.h"

namespace slotlab::repair {

// The cluster size that the Redis Cluster specification gives as its goal.
inline constexpr std::size_t kMaxClusterNodes = 1000;

// The node table of one node, from CLUSTER NODES or nodes.conf.
struct View {
  std::string source = {};         // a file name or an address
  protocol::NodesText table = {};  // no two of its lines have the same node id
  Address reached_at = {};         // unknown for a file

  std::string location() const;  // FILE:LINE of the first line
  // Returns the line flagged myself. Each view in an Evidence has one.
  const protocol::NodeLine* self() const {
    return find_first_if(table.nodes, &protocol::NodeLine::myself);
  }
};

// The keys of a slot at one node.
struct SlotKeys {
  std::uint64_t count = 0;
  std::vector<std::string> names = {};  // incomplete if there are many or only the count was read
};
struct NodeKeys {
  std::map<protocol::Slot, SlotKeys> slots = {};
  bool complete = false;  // all slots were queried, so a slot without an entry is empty
};

// From INFO memory, in bytes.
struct MemoryUse {
  std::uint64_t used = 0;
  std::uint64_t exempt = 0;  // mem_not_counted_for_evict: the part of `used` that `limit` ignores
  std::uint64_t limit = 0;   // maxmemory; 0 for none
  bool no_eviction = false;  // maxmemory-policy is noeviction

  bool can_evict() const { return limit > 0 && !no_eviction; }
  bool refuses_writes() const { return limit > 0 && no_eviction && used > exempt + limit; }
};

// A position in a replication stream. Offsets are comparable only if `id` is equal.
struct ReplicationState {
  std::string id = {};                       // master_replid; raw server text
  std::optional<std::uint64_t> offset = {};  // bytes
  std::optional<std::uint64_t> keys = {};    // in all databases
};

// Counts of events since the node's start or the last CONFIG RESETSTAT.
struct Statistics {
  // Executions by command, such as "cluster|forget". Empty if INFO commandstats was not read.
  std::map<std::string, std::uint64_t> calls = {};
  std::uint64_t expired = 0;          // keys and hash fields
  std::uint64_t evicted = 0;          // keys
  std::uint64_t rejected = 0;         // commands of the replication stream that failed
  std::uint64_t failed_setslots = 0;  // from any client

  std::uint64_t count_calls(const std::string& name) const { return find_or_default(calls, name); }
  std::uint64_t count_flushes() const;  // commands that delete a database or whole slots
};

// The facts about a node other than its view. A fact that was not read keeps its default value.
struct NodeFacts {
  std::string failure = {};        // the first query that failed, and why
  std::string version = {};        // "redis-7.0.15"
  std::string run_id = {};         // changes with each restart; raw server text
  std::string other_product = {};  // "Dragonfly", if INFO shows neither Redis nor Valkey
  bool cluster_down = false;
  bool loading = false;
  // The ids of the nodes in this node's shard, which show whether it has replaced a failed master.
  // Read only from a master that lists a failing master, on Valkey and since Redis 8.0.
  std::set<std::string> shard = {};
  bool cannot_persist = false;      // a failed save or AOF write makes it reply MISCONF
  bool paused = false;              // by CLIENT PAUSE, a failover or a slot handover
  bool has_received_votes = false;  // since its start, as a replica in an election
  bool prefers_hostnames = false;   // in redirections; false if CONFIG is denied
  bool reports_master = false, reports_replica = false;  // in INFO replication
  bool master_link_down = false;
  bool stalled = false;  // its link is up, but it applies nothing of what its master has written
  ReplicationState replication = {};
  std::optional<ReplicationState> master_replication = {};  // reread just before `replication`
  std::size_t acknowledging_replicas = 0;  // online, and with an acknowledgement in the last 2 s
  // The number of replicas that count for min-replicas-to-write, and the value of that setting.
  // Both are unset if the setting is off; `required_replicas` is also unset if CONFIG is denied.
  std::optional<std::uint64_t> good_replicas = {}, required_replicas = {};
  std::optional<bool> append_only = {};
  Statistics statistics = {};
  MemoryUse memory = {};
  // From INFO keyspace: the key count of each database that has keys.
  std::optional<std::map<std::uint32_t, std::int64_t>> databases = {};
  NodeKeys keys = {};           // masters only; summed over all databases
  std::int64_t uncounted = 0;   // the key count of INFO keyspace minus the sum of `keys`
  std::uint16_t peer_port = 0;  // the port for MIGRATE, if not the listed one

  std::string describe_write_errors() const;  // "is above maxmemory"; empty if none are expected
  bool uses_other_databases() const;          // whether a database other than 0 has keys
};

// An unfinished atomic slot migration (Valkey 9, Redis 8.4). CLUSTER NODES does not show it.
struct MigrationJob {
  std::string id = {};
  std::string source = {}, target = {};  // node ids
  std::vector<protocol::SlotRange> slots = {};
  std::string state = {}, error = {};
};

// Its strings are escaped, except key names, those in `jobs`, and those marked as raw server text.
struct Evidence {
  bool live = false;                            // read from the nodes, not from files
  std::vector<View> views = {};                 // at most one per node
  std::map<std::string, NodeFacts> nodes = {};  // by node id; empty unless `live`
  std::vector<MigrationJob> jobs = {};
  std::string dialect = protocol::kDefaultDialect;  // the rules that the model uses
  std::set<std::string> versions = {};              // as reported: "redis-7.0.15"
  std::vector<std::string> migrate_auth = {};  // for display: AUTH <password>, with placeholders
  std::vector<std::string> unknown = {};       // why the result cannot be OK; no final periods

  // Whether the dialect has databases other than 0 in cluster mode.
  bool supports_databases() const;
};

// Returns `version` ("redis-7.0.15") if the model accepts it as a dialect, else the newest dialect
// of that product that is not newer, else the oldest. Returns "" for an unknown product.
std::string find_nearest_dialect(const std::string& version);

struct ServerRelease {
  std::string product;  // "redis" or "valkey"
  int number = 0;       // 702 for version 7.2
  bool is_at_least(int major, int minor) const { return number >= major * 100 + minor; }
};
ServerRelease parse_release(const std::string& version);  // parses "redis-7.2.4"

}  // namespace slotlab::repair
