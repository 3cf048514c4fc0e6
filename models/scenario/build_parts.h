// The parts of the builder. Inside models/scenario only.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "models/node/config.h"
#include "models/node/state.h"
#include "models/operator/procedure.h"
#include "models/scenario/build.h"
#include "models/scenario/scenario.h"
#include "sim/system/system.h"

namespace slotlab::scenario {

using Settings = std::vector<std::pair<std::string, std::string>>;

// Who is where: fixed before anything is built.
struct Plan {
  const Scenario* scenario = nullptr;
  protocol::Dialect dialect;
  std::string checked_as;         // of a version that is no dialect, see protocol::checked_as()
  protocol::Directory directory;  // NodeId i is the i-th node of the file
  std::map<std::string, sim::ActorId> actors;   // nodes and operators by name
  std::map<std::string, protocol::Slot> homes;  // by node
  protocol::SlotClasses slots;
  bool is_live = false;
};

// `live` is null for a system that is to be searched.
Plan make_plan(const Scenario& scenario, const std::string& dialect, const LiveOptions* live);

// One word as it goes over the wire: ids and addresses instead of names.
oper::ProcedurePtr make_procedure(const Plan& plan, const OperatorSpec& spec,
                                  const BuildOptions& options);
std::vector<sim::FaultRule> make_faults(const Plan& plan);
node::NodeSettings make_node_settings(const Plan& plan);
std::vector<node::NodeState> make_node_states(const Plan& plan, const node::NodeSettings& settings);
Settings describe_settings(const Plan& plan, const node::NodeSettings& settings);
// Whether an operator sends a command that might create or change a key.
bool sends_data_commands(const Scenario& scenario);
// Whether a node holds keys initially, or an operator or client might write one.
bool uses_keys(const Scenario& scenario);
// Whether the cluster has replicas initially, or might gain one whose data matters.
bool uses_replication(const Scenario& scenario);
// A command of some operator has these as its first words, in capitals.
bool sends(const Scenario& scenario, const std::vector<std::string>& words);

}  // namespace slotlab::scenario
