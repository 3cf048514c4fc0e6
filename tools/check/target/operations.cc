#include "tools/check/target/operations.h"

#include <fmt/ranges.h>

#include <map>

#include "models/protocol/slot_ranges.h"
#include "models/scenario/involvement.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab {
namespace {

using scenario::Scenario;

std::vector<std::string> list_replicas_of(const Scenario& cluster, const std::string& master) {
  std::vector<std::string> names;
  for (const scenario::NodeSpec& node : cluster.nodes) {
    if (node.replica_of && node.replica_of->value == master) names.push_back(node.name.value);
  }
  return names;
}

std::vector<std::string> list_slot_owners(const Scenario& cluster) {
  return filter_to_vector(cluster.master_names(),
                          [&](const auto& name) { return !cluster.node(name)->slots.empty(); });
}

// Returns the most frequent number of replicas, and of two such numbers the greater.
std::size_t count_usual_replicas(const Scenario& cluster) {
  std::map<std::size_t, std::size_t, std::greater<>> shards;
  for (const std::string& master : list_slot_owners(cluster))
    ++shards[list_replicas_of(cluster, master).size()];
  return std::ranges::max_element(shards, {}, [](const auto& each) { return each.second; })->first;
}

std::string format_step(const std::string& label, const std::string& node,
                        const std::string& command, const std::string& option = {}) {
  return fmt::format("      - {{step: {}, to: {}, send: {}{}{}}}\n", label, node, command,
                     option.empty() ? "" : ", ", option);
}

std::string format_tool(const char* kind, const OperationOptions& options) {
  return fmt::format("tool: {} {}", kind,
                     oper::kToolVersionNames[static_cast<std::size_t>(options.tool)]);
}

// The tools cannot move a given range, so this takes the documented steps.
std::string format_migration(protocol::SlotRange slots, const std::string& destination) {
  return fmt::format("migrate: {}-{}, to: {}", slots.first, slots.last, destination);
}

// A new master replies CLUSTERDOWN for about five seconds, so the last step waits for the end of
// that.
std::string format_join(const std::vector<std::string>& masters,
                        const std::vector<std::string>& shard) {
  const std::string& added = shard.front();
  const auto await_added = [&](const std::string& node) {
    return format_step("known-to-" + node, node, "CLUSTER NODES", "until: master " + added);
  };
  std::string steps = format_step("meet", added, "CLUSTER MEET " + masters.front());
  for (const std::string& master : masters) steps += await_added(master);
  for (const std::string& replica : shard | std::views::drop(1)) {
    steps += format_step("meet-" + replica, replica, "CLUSTER MEET " + added) +
             await_added(replica) +
             format_step("replicate-" + replica, replica, "CLUSTER REPLICATE " + added) +
             format_step("synced-" + replica, replica, "INFO replication",
                         "until: 'contains master_link_status:up'");
  }
  return "  join:\n    retries: unlimited\n    steps:\n" + steps +
         format_step("ready", added, "CLUSTER INFO", "until: 'contains cluster_state:ok'");
}

std::string plan_new_shard(Scenario& cluster, const OperationOptions& options) {
  if (options.shard) throw InputError("--shard: this operation adds a new shard; omit the option");
  const std::vector<std::string> masters = cluster.master_names();
  std::vector<std::string> shard = {scenario::name_master(masters.size())};
  for (std::size_t i = 1; i <= count_usual_replicas(cluster); ++i)
    shard.push_back(shard.front() + std::to_string(i));
  if (cluster.nodes.size() + shard.size() > scenario::kMaxNodes) {
    throw InputError(fmt::format("--nodes: another shard would make it more than {} nodes",
                                 scenario::kMaxNodes));
  }
  std::vector<std::string> weights;  // A master that has no slots is to stay so.
  for (const std::string& master : masters) {
    if (cluster.node(master)->slots.empty()) weights.push_back(master + ": 0");
  }
  for (const std::string& name : shard) {
    cluster.nodes.emplace_back().name.value = name;
    cluster.nodes.back().joined = false;
  }
  cluster.title = "Add the shard " + shard.front();
  std::string move = format_tool("rebalance", options) + ", use-empty-masters: true";
  if (!weights.empty()) move += fmt::format(", weights: {{{}}}", fmt::join(weights, ", "));
  if (options.slots) move = format_migration(*options.slots, shard.front());
  return format_join(masters, shard) + "  reshard: {" + move + ", wait-for: ready}\n";
}

// The nodes are removed as by `redis-cli --cluster del-node`, which refuses one that has slots, and
// leaves out the other nodes that are down.
std::string plan_removal(Scenario& cluster, const OperationOptions& options) {
  if (options.slots) throw InputError("--slots: all slots of the shard move; omit the option");
  std::vector<std::string> owners = list_slot_owners(cluster);
  const std::string master = find_initial_shard(cluster, options.shard.value_or(owners.back()));
  const bool has_slots = std::erase(owners, master) > 0;
  if (owners.empty()) throw InputError("--nodes: no other master has slots, so none can take over");
  cluster.title = "Remove the shard " + master;
  std::string text = "  remove:\n    steps:\n";
  if (has_slots) {  // The tool moves them in ascending order.
    text = fmt::format("  drain: {{{}, weights: {{{}: 0}}}}\n", format_tool("rebalance", options),
                       master) +
           "  remove:\n    wait-for: drain\n    steps:\n" +
           format_step(
               "drained", master, "CLUSTER NODES",
               fmt::format("expect: owner {} {}", cluster.node(master)->slots.back().value.last,
                           fmt::join(owners, " or ")));
  }
  std::vector<std::string> shard = list_replicas_of(cluster, master);
  shard.push_back(master);
  for (const std::string& removed : shard) {
    for (const std::string& node : cluster.node_names()) {
      if (contains(shard, node)) continue;
      text += format_step(node + "-forgets-" + removed, node, "CLUSTER FORGET " + removed,
                          "ignore-errors: ERR Unknown node, on-no-reply: skip");
    }
    text += format_step("reset-" + removed, removed, "CLUSTER RESET SOFT");
  }
  return text;
}

std::string plan_rolling_failover(Scenario& cluster, const OperationOptions& options) {
  constexpr std::size_t kMovedSlots = 100;
  if (options.slots && options.shard)
    throw InputError("--shard: --slots already says from which shard the slots move; omit one");
  if (options.slots && oper::is_atomic(options.tool))  // Its poll would outlast a failover.
    throw InputError(
        "--atomic: this operation then needs a tool to choose the slots; omit --slots");
  std::string steps;
  for (const std::string& master : cluster.master_names()) {
    for (const std::string& replica : list_replicas_of(cluster, master) | std::views::take(1)) {
      steps +=
          format_step("promote-" + replica, replica, "CLUSTER FAILOVER") +
          format_step(master + "-demoted", master, "CLUSTER NODES", "until: replica " + master);
    }
  }
  if (steps.empty()) throw InputError("--nodes: the cluster has no replica that could take over");
  const std::string source = find_initial_shard(cluster, options.shard.value_or("A"));
  const auto owned =
      map_to_vector(cluster.node(source)->slots, &Sourced<protocol::SlotRange>::value);
  if (owned.empty()) throw InputError("--shard: " + source + " has no slots that could move");
  if (cluster.master_names().size() < 2)
    throw InputError("--nodes: the cluster has one master, so no slot can move; expected two");
  const std::string destination =
      select_sources_and_destination(cluster, options.slots.value_or(owned.front()),
                                     options.slots.has_value())
          .second;
  const std::string move =
      options.slots ? format_migration(*options.slots, destination)
                    : fmt::format("{}, from: {}, to: {}, slots: {}",
                                  format_tool("reshard", options), source, destination,
                                  std::min<std::size_t>(protocol::count_slots(owned), kMovedSlots));
  cluster.title = "A failover of one shard after another during a reshard";
  return "  reshard: {" + move + "}\n  update:\n    retries: unlimited\n    steps:\n" + steps;
}

}  // namespace

