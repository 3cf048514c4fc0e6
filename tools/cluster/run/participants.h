// A cluster::Monitor sees only the servers. This class adds what the checkers must know about the
// operators and clients of a run.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/cluster/run/actor_group.h"

namespace slotlab::run {

class Participants {
 public:
  Participants(RunContext& context, const ActorGroup& actors);

  // Adds each new wrong read to the history, with its severity. Call after each reply to a client,
  // so that a later crash or failover is not mistaken for its cause.
  void record_wrong_reads();
  // Returns the part of the task that is needed to evaluate `checks` now. Takes no time.
  cluster::RunTask describe_task(const properties::ClusterSnapshot& members,
                                 const std::vector<scenario::CheckSpec>& checks) const;
  // Completes `end` for cluster::judge_end_state(). This advances time in order to read the keys.
  cluster::Evidence read_end_state(cluster::Evidence end);

 private:
  bool is_anchor_of_lost_master(protocol::SlotClass slot,
                                const properties::ClusterSnapshot& members) const;
  cluster::SlotRanges list_slots(const properties::ClusterSnapshot& members) const;
  std::optional<properties::Violation> find_actor_violation(std::string_view property) const;
  properties::SnapshotResult evaluate(const properties::PropertyInfo& property,
                                      const properties::ClusterSnapshot& members) const;
  void record_client_writes();
  bool has_redirection_loop() const;

  RunContext& context_;
  cluster::History& history_;
  const ActorGroup& actors_;
  const properties::ActorRoles& roles_;  // the scenario's slots, and the IDs of its actors
};

}  // namespace slotlab::run
