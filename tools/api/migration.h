// Builds the operators with which a TestCluster runs a whole migration or a tool.
#pragma once

#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "sim/system/fault.h"
#include "tools/api/slotlab.h"

namespace slotlab::api {

inline constexpr int kLastMigrationStep = 6;

struct MigrationRequest {
  protocol::Slot slot = 0;
  std::string from, to;
  std::vector<int> executed = {};  // of the six steps
  bool is_atomic = false, is_reshard = false;
  std::optional<std::string> fault = {};
  TestCluster::Window window = {};
  unsigned traffic = 0;  // commands per second
};

// Returns the six steps that remain. Each is labelled with its number. Step 6 goes to `others`.
oper::Plan list_remaining_steps(const scenario::Scenario& scenario, const MigrationRequest& request,
                                const std::vector<std::string>& others);

// ERRORS: the following throw InputError for a request that is impossible.
oper::ToolKind find_recovery_tool(const std::string& name);
scenario::OperatorSpec make_migration_operator(const scenario::Scenario& scenario,
                                               const std::string& dialect,
                                               const MigrationRequest& request,
                                               const std::vector<std::string>& others);
sim::Window find_fault_window(const MigrationRequest& request, const oper::Plan& steps);

}  // namespace slotlab::api
