// Compiles a Scenario into a system: nodes in their initial states, operators, links, faults, and
// the properties to check with their expected verdicts. The loader has already validated the
// scenario.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "models/operator/operator.h"
#include "models/properties/registry.h"
#include "models/scenario/scenario.h"
#include "sim/property/property.h"
#include "sim/random/draws.h"
#include "sim/system/system.h"

namespace slotlab::node {
struct NodeSettings;
struct ServedSettings;
}  // namespace slotlab::node

namespace slotlab::scenario {

// Options for a cluster that serves real programs or replays a transcript in virtual time. Such a
// cluster is too large to search: all 16384 slots exist, links do not coalesce messages, any node
// may be reset, and clock guards are enabled.
struct LiveOptions {
  // Slots to model individually, in addition to those that the scenario names.
  std::vector<protocol::SlotRange> slots = {};
  // Additional named actors, numbered after all others.
  std::vector<std::pair<std::string, std::shared_ptr<const sim::Actor>>> extra_actors = {};
  std::shared_ptr<const node::ServedSettings> served = {};
  // As with TCP, a link has no capacity, and its packets arrive when a partition heals.
  bool retransmits = false;
  std::optional<std::uint64_t> random_seed = {};                   // see node::NodeSettings
  sim::Draws* draws = nullptr;                                     // likewise
  std::function<sim::Instant()> clock = {};                        // likewise
  std::function<sim::Duration(bool fsync)> sample_save_time = {};  // likewise
  // ActorRoles::initial_keys then stays empty, since the monitor has a list of its own.
  bool is_timed_run = false;
  // Otherwise only the scenario sends WAIT, without which replicas need not acknowledge each write.
  bool has_unlisted_commands = true;
  bool may_restart = true;  // see node::NodeSettings
};

struct BuildOptions {
  // Any valid dialect name. Empty selects the scenario's first dialect.
  std::string dialect = {};
  // Enables guards that compare clocks; for runs in virtual time only. Such a run need not be a
  // path in the untimed state graph.
  bool timed_guards = false;
  sim::Duration min_pause = sim::milliseconds(10);  // delay between two operator commands
  sim::Duration max_pause = sim::milliseconds(1000);
  std::optional<LiveOptions> live = {};
};

struct CompiledScenario {
  std::shared_ptr<const sim::System> system;
  std::vector<sim::Property> properties;  // in file order
  // Model settings to print with the verdict, such as {"dialect", "redis-7.0"}.
  std::vector<std::pair<std::string, std::string>> settings;
  std::string dialect;
  std::shared_ptr<const node::NodeSettings> node_settings;
  properties::ActorRolesPtr roles;  // the role of each actor
};

// Actors are numbered in this order: nodes (in file order), operators, clients, extra actors.
// REQUIRES: the scenario has no ranges; see ranges.h.
// ERRORS: throws InputError if `options.dialect` is unknown.
CompiledScenario build(const Scenario& scenario, const BuildOptions& options = {});
// Compiles an additional operator for that system.
std::shared_ptr<const oper::Operator> build_operator(const Scenario& scenario,
                                                     const OperatorSpec& spec,
                                                     const std::string& dialect);

// Returns a range of the number of steps that the operator, `actor`, has completed: "after step i"
// starts at i + 1, and "before step j" ends at j.
sim::Window make_window(const Scenario& scenario, const WindowSpec& spec, sim::ActorId actor);

// Returns the initial config epoch of each node. Unless it is stated, a replica has 0, and the nth
// master has the least epoch from n on that no other master has.
std::vector<protocol::Epoch> list_initial_epochs(const std::vector<NodeSpec>& nodes);
protocol::Epoch find_greatest_joined_epoch(const std::vector<NodeSpec>& nodes);

std::vector<protocol::Slot> list_owned_slots(const NodeSpec& node);  // ascending; no anchor slot
// Returns all slots that the scenario mentions, unordered and possibly with duplicates.
std::vector<protocol::SlotRange> named_slots(const Scenario& scenario);

// Returns the anchor slot of each node that has one, in node order. Anchor slots are allocated from
// 16383 downwards, skipping the slots that the scenario names.
std::vector<std::pair<std::string, protocol::Slot>> anchor_slots(const Scenario& scenario);

}  // namespace slotlab::scenario
