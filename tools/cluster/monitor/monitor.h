// The judge of a running cluster, on model nodes or on server binaries. It decides what to check,
// when the cluster is quiescent, and how severe each violation is, for `fuzz --server` and `test`.
// The caller reports the run with record_*(), then calls await_quiescence() and finish().
//
// The members are the nodes that belong to the checked cluster. A violation's rating is its
// severity and its excuse, if any: a documented reason for it, such as asynchronous replication.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "models/protocol/slot_ranges.h"
#include "tools/cluster/monitor/quiescence.h"
#include "tools/cluster/monitor/server_checks.h"
#include "tools/cluster/monitor/values.h"

namespace slotlab::cluster {

using protocol::SlotRanges;

// Returns the name of the identity that a node had before it got a new ID: "A.old".
inline std::string name_old_identity(const std::string& node) { return node + ".old"; }
bool is_member(const std::string& name, const properties::ClusterSnapshot& members);
inline constexpr const char* kUnknownKeys = "the keys of a node are unknown";

// What only the monitor's caller knows about a run: its operators and clients (the actors), and the
// task that they perform, such as a migration.
class Participants {
 public:
  // Returns the slots that should have an owner.
  virtual SlotRanges list_slots(const properties::ClusterSnapshot& members) const = 0;
  // Returns the facts about the task that may excuse a violation of `property`.
  virtual properties::LossFacts describe_task(const std::string& property) const = 0;
  // Adds the clients' writes to Monitor::values(), and returns the client for the final reads.
  virtual RoutingClient& prepare_reads() = 0;

  // Evaluates a property of the actors, or a reachability goal.
  virtual properties::SnapshotResult evaluate(const properties::PropertyInfo& property,
                                              const properties::ClusterSnapshot& members) const = 0;
  // Returns the rating of a violated property, or nullopt to let the monitor rate it.
  virtual std::optional<properties::Rating> rate(const std::string&) { return std::nullopt; }
  // Returns the slots whose migration has stopped without reporting success. They may stay open.
  virtual SlotRanges list_interrupted_slots() const { return {}; }
  virtual void add_own_checks(const properties::ClusterSnapshot&, Judgement&) {}
  virtual bool delays_messages() const { return false; }  // by a fault that never ends

 protected:
  ~Participants() = default;
};

struct FinalJudgement : Judgement {
  // Wrong CLUSTER SLOTS replies or failure flags. Kept apart, so that no violation hides them.
  std::vector<Violation> defects = {};
  properties::ClusterSnapshot members = {};  // the state that was checked
  std::set<std::string> foreign_nodes = {};  // not checked: non-members that own slots
};

class Monitor {
 public:
  // Checks the properties in `named`, and those that properties::registry() enables by default for
  // `backend`. `cluster` and `scenario` must outlive the monitor.
  // REQUIRES: the cluster is in the scenario's initial state, and has no other monitor.
  Monitor(Cluster& cluster, const scenario::Scenario& scenario, properties::Backends backend,
          std::vector<scenario::CheckSpec> named);
  // Call before anything is evaluated. The argument must outlive all evaluations.
  void set_participants(Participants& participants) { participants_ = &participants; }
  // Returns these properties. finish() also checks replicas, elections and topology replies.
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
  History& history() { return history_; }
  const History& history() const { return history_; }
  Values& values() { return values_; }

  // Returns all nodes with their keys in `key_slots`, including those that Redis 8 hides.
  properties::ClusterSnapshot take_snapshot(const std::vector<protocol::Slot>& key_slots = {});
  properties::ClusterSnapshot select_members(properties::ClusterSnapshot snapshot) const;
  // Returns a snapshot of the members, which includes their keys in the slots of values().
  properties::ClusterSnapshot take_members();
  // The caller sets only `advance`, `is_healthy` and `is_provisional`; the monitor fills the rest.
  Quiescence await_quiescence(QuiescenceOptions options);

  // Evaluates a predicate in one state. Of several lost keys, prefers one without an excuse.
  properties::SnapshotResult evaluate(const std::string& property,
                                      const properties::ClusterSnapshot& members) const;
  // Call after each step and fault. Records which checks `P leads to Q` now await Q.
  void sample_premises();
  // Returns false if finish() would find a violation that may end with time. Reads no values.
  bool is_healthy();
  // Makes all checks. Reading the values advances time. REQUIRES: the cluster is quiescent.
  FinalJudgement finish();

 private:
  void select_formed_cluster();
  // Whether nodes that are down at the end count as permanently down. In `test`, they can restart.
  bool is_final() const { return backend_ != properties::kToolTest; }
  properties::ClusterSnapshot take_final_members();  // take_members(), with is_final() applied

  properties::SnapshotResult find_lost_key(const properties::ClusterSnapshot& members) const;
  properties::SnapshotResult evaluate_slots(const std::string& property,
                                            const properties::ClusterSnapshot& members,
                                            const SlotRanges& slots) const;
  properties::SnapshotResult evaluate_check(const scenario::CheckSpec& check,
                                            const properties::ClusterSnapshot& members) const;
  SlotRanges list_lost_slots(const properties::NodeSnapshot& owner,
                             const properties::ClusterSnapshot& members) const;
  properties::Rating rate(const Violation& violation, const properties::ClusterSnapshot& members);
  properties::Rating rate_by_task(const std::string& property,
                                  const properties::ClusterSnapshot& members,
                                  const SlotRanges& slots);
  Judgement judge(const scenario::CheckSpec& check, const properties::ClusterSnapshot& members);
  void prefer_worse_violation(Violation& violation, const properties::ClusterSnapshot& members);

  bool should_serve(const properties::ClusterSnapshot& members);
  void check_service(const properties::ClusterSnapshot& members, Judgement& result);
  void check_replica(const std::string& replica, const std::string& master, Judgement& result);
  void check_replicas(const properties::ClusterSnapshot& members, Judgement& result);
  void check_expiries(const properties::ClusterSnapshot& members, Judgement& result);
  void check_failovers(Judgement& result);
  Judgement check_topology(const properties::ClusterSnapshot& members);
  bool is_skipped(const std::string& check) const;  // by the scenario's `skip-checks`
  void add(Judgement& result, const std::optional<Violation>& violation) const;
  void add_unchecked(Judgement& result, const char* check, const std::string& reason) const;

  Cluster& cluster_;
  const scenario::Scenario& scenario_;
  const properties::Backends backend_;  // the command: kToolTest is `test`
  std::vector<scenario::CheckSpec> checks_;
  Participants* participants_ = nullptr;
  History history_;
  Values values_;
  std::set<std::string> awaited_;  // the checks whose P has held, but whose Q has not since
  std::set<std::string> unjoined_, removed_;              // started outside the cluster; taken out
  std::set<std::string> incomplete_logs_;                 // see has_incomplete_log()
  std::vector<std::vector<std::string>> links_;           // see record_link()
  std::vector<properties::NodeSnapshot> old_identities_;  // see record_new_identity()
  std::set<std::string> down_at_addslots_;  // the nodes that were down when ADDSLOTS was sent
  bool has_forgotten_node_ = false;         // it may return when the ban of CLUSTER FORGET expires
};

}  // namespace slotlab::cluster
