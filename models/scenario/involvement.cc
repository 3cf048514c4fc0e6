#include "models/scenario/involvement.h"

#include <algorithm>
#include <set>

#include "models/scenario/build.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/ranges.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

class InvolvementFinder {
 public:
  explicit InvolvementFinder(const Scenario& scenario)
      : scenario_(scenario), involvement_(scenario.nodes.size(), Involvement::bystander) {}

  std::vector<Involvement> run() {
    if (!scenario_.views.empty()) raise_all(Involvement::full);
    if (scenario_.servers.max_false_suspicions > 0) raise_all(Involvement::failover);
    add_slot_owners();
    for (const OperatorSpec& op : scenario_.operators) {
      for (const oper::Step& step : op.steps) add_step(step);
      if (op.tool) add_tool(*op.tool);
    }
    for (const SessionSpec& session : scenario_.clients.sessions) {
      raise(session.reads_from, Involvement::source);
    }
    for (const FaultSpec& fault : scenario_.faults) add_fault(fault);
    return involvement_;
  }

 private:
  void raise_all(Involvement minimum) {
    for (Involvement& each : involvement_) each = std::max(each, minimum);
  }

  // A fault, or a command to a replica, can change the roles in a shard and involves all of it.
  void raise(const std::string& name, Involvement minimum) {
    const NodeSpec* const named = scenario_.node(name);
    if (named == nullptr) return;
    const bool involves_shard = named->replica_of || minimum == Involvement::failover;
    for (std::size_t i = 0; i < involvement_.size(); ++i) {
      const NodeSpec& node = scenario_.nodes[i];
      const bool is_in_shard =
          node.replica_of.value_or(node.name) == named->replica_of.value_or(named->name);
      if (&node == named || (involves_shard && is_in_shard)) {
        involvement_[i] = std::max(involvement_[i], minimum);
      }
    }
  }

  // Involves the owners of the slots that operators and clients name.
  void add_slot_owners() {
    Scenario without_nodes = scenario_;
    without_nodes.nodes.clear();
    for (const protocol::SlotRange named : named_slots(without_nodes)) {
      const auto overlaps = [&](const auto& owned) { return owned.value.overlaps(named); };
      for (const NodeSpec& node : scenario_.nodes) {
        if (std::ranges::any_of(node.slots, overlaps)) raise(node.name.value, Involvement::source);
      }
    }
  }

  void add_step(const oper::Step& step) {
    for (const oper::Condition& condition : oper::list_conditions(step)) {
      raise(step.to.value, Involvement::failover);  // The procedure depends on its view.
      using Test = oper::Condition::Test;
      if (condition.test == Test::epoch) raise_all(Involvement::source);  // Every rank matters.
      if (condition.test != Test::greatest_epoch) continue;
      for (const std::string& node : condition.nodes) raise(node, Involvement::full);
    }
    if (step.move) {
      raise(step.move->from.value, Involvement::source);
      raise(step.move->to.value, Involvement::full);
      return;
    }
    if (is_query(*step.send)) return;
    const std::string action = find_command_action(*step.send);
    const bool is_export = action == "MIGRATING" || action == "MIGRATE" || action == "MIGRATESLOTS";
    if (action != "NODE") raise(step.to.value, is_export ? Involvement::source : Involvement::full);
    const Involvement of_peer = action == "IMPORTING" ? Involvement::source : Involvement::full;
    for (const oper::CommandArg& arg : step.send->args) {
      if (arg.is_node()) raise(arg.text, of_peer);
      constexpr std::size_t kIdLength = 40;  // A literal ID can be that of any node.
      if (arg.text.size() == kIdLength) raise_all(Involvement::full);
    }
  }

  void add_tool(const ToolSpec& tool) {
    if (tool.kind == oper::ToolKind::rebalance && has_predictable_moves(scenario_)) {
      for (const oper::SlotMove& move : list_planned_moves(scenario_, tool)) {
        raise(scenario_.nodes[move.from].name.value, Involvement::source);
        raise(scenario_.nodes[move.to].name.value, Involvement::full);
      }
      return;
    }
    if (tool.kind != oper::ToolKind::reshard) return raise_all(Involvement::full);
    raise(tool.from.value, Involvement::source);
    for (const auto& source : tool.sources) raise(source.value, Involvement::source);
    raise(tool.to.value, Involvement::full);
  }

  void add_fault(const FaultSpec& fault) {
    const FaultSyntax& syntax = fault_syntax(fault.kind);
    if (fault.any && !syntax.targets_operators()) raise_all(Involvement::failover);
    // A partition that cuts off one node can make only that node fail.
    const bool isolates_first = syntax.targets_pairs() && fault.first_side_size == 1 &&
                                fault.actors.size() == scenario_.nodes.size();
    for (const auto& actor : fault.actors) {
      raise(actor.value, Involvement::failover);
      if (isolates_first) break;
    }
  }

  const Scenario& scenario_;
  std::vector<Involvement> involvement_;
};

}  // namespace

std::vector<Involvement> find_involvement(const Scenario& scenario) {
  return InvolvementFinder(scenario).run();
}

