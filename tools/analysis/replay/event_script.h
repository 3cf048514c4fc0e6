// A compact notation for short runs of the model. A script is a list of events, separated by ";":
//
//   A: CLUSTER FORGET B   sends a command to A; "A/2:" uses a second connection
//   gossip A B            delivers all bus packets from A to B, then a new heartbeat
//   flush                 completes replication, MIGRATE and atomic migrations, without bus packets
//   settle                like flush, but also delivers the bus packets in flight
//   deliver A -> B:       (any other text) takes the first enabled event with this trace prefix
//
// An event that is not enabled is skipped, so one script serves all dialects.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "sim/system/world.h"

namespace slotlab::replay {

using ScriptEvent = std::vector<std::string>;  // its words; not empty
using EventScript = std::vector<ScriptEvent>;

EventScript split_script(const std::string& text);

// Returns the connection of a command, such as "A" or "A/2", or "" for any other event.
std::string find_connection(const ScriptEvent& event);
std::string find_receiver(const ScriptEvent& event);  // "A" for both "A" and "A/2"

// Loads a cluster from YAML without title, operators or checks. A script names the link of each
// delivery, so the cluster has one bus stream unless it states `network.streams`.
// ERRORS: throws InputError.
scenario::Scenario load_script_cluster(const std::string& yaml);
// Adds one operator for each connection of the script, which sends that connection's commands.
scenario::Scenario add_script_commands(scenario::Scenario scenario, const EventScript& script);

// Executes a script one event at a time.
class ScriptPlayer {
 public:
  // REQUIRES: `system` was built from the result of add_script_commands().
  explicit ScriptPlayer(std::shared_ptr<const sim::System> system) : world_(std::move(system)) {}

  void play(const ScriptEvent& event);
  const sim::World& world() const { return world_; }
  const std::vector<sim::Action>& actions() const { return actions_; }  // taken so far

 private:
  bool take_first(const std::function<bool(sim::Action)>& matches);
  bool take(const std::string& prefix);  // takes the first event that starts with `prefix`
  bool take(sim::ActionKind kind, const std::function<bool(const sim::EventId&)>& matches);

  sim::World world_;
  std::vector<sim::Action> actions_;
};

// Returns the actions that a ScriptPlayer takes.
std::vector<sim::Action> resolve_script(const EventScript& script,
                                        std::shared_ptr<const sim::System> system);

}  // namespace slotlab::replay
