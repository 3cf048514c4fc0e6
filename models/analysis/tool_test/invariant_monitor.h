// Evaluates the properties after every event of a test run, and records which command introduces
// and which resolves each violation.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "models/analysis/tool_test/test_run.h"
#include "models/backend/simulated/simulated_cluster.h"

namespace slotlab::tool_test {

class InvariantMonitor {
 public:
  void reset(bool enabled);
  void observe(const backend::SimulatedCluster& cluster, std::uint64_t command);
  void set_program_running(bool running) { running_ = running; }
  void record_loss(const std::string& property, const std::string& text);
  void collect_violations(const backend::SimulatedCluster& cluster, TestRun& test_run) const;

 private:
  struct MonitoredProperty {
    sim::Property property;
    bool is_invariant = true;
    std::optional<Violation> violation;  // set while the property is violated
  };
  properties::ActorRolesPtr roles_;
  std::vector<MonitoredProperty> monitored_;
  std::map<std::string, Violation> lost_;
  std::vector<Violation> resolved_;
  bool enabled_ = true, running_ = false;
};

}  // namespace slotlab::tool_test
