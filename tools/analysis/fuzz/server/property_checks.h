// Evaluates a scenario's properties on server binaries, and determines the severity of violations.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/fuzz/server/actor_group.h"

namespace slotlab::fuzz::server {

class PropertyChecks {
 public:
  PropertyChecks(RunContext& context, const ActorGroup& actors);

  // Returns the state of the cluster's members. Nodes that have left the cluster are omitted. If
  // the snapshot `is_final`, nodes that are down count as permanently down.
  properties::ClusterSnapshot take_snapshot(bool is_final, bool with_keys) const;

  // Evaluates the invariants in the middle of a run.
  void sample_invariants();
  // Returns false if a property is violated, other than by a documented loss of keys.
  bool holds_in(const properties::ClusterSnapshot& snapshot);
  // Evaluates all properties and reads the values. Reports only the first of the worst violations,
  // because the others are usually its consequences.
  // REQUIRES: the snapshot is final, and the loop is not running.
  void report_end_state(const properties::ClusterSnapshot& snapshot);

 private:
  using Result = properties::SnapshotResult;

  Result evaluate(const std::string& property, const properties::ClusterSnapshot& snapshot) const;
  Result evaluate(const scenario::CheckSpec& check,
                  const properties::ClusterSnapshot& snapshot) const;
  Result evaluate_on_actors(const std::string& property) const;
  Result find_lost_key(const properties::ClusterSnapshot& snapshot, bool skips_documented) const;
  // Sets `severity` to that of the result, which is the worst over all keys.
  Result read_client_values(const properties::ClusterSnapshot& snapshot, sim::Severity& severity);
  void check_workloads(const properties::ClusterSnapshot& snapshot);

  sim::Severity classify(const std::string& property, const properties::ClusterSnapshot& snapshot);
  // Returns true if a crash has destroyed a copy of the key.
  bool is_data_loss_documented(const properties::ClusterSnapshot& snapshot,
                               const std::string& key) const;
  bool is_write_loss_documented(const properties::ClusterSnapshot& snapshot,
                                const std::string& key) const;
  bool may_have_lost_writes(const properties::ClusterSnapshot& snapshot,
                            const std::string& node) const;

  RunContext& context_;
  const ActorGroup& actors_;
  const properties::ActorRoles& roles_;
  std::vector<protocol::Slot> key_slots_;
  std::vector<Violation> violations_;
};

}  // namespace slotlab::fuzz::server
