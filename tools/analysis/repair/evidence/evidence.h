// The facts that were read from a cluster or from pasted output, and the queries that failed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/nodes_text.h"
#include "tools/analysis/repair/evidence/address.h"
#include "tools/analysis/repair/evidence/migration_jobs.h"

namespace slotlab::repair {

// Assumed if the server version is neither reported nor specified.
inline constexpr const char* kDefaultDialect = "redis-7.0";
// The cluster size that the Redis Cluster specification gives as its goal.
inline constexpr std::size_t kMaxClusterNodes = 1000;

// A node table in any format. Columns that the format lacks have the values of a healthy node.
struct View {
  enum class Format : std::uint8_t {
    nodes,       // CLUSTER NODES
    nodes_conf,  // the node may not be running
    shards,      // no epochs, open slots or fail? flags
    slots,       // also no fail flags, failed replicas or masters without slots
    check,       // redis-cli --cluster check: each reachable node's own line, without its epoch
  };
  Format format = Format::nodes;
  std::string source = {};         // a file name or an address
  protocol::NodesText table = {};  // not empty; distinct ids; no OpenSlot::id in Format::check
  Address reached_at = {};         // from the connection or the pasted command, if known
  bool partial = false;            // lines may be missing, so an absent node or slot proves nothing

  bool has_all_columns() const { return format == Format::nodes || format == Format::nodes_conf; }
  bool reaches_majority() const;  // false if it flags at least half of the slot owners
  std::string location() const;   // FILE:LINE of the first line
  // Returns the line flagged myself. Null in an excerpt and in the last three formats.
  const protocol::NodeLine* self() const;
};

// A pasted reply to CLUSTER INFO, or another report of the cluster state.
struct ClusterInfo {
  std::string source = {};                           // an address or FILE:LINE
  bool down = false;                                 // cluster_state:fail, or a CLUSTERDOWN error
  std::map<std::string, std::uint64_t> fields = {};  // numeric fields, without "cluster_"
};

// The keys of a slot at one node.
struct SlotKeys {
  std::uint64_t count = 0;
  std::vector<std::string> names = {};  // incomplete if there are many or only the count was read
};
struct NodeKeys {
  std::map<protocol::Slot, SlotKeys> slots = {};
  bool complete = false;  // all slots were queried, so a slot without an entry is empty
  bool is_known(protocol::Slot slot) const { return complete || slots.contains(slot); }
};

// From INFO memory, in bytes.
struct MemoryUse {
  std::uint64_t used = 0;
  std::uint64_t refuses_above = 0;  // maxmemory with noeviction, else 0
  std::uint64_t evicts_above = 0;   // maxmemory; 0 without a limit or with noeviction
  std::uint64_t exempt = 0;         // the part of `used` that does not count
};

// A position in a replication stream, from one reply to INFO.
struct ReplicationState {
  // master_replid and master_replid2; not safe to print. Offsets compare only within one history.
  std::string id = {}, previous_id = {};
  std::optional<std::uint64_t> offset = {};  // bytes
  std::optional<std::uint64_t> keys = {};    // in all databases
  // second_repl_offset: the first byte that is not part of the history `previous_id`.
  std::optional<std::uint64_t> previous_end = {};
};

// Counts of events since the node's start or the last CONFIG RESETSTAT.
struct Statistics {
  // Executions by command, such as "cluster|forget". Empty if INFO commandstats was not read.
  std::map<std::string, std::uint64_t> calls = {};
  std::uint64_t expired = 0;          // keys and hash fields
  std::uint64_t evicted = 0;          // keys
  std::uint64_t rejected = 0;         // commands of the replication stream that failed
  std::uint64_t failed_setslots = 0;  // from any client

