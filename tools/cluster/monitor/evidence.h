// All that a checker may read: the history of a run, and what is observed at one instant of it. A
// Monitor collects it, and the functions of checks.h judge it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/slot_ranges.h"
#include "tools/cluster/monitor/history.h"
#include "tools/cluster/monitor/membership.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::cluster {

using properties::SnapshotResult;

// A slot that was open on `node` when a tool (`redis-cli --cluster`) reported success.
struct LeftOpenSlot {
  std::string node;
  protocol::Slot slot = 0;
  std::string tool;  // "step 2 (--cluster rebalance)"
  std::string last_output;
  sim::Instant time;
};

// The operators and clients of a run, and their work, such as a migration. The monitor sees only
// the servers, so its caller supplies this.
struct RunTask {
  SlotRanges slots = {};  // that should have an owner
  Procedure procedure = {};
  std::map<std::string, SnapshotResult> verdicts = {};  // by property; see list_task_properties()
  bool delays_messages = false;  // by a fault, so a running node may rightly be flagged as failed

  // The rest is needed only by judge_end_state().
  std::vector<ValueCheck> workloads = {};
  std::vector<LeftOpenSlot> left_open = {};
  std::set<Unchecked> unchecked = {};
};

// The replies of a server binary. Each is unset if there was none.
struct ServerReplies {
  std::optional<protocol::Reply> slots, shards;  // to CLUSTER SLOTS and CLUSTER SHARDS
  std::optional<protocol::Reply> digest;         // to DEBUG DIGEST
  std::string ip;                                // at which it runs
  std::optional<std::string> announced_ip;
  std::size_t key_count = 0;
};

struct Evidence {
  const History& history;
  ClusterSnapshot members = {};         // the nodes of the checked cluster; no other is judged
  std::set<NodeIndex> lost_nodes = {};  // that are down, and will not return
  RunTask task = {};

  // Set by Monitor::observe_end().
  std::set<std::string> partitioned_nodes = {};
  std::map<std::string, ServerReplies> servers = {};  // by node, of the members that reply
  bool requires_full_coverage = false;
  bool hides_votes = false;                  // see Monitor::has_incomplete_log()
  std::set<std::string> foreign_nodes = {};  // that are no members, but own slots

  // Set by Monitor::read_keys().
  std::vector<UnservedSlots> unserved_slots = {};  // These three are as in EndSnapshot.
  std::vector<properties::SlotKeys> keys = {};
  std::vector<FailedRead> failed_reads = {};
  KnownKeys refused_keys = {};  // Only CLUSTERDOWN keeps a client from reading them.
  std::map<std::string, std::optional<protocol::Reply>> ttls = {};  // to PTTL; unset: unreadable
  std::set<Unchecked> unchecked = {};
};

}  // namespace slotlab::cluster
