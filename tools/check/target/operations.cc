#include "tools/check/target/operations.h"

#include <fmt/ranges.h>

#include <map>

#include "models/protocol/slot_ranges.h"
#include "models/scenario/involvement.h"
#include "models/scenario/load.h"
#include "models/scenario/short_forms.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab {
namespace {

using oper::PlanStep;
using scenario::OperatorSpec, scenario::Scenario;
using Test = oper::Condition::Test;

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

PlanStep& add_step(const std::string& label, const std::string& node,
                   std::vector<oper::CommandArg> command, OperatorSpec& op) {
  PlanStep& step = op.steps.emplace_back(oper::make_command_step(node, std::move(command)));
  step.label.value = label;
  return step;
}

OperatorSpec& add_operator(const std::string& name, Scenario& cluster) {
  OperatorSpec& op = cluster.operators.emplace_back();
  op.name.value = name;
  return op;
}

scenario::ToolSpec& add_tool(const std::string& name, oper::ToolKind kind,
                             const OperationOptions& options, Scenario& cluster) {
  scenario::ToolSpec& tool = add_operator(name, cluster).tool.emplace();
  tool.kind = kind;
  tool.version = options.tool;
  return tool;
}

protocol::SlotRanges list_ranges(const Scenario& cluster, const std::string& master) {
  return map_to_vector(cluster.node(master)->slots, &Sourced<protocol::SlotRange>::value);
}

void add_reshard(const std::string& name, const std::string& from, const std::string& to,
                 std::uint64_t max_slots, const OperationOptions& options, Scenario& cluster) {
  scenario::ToolSpec& tool = add_tool(name, oper::ToolKind::reshard, options, cluster);
  tool.sources = {{from}};
  tool.to.value = to;
  tool.count =
      static_cast<std::uint16_t>(std::min(count_slots(list_ranges(cluster, from)), max_slots));
}

// The tools cannot move a given range, so this takes the documented steps.
void add_migration(const protocol::SlotRanges& slots, const std::string& destination,
                   Scenario& cluster) {
  cluster.operators.push_back(scenario::make_migration(cluster, "reshard", slots, destination));
}

void allow_unlimited_retries(OperatorSpec& op) {
  for (PlanStep& step : op.steps) step.error_policy.max_retries = 0;
}

// A new master replies CLUSTERDOWN for about five seconds, so the last step waits for the end of
// that.
void add_join(const std::vector<std::string>& masters, const std::vector<std::string>& shard,
              Scenario& cluster) {
  OperatorSpec& op = add_operator("join", cluster);
  const std::string& added = shard.front();
  const auto await_added = [&](const std::string& node) {
    add_step("known-to-" + node, node, {"CLUSTER", "NODES"}, op).until = {.test = Test::master,
                                                                          .nodes = {added}};
  };
  add_step("meet", added, {"CLUSTER", "MEET", oper::address_arg(masters.front())}, op);
  for (const std::string& master : masters) await_added(master);
  for (const std::string& replica : shard | std::views::drop(1)) {
    add_step("meet-" + replica, replica, {"CLUSTER", "MEET", oper::address_arg(added)}, op);
    await_added(replica);
    add_step("replicate-" + replica, replica, {"CLUSTER", "REPLICATE", oper::id_arg(added)}, op);
    add_step("synced-" + replica, replica, {"INFO", "replication"}, op).until = {
        Test::contains, "master_link_status:up"};
  }
  add_step("ready", added, {"CLUSTER", "INFO"}, op).until = {Test::contains, "cluster_state:ok"};
  allow_unlimited_retries(op);
}

void plan_new_shard(Scenario& cluster, const OperationOptions& options) {
  if (options.shard) throw InputError("--shard: this operation adds a new shard; omit the option");
  if (options.to) throw InputError("--to: the slots move to the new shard; omit the option");
  const std::vector<std::string> masters = cluster.master_names();
  std::vector<std::string> shard = {
      scenario::name_master(masters.size() + cluster.dump.omitted_shards)};
  for (std::size_t i = 1; i <= count_usual_replicas(cluster); ++i)
    shard.push_back(shard.front() + std::to_string(i));
  if (cluster.nodes.size() + shard.size() > scenario::kMaxNodes) {
    throw InputError(fmt::format("--nodes: another shard would make it more than {} nodes",
                                 scenario::kMaxNodes));
  }
  for (const std::string& name : shard) {
    scenario::NodeSpec& node = cluster.nodes.emplace_back();
    node.name.value = name;
    node.joined = false;
    node.epoch.emplace().value = 0;
  }
  scenario::separate_unjoined_nodes(cluster);
  cluster.title = "Add the shard " + shard.front();
  add_join(masters, shard, cluster);
  if (options.slots) {
    add_migration(*options.slots, shard.front(), cluster);
  } else {
    scenario::ToolSpec& tool = add_tool("reshard", oper::ToolKind::rebalance, options, cluster);
    tool.use_empty_masters = true;
    for (const std::string& master : masters) {  // A master that has no slots is to stay so.
      if (cluster.node(master)->slots.empty()) tool.weights.emplace_back(master, 0);
    }
  }
  cluster.operators.back().wait_for = {{"ready"}};
}

// The nodes are removed as by `redis-cli --cluster del-node`, which refuses one that has slots, and
// leaves out the other nodes that are down.
void plan_removal(Scenario& cluster, const OperationOptions& options) {
  if (options.slots) throw InputError("--slots: all slots of the shard move; omit the option");
  std::vector<std::string> owners = list_slot_owners(cluster);
  const std::string master = find_initial_shard(cluster, options.shard.value_or(owners.back()));
  const bool has_slots = std::erase(owners, master) > 0;
  if (owners.empty()) throw InputError("--nodes: no other master has slots, so none can take over");
  cluster.title = "Remove the shard " + master;
  if (options.to == master) throw InputError("--to: " + master + " is the shard that is removed");
  if (has_slots && options.to) {
    add_reshard("drain", master, *options.to, protocol::kSlots, options, cluster);
    owners = {*options.to};
  } else if (has_slots) {
    add_tool("drain", oper::ToolKind::rebalance, options, cluster).weights = {{master, 0}};
  }
  OperatorSpec& op = add_operator("remove", cluster);
  if (has_slots) {
    op.wait_for = {{"drain"}};
    // The tool moves the slots in ascending order.
    const protocol::Slot last = cluster.node(master)->slots.back().value.last;
    add_step("drained", master, {"CLUSTER", "NODES"}, op).expect = {
        {.test = Test::owner, .number = last, .nodes = owners}};
  }
  std::vector<std::string> shard = list_replicas_of(cluster, master);
  shard.push_back(master);
  for (const std::string& removed : shard) {
    for (const std::string& node : cluster.node_names()) {
      if (contains(shard, node)) continue;
      PlanStep& forget = add_step(node + "-forgets-" + removed, node,
                                  {"CLUSTER", "FORGET", oper::id_arg(removed)}, op);
      forget.ignored_errors = {"ERR Unknown node"};
      forget.error_policy.on_no_reply = oper::OnNoReply::skip;
    }
    add_step("reset-" + removed, removed, {"CLUSTER", "RESET", "SOFT"}, op);
  }
}

void add_failovers(Scenario& cluster) {
  OperatorSpec& op = add_operator("update", cluster);
  for (const std::string& master : cluster.master_names()) {
    for (const std::string& replica : list_replicas_of(cluster, master) | std::views::take(1)) {
      add_step("promote-" + replica, replica, {"CLUSTER", "FAILOVER"}, op);
      add_step(master + "-demoted", master, {"CLUSTER", "NODES"}, op).until = {
          .test = Test::replica, .nodes = {master}};
    }
  }
  allow_unlimited_retries(op);
}

void plan_rolling_failover(Scenario& cluster, const OperationOptions& options) {
  constexpr std::size_t kMovedSlots = 100;
  if (options.slots && options.shard)
    throw InputError("--shard: --slots already says from which shard the slots move; omit one");
  if (options.slots && oper::is_atomic(options.tool))  // Its poll would outlast a failover.
    throw InputError(
        "--atomic: this operation then needs a tool to choose the slots; omit --slots");
  if (!cluster.has_replicas())
    throw InputError("--nodes: the cluster has no replica that could take over");
  const std::string source = find_initial_shard(cluster, options.shard.value_or("A"));
  const protocol::SlotRanges owned = list_ranges(cluster, source);
  if (owned.empty()) throw InputError("--shard: " + source + " has no slots that could move");
  if (cluster.master_names().size() < 2)
    throw InputError("--nodes: the cluster has one master, so no slot can move; expected two");
  const std::string destination =
      select_sources_and_destination(cluster, options.slots.value_or(owned), options.to,
                                     options.slots.has_value())
          .second;
  cluster.title = "A failover of one shard after another during a reshard";
  if (options.slots) {
    add_migration(*options.slots, destination, cluster);
  } else {
    add_reshard("reshard", source, destination, kMovedSlots, options, cluster);
  }
  add_failovers(cluster);
}

}  // namespace

