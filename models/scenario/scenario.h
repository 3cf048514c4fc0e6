// The contents of a scenario file: initial cluster, operators, clients, faults, properties and
// expected verdicts. The loader has validated all cross-references. The members correspond to the
// keys in docs/reference/scenario-format.md.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/client/program.h"
#include "models/operator/plan.h"
#include "models/operator/tool.h"
#include "models/properties/outcome.h"
#include "models/protocol/dialect.h"
#include "models/protocol/directory.h"
#include "models/protocol/slots.h"
#include "models/scenario/timing.h"
#include "sim/base/input_error.h"
#include "sim/property/property.h"
#include "sim/property/severity.h"
#include "sim/system/fault.h"

namespace slotlab::scenario {

inline constexpr std::size_t kMaxNodes = 240;       // per simulated cluster
inline constexpr std::size_t kMaxDumpNodes = 2000;  // in the output of CLUSTER NODES
inline constexpr std::size_t kMaxOperators = 8;
inline constexpr std::size_t kMaxSizedMasters = 120;  // in a cluster that is given by its size
inline constexpr std::size_t kMaxSteps = 1000;        // of an operator in a file

struct RuleSetting {
  Sourced<protocol::Rule> rule;
  bool enabled = true;
  bool operator==(const RuleSetting&) const = default;
};

// A node's initial keys in one slot.
struct KeysInSlot {
  Sourced<protocol::Slot> slot;
  std::vector<Sourced<std::string>> names;
  bool operator==(const KeysInSlot&) const = default;
};

// Each of these slots of a master has at least `count` keys. Those that are missing get names.
struct KeysInRange {
  Sourced<protocol::SlotRange> slots;
  std::uint32_t count = 0;
  bool operator==(const KeysInRange&) const = default;
};

// A redis.conf directive for real server binaries.
struct ServerOption {
  Sourced<std::string> name;
  std::string value;
  bool operator==(const ServerOption&) const = default;
};

// Where a node of a dump runs.
struct RealAddress {
  std::string ip;  // or a host name
  std::uint16_t port = 0;
  std::string hostname = {};   // cluster-announce-hostname
  std::string format() const;  // "10.0.0.1:6379", "[::1]:6379" or "10.0.0.1:6379 (redis-0)"
  bool operator==(const RealAddress&) const = default;
};

struct NodeSpec {
  Sourced<std::string> name;
  std::optional<Sourced<std::string>> id;          // 40 hexadecimal digits
  std::optional<Sourced<std::string>> replica_of;  // unset for a master
  std::optional<Sourced<protocol::Epoch>> epoch;   // masters only; default: 1, 2, ... in file order
  std::vector<Sourced<protocol::SlotRange>> slots;  // masters only
  bool anchor = false;                              // owns an extra slot that is never migrated
  std::vector<KeysInSlot> keys;
  std::vector<KeysInRange> key_ranges = {};  // see ranges.h
  // The slots that reduce_slots() has taken from this master. Only the plan of a tool counts them.
  std::vector<protocol::SlotRange> omitted_slots = {};
  bool no_failover = false;   // cluster-replica-no-failover in the configuration file
  bool joined = true;         // false: a new master that knows no other node, and that none knows
  std::string ip = {};        // an IPv4 loopback address; empty: 127.0.0.1
  std::string hostname = {};  // cluster-announce-hostname
  Sourced<std::string> dialect = {};  // empty: that of the scenario
  bool upgrade = false;  // from its first restart on, it runs the default dialect and binary
  std::optional<std::uint16_t> port;  // set by `serve`; not in the file format
  std::optional<RealAddress> real_address =
      {};  // set by import_cluster(); only a comment in a file
  // Settings for real server binaries.
  Sourced<std::string> binary = {};            // a name that the caller binds; empty: the default
  std::vector<ServerOption> options = {};      // override ServerSpec::options
  std::vector<std::string> key_names() const;  // of all slots, in file order
  bool operator==(const NodeSpec&) const = default;
};

// The differences between a node's initial local view and 'cluster'. Nodes are identified by name;
// an empty name means none.
struct ViewSpec {
  struct SlotEntry {
    Sourced<protocol::SlotRange> slots;
    std::string node;
    bool operator==(const SlotEntry&) const = default;
  };
  Sourced<std::string> node;  // the node that has this view
  std::optional<protocol::Epoch> current_epoch, last_vote_epoch;
  std::vector<std::pair<std::string, protocol::Epoch>> epochs;
  std::vector<SlotEntry> owners, migrating, importing;
  std::vector<std::pair<std::string, std::string>> replicas;  // (replica, its master or "")
  std::vector<std::string> masters, suspects, failed, unknown;
  // Whether it could be impossible with other config epochs than the default ones.
  bool relies_on_epochs() const {
    return !epochs.empty() || !owners.empty() || current_epoch || last_vote_epoch;
  }
  bool operator==(const ViewSpec&) const = default;
};

// A tool that plans its own steps.
struct ToolSpec : oper::ToolOptions {
  Sourced<protocol::Slot> slot;
  Sourced<std::string> from, to;                               // reshard and resume only
  std::vector<Sourced<std::string>> sources;                   // reshard: non-empty if count > 0
  std::vector<std::pair<std::string, std::uint16_t>> weights;  // rebalance, by node
  std::uint16_t get_weight(const std::string& node) const;     // 1 unless it is stated
  bool operator==(const ToolSpec&) const = default;
};

struct OperatorSpec {
  Sourced<std::string> name;
  bool may_abort = false;
  bool fair = false;
  std::optional<Sourced<std::string>> wait_for;  // applies to the first step
  oper::Plan steps;                              // empty exactly if there is a tool
  std::optional<ToolSpec> tool;
  // Unless this is empty, the steps name the first of these slots, and are repeated for each; see
  // ranges.h. There are at least two, in ascending order.
  std::vector<protocol::SlotRange> slots = {};
  bool repeats_steps() const { return !slots.empty(); }
  bool selects_slots() const { return tool && tool->selects_slots(); }
  bool names_slot() const { return tool && tool->names_slot(); }
  bool operator==(const OperatorSpec&) const = default;
};

struct SessionSpec {
  Sourced<std::string> name;
  client::Policy policy;
  std::vector<client::ProgramItem> program;
  std::vector<std::pair<protocol::Slot, std::string>> map;  // initial slot map, with node names
  std::vector<std::string> seed_nodes;                      // queried for the slot map; empty: all
  std::string reads_from;                                   // a replica; empty: masters only
  bool operator==(const SessionSpec&) const = default;
};

struct ClientsSpec {
  std::vector<SessionSpec> sessions;  // empty: there are no clients
  bool shared_connection = false;
  std::uint8_t max_redirects = 2;  // per command; 0..100
  std::uint8_t max_moved = 255;    // per session; 255: unlimited
  bool operator==(const ClientsSpec&) const = default;
};

// Restricts a fault to the time after step `after` completes and before step `before` completes. An
// unset bound leaves that end open.
struct WindowSpec {
  std::string operator_name;
  std::optional<Sourced<std::string>> after;  // labels of steps
  std::optional<Sourced<std::string>> before;
  // Further windows of the same operator, as for each slot. They have no others themselves.
  std::vector<WindowSpec> others = {};
  bool operator==(const WindowSpec&) const = default;
};

// Returns pointers to a WindowSpec or sim::Window, and to its others.
template <class Window>
std::vector<Window*> list_windows(Window& window) {
  std::vector all = {&window};
  for (Window& other : window.others) all.push_back(&other);
  return all;
}

struct FaultSpec {
  sim::FaultKind kind = sim::FaultKind::crash;
  bool any = false;                          // any node, any link between nodes
  std::vector<Sourced<std::string>> actors;  // targets; partition: both sides, concatenated
  std::size_t first_side_size = 1;           // partition: size of the first side
  bool symmetric = true;                     // partition; false: blocks first to second only
  bool recovers = true;                      // the node may restart, the partition may heal
  bool power_loss = false;                   // crash
  std::uint8_t max_count = 1;                // 1..254
  std::optional<WindowSpec> window;
  sim::Duration max_delay = sim::seconds(1);  // delay: the largest added latency
  Sourced<std::string> restart_binary = {};   // crash: see sim::Fault::binary
  // Crash and pause: if some nodes fail together, as in [A+B1, C], the nodes of each target. Then
  // `actors` is their union. Otherwise this is empty. See add_fault_target().
  std::vector<std::vector<std::string>> groups = {};
  bool operator==(const FaultSpec&) const = default;
};

// Suppresses periodic heartbeats from one node. This bounds the search and is not a fault.
struct SuppressionSpec {
  Sourced<std::string> from;
  std::optional<Sourced<std::string>> to;  // unset: to all nodes
  bool operator==(const SuppressionSpec&) const = default;
};

inline constexpr std::uint16_t kMaxLinkCapacity = 4096;

struct NetworkSpec {
  bool merged_heartbeats = true;               // false: separate PING and PONG, as in the servers
  std::uint8_t streams = 2;                    // 1..2, per ordered pair of nodes
  std::uint16_t max_heartbeats_in_flight = 1;  // 1..16, per stream
  // 1..kMaxLinkCapacity, per stream, of all kinds. If it is unset, `check` raises it as needed.
  std::optional<std::uint16_t> max_messages_in_flight = {};
  std::vector<SuppressionSpec> suppressed_heartbeats;
  std::uint16_t link_capacity() const {
    return max_messages_in_flight.value_or(std::max<std::uint16_t>(8, max_heartbeats_in_flight));
  }
  bool operator==(const NetworkSpec&) const = default;
};

// What a node finds when it restarts.
enum class Persistence : std::uint8_t {
  snapshot,  // its keys from before the scenario, until SAVE, BGSAVE or a full sync renews them
  aof,       // every write, as with appendfsync always
  none,      // no keys, except those of a replica's last full sync
};
// The values of 'persist-keys', by Persistence.
inline constexpr std::array kPersistKeysValues = {"snapshot", "true", "false"};

struct ServerSpec {
  bool require_full_coverage = true;
  bool allow_replica_migration = true;
  Persistence persistence = Persistence::snapshot;
  bool reads_when_down = false;
  bool partial_resync = true;  // false: as if the replication backlog had always overflowed
  std::uint16_t replica_validity_factor = 10;  // 0..1000; 0: no limit
  // These two affect only the programs that connect through `serve` or `test`.
  std::string password = {};              // requirepass; empty: none
  bool prefer_hostnames = false;          // cluster-preferred-endpoint-type hostname
  std::uint32_t node_timeout_ms = 15000;  // 1..86400000
  // Lifetime of a CLUSTER FORGET entry, 1..86400000. Unset means unlimited.
  std::optional<std::uint32_t> blacklist_ttl_ms = 60000;
  // Overrides of defaults that depend on the cluster. Read them with has_failure_detection() and
  // compute_max_elections().
  std::optional<bool> failure_detection = {};
  std::optional<std::uint8_t> max_elections = {};  // elections started per run; 0..254

