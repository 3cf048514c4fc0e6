// cluster::Monitor decides whether the properties hold, but sees only the servers. This class
// answers its questions about the rest of a run: the operators, clients, workloads and tools.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "tools/analysis/fuzz/server/actor_group.h"

namespace slotlab::fuzz::server {

class RunParticipants final : public cluster::Participants {
 public:
  RunParticipants(RunContext& context, const ActorGroup& actors);

  // Sets the severity of each new wrong read. Call after each reply to a client, so that a later
  // crash or failover is not mistaken for the cause of the wrong read.
  void rate_wrong_reads();

  // The monitor calls these while it checks the cluster; see cluster::Participants.
  cluster::SlotRanges list_slots(const properties::ClusterSnapshot& members) const override;
  properties::LossFacts describe_task(const std::string& property) const override;
  cluster::RoutingClient& prepare_reads() override;
  properties::SnapshotResult evaluate(const properties::PropertyInfo& property,
                                      const properties::ClusterSnapshot& members) const override;
  std::optional<properties::Rating> rate(const std::string& property) override;
  void add_own_checks(const properties::ClusterSnapshot& members,
                      cluster::Judgement& result) override;
  cluster::SlotRanges list_interrupted_slots() const override {
    return context_.open_slots.excused;
  }
  bool delays_messages() const override;

 private:
  cluster::SlotRanges infer_required_slots(const properties::ClusterSnapshot& members) const;
  std::optional<properties::Violation> find_actor_violation(std::string_view property) const;
  bool has_redirection_loop() const;

  RunContext& context_;
  cluster::Monitor& monitor_;
  const ActorGroup& actors_;
  const properties::ActorRoles& roles_;  // the scenario's slots, and the IDs of its actors
  std::optional<cluster::RoutingClient> reader_;
  // By key, the values that a client could correctly read. Frozen at the first wrong read.
  std::map<std::string, std::set<cluster::KeyContent>> valid_values_;
};

}  // namespace slotlab::fuzz::server
