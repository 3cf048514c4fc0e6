// Evaluates properties on a snapshot of the `members`, the nodes that belong to the checked
// cluster. A violation has an excuse if it is documented behaviour, like a slot that an interrupted
// migration has left open. Its rating is its severity and that excuse.
#pragma once

#include "models/protocol/slot_ranges.h"
#include "tools/cluster/monitor/membership.h"
#include "tools/cluster/monitor/values.h"

namespace slotlab::cluster {

using properties::SnapshotResult;
using protocol::SlotRanges;

// The command of Slotlab that is running: kToolTest (`test`) or kServerFuzz (a random run).
using Subcommand = properties::Backends;
inline constexpr const char* kUnknownKeys = "the keys of a node are unknown";

inline bool is_satisfied(const SnapshotResult& it) { return it.verdict == sim::Verdict::holds; }
inline bool is_violated(const SnapshotResult& it) { return it.verdict == sim::Verdict::violated; }
inline bool is_down(const NodeSnapshot& node) { return node.status >= sim::Status::down; }

// Finds a key that a master stores in a slot that, in its own view, it does not own.
SnapshotResult find_orphaned_key(const ClusterSnapshot& members, const SlotRanges& ignored = {});

// Each subcommand implements this, to answer the questions of the checks about the run's operators
// and clients (the actors), and about the task that they perform, such as a migration.
class Participants {
 public:
  // Returns the slots that should have an owner.
  virtual SlotRanges list_slots(const ClusterSnapshot& members) const = 0;
  // Returns the facts about the task that may excuse a violation of `property`.
  virtual LossFacts describe_task(const std::string& property) const = 0;
  // Returns a client that can read the final values. All earlier writes are recorded by then.
  virtual RoutingClient& prepare_reads() = 0;

  // Evaluates a property of the actors, or a reachability goal.
  virtual SnapshotResult evaluate(const properties::PropertyInfo& property,
                                  const ClusterSnapshot& members) const = 0;
  // Returns the rating of a violated property, or nullopt to leave that to the Monitor.
  virtual std::optional<Rating> rate(const std::string&) { return std::nullopt; }
  // Returns the slots whose migration has stopped without reporting success. They may stay open.
  virtual SlotRanges list_interrupted_slots() const { return {}; }
  // Adds the results of any checks that only this subcommand can make on the final state.
  virtual void add_own_checks(const ClusterSnapshot& /*members*/, Judgement& /*result*/) {}
  // Whether a fault still delays messages, so that a running node may rightly be flagged as failed.
  virtual bool delays_messages() const { return false; }

 protected:
  ~Participants() = default;
};

class Verdicts {
 public:
  Verdicts(const scenario::Scenario& scenario, const History& history, const Values& values,
           Subcommand subcommand)
      : scenario_(scenario), history_(history), values_(values), subcommand_(subcommand) {}
  void set_participants(Participants& participants) { participants_ = &participants; }
  Participants& participants() const { return *participants_; }
  bool is_tool_test() const { return subcommand_ == properties::kToolTest; }
  bool do_down_nodes_stay_down() const { return !is_tool_test(); }  // after the end of the run

  // For a check "P leads to Q", notes whether P or Q holds now.
  void sample_leads_to(const scenario::CheckSpec& check, const ClusterSnapshot& members);

  // Evaluates an entry of the scenario's checks, which is one property or "P leads to Q".
  SnapshotResult evaluate_check(const scenario::CheckSpec& check,
                                const ClusterSnapshot& members) const;
  // Evaluates any property. Of several lost keys or open slots, it returns the worst.
  SnapshotResult evaluate_property(const std::string& property,
                                   const ClusterSnapshot& members) const;
  // Evaluates a property that depends only on the nodes' views, such as views-agree, for `slots`.
  SnapshotResult check_views(const std::string& property, const ClusterSnapshot& members,
                             const SlotRanges& slots) const;

 private:
  SnapshotResult find_open_slot(const ClusterSnapshot& members) const;
  SnapshotResult find_lost_key(const ClusterSnapshot& members) const;

  const scenario::Scenario& scenario_;
  const History& history_;  // knows whether a crash or a failover excuses the loss of a key
  const Values& values_;
  const Subcommand subcommand_;
  Participants* participants_ = nullptr;
  std::set<std::string> awaited_;  // the checks whose P has held, but whose Q has not since
};

}  // namespace slotlab::cluster
