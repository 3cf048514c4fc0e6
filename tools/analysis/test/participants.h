// cluster::Monitor decides whether the properties hold, but sees only the servers. This class
// answers its questions about the program under test and the clients.
#pragma once

#include "tools/analysis/test/traffic.h"

namespace slotlab::test {

class TestParticipants final : public cluster::Participants {
 public:
  TestParticipants(const InvariantMonitor& violations, Traffic& traffic, bool builds_cluster)
      : violations_(violations), traffic_(traffic), builds_cluster_(builds_cluster) {}

  // An interrupted program need not have finished its task.
  void set_interrupted(bool was_interrupted) { was_interrupted_ = was_interrupted; }

  // A violation is unfinished work rather than damage if the program was started to repair it,
  // builds a new cluster, or has yet to move a replica.
  properties::LossFacts describe_task(const std::string& property) const override {
    const TestViolation* violation = violations_.find_active(property);
    const bool is_initial = violation && violation->origin == TestViolation::Origin::initial_state;
    return {.is_unfinished =
                is_initial || builds_cluster_ || property == properties::kReplicasHaveMaster,
            .was_interrupted = was_interrupted_};
  }
  // A slot must have an owner if it has ever had one.
  cluster::SlotRanges list_slots(const ClusterSnapshot&) const override {
    return violations_.slots();
  }
  cluster::RoutingClient& prepare_reads() override { return traffic_.finish(); }
  // The properties of clients hold here, because Traffic reports each wrong read itself.
  properties::SnapshotResult evaluate(const properties::PropertyInfo&,
                                      const ClusterSnapshot&) const override {
    return {sim::Verdict::holds};
  }

 private:
  const InvariantMonitor& violations_;
  Traffic& traffic_;
  bool builds_cluster_;  // no slot was assigned at the start
  bool was_interrupted_ = false;
};

}  // namespace slotlab::test
