// The problems that follow from the evidence. Finding them needs no model check.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/operator/plan.h"
#include "tools/analysis/context.h"
#include "tools/analysis/repair/findings/slot_status.h"

namespace slotlab::repair {

// In the order of the report. docs/reference/diagnose.md describes each kind.
enum class FindingKind : std::uint8_t {
  separate_clusters,
  split_brain,
  changed_addresses,
  partition,
  lost_quorum,
  failed_master,
  unjoined_node,
  unknown_node,
  no_slots,
  cluster_state,
  slot_state,        // has Finding::status
  hidden_keys,       // Finding::keys has the node; the server does not report the slots
  atomic_migration,  // has Finding::migration
  epoch_collision,
  wrong_role,
  stale_replica,
  incompatible_versions,
  log_message,
  failed_replica,
  stale_entry,
  handshake,
  shard_id,
};
std::string_view finding_kind_name(FindingKind kind);  // "failed-master"

// Nodes are identified by Member::name.
struct Finding {
  FindingKind kind = FindingKind::slot_state;
  bool warning = false;                    // no slot is affected
  std::vector<protocol::Slot> slots = {};  // ascending
  Names nodes = {};                        // the nodes that the finding is about
  std::string problem = {};                // "half migrated from 10.0.0.1:7001 to 10.0.0.2:7001"
  std::map<std::string, std::uint64_t> keys = {};  // key counts by node
  std::string data_at_risk = {};
  std::string next_step = {};    // complete sentences; never empty
  std::string start_first = {};  // a node that appears to be down
  bool self_healing = false;     // expected to resolve without a command

  // At most one of the following three is set. The planner derives a repair from it.
  std::optional<SlotStatus> status = {};  // if healthy, the slots must move to the one of `nodes`
  std::optional<ActiveMigration> migration = {};
  // Numbered MEET, REPLICATE, FORGET and FAILOVER steps. A REPLICATE after a MEET fails until the
  // handshake completes, and has OnError::retry.
  oper::Plan commands = {};
  bool discards_data = false;  // `commands` can lose keys or acknowledged writes
  // The following texts have no final period.
  std::string loss = {};      // the keys that `commands` delete, as far as they were counted
  std::string withheld = {};  // why there are no `commands`
};

// The effect on clients.
struct Impact {
  std::uint64_t reported_unserved = 0;  // the number of slots, if only CLUSTER INFO is known
  Names refusing;          // nodes that report cluster_state:fail; FILE:LINE if the node is unknown
  SlotSet unserved;        // without an owner, or the owner is down
  SlotSet misrouted;       // some requests can fail, or miss keys that exist
  SlotSet split;           // two masters accept writes
  Names stale_replicas;    // they lack keys of their master, or cannot follow it
  SlotSet redirected;      // served through ASK
  bool no_quorum = false;  // some node reaches no majority of the masters
};

struct Diagnosis {
  Topology topology;
  Impact impact;
  std::vector<Finding> findings;  // problems, then warnings; each ordered by kind
  bool covered = true;            // every complete view assigns all slots
  std::string other_server;       // why the servers are probably not Redis or Valkey
  Names missing;                  // masters that may be running, but whose view was not read
  Names migrations_unknown_at;    // masters whose atomic slot migrations were not read
  // Messages without a final period.
  std::vector<std::string> unknown;    // facts that were not read; they prevent an OK result
  std::vector<std::string> anomalies;  // also prevent OK; a finding usually explains them
  std::vector<std::string> blockers;   // reasons to withhold every plan for a slot

  // Status::passed only if all findings are warnings and nothing is unknown.
  Status status() const;
  bool has_problems() const;  // findings other than warnings
  // Returns `unknown`, the unread migrations, and the anomalies if no problem explains them.
  std::vector<std::string> list_unknown() const;
};

// ERRORS: as for merge_views().
Diagnosis diagnose(const Evidence& evidence);

// Records that the node at `address` has `count` keys in each open, unowned or disputed slot,
// unless the evidence shows more. Returns false if no view lists that address.
bool add_key_count(Evidence& evidence, const std::string& address, std::uint64_t count);

}  // namespace slotlab::repair
