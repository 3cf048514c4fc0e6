// Connects a run to cluster::Monitor, which decides whether the properties hold. Adds what only the
// run knows: its operators and clients, its workloads and tools, and the goals that it has reached.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/analysis/fuzz/server/actor_group.h"

namespace slotlab::fuzz::server {

class PropertyChecks final : private cluster::Participants {
 public:
  PropertyChecks(RunContext& context, const ActorGroup& actors);

  // Evaluates the invariants in the middle of a run.
  void sample_invariants();
  // Records which `sometimes` goals and which premises (the P of "P leads to Q") hold now. Call
  // after each step and each fault.
  void sample_premises();
  // Sets the severity of each new wrong read. Call after each reply to a client, so that a later
  // crash or failover is not mistaken for the cause of the wrong read.
  void rate_wrong_reads();
  // Runs the cluster until it is quiescent, and checks it. Reports only the first violation of the
  // highest severity, because the others are usually its consequences.
  // REQUIRES: no further fault or recovery is scheduled, and RunContext::loop is not running.
  void check_end_state();

 private:
  // The monitor calls these while it checks the cluster.
  cluster::SlotRanges list_slots(const properties::ClusterSnapshot& members) const override;
  properties::LossFacts describe_task(const std::string& property) const override;
  cluster::RoutingClient& prepare_reads() override;
  properties::SnapshotResult evaluate(const properties::PropertyInfo& property,
                                      const properties::ClusterSnapshot& members) const override;
  std::optional<properties::Rating> rate(const std::string& property) override;
  void add_own_checks(const properties::ClusterSnapshot& members,
                      cluster::Judgement& result) override;
  cluster::SlotRanges list_interrupted_slots() const override { return context_.interrupted_slots; }
  bool delays_messages() const override;

  cluster::SlotRanges list_assigned_slots(const properties::ClusterSnapshot& members) const;
  void sample_goals();
  bool has_redirection_loop() const;
  void record_coverage(const cluster::FinalJudgement& result);
  void record_unchecked(const cluster::FinalJudgement& result);
  void report_worst(const cluster::FinalJudgement& result);

  RunContext& context_;
  cluster::Monitor& monitor_;
  const ActorGroup& actors_;
  const properties::ActorRoles& roles_;  // the scenario's slots, and the IDs of its actors
  std::optional<cluster::RoutingClient> reader_;
  // By key, the values that a client could correctly read. Frozen at the first wrong read.
  std::map<std::string, std::set<cluster::KeyContent>> valid_values_;
  std::vector<properties::Violation> sampled_;  // from the first sample that had a violation
};

}  // namespace slotlab::fuzz::server
