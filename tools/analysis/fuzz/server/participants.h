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

  // The monitor calls the rest. `members` is a snapshot of the nodes that belong to the cluster.
  // Returns the slots that must have an owner.
  cluster::SlotRanges list_slots(const properties::ClusterSnapshot& members) const override;
  // Tells whether the operators were interrupted, which may excuse a violation of `property`.
  properties::LossFacts describe_task(const std::string& property) const override;
  // Returns the client with which the monitor reads the final value of each key.
  cluster::RoutingClient& prepare_reads() override;
  // Tells whether a property of the operators and clients, or a reachability goal, holds now.
  properties::SnapshotResult evaluate(const properties::PropertyInfo& property,
                                      const properties::ClusterSnapshot& members) const override;
  // Returns the severity of a violation of `property`, or nullopt to let the monitor decide.
  std::optional<properties::Rating> rate(const std::string& property) override;
  // Adds to `result` the wrong values of workloads, and any slot that a tool has left open.
  void add_own_checks(const properties::ClusterSnapshot& members,
                      cluster::Judgement& result) override;
  cluster::SlotRanges list_interrupted_slots() const override {  // These may stay open.
    return context_.open_slots.excused;
  }
  bool delays_messages() const override;  // whether an active fault can hold up gossip

 private:
  bool is_anchor_of_lost_master(protocol::SlotClass slot,
                                const properties::ClusterSnapshot& members) const;
  std::optional<properties::Violation> find_actor_violation(std::string_view property) const;
  bool holds(std::string_view property) const { return !find_actor_violation(property); }
  void remember_valid_values();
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
