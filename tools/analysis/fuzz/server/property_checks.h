// Applies a scenario's properties and the built-in checks to a run. cluster::Monitor evaluates and
// rates whatever does not depend on the operators and clients.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/client/history.h"
#include "tools/analysis/fuzz/server/actor_group.h"

namespace slotlab::fuzz::server {

class PropertyChecks {
 public:
  PropertyChecks(RunContext& context, const ActorGroup& actors);

  // Evaluates the invariants in the middle of a run.
  void sample_invariants();
  // Call after each step and fault. Records which `sometimes` properties are reached, and which
  // `P leads to Q` properties now await Q.
  void sample_premises();
  // Call after each reply to a client, because later failures cannot explain a wrong one.
  void rate_wrong_reads();
  // Runs the cluster until it is quiescent, and reports the first of the worst violations, because
  // the others are usually its consequences.
  // REQUIRES: no further fault or recovery is scheduled, and the loop is not running.
  void check_end_state();

 private:
  using Result = properties::SnapshotResult;

  // If the snapshot `is_final`, nodes that are down count as permanently down.
  properties::ClusterSnapshot take_snapshot(bool is_final) const;
  Result evaluate(const std::string& property, const properties::ClusterSnapshot& members) const;
  Result evaluate(const scenario::CheckSpec& check,
                  const properties::ClusterSnapshot& members) const;
  Result evaluate_on_actors(const std::string& property) const;
  properties::Rating rate(const std::string& property,
                          const properties::ClusterSnapshot& members) const;
  void sample_goals();
  bool has_redirection_loop() const;
  bool is_healthy();
  void add(const std::string& check, properties::Violation violation,
           const properties::Rating& rating);
  Result read_value(const std::string& key, const client::Register& history,
                    cluster::RoutingClient& reader, properties::Rating& rating);
  // Sets `rating` to that of the result, which is the worst over all keys.
  Result read_client_values(properties::Rating& rating);
  void check_properties(const properties::ClusterSnapshot& members);
  // Returns worse damage, if any, and sets `rating` to that of the damage.
  std::optional<properties::Violation> find_unchecked_damage(
      const properties::ClusterSnapshot& members, properties::Rating& rating);
  void check_workloads();
  void check_left_open_slots(const properties::ClusterSnapshot& members);
  std::vector<properties::Violation> check_topology(const properties::ClusterSnapshot& members);

  RunContext& context_;
  const ActorGroup& actors_;
  const properties::ActorRoles& roles_;
  std::vector<protocol::Slot> key_slots_;
  std::map<std::string, std::set<cluster::KeyContent>> valid_values_;  // before the last reply
  std::map<std::string, properties::Rating> wrong_reads_;              // the first of each key
  std::set<std::string> awaited_;       // the checks whose P has held, but whose Q has not since
  std::set<std::string> damaged_keys_;  // for RunViolation::damaged_keys
  std::vector<RunViolation> violations_;
};

}  // namespace slotlab::fuzz::server
