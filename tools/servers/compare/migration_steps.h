// Executes the transcript steps for atomic slot migration. They suspend a migration at an exact
// point or inspect its internal state, so they require model nodes.
#pragma once

#include <string>

#include "tools/cluster/model/simulated_cluster.h"
#include "tools/servers/compare/name_map.h"
#include "tools/servers/compare/transcript.h"

namespace slotlab::compare {

class MigrationSteps {
 public:
  // Both arguments must outlive this object.
  MigrationSteps(cluster::SimulatedCluster& cluster, NameMap& names)
      : cluster_(cluster), names_(names) {}

  // Makes the node's migration stop before the phase `step.before`, or releases it if that is "".
  void hold(const scenario::SuspendAction& step);
  // Releases a suspended migration source, and runs until it has paused writes to hand the slots
  // over. The target has not received the source's last message yet.
  void run_until_handoff(const std::string& node);
  Json find_stored_keys(
      const scenario::StoredKeysAction& step);  // those of `step.keys` that the node stores
  bool is_satisfied(
      const scenario::NodeCondition& condition) const;  // REQUIRES: it is about a migration

  // Converts a CLUSTER GETSLOTMIGRATIONS reply, omitting times and sizes.
  Json make_jobs_json(const protocol::Reply& reply);
  Json query_jobs(const std::string& node);   // Valkey calls a migration a job
  Json query_tasks(const std::string& node);  // Redis calls it a task

 private:
  protocol::Reply query(const std::string& node, std::vector<std::string> args);

  cluster::SimulatedCluster& cluster_;
  NameMap& names_;
};

}  // namespace slotlab::compare
