// The judge of a running cluster, on model nodes or on server binaries, for random runs and for
// `test`. The caller reports the run with record_*(), then calls await_quiescence() and finish().
// The members are the nodes that belong to the checked cluster; the others are not judged.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tools/cluster/monitor/quiescence.h"
#include "tools/cluster/monitor/server_checks.h"
#include "tools/cluster/monitor/verdicts.h"

namespace slotlab::cluster {

// Returns the name of the identity that a node had before it got a new ID: "A.old".
inline std::string name_old_identity(const std::string& node) { return node + ".old"; }

struct FinalJudgement : Judgement {
  // Wrong CLUSTER SLOTS replies or failure flags. A caller may report only the worst of the other
  // violations, but these are separate bugs of the server, and are always reported.
  std::vector<Violation> defects = {};
  ClusterSnapshot members = {};              // the state that was checked
  std::set<std::string> foreign_nodes = {};  // not checked: non-members that own slots
};

class Monitor {
 public:
  // Checks the properties in `named`, and those that `subcommand` (`test` or a random run)
  // checks by default. `cluster` and `scenario` must outlive the monitor.
  // REQUIRES: the cluster is in the scenario's initial state, and has no other monitor.
  Monitor(Cluster& cluster, const scenario::Scenario& scenario, Subcommand subcommand,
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
  void record_join(const std::vector<std::string>& nodes) { membership_.record_join(nodes); }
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
  // Likewise, but only the members. The default slots are those of the checked keys.
  ClusterSnapshot take_members(const std::vector<protocol::Slot>& key_slots);
  ClusterSnapshot take_members() { return take_members(values_.list_slots()); }
  // Evaluates a property in the state `members`, which is a result of take_members().
  SnapshotResult evaluate(const std::string& property, const ClusterSnapshot& members) const {
    return verdicts_.evaluate_property(property, members);
  }
  // Returns the severity and the excuse of a property that is violated in the final state.
  Rating rate(const std::string& property, const ClusterSnapshot& members) const;
  // Call after each step and fault. Records which checks `P leads to Q` now await Q.
  void sample_premises();

  // Advances time until the views of the members no longer change.
  Quiescence await_quiescence(const QuiescenceOptions& options);
  // Returns false if finish() would find a violation that may end with time. Reads no values.
  bool is_healthy();
  // Makes all checks. Reading the values advances time. REQUIRES: the cluster is quiescent.
  FinalJudgement finish();

 private:
  ClusterSnapshot take_final_members();  // in a random run, nodes that are down now stay down

  Cluster& cluster_;
  const scenario::Scenario& scenario_;
  Membership membership_;
  std::vector<scenario::CheckSpec> checks_;
  History history_;
  Values values_;
  Verdicts verdicts_;                         // evaluates one property
  std::set<std::string> incomplete_logs_;     // see has_incomplete_log()
  std::set<std::string> down_at_addslots_;    // the nodes that were down when ADDSLOTS was sent
  std::vector<NodeSnapshot> old_identities_;  // see record_new_identity()
  bool has_forgotten_node_ = false;  // it may return when the ban of CLUSTER FORGET expires
};

}  // namespace slotlab::cluster