Scenario make_operation(const std::string& name, Scenario cluster,
                        const OperationOptions& options) {
  using Planner = void (*)(Scenario&, const OperationOptions&);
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
  cluster.file = name;
  (*plan)(cluster, options);
  scenario::add_defaults(cluster);
  return cluster;
}

std::vector<std::string> list_involved_masters(const std::string& name, const Scenario& cluster,
                                               const OperationOptions& options) {
  if (name == "operations/remove-a-shard" && options.to)
    return {options.shard.value_or(list_slot_owners(cluster).back()), *options.to};
  return filter_to_vector(cluster.master_names(), [&](const std::string& master) {
    return name != "operations/add-a-shard" || !options.slots ||
           !intersect_ranges(*options.slots, list_ranges(cluster, master)).empty();
  });
}

std::pair<std::vector<std::string>, std::string> select_sources_and_destination(
    const Scenario& cluster, const protocol::SlotRanges& slots,
    const std::optional<std::string>& to, bool prefers_empty) {
  std::vector<std::string> sources, others;
  for (const std::string& name : cluster.master_names())
    (intersect_ranges(slots, list_ranges(cluster, name)).empty() ? others : sources)
        .push_back(name);
  if (to && contains(sources, *to))
    throw InputError(
        fmt::format("--to: {} already owns some of the slots that are to move ({})", *to,
                    format_slot_list(intersect_ranges(slots, list_ranges(cluster, *to)))));
  if (to) return {sources, *to};
  if (others.empty())
    throw InputError("--slots: every master owns some of these slots, so none can receive them");
  const std::string* const empty = find_first_if(
      others, [&](const auto& name) { return prefers_empty && cluster.node(name)->slots.empty(); });
  return {sources, empty ? *empty : others.front()};
}

}  // namespace slotlab