  std::uint8_t max_false_suspicions = 0;  // PFAIL flags on live, reachable peers; 0..254
  std::uint8_t max_migrate_timeouts = 0;  // MIGRATE timeouts with a reachable target; 0..254
  // Timeouts of atomic slot migration. Only transcripts set them.
  std::uint32_t write_pause_timeout_ms = 10000;
  std::uint32_t replication_timeout_ms = 60000;
  std::vector<ServerOption> options = {};  // for real server binaries
  bool has_aof() const { return persistence == Persistence::aof; }
  bool operator==(const ServerSpec&) const = default;
};

struct CheckSpec {
  Sourced<std::string> property;  // P; a name in the registry
  std::string then;               // Q of leads_to, else empty
  sim::Modality modality = sim::Modality::always;
  std::string name() const;  // "slot-has-owner", "crashed leads to views-agree"
  bool operator==(const CheckSpec&) const = default;
};

enum class Expectation : std::uint8_t { holds, violated, reached, unreachable };
const char* expectation_name(Expectation expectation);  // as written in a scenario file

struct ExpectSpec {
  Sourced<std::string> check;  // CheckSpec::name()
  std::string dialect;         // empty: the default for all dialects
  Expectation expectation = Expectation::holds;
  std::optional<sim::Severity> severity = {};  // of an expected violation; unset: any
  bool operator==(const ExpectSpec&) const = default;
};

// What a reader must know about the text from which import_cluster() has made a scenario. The lines
// are numbered from 1, and ascend.
struct DumpNotes {
  std::vector<std::uint32_t> skipped_lines = {};   // prompts and other text without a node
  std::vector<std::uint32_t> trimmed_lines = {};   // nodes with other text around them
  std::vector<std::uint32_t> repeated_lines = {};  // of a second dump that agrees with the first
  std::vector<std::uint32_t> short_id_lines = {};
  std::string managed_service = {};  // such as "Amazon ElastiCache", or ""
  std::size_t omitted_shards = 0;    // of a cluster that is too large to simulate
  std::string heir = {};             // the master that has their slots instead
};

struct Script;  // script.h

struct Scenario {
  // Not inline, because each unit would otherwise compile them for all the members.
  Scenario();
  Scenario(const Scenario&);
  Scenario(Scenario&&) noexcept;
  Scenario& operator=(const Scenario&);
  Scenario& operator=(Scenario&&) noexcept;
  ~Scenario();

