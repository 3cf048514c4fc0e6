// Evaluates properties on a snapshot of the `members`, the nodes that belong to the checked
// cluster, and rates their violations. A rating is a severity and an excuse, if there is one. An
// excuse is documented behaviour: a slot has no owner because its master died without a replica.
#pragma once

#include "models/protocol/slot_ranges.h"
#include "tools/cluster/monitor/values.h"

namespace slotlab::cluster {

using properties::ClusterSnapshot, properties::NodeSnapshot, properties::SnapshotResult;
using protocol::SlotRanges;

bool is_member(const std::string& name, const ClusterSnapshot& members);
inline constexpr const char* kUnknownKeys = "the keys of a node are unknown";

// What only the monitor's caller knows about a run: its operators and clients (the actors), and the
// task that they perform, such as a migration.
class Participants {
 public:
  // Returns the slots that should have an owner.
  virtual SlotRanges list_slots(const ClusterSnapshot& members) const = 0;
  // Returns the facts about the task that may excuse a violation of `property`.
  virtual properties::LossFacts describe_task(const std::string& property) const = 0;
  // Tells the monitor what the clients have written, and returns the client for the final reads.
  virtual RoutingClient& prepare_reads() = 0;

  // Evaluates a property of the actors, or a reachability goal.
  virtual SnapshotResult evaluate(const properties::PropertyInfo& property,
                                  const ClusterSnapshot& members) const = 0;
  // Returns the rating of a violated property, or nullopt to let the monitor rate it.
  virtual std::optional<properties::Rating> rate(const std::string&) { return std::nullopt; }
  // Returns the slots whose migration has stopped without reporting success. They may stay open.
  virtual SlotRanges list_interrupted_slots() const { return {}; }
  // Adds the results of any checks that only the caller can make on the final state.
  virtual void add_own_checks(const ClusterSnapshot& /*members*/, Judgement& /*result*/) {}
  // Whether a fault still delays messages, so that a running node may rightly be flagged as failed.
  virtual bool delays_messages() const { return false; }

 protected:
  ~Participants() = default;
};

class Verdicts {
 public:
  // `analysis` says whether `slotlab test` (kToolTest) or `slotlab fuzz --server` is running.
  Verdicts(const Cluster& cluster, const scenario::Scenario& scenario, const History& history,
           properties::Backends analysis)
      : cluster_(cluster), scenario_(scenario), history_(history), analysis_(analysis) {}
  void set_participants(Participants& participants) { participants_ = &participants; }
  Participants& participants() const { return *participants_; }
  // Whether nodes that are down at the end never return. In `slotlab test`, they can restart.
  bool is_down_permanent() const { return analysis_ != properties::kToolTest; }

  void record_addslots();  // call when an operator sends CLUSTER ADDSLOTS
  // For a check "P leads to Q", notes whether P or Q holds now.
  void sample_leads_to(const scenario::CheckSpec& check, const ClusterSnapshot& members);

  // Each of these three builds on the next. A check is a property or "P leads to Q". A property is
  // about actors or nodes. A node property is about `slots`, or else about all keys.
  SnapshotResult evaluate_check(const scenario::CheckSpec& check,
                                const ClusterSnapshot& members) const;
  SnapshotResult evaluate_property(const std::string& property,
                                   const ClusterSnapshot& members) const;
  SnapshotResult evaluate_node_property(const std::string& property, const ClusterSnapshot& members,
                                        const SlotRanges& slots) const;
  // Rates a violation that one of them has found in the final state.
  properties::Rating find_rating(const properties::Violation& violation,
                                 const ClusterSnapshot& members) const;

 private:
  struct LostMaster {  // it is permanently down, which excuses that `slots` have no owner
    SlotRanges slots;
    properties::Rating rating;
  };

  SnapshotResult find_open_slot(const ClusterSnapshot& members) const;
  SnapshotResult find_lost_key(const ClusterSnapshot& members) const;
  std::vector<LostMaster> list_lost_masters(const ClusterSnapshot& members) const;
  SlotRanges list_lost_slots(const NodeSnapshot& owner, const ClusterSnapshot& members) const;
  properties::Rating rate_by_interruption_or_partition(const std::string& property,
                                                       const ClusterSnapshot& members,
                                                       const SlotRanges& slots) const;

  const Cluster& cluster_;
  const scenario::Scenario& scenario_;
  const History& history_;  // knows whether a crash or a failover excuses the loss of a key
  const properties::Backends analysis_;
  Participants* participants_ = nullptr;
  std::set<std::string> awaited_;  // the checks whose P has held, but whose Q has not since
  std::set<std::string> down_at_addslots_;  // the nodes that were down when ADDSLOTS was sent
};

}  // namespace slotlab::cluster