  std::uint64_t count_calls(const std::string& command) const;
  std::uint64_t count_flushes() const;  // commands that delete a database or whole slots
};

// The facts about a node other than its view. All are optional.
struct NodeFacts {
  std::string failure = {};        // the first query that failed, and why
  bool was_skipped = false;        // it is flagged, so it was not sent the password
  std::string version = {};        // "redis-7.0.15"
  std::string run_id = {};         // changes with each restart; not safe to print
  std::string other_product = {};  // "Dragonfly", if INFO shows neither Redis nor Valkey
  bool cluster_down = false;
  bool loading = false;
  // The ids of the nodes in its shard. Read only from a master that lists a failing master, on
  // Valkey and since Redis 8.0.
  std::optional<std::set<std::string>> shard = {};
  std::string refuses_writes = {};  // why, if it lacks replicas
  bool cannot_persist = false;      // a failed save or AOF write makes it reply MISCONF
  bool paused = false;              // by CLIENT PAUSE, a failover or a slot handover
  bool has_received_votes = false;  // since its start, as a replica in an election
  // The CLUSTER subcommands that it has executed since its start, in lower case. Read only if it
  // lists an unassigned slot. Servers before 7.0 do not report them.
  std::set<std::string> subcommands = {};
  bool prefers_hostnames = false;  // in redirections; false if CONFIG is denied
  bool reports_master = false, reports_replica = false;  // in INFO replication
  bool master_link_up = false, master_link_down = false;
  bool stalled = false;  // its link is up, but it applies nothing of what its master has written
  std::optional<std::uint64_t> link_down_seconds = {};  // unset if it never had a link
  bool syncing = false;                                 // a full sync is in progress
  Address master_address = {};  // to which a replica connects; the host can be "?"
  ReplicationState replication = {};
  std::optional<ReplicationState> master_replication = {};  // read just before `replication`
  std::optional<std::uint64_t> connected_replicas = {};
  std::size_t active_replicas = 0;  // online, and with an acknowledgement in the last 2 s
  // Set only if min-replicas-to-write is. The second is unset if CONFIG is denied.
  std::optional<std::uint64_t> good_replicas = {}, required_replicas = {};
  std::optional<bool> append_only = {};
  Statistics statistics = {};
  std::optional<MemoryUse> memory = {};
  // From INFO keyspace: the key count of each database that has keys.
  std::optional<std::map<std::uint32_t, std::int64_t>> databases = {};
  NodeKeys keys = {};           // masters only; summed over all databases
  NodeKeys replica_keys = {};   // likewise, for a replica that has lost its master
  std::int64_t uncounted = 0;   // INFO keyspace minus the sum of `keys`
  bool jobs_listed = false;     // its atomic slot migrations were read
  std::uint16_t peer_port = 0;  // the port for MIGRATE and MEET, if not the listed one

  std::string describe_write_errors() const;  // "is above maxmemory"; empty if none are expected
  std::optional<std::uint64_t> count_keys() const;  // the sum of `databases`
  bool uses_other_databases() const;                // other than 0
};

// A server or tool message in pasted text that has a known meaning.
struct KnownMessage {
  std::string source;  // FILE:LINE
  std::string problem, next_step;
  // A finding about open or unserved slots makes a message on that topic redundant.
  enum class Topic : std::uint8_t { other, open_slots, unserved_slots };
  Topic topic = Topic::other;
};

// All strings except those in `jobs` and key names are safe to print.
struct Evidence {
  bool live = false;             // read from the nodes, not from files
  std::vector<View> views = {};  // at most one with each node's `myself` line
  std::vector<ClusterInfo> infos = {};
  std::map<std::string, NodeFacts> nodes = {};  // by node id
  std::vector<MigrationJob> jobs = {};          // atomic slot migrations
  std::vector<KnownMessage> messages = {};
  std::set<std::string> unreachable = {};  // addresses to which a pasted command did not connect
  std::string dialect = {};                // the rules that the model uses
  bool dialect_guessed = false;            // neither reported nor specified
  std::set<std::string> versions = {};     // as reported: "redis-7.0.15"
  std::string other_server = {};           // why the servers are probably not Redis or Valkey
  bool redacted = false;                   // the input has shortened ids or invalid addresses
  bool other_databases = false;            // some node has keys outside database 0
  std::vector<std::string> migrate_auth = {};  // for display: AUTH <password>, with placeholders
  // Messages without a final period.
  std::vector<std::string> unknown = {};    // input that was not read; prevents an OK result
  std::vector<std::string> anomalies = {};  // also prevent OK, but a finding may explain them

  // Whether the dialect has databases other than 0 in cluster mode.
  bool supports_databases() const;
};

// Returns the id of the node at HOST:PORT. A node that returned a view there is preferred to a
// stale entry with the same address.
std::optional<std::string> find_node_id(const Evidence& evidence, const std::string& address);

// Returns `version` ("redis-7.0.15") if the model accepts it as a dialect, else the newest dialect
// of that product that is not newer, else the oldest.
std::string find_nearest_dialect(const std::string& version);

// Splits "redis-7.2.4" into the product and major * 100 + minor.
std::pair<std::string, int> parse_release(const std::string& version);

}  // namespace slotlab::repair