  std::string file;
  std::string title;
  std::string description;
  std::vector<Sourced<std::string>> dialects;  // at least one, without duplicates
  std::vector<RuleSetting> rules;
  std::optional<Sourced<protocol::Epoch>> current_epoch;
  std::vector<NodeSpec> nodes;  // in file order
  std::vector<ViewSpec> views;  // at most one for each node
  std::vector<OperatorSpec> operators;
  ClientsSpec clients;
  std::shared_ptr<const Script> script = {};  // runs only on server binaries; may be null
  std::vector<FaultSpec> faults;
  NetworkSpec network;
  ServerSpec servers;
  TimingSpec timing = {};
  std::optional<std::uint32_t> max_delays;  // requests a delay-bounded check
  std::vector<CheckSpec> checks;
  std::vector<ExpectSpec> expects;
  // The worst outcome that a report should have. If it is set, the checks are the default ones.
  std::optional<properties::OutcomeKind> expected_outcome = {};
  std::vector<std::string> skipped_checks = {};  // see PropertyInfo::is_skippable
  DumpNotes dump = {};                           // not in the file format

  const NodeSpec* node(const std::string& name) const;    // nullptr if there is none
  const NodeSpec* find_owner(protocol::Slot slot) const;  // by NodeSpec::slots; null if none
  bool has_replicas() const;                              // in the initial state
  bool has_check(std::string_view property) const;        // on either side of a leads-to
  std::vector<std::string> node_names() const;
  std::vector<std::string> master_names() const;  // in the initial state
  // Returns the nodes that start outside the cluster. There are none if no node has joined, because
  // all of them then count as the cluster that a run is about to form.
  std::set<std::string> list_outside_nodes() const;
  const OperatorSpec& get_operator(const std::string& name) const;  // REQUIRES: it exists
  // Returns the expected verdict of `check` in `dialect`.
  // REQUIRES: both belong to this scenario.
  const ExpectSpec& find_expect(const std::string& check, const std::string& dialect) const;
  Expectation expected(const std::string& check, const std::string& dialect) const {
    return find_expect(check, dialect).expectation;
  }
  // Ignores the file name and source positions.
  bool operator==(const Scenario& other) const;
};

// Returns the default name of a master: "A" for 0, "Z" for 25, and then "AA", "AB" and so on.
std::string name_master(std::size_t number);

// Returns whether nodes detect failures and hold elections. By default they do if a node can
// crash, pause or be cut off from another, or if the cluster has or gets a replica.
bool has_failure_detection(const Scenario& scenario);
// Whether a node can come to flag another as failing (PFAIL).
bool can_suspect_node(const Scenario& scenario);
// Whether a fault can crash a node that then restarts.
bool can_restart_node(const Scenario& scenario);
// Whether the scenario crashes nodes and restarts none of them, so that no snapshot is ever loaded.
bool has_only_permanent_crashes(const Scenario& scenario);

// Returns the number of elections that a search allows per run, 0..254. The default lets every
// replica of every master that can fail hold an election, and allows one retry per failure.
std::uint8_t compute_max_elections(const Scenario& scenario);

}  // namespace slotlab::scenario