std::vector<std::string> list_named_targets(const Scenario& scenario, const FaultSpec& fault) {
  const std::vector<std::string> names = map_to_vector(fault.actors, &Sourced<std::string>::value);
  const auto is_listed = [&](const NodeSpec& node) { return contains(fault.actors, node.name); };
  if (!fault_syntax(fault.kind).targets_pairs() || !std::ranges::all_of(scenario.nodes, is_listed))
    return names;
  const auto middle = names.begin() + static_cast<std::ptrdiff_t>(fault.first_side_size);
  if (2 * fault.first_side_size <= names.size()) return {names.begin(), middle};
  return {middle, names.end()};
}

bool is_named_by_fault(const Scenario& scenario, const std::string& master) {
  const auto find_shard = [&](const auto& name) { return find_initial_shard(scenario, name); };
  return std::ranges::any_of(scenario.faults, [&](const FaultSpec& fault) {
    return contains(list_named_targets(scenario, fault), master, find_shard);
  });
}

NodeSpec remove_identity(NodeSpec node) {
  node.name.value = node.ip = node.hostname = "";
  node.id = node.replica_of = std::nullopt;
  node.slots.clear();
  node.keys.clear();
  node.key_ranges.clear();
  if (node.epoch) node.epoch->value = 0;
  return node;
}

std::set<std::string> select_representatives(const Scenario& scenario,
                                             std::vector<std::string> masters) {
  // These can single out a shard without naming it, as a stale current epoch does.
  if (std::ranges::any_of(scenario.views, &ViewSpec::relies_on_epochs) ||
      !scenario.network.suppressed_heartbeats.empty())
    return {masters.begin(), masters.end()};
  std::set<protocol::Epoch> epochs;
  for (const std::string& name : masters) {
    if (const auto& epoch = scenario.node(name)->epoch) epochs.insert(epoch->value);
  }
  const auto is_special = [&](const std::string& name) {
    const auto is_about = [&](const ViewSpec& view) {
      return scenario.node(view.node.value)->joined &&
             (find_initial_shard(scenario, view.node.value) == name ||
              contains(view.unknown, name) || contains(view.suspects, name) ||
              contains(view.failed, name));
    };
    const auto& epoch = scenario.node(name)->epoch;
    return is_named_by_fault(scenario, name) || std::ranges::any_of(scenario.views, is_about) ||
           (epoch && (epoch->value == *epochs.begin() || epoch->value == *epochs.rbegin() ||
                      std::ranges::count(scenario.nodes, epoch, &NodeSpec::epoch) > 1));
  };
  std::ranges::stable_partition(masters, is_special);
  using Configuration = std::vector<std::tuple<NodeSpec, bool, bool>>;  // by member
  std::vector<Configuration> known;
  std::set<std::string> selected;
  for (const std::string& name : masters) {
    Configuration shard;
    for (const NodeSpec& node : scenario.nodes) {
      if (find_initial_shard(scenario, node.name.value) != name) continue;
      shard.emplace_back(remove_identity(node), node.slots.empty(),
                         node.keys.empty() && node.key_ranges.empty());
    }
    if (is_special(name) || !contains(known, shard)) selected.insert(name);
    append_if_absent(known, shard);
  }
  return selected;
}

bool has_predictable_moves(const Scenario& scenario) {
  if (std::ranges::none_of(scenario.operators, &OperatorSpec::selects_slots)) return true;
  const auto moves = [](const auto& op) { return op.tool || !list_step_slots(op.steps).empty(); };
  return std::ranges::count_if(scenario.operators, moves) == 1 &&
         std::ranges::none_of(scenario.nodes, &NodeSpec::anchor) &&
         std::ranges::none_of(scenario.views, &ViewSpec::relies_on_epochs);
}

std::string find_command_action(const oper::Command& command) {
  const auto& args = command.args;
  if (args.size() < 2 || !equals_ignore_case(args[0].text, "CLUSTER"))
    return to_upper(args[0].text);
  const bool is_setslot = args.size() > 3 && equals_ignore_case(args[1].text, "SETSLOT");
  return to_upper(args[is_setslot ? 3 : 1].text);
}

std::string find_initial_shard(const Scenario& scenario, const std::string& name) {
  const NodeSpec* const node = scenario.node(name);
  return node != nullptr && node->replica_of ? node->replica_of->value : name;
}

bool is_query(const oper::Command& command) {
  static const std::set<std::string> kQueries = {
      "NODES",           "SLOTS",         "SHARDS",  "INFO",     "MYID",   "MYSHARDID",
      "COUNTKEYSINSLOT", "GETKEYSINSLOT", "KEYSLOT", "REPLICAS", "SLAVES", "LINKS"};
  const auto& args = command.args;
  if (args.size() == 1) return equals_ignore_case(args[0].text, "PING");
  return args.size() > 1 && equals_ignore_case(args[0].text, "CLUSTER") &&
         kQueries.contains(to_upper(args[1].text));
}

bool is_notification(const oper::Step& step) {
  if (!step.send) return false;
  const std::string action = find_command_action(*step.send);
  return is_query(*step.send) || action == "NODE" || action == "FORGET";
}

std::vector<std::string> list_named_nodes(const oper::Step& step) {
  std::vector<std::string> names;
  if (step.move) names = {step.move->from.value, step.move->to.value};
  for (std::size_t i = 0; step.send && i < step.send->args.size(); ++i) {
    if (step.send->args[i].is_node()) names.push_back(step.send->args[i].text);
  }
  for (const oper::Condition& condition : oper::list_conditions(step))
    append_range(names, condition.nodes);
  return names;
}

}  // namespace slotlab::scenario
