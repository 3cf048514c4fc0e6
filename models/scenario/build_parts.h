// Internal interface of the scenario compiler. Private to models/scenario.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "models/node/config.h"
#include "models/node/state.h"
#include "models/scenario/build.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

using SettingList = std::vector<std::pair<std::string, std::string>>;

// Node identities, actor ids and slot classes, computed before any actor is built.
struct SystemLayout {
  const Scenario* scenario = nullptr;
  protocol::Dialect dialect;                               // of the nodes that name none
  std::map<std::string, protocol::Dialect> node_dialects;  // of the others, by node name
  std::string version_note;                       // set if the server version is only approximated
  protocol::Directory directory;                  // NodeId i is the i-th node of the file
  std::map<std::string, sim::ActorId> actors;     // nodes and operators by name
  std::map<std::string, protocol::Slot> anchors;  // anchor slot by node name
  protocol::SlotClasses slots;
  bool is_live = false;
  bool may_restart = true;                                   // see node::NodeSettings
  bool is_timed_run = false, has_unlisted_commands = false;  // see LiveOptions
};

// `live` is null if the system is built for a search.
// ERRORS: throws InputError for an unknown dialect, or for versions that the model cannot mix.
SystemLayout make_layout(const Scenario& scenario, const std::string& dialect,
                         const LiveOptions* live);

// Sets the members of `layout` that describe versions. ERRORS: as for make_layout().
void assign_dialects(SystemLayout& layout, const std::string& dialect);
// Atomic slot migration is enabled only if it can be used, so it does not affect other scenarios.
node::AtomicMigration select_migration_mode(const SystemLayout& layout);

node::NodeSettings make_node_settings(const SystemLayout& layout);
// Returns the settings of each node, in file order. Nodes without a dialect share `common`.
std::vector<node::Settings> assign_node_settings(const SystemLayout& layout,
                                                 const node::Settings& common);
std::vector<node::NodeState> make_node_states(const SystemLayout& layout,
                                              const std::vector<node::Settings>& settings);
SettingList describe_settings(const SystemLayout& layout, const node::NodeSettings& settings);
// Whether an operator sends a command that might create or change a key.
bool sends_data_commands(const Scenario& scenario);
// Whether a node holds keys initially, or an operator or client might write one.
bool uses_keys(const Scenario& scenario);
// Whether the cluster has replicas initially, or might gain one whose data matters.
bool uses_replication(const Scenario& scenario);
// The number of steps and faults that send a command that starts with `args`, ignoring case.
std::size_t count_commands(const Scenario& scenario, const std::vector<std::string>& args);
// Whether an operator or a fault sends a command that starts with `args`, ignoring case.
bool sends_command(const Scenario& scenario, const std::vector<std::string>& args);

// Returns an estimate of how often a master can be marked FAIL in one run.
std::size_t count_failures(const Scenario& scenario);
// Returns false if no replica can ever resume its replication, so that no backlog is needed.
bool can_reconnect_replica(const Scenario& scenario);

}  // namespace slotlab::scenario