Scenario make_operation(const std::string& name, Scenario cluster,
                        const OperationOptions& options) {
  using Planner = std::string (*)(Scenario&, const OperationOptions&);
  const std::map<std::string, Planner> planners = {
      {"operations/add-a-shard", plan_new_shard},
      {"operations/remove-a-shard", plan_removal},
      {"operations/rolling-failover", plan_rolling_failover}};
  const Planner* const plan = find_or_null(planners, name);
  if (plan == nullptr) {
    const std::vector<std::string> names =
        map_to_vector(planners, [](const auto& each) { return each.first; });
    throw InputError(fmt::format("--nodes: {} has its own cluster; expected {}, or no scenario",
                                 quote_input(name), join(names, ", ")));
  }
  const std::string operators = (*plan)(cluster, options);
  return add_sections(cluster, "operators:\n" + operators, name);
}

std::pair<std::vector<std::string>, std::string> select_sources_and_destination(
    const Scenario& cluster, protocol::SlotRange slots, bool prefers_empty) {
  const auto moves = [&](const auto& owned) { return owned.value.overlaps(slots); };
  std::vector<std::string> sources, others;
  for (const std::string& name : cluster.master_names())
    (std::ranges::any_of(cluster.node(name)->slots, moves) ? sources : others).push_back(name);
  if (others.empty())
    throw InputError("--slots: every master owns some of these slots, so none can receive them");
  const std::string* const empty = find_first_if(
      others, [&](const auto& name) { return prefers_empty && cluster.node(name)->slots.empty(); });
  return {sources, empty ? *empty : others.front()};
}

Scenario add_sections(const Scenario& cluster, const std::string& yaml, const std::string& origin) {
  Scenario scenario = scenario::load_text(scenario::to_yaml(cluster) + yaml, origin);
  for (std::size_t i = 0; i < cluster.nodes.size(); ++i)
    scenario.nodes[i].real_address = cluster.nodes[i].real_address;
  scenario.dump = cluster.dump;
  return scenario;
}

}  // namespace slotlab
