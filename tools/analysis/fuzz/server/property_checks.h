// Connects a run to its judge, cluster::Monitor. Adds what only the run knows: its operators and
// clients, its workloads and tools, and the reachability goals that it has covered.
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
  // Call after each step and fault. Records which goals and premises hold.
  void sample_premises();
  // Call after each reply to a client, because later failures cannot explain a wrong one.
  void rate_wrong_reads();
  // Runs the cluster until it is quiescent, and reports the first of the worst violations, because
  // the others are usually its consequences.
  // REQUIRES: no further fault or recovery is scheduled, and the loop is not running.
  void check_end_state();

 private:
  cluster::SlotRanges list_slots(const properties::ClusterSnapshot& members) const override;
  properties::LossFacts describe_task(const std::string& property) const override;
  cluster::RoutingClient& prepare_reads() override;
  properties::SnapshotResult evaluate(const properties::PropertyInfo& property,
                                      const properties::ClusterSnapshot& members) const override;
  std::optional<properties::Rating> rate(const std::string& property) override;
  void add_own_checks(const properties::ClusterSnapshot& members,
                      cluster::Judgement& result) override;
  bool delays_messages() const override;

  void sample_goals();
  bool has_redirection_loop() const;
  void record_coverage(const cluster::FinalJudgement& result);
  void report_worst(const cluster::FinalJudgement& result);

  RunContext& context_;
  cluster::Monitor& monitor_;
  const ActorGroup& actors_;
  const properties::ActorRoles& roles_;
  std::optional<cluster::RoutingClient> reader_;
  std::map<std::string, std::set<cluster::KeyContent>> valid_values_;  // before the last reply
  std::vector<properties::Violation> sampled_;  // those of the first state that had any
};

}  // namespace slotlab::fuzz::server
