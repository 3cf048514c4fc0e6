// The judge of a running cluster, on model nodes or on server binaries. It decides what to check,
// when the cluster is quiescent, and how severe each violation is, for `fuzz --server` and `test`.
// The caller reports the run with record_*(), then calls await_quiescence() and finish().
//
// The members are the nodes that belong to the checked cluster; the others are not judged.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/cluster/monitor/quiescence.h"
#include "tools/cluster/monitor/server_checks.h"
#include "tools/cluster/monitor/verdicts.h"

namespace slotlab::cluster {

// Returns the name of the identity that a node had before it got a new ID: "A.old".
inline std::string name_old_identity(const std::string& node) { return node + ".old"; }

struct FinalJudgement : Judgement {
  // Wrong CLUSTER SLOTS replies or failure flags. Kept apart, so that no violation hides them.
  std::vector<Violation> defects = {};
  ClusterSnapshot members = {};              // the state that was checked
  std::set<std::string> foreign_nodes = {};  // not checked: non-members that own slots
};

class Monitor {
 public:
  // Checks the properties in `named`, and the default ones of `analysis`, which is `slotlab test`
  // (kToolTest) or `slotlab fuzz --server`. `cluster` and `scenario` must outlive the monitor.
  // REQUIRES: the cluster is in the scenario's initial state, and has no other monitor.
  Monitor(Cluster& cluster, const scenario::Scenario& scenario, properties::Backends analysis,
          std::vector<scenario::CheckSpec> named);
  // Call first. Evaluations ask `participants` about the run's operators and clients.
  void set_participants(Participants& participants) { verdicts_.set_participants(participants); }
  // The named and the default properties. finish() adds built-in checks, such as of elections.
  const std::vector<scenario::CheckSpec>& checks() const { return checks_; }
  bool is_checked(const std::string& name) const;

  // Call as soon as a client has received a reply. Returns a violation for a wrong redirection.
  std::optional<Violation> record_reply(const Exchange& exchange);
  // Call before an operator's command is sent. Faults need not be recorded.
  void record_command(const std::string& node, const protocol::Args& args);
  void record_removal(const std::string& node);  // by --cluster del-node
  // Call when a command or a tool claims to have joined these nodes, so that they are all checked.
  void record_link(std::vector<std::string> nodes) { links_.push_back(std::move(nodes)); }
  // Call before the nodes.conf of a node that is down is deleted. Its present identity remains in
  // snapshots as a permanently down node.
  void record_new_identity(const std::string& node);
  // Whether `loglevel` has ever hidden notices, from which elections and promotions are read.
  bool has_incomplete_log(const std::string& node);
  History& history() { return history_; }  // the crashes and failovers that may excuse a loss
  const History& history() const { return history_; }
  Values& values() { return values_; }  // the checked keys, and the values that they may have

  // Returns all nodes with their keys in `key_slots`, including those that Redis 8 hides.
  ClusterSnapshot take_snapshot(const std::vector<protocol::Slot>& key_slots = {});
  ClusterSnapshot select_members(ClusterSnapshot snapshot) const;
  // Returns a snapshot of the members, which includes their keys in the slots of checked keys.
  ClusterSnapshot take_members();
  // The caller sets only `advance`, `is_healthy` and `is_provisional`; the monitor fills the rest.
  Quiescence await_quiescence(QuiescenceOptions options);

  // Evaluates a predicate in one state. Of several lost keys, prefers one without an excuse.
  SnapshotResult evaluate(const std::string& property, const ClusterSnapshot& members) const {
    return verdicts_.evaluate_property(property, members);
  }
  // Call after each step and fault. Records which checks `P leads to Q` now await Q.
  void sample_premises();
  // Returns false if finish() would find a violation that may end with time. Reads no values.
  bool is_healthy();
  // Makes all checks. Reading the values advances time. REQUIRES: the cluster is quiescent.
  FinalJudgement finish();

 private:
  Participants& participants() const { return verdicts_.participants(); }
  void adopt_cluster_built_by_script();  // as the checked one, if no initial member is left
  ClusterSnapshot take_final_members();  // also marks the nodes that are permanently down

  // The parts of finish().
  Judgement check_properties(const ClusterSnapshot& members);  // all of checks()
  Judgement check_property(const scenario::CheckSpec& check, const ClusterSnapshot& members);
  void prefer_worse_violation(Violation& violation, const ClusterSnapshot& members);
  Judgement check_ttls(const ClusterSnapshot& members);
  Judgement check_failovers();
  std::optional<Violation> find_needless_outage(const ClusterSnapshot& members);
  bool has_reachable_owners(const ClusterSnapshot& members);
  std::set<std::string> find_foreign_nodes(const ClusterSnapshot& members);

  Cluster& cluster_;
  const scenario::Scenario& scenario_;
  const properties::Backends analysis_;
  std::vector<scenario::CheckSpec> checks_;
  History history_;
  Values values_;
  Verdicts verdicts_;  // evaluates one property, and finds the severity of its violation
  // The nodes that started outside the cluster, and those that were taken out. Such a node is no
  // member as long as it knows only other such nodes.
  std::set<std::string> unjoined_, removed_;
  std::set<std::string> incomplete_logs_;        // see has_incomplete_log()
  std::vector<std::vector<std::string>> links_;  // see record_link()
  std::vector<NodeSnapshot> old_identities_;     // see record_new_identity()
  bool has_forgotten_node_ = false;  // it may return when the ban of CLUSTER FORGET expires
};

}  // namespace slotlab::cluster
