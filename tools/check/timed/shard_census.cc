#include "tools/check/timed/shard_census.h"

#include "models/protocol/slot_ranges.h"
#include "models/scenario/involvement.h"
#include "models/scenario/ranges.h"

namespace slotlab::timed {
namespace {

using properties::NodeSnapshot;

protocol::SlotRanges list_initial_slots(const scenario::NodeSpec& node) {
  return map_to_vector(node.slots, &Sourced<protocol::SlotRange>::value);
}

std::vector<std::string> list_initial_keys(const run::RunContext& context,
                                           const scenario::NodeSpec& node) {
  return filter_to_vector(node.key_names(), [&](const std::string& key) {
    return !context.monitor.history().values.is_traffic_key(key);
  });
}

// A new replica belongs to the shard that it is to join.
std::string find_shard(const scenario::Scenario& scenario, const std::string& node) {
  const auto masters = map_joining_replicas(scenario);
  return find_initial_shard(scenario, masters.contains(node) ? masters.at(node) : node);
}

ShardState get_initial_shard(const run::RunContext& context, const scenario::NodeSpec& master) {
  const scenario::Scenario& scenario = context.scenario;
  if (scenario.list_outside_nodes().contains(master.name.value)) return {};
  ShardState shard{
      {master.name.value}, list_initial_slots(master), list_initial_keys(context, master).size()};
  for (const scenario::NodeSpec& node : scenario.nodes) {
    if (node.replica_of == master.name) shard.nodes.push_back(node.name.value);
  }
  return shard;
}

// Returns the master that the shard has in the end, or null. One that is down counts only if no
// other node has taken over.
const NodeSnapshot* find_final_master(const scenario::Scenario& scenario, const std::string& shard,
                                      const std::vector<NodeSnapshot>& members) {
  const auto rank = [](const NodeSnapshot& node) {
    return std::pair(!node.view->myself().slots.empty(), node.status == sim::Status::up);
  };
  const NodeSnapshot* best = nullptr;
  for (const NodeSnapshot& node : members) {
    if (find_shard(scenario, node.name) != shard || !node.view) continue;
    if (node.view->myself().master && (!best || rank(node) > rank(*best))) best = &node;
  }
  return best;
}

}  // namespace

bool changes_topology(const scenario::Scenario& scenario) {
  const auto changes_members = [](const oper::PlanStep& step) {
    return step.send && contains(std::array{"MEET", "FORGET", "FAILOVER", "REPLICATE"},
                                 scenario::find_command_action(*step.send));
  };
  for (const scenario::OperatorSpec& op : scenario.operators) {
    if (std::ranges::any_of(op.steps, changes_members)) return true;
  }
  std::map<std::uint8_t, std::uint64_t> given;  // slots, by each master that gives or takes some
  for (const scenario::OperatorSpec& op : scenario.operators) {
    for (const oper::SlotMove& move : list_planned_moves(scenario, op)) {
      ++given[move.from];
      given.try_emplace(move.to);
    }
  }
  return given.size() > 2 || std::ranges::any_of(given, [&](const auto& each) {
           const scenario::NodeSpec& node = scenario.nodes[each.first];  // It becomes a replica.
           return each.second > 0 && !node.anchor &&
                  each.second >= count_slots(list_initial_slots(node));
         });
}

std::optional<std::uint64_t> ShardCensus::count_keys(const std::string& node) {
  if (keys_.empty()) {
    for (const scenario::NodeSpec& spec : context_.scenario.nodes)
      append_range(keys_, list_initial_keys(context_, spec));
  }
  const auto stored =
      context_.is_up(node) ? context_.cluster.read_stored_keys(node, keys_) : std::nullopt;
  if (!stored) return std::nullopt;
  const auto count = static_cast<std::uint64_t>(
      std::ranges::count_if(*stored, [](const auto& key) { return key.has_value(); }));
  std::uint64_t& most = most_keys_[find_shard(context_.scenario, node)];
  most = std::max(most, count);
  return count;
}

void ShardCensus::record_request(const std::string& node, const protocol::Args& args) {
  if (run::is_call_of(args, "MIGRATE", 2)) {
    if (receivers_.erase(node) > 0) count_keys(node);
    receivers_.insert(context_.cluster.find_name(args[1] + ":" + args[2]));
  } else if (run::is_call_of(args, "CLUSTER MIGRATION IMPORT") ||
             run::is_call_of(args, "CLUSTER MIGRATESLOTS")) {
    for (const std::string& each : std::exchange(receivers_, {})) {
      if (context_.is_node(each)) count_keys(each);
    }
    const bool is_import = run::is_call_of(args, "CLUSTER MIGRATION");
    for (const std::string& arg : args) receivers_.insert(context_.find_node_name(arg));
    if (is_import) receivers_.insert(node);
  }
}

void ShardCensus::record_crash(const std::string& node) {
  if (receivers_.erase(node) > 0) count_keys(node);
}

ClusterChange ShardCensus::finish() {
  const scenario::Scenario& scenario = context_.scenario;
  const std::vector<NodeSnapshot> members = context_.member_requests.list_members(context_);
  ClusterChange change;
  for (const std::string& name : scenario.master_names()) {
    ShardChange shard{name, get_initial_shard(context_, *scenario.node(name))};
    if (const NodeSnapshot* const master = find_final_master(scenario, name, members)) {
      const protocol::NodeLine& line = master->view->myself();
      shard.after = {{master->name}, line.slots, count_keys(master->name)};
      for (const NodeSnapshot& node : members) {
        if (node.view && node.view->myself().master_id == line.id)
          shard.after.nodes.push_back(node.name);
      }
    }
    shard.most_keys = std::max(most_keys_[name], *shard.before.keys);
    if (!shard.before.nodes.empty() || !shard.after.nodes.empty()) change.shards.push_back(shard);
  }
  change.down_nodes = filter_to_vector(
      scenario.node_names(), [&](const std::string& name) { return !context_.is_up(name); });
  return change;
}

}  // namespace slotlab::timed
