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
using protocol::SlotRanges;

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
struct Task {
  SlotRanges slots = {};              // that should have an owner
  SlotRanges interrupted_slots = {};  // may stay open, as their migration has reported no success
  std::map<std::string, SnapshotResult> verdicts = {};  // by property; see list_task_properties()
  bool delays_messages = false;  // by a fault, so a running node may rightly be flagged as failed

  // The rest is needed only by judge_end_state().
  LossFacts facts = {};                                     // may excuse a violation
  std::map<std::string, LossFacts> facts_by_property = {};  // replace `facts`
  std::map<std::string, Rating> ratings = {};               // by property; replace all excuses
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

using RepliesByKey = std::map<std::string, std::optional<protocol::Reply>>;  // unset: unreadable

struct Evidence {
  const History& history;
  ClusterSnapshot members = {};           // the nodes of the checked cluster; no other is judged
  std::set<std::string> lost_nodes = {};  // that are down, and will not return
  Task task = {};

  // Set by Monitor::observe_end().
  std::set<std::string> partitioned_nodes = {};
  std::map<std::string, ServerReplies> servers = {};  // by node, of the members that reply
  bool requires_full_coverage = false;
  bool hides_votes = false;                  // see Monitor::has_incomplete_log()
  std::set<std::string> foreign_nodes = {};  // that are no members, but own slots

  // Set by Monitor::read_keys().
  RepliesByKey values = {}, ttls = {};         // to GET and PTTL
  std::vector<Violation> unserved_slots = {};  // the violations of slots-served, without ratings
  // Only with FinalReads::examples. Outcome::permanent covers only the loss of data.
  properties::Outcome outcome = {};
  std::vector<Violation> lost_shards = {};    // see list_lost_data()
  std::vector<std::string> lost_writes = {};  // the keys that lack their last acknowledged write
  std::uint64_t unreplicated_writes = 0;      // of the traffic, which `outcome` does not count
};

}  // namespace slotlab::cluster
