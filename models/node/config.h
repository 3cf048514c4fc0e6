// Node settings that are constant during a run: the dialect, directory, slot classes, server
// configuration and the scenario's abstractions. They are not part of the state.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "models/protocol/dialect.h"
#include "models/protocol/directory.h"
#include "models/protocol/slots.h"
#include "sim/random/draws.h"
#include "sim/system/actor.h"
#include "sim/time/instant.h"

namespace slotlab::node {

// The heartbeat abstraction (docs/internals/search.md).
enum class Heartbeats : std::uint8_t {
  merged,     // PING, PONG and broadcasts are one message, enabled whenever the link has capacity
  ping_pong,  // a timer sends PING and the peer replies with PONG, as on a server
};

// The side that initiates atomic slot migration, or `none` if the run does not use it.
enum class AtomicMigration : std::uint8_t {
  none,
  by_source,  // Valkey 9
  by_target,  // Redis 8
};

struct ServedSettings;  // served_settings.h

struct NodeSettings {
  protocol::Dialect dialect;
  protocol::Directory directory;
  protocol::SlotClasses slots;
  Heartbeats heartbeats = Heartbeats::merged;
  // Clients may write, so the length of a master's pause in a manual failover matters.
  bool has_writers = true;
  // Some nodes do not know each other, so merged heartbeats must gossip about all nodes.
  bool partial_membership = false;
  std::uint8_t streams = 1;        // 1 or 2 FIFO streams per ordered pair of nodes
  bool failure_detection = false;  // enables PFAIL, FAIL and automatic elections
  bool timed_guards = false;       // enables guards that compare clocks (timed driver)
  bool may_save_late = false, may_rejoin_late = false;  // without those guards; see lag.h
  // If set, the order of GETKEYSINSLOT and the nodes in gossip are random, as on a server.
  std::optional<std::uint64_t> random_seed = {};
  sim::Draws* draws = nullptr;  // Optional. Records or replays what is drawn from that seed.
  // A new link waits for clusterCron, as on a server. Only timed runs spend that time.
  bool connects_in_cron = false;
  std::function<sim::Instant()> clock = {};  // set only in timed runs
  // Likewise. Returns the time that the next save of nodes.conf takes.
  std::function<sim::Duration(bool fsync)> sample_save_time = {};
  sim::Duration sync_delay = {};        // repl-diskless-sync-delay; likewise
  bool power_loss = false;              // track the synced and written nodes.conf separately
  bool can_crash = true;                // false: no crash faults, so nodes.conf is not tracked
  bool full_coverage = true;            // cluster-require-full-coverage
  bool allow_replica_migration = true;  // cluster-allow-replica-migration
  // The nodes whose configuration file sets cluster-replica-no-failover.
  std::vector<sim::ActorId> no_failover = {};
  sim::Duration node_timeout = sim::milliseconds(15000);
  // Time for which FORGET blacklists a node. nullopt means that the entry never expires.
  std::optional<sim::Duration> blacklist_ttl = sim::seconds(60);
  bool persist_keys = true;      // keys survive a restart (an append-only file)
  bool has_save_points = false;  // `save` is not empty, but time never reaches one
  bool may_restart = true;       // If not, a crashed node need not fall back to its dump.rdb.
  bool loads_dump() const { return !persist_keys && may_restart; }
  // A full sync takes two requests even without `sync_delay`, since INFO can see the time between.
  bool defers_snapshots = false;
  bool reads_when_down = false;  // cluster-allow-reads-when-down
  bool tracks_removals = false;  // fill NodeState::removed_keys
  bool reports_link = false;     // notice the crash of the master, for INFO replication
  bool uses_wait = false;        // track the replication offsets that WAIT needs
  bool data_links = false;       // MIGRATE can connect to other nodes
  // The step budget charged when a MIGRATE to a reachable target times out. sim::kNoBudget disables
  // such timeouts.
  std::uint8_t migrate_timeout_budget = sim::kNoBudget;
  // The step budget charged when an import that has failed twice starts again on a master with a
  // replica. Each attempt extends the replication stream, so the states would never repeat.
  std::uint8_t import_retry_budget = sim::kNoBudget;

  std::shared_ptr<const ServedSettings> served = {};  // set only if real programs connect

  bool partial_resync = true;   // false: there is no backlog, so every sync is a full sync
  bool manual_failover = true;  // false: no node receives CLUSTER FAILOVER
  std::uint16_t replica_validity_factor = 10;  // cluster-replica-validity-factor; 0: no limit

  bool mixed_versions = false;  // some node has, or restarts with, a dialect of its own
  std::shared_ptr<const NodeSettings> upgrade = {};  // replaces these settings at a restart

  AtomicMigration migrations = AtomicMigration::none;
  bool keep_finished_jobs = false;  // set if the run queries the migration status
  sim::Duration write_pause_timeout = sim::seconds(10);  // during slot handoff
  sim::Duration replication_timeout = sim::seconds(60);  // repl-timeout

  // A master must stay paused for as long as its replica attempts a manual failover. Without
  // clocks, the replica sets force_ack in every header during the attempt, and the master resumes
  // writes on the first header without it.
  bool replica_signals_failover_end() const { return has_writers && !timed_guards; }
};
using Settings = std::shared_ptr<const NodeSettings>;

}  // namespace slotlab::node
