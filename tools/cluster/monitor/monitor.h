// Judges a running cluster, on model nodes or on server binaries. `fuzz --server` and `test` use
// it for the members of the cluster, quiescence, properties and severities, so that they agree.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/cluster/monitor/history.h"
#include "tools/cluster/monitor/quiescence.h"
#include "tools/cluster/monitor/server_checks.h"

namespace slotlab::cluster {

using SlotRanges = std::vector<protocol::SlotRange>;

// Returns the slots that are not in `removed`. Takes linear time: after `--cluster fix`, a node can
// have thousands of ranges.
SlotRanges subtract_ranges(SlotRanges slots, const SlotRanges& removed);

// Returns the name of the identity that a node had before it got a new ID: "A.old".
inline std::string name_old_identity(const std::string& node) { return node + ".old"; }

// The result of the checks of a final state that need no entry in a scenario.
struct CheckResults {
  std::vector<Violation> violations;
  // The checks that could not be completed, each with a reason. They must not count as done.
  std::set<std::pair<std::string, std::string>> incomplete;
  std::set<std::string> foreign_nodes;  // own slots in another cluster, and so are not checked
};

class Monitor {
 public:
  // Both arguments must outlive the monitor.
  // REQUIRES: the cluster is in the scenario's initial state, and has no other monitor.
  Monitor(Cluster& cluster, const scenario::Scenario& scenario);

  // Call before an operator's command is sent. Faults need not be recorded.
  void record_command(const std::string& node, const protocol::Args& args);
  void record_removal(const std::string& node);  // by --cluster del-node
  // Call when a command or a tool has reported that it joined these nodes. They then belong to one
  // cluster, even if they do not know each other in the end.
  void record_link(std::vector<std::string> nodes) { links_.push_back(std::move(nodes)); }
  // Call before the nodes.conf of a node that is down is deleted. Its present identity remains in
  // snapshots as a permanently down node.
  void record_new_identity(const std::string& node);
  // Whether the log level of the node has at any time been too high for notices.
  bool has_incomplete_log(const std::string& node);
  History& history() { return history_; }
  const History& history() const { return history_; }

  // Returns all nodes with their keys in `key_slots`, including those that Redis 8 hides.
  properties::ClusterSnapshot take_snapshot(const std::vector<protocol::Slot>& key_slots = {});
  properties::ClusterSnapshot select_members(properties::ClusterSnapshot snapshot) const;
  // Sets all options but `advance`, `is_healthy` and `is_provisional`.
  Quiescence await_quiescence(QuiescenceOptions options);

  // Evaluates a property of the views, no-orphaned-keys or no-key-loss. Any other is inconclusive.
  // Of several lost keys, describes the one with the worst severity.
  properties::SnapshotResult evaluate(const std::string& property,
                                      const properties::ClusterSnapshot& members,
                                      const SlotRanges& slots) const;
  // Rates a property that is violated in a quiescent cluster. `task` has the facts about the
  // operator: LossFacts::was_interrupted and predates_task.
  properties::Rating rate(const std::string& property, const properties::ClusterSnapshot& members,
                          const SlotRanges& slots, properties::LossFacts task = {}) const;

  // Checks that the cluster serves clients again, and that replicas have their master's data.
  // REQUIRES: the cluster is quiescent.
  CheckResults check_state(const properties::ClusterSnapshot& members, const SlotRanges& slots);
  // Checks the elections and failovers so far.
  CheckResults check_failovers();

 private:
  struct LostKey {
    properties::SnapshotResult result;
    properties::Rating rating = {};
  };

  void select_formed_cluster();
  LostKey find_lost_key(const properties::ClusterSnapshot& members) const;
  bool should_serve(const properties::ClusterSnapshot& members, const SlotRanges& slots);
  void check_replica(const std::string& replica, const std::string& master, CheckResults& results);
  void add(CheckResults& results, const std::optional<Violation>& violation) const;
  void add_incomplete(CheckResults& results, const char* check, const std::string& reason) const;

  Cluster& cluster_;
  const scenario::Scenario& scenario_;
  History history_;
  std::set<std::string> unjoined_, removed_, incomplete_logs_;
  std::vector<std::vector<std::string>> links_;
  std::vector<properties::NodeSnapshot> old_identities_;
  bool has_forgotten_node_ = false;
};

// Whether a key has a copy that is served, or that a failover would serve. Returns nullopt if it
// has none on the nodes whose keys are known.
std::optional<bool> has_copy(const std::string& key, const properties::ClusterSnapshot& members);

}  // namespace slotlab::cluster
