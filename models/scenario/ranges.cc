#include "models/scenario/ranges.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>

#include <fmt/compile.h>
#include "models/protocol/key_slot.h"
#include "models/scenario/build.h"
#include "models/scenario/involvement.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using protocol::Slot;
using protocol::SlotRange;
using protocol::SlotRanges;
using SlotSelection = std::optional<std::set<Slot>>;

std::vector<Slot> select_slots(const SlotRanges& ranges, const SlotSelection& selected) {
  return filter_to_vector(protocol::list_slots(ranges),
                          [&](Slot slot) { return !selected || selected->contains(slot); });
}

// Steps.

bool has_slot_operand(const oper::Condition& condition) {
  return condition.tests_slot() || condition.test == oper::Condition::Test::migration;
}

// Calls `visit` for the name of each node that the step refers to.
void visit_nodes(oper::PlanStep& step, const std::function<void(std::string&)>& visit) {
  visit(step.to.value);
  if (step.move) {
    visit(step.move->from.value);
    visit(step.move->to.value);
  }
  for (std::size_t i = 0; step.send && i < step.send->args.size(); ++i) {
    if (step.send->args[i].is_node()) visit(step.send->args[i].text);
  }
  for (oper::Condition& condition : step.expect) std::ranges::for_each(condition.nodes, visit);
  if (step.until) std::ranges::for_each(step.until->nodes, visit);
  if (step.only_if) std::ranges::for_each(step.only_if->condition.nodes, visit);
}

// Keeps the quotes of the other arguments, which can prevent their interpretation.
void update_command_text(oper::PlanCommand& command) {
  std::string& text = command.command_text.value;
  std::vector<std::string_view> words = split_whitespace(text);
  for (std::size_t i = 0; i < words.size() && i < command.args.size(); ++i) {
    if (command.args[i].kind != oper::CommandArg::Kind::plain) words[i] = command.args[i].text;
  }
  text = words.size() == command.args.size() ? fmt::format("{}", fmt::join(words, " "))
                                             : oper::format_args(command.args);
}

// REQUIRES: the command of the step names at most one slot.
void set_command_slot(oper::PlanStep& step, Slot slot) {
  if (step.move) step.move->slot.value = slot;
  if (!step.send) return;
  for (oper::CommandArg& arg : step.send->args) {
    if (arg.kind == oper::CommandArg::Kind::slot) arg = oper::slot_arg(slot);
  }
  std::ranges::fill(step.send->slots, SlotRange{slot, slot});
  update_command_text(*step.send);
}

// Returns the steps for `slot`. REQUIRES: they name only `original`, and both have owners.
oper::Plan substitute_slot(const Scenario& scenario, oper::Plan steps, Slot original, Slot slot) {
  const std::string& old_owner = scenario.find_owner(original)->name.value;
  const std::string& owner = scenario.find_owner(slot)->name.value;
  for (oper::PlanStep& step : steps) {
    visit_nodes(step, [&](std::string& node) {
      if (node == owner || node == old_owner) node = node == owner ? old_owner : owner;
    });
    step = replace_step_slot(std::move(step), slot);
  }
  return steps;
}

std::string append_detail(const std::string& label, const std::string& detail) {
  if (!label.ends_with(')') || label.find(" (") == std::string::npos)
    return fmt::format("{} ({})", label, detail);
  return fmt::format("{}, {})", label.substr(0, label.size() - 1), detail);
}

oper::Plan repeat_steps(const Scenario& scenario, const OperatorSpec& op,
                        const SlotSelection& selected) {
  const Slot first = op.slots.front().first;
  oper::Plan plan;
  for (const Slot slot : select_slots(op.slots, selected)) {
    const std::string detail = fmt::format("slot {}", slot);
    for (oper::PlanStep& step : substitute_slot(scenario, op.steps, first, slot)) {
      if (slot != first) qualify_label(step, detail);
      if (slot != first && step.only_if)
        step.only_if->step.value = append_detail(step.only_if->step.value, detail);
      plan.push_back(std::move(step));
    }
  }
  return plan;
}

oper::Plan expand_steps(const oper::Plan& steps, const SlotSelection& selected) {
  oper::Plan plan;
  for (const oper::PlanStep& step : steps) {
    if (!step.range) plan.push_back(step);
    for (const Slot slot :
         step.range ? select_slots({*step.range}, selected) : std::vector<Slot>()) {
      oper::PlanStep& copy = plan.emplace_back(step);
      copy.range.reset();
      set_command_slot(copy, slot);
      if (slot != step.range->last) qualify_label(copy, fmt::format("slot {}", slot));
    }
  }
  return plan;
}

// A window that opens after a step with a range opens after its first slot.
void open_after_first_slot(const Scenario& scenario, WindowSpec& window) {
  const oper::Plan& steps = scenario.get_operator(window.operator_name).steps;
  const oper::PlanStep* step =
      window.after ? find_by(steps, &oper::PlanStep::label, *window.after) : nullptr;
  if (step == nullptr || !step->range) return;
  window.after->value =
      append_detail(step->label.value, fmt::format("slot {}", step->range->first));
}

SlotRanges list_step_moves(const oper::PlanStep& step) {
  if (step.range) return {*step.range};
  if (step.move) return {{step.move->slot.value, step.move->slot.value}};
  const auto& args = step.send->args;
  const auto is_move = [&](const char* name) { return equals_ignore_case(args[1].text, name); };
  const bool moves =
      args.size() > 2 && equals_ignore_case(args[0].text, "CLUSTER") &&
      std::ranges::any_of(std::array{"SETSLOT", "MIGRATION", "MIGRATESLOTS"}, is_move);
  return moves ? step.send->slots : SlotRanges();
}

// Plans.

// The cluster as an operator finds it if all before it have succeeded. A shard has the index of its
// initial master in Scenario::nodes.
struct PlannedCluster {
  std::vector<std::uint8_t> owners;             // by slot; oper::kNoNodeIndex if it has none
  std::map<std::uint8_t, std::string> masters;  // by shard
};

std::uint8_t find_shard(const Scenario& scenario, const std::string& node) {
  const NodeSpec* const master = scenario.node(find_initial_shard(scenario, node));
  return static_cast<std::uint8_t>(master - scenario.nodes.data());
}

PlannedCluster make_planned_cluster(const Scenario& scenario) {
  PlannedCluster cluster{std::vector(protocol::kSlots, oper::kNoNodeIndex), {}};
  for (std::uint8_t i = 0; i < scenario.nodes.size(); ++i) {
    const NodeSpec& node = scenario.nodes[i];
    if (!node.replica_of) cluster.masters[i] = node.name.value;
    for (const Slot slot : list_owned_slots(node)) cluster.owners[slot] = i;
    for (const Slot slot : protocol::list_slots(node.omitted_slots)) cluster.owners[slot] = i;
  }
  return cluster;
}

std::vector<oper::SlotMove> select_moves(const Scenario& scenario, const ToolSpec& tool,
                                         const PlannedCluster& cluster) {
  const bool is_rebalance = tool.kind == oper::ToolKind::rebalance;
  std::vector<std::vector<Slot>> owned(scenario.nodes.size());
  for (Slot slot = 0; slot < protocol::kSlots; ++slot) {
    if (cluster.owners[slot] != oper::kNoNodeIndex) owned[cluster.owners[slot]].push_back(slot);
  }
  std::vector<oper::NodeSlots> masters;
  const auto get_shard = [&](const auto& node) { return find_shard(scenario, node.value); };
  for (const auto& [i, name] : cluster.masters) {
    if (!is_rebalance && !contains(tool.sources, i, get_shard)) continue;
    masters.push_back({i, owned[i], tool.get_weight(name)});
    if (owned[i].empty() && !tool.use_empty_masters) masters.back().weight = 0;
  }
  if (is_rebalance) return oper::compute_rebalance_moves(masters, tool.threshold);
  return oper::compute_reshard_moves(masters, find_shard(scenario, tool.to.value), tool.count);
}

// Returns the slots for which the step names a new owner, each with that node.
std::vector<std::pair<SlotRange, std::string>> list_assignments(const oper::PlanStep& step) {
  std::vector<std::pair<SlotRange, std::string>> assigned;
  const std::string action = step.send ? find_command_action(*step.send) : "";
  if (action != "NODE" && action != "MIGRATESLOTS" && action != "MIGRATION") return assigned;
  const SlotRanges ranges = list_step_moves(step);
  const auto assign_up_to = [&](std::size_t count, const std::string& node) {
    while (assigned.size() < std::min(count, ranges.size()))
      assigned.emplace_back(ranges[assigned.size()], node);
  };
  std::size_t numbers = 0;  // A node follows its slot, or both ends of each of its ranges.
  for (const oper::CommandArg& arg : step.send->args) {
    if (arg.kind == oper::CommandArg::Kind::slot) ++numbers;
    if (arg.is_node()) assign_up_to((numbers + 1) / 2, arg.text);
  }
  if (action == "MIGRATION") assign_up_to(ranges.size(), step.to.value);
  return assigned;
}

std::vector<oper::SlotMove> plan_moves(const Scenario& scenario, const OperatorSpec& op,
                                       const PlannedCluster& cluster) {
  if (op.selects_slots()) return select_moves(scenario, *op.tool, cluster);
  std::vector<std::uint8_t> owners = cluster.owners;
  std::vector<oper::SlotMove> moves;
  const auto add = [&](const SlotRanges& ranges, const std::string& node) {
    const std::uint8_t to = find_shard(scenario, node);
    for (const Slot slot : protocol::list_slots(ranges)) {
      if (owners[slot] == oper::kNoNodeIndex || owners[slot] == to) continue;
      moves.push_back({slot, std::exchange(owners[slot], oper::kNoNodeIndex), to});  // only once
    }
  };
  if (op.names_slot() && op.tool->kind != oper::ToolKind::fix)
    add({{op.tool->slot.value, op.tool->slot.value}}, op.tool->to.value);
  const std::set<std::string> stray = list_stray_claims(scenario);
  for (const oper::PlanStep& step : op.steps) {
    if (stray.contains(step.label.value)) continue;
    for (const auto& [range, node] : list_assignments(step))
      add(op.repeats_steps() ? op.slots : SlotRanges{range}, node);
  }
  return moves;
}

PlannedCluster apply_operator(const Scenario& scenario, const OperatorSpec& op,
                              PlannedCluster cluster) {
  for (const oper::SlotMove& move : plan_moves(scenario, op, cluster))
    cluster.owners[move.slot] = move.to;
  for (const oper::PlanStep& step : op.steps) {
    const std::string action = step.send ? find_command_action(*step.send) : "";
    const auto is_receiver = [&](const auto& master) { return master.second == step.to.value; };
    if (action == "FAILOVER") cluster.masters[find_shard(scenario, step.to.value)] = step.to.value;
    if (action == "REPLICATE") std::erase_if(cluster.masters, is_receiver);
  }
  return cluster;
}

// Keys.

// Returns the names k1{tag}, k2{tag}, ... with which a slot that has `listed` has `count` keys.
std::vector<std::string> generate_keys(Slot slot, const std::set<std::string>& listed,
                                       std::size_t count) {
  const std::string tag = protocol::find_hash_tag({slot, slot});
  std::vector<std::string> names;
  for (std::size_t number = 1; listed.size() + names.size() < count; ++number) {
    std::string name = fmt::format(FMT_COMPILE("k{}{{{}}}"), number, tag);
    if (!listed.contains(name)) names.push_back(std::move(name));
  }
  return names;
}

// Adds keys to the owners of slots, and to those of their replicas that list their own keys.
class KeyAdder {
 public:
  explicit KeyAdder(Scenario& scenario) : scenario_(scenario) {
    for (std::size_t node = 0; node < scenario.nodes.size(); ++node) {
      const std::vector<KeysInSlot>& keys = scenario.nodes[node].keys;
      for (std::size_t i = 0; i < keys.size(); ++i) entries_[{node, keys[i].slot.value}] = i;
    }
  }

  // Adds keys until the slot has `count`. Call it once per slot.
  void fill(Sourced<Slot> slot, std::size_t count) {
    std::set<std::string> listed;
    for (std::size_t node = 0; node < scenario_.nodes.size(); ++node) {
      const std::size_t* const entry = find_or_null(entries_, std::pair(node, slot.value));
      if (entry == nullptr) continue;
      for (const auto& name : scenario_.nodes[node].keys[*entry].names) listed.insert(name.value);
    }
    std::vector<Sourced<std::string>> names;
    for (std::string& name : generate_keys(slot.value, listed, count))
      names.push_back({std::move(name), slot.at});
    if (!names.empty()) add(slot, names);
  }

  void add(Sourced<Slot> slot, const std::vector<Sourced<std::string>>& names) {
    const Sourced<std::string> owner = scenario_.find_owner(slot.value)->name;
    for (std::size_t i = 0; i < scenario_.nodes.size(); ++i) {
      NodeSpec& node = scenario_.nodes[i];
      if (node.name != owner && (node.replica_of != owner || node.keys.empty())) continue;
      const auto [entry, is_new] = entries_.try_emplace({i, slot.value}, node.keys.size());
      if (is_new) node.keys.push_back({slot, {}});
      std::vector<Sourced<std::string>>& all = node.keys[entry->second].names;
      all.reserve(all.size() + names.size());  // One more key must not double the memory.
      append_range(all, names);
    }
  }

 private:
  Scenario& scenario_;
  std::map<std::pair<std::size_t, Slot>, std::size_t> entries_;  // positions in NodeSpec::keys
};

void add_key_range(Scenario& scenario, const KeysInRange& keys) {
  for (NodeSpec& node : scenario.nodes) {
    const SlotRanges owned = map_to_vector(node.slots, &Sourced<SlotRange>::value);
    for (const SlotRange part : protocol::intersect_ranges({keys.slots.value}, owned))
      node.key_ranges.push_back({{part, keys.slots.at}, keys.count});
  }
}

Scenario expand_key_ranges(Scenario scenario) {
  std::map<Slot, std::uint32_t> counts;
  for (NodeSpec& node : scenario.nodes) {
    for (const auto& [slots, count] : std::exchange(node.key_ranges, {})) {
      for (const Slot slot : protocol::list_slots({slots.value}))
        counts[slot] = std::max(counts[slot], count);
    }
  }
  KeyAdder adder(scenario);
  for (const auto& [slot, count] : counts) adder.fill({slot}, count);
  return scenario;
}

}  // namespace

bool has_ranges(const Scenario& scenario) {
  const auto has_keys = [](const NodeSpec& node) { return !node.key_ranges.empty(); };
  const auto has_range = [](const oper::PlanStep& step) { return step.range.has_value(); };
  return std::ranges::any_of(scenario.nodes, has_keys) ||
         std::ranges::any_of(scenario.operators, [&](const OperatorSpec& op) {
           return op.repeats_steps() || std::ranges::any_of(op.steps, has_range);
         });
}

oper::PlanStep replace_step_slot(oper::PlanStep step, Slot slot) {
  const auto substitute = [&](oper::Condition& condition) {
    if (has_slot_operand(condition)) condition.number = slot;
  };
  set_command_slot(step, slot);
  std::ranges::for_each(step.expect, substitute);
  if (step.until) substitute(*step.until);
  if (step.only_if) substitute(step.only_if->condition);
  return step;
}

std::set<SlotRange> list_step_slots(const oper::Plan& steps) {
  std::set<SlotRange> slots;
  for (const oper::PlanStep& step : steps) {
    if (step.range) slots.insert(*step.range);
    if (step.move) slots.insert({step.move->slot.value, step.move->slot.value});
    if (step.send) slots.insert(step.send->slots.begin(), step.send->slots.end());
    for (const oper::Condition& condition : oper::list_conditions(step)) {
      const auto slot = static_cast<Slot>(condition.number);
      if (has_slot_operand(condition)) slots.insert({slot, slot});
    }
  }
  return slots;
}

std::vector<oper::SlotMove> list_all_planned_moves(const Scenario& scenario,
                                                   const OperatorSpec& op) {
  std::vector<const OperatorSpec*> chain = {&op};  // Each waits for the next.
  while (chain.back()->wait_for && chain.size() < scenario.operators.size()) {
    const auto* earlier = find_first_if(scenario.operators, [&](const OperatorSpec& other) {
      const auto& awaited = chain.back()->wait_for;
      return other.name == awaited || (!other.repeats_steps() && !other.steps.empty() &&
                                       other.steps.back().label == awaited);
    });
    if (earlier == nullptr) break;
    chain.push_back(earlier);
  }
  PlannedCluster cluster = make_planned_cluster(scenario);
  for (const OperatorSpec* earlier : chain | std::views::drop(1) | std::views::reverse)
    cluster = apply_operator(scenario, *earlier, std::move(cluster));
  return plan_moves(scenario, op, cluster);
}

std::vector<oper::SlotMove> list_planned_moves(const Scenario& scenario, const OperatorSpec& op) {
  std::vector<bool> is_omitted(protocol::kSlots);
  for (const NodeSpec& node : scenario.nodes) {
    for (const Slot slot : protocol::list_slots(node.omitted_slots)) is_omitted[slot] = true;
  }
  return filter_to_vector(list_all_planned_moves(scenario, op),
                          [&](const oper::SlotMove& move) { return !is_omitted[move.slot]; });
}

std::size_t count_owned_ranges(const Scenario& scenario) {
  std::size_t count = 0;
  for (const NodeSpec& node : scenario.nodes) count += node.slots.size();
  return count;
}

SlotRanges list_moved_slots(const Scenario& scenario) {
  SlotRanges moved;
  for (const OperatorSpec& op : scenario.operators) {
    append_range(moved, op.slots);
    for (const oper::PlanStep& step : op.steps) {
      if (!op.repeats_steps()) append_range(moved, list_step_moves(step));
    }
    if (op.names_slot()) moved.push_back({op.tool->slot.value, op.tool->slot.value});
    if (!op.selects_slots()) continue;
    std::optional<oper::SlotMove> next;  // the move that would extend the last range
    for (oper::SlotMove move : list_planned_moves(scenario, op)) {
      if (move != next) moved.push_back({move.slot, move.slot});
      moved.back().last = move.slot++;
      next = move;
    }
  }
  std::ranges::sort(moved);
  moved.erase(std::unique(moved.begin(), moved.end()), moved.end());
  return moved;
}

void add_keys(Scenario& scenario, const KeysInRange& keys) {
  const SlotRange slots = keys.slots.value;
  if (slots.size() > 1) return add_key_range(scenario, keys);
  if (scenario.find_owner(slots.first))
    KeyAdder(scenario).fill({slots.first, keys.slots.at}, keys.count);
}

void add_named_keys(Scenario& scenario, const std::vector<std::string>& names) {
  KeyAdder adder(scenario);
  for (const std::string& name : names) adder.add({protocol::key_slot(name)}, {{name}});
}

Scenario add_timed_keys(Scenario scenario) {
  const std::optional<std::uint32_t> count = scenario.timing.keys;
  if (!count) return scenario;
  Scenario without_owners = scenario;
  for (NodeSpec& node : without_owners.nodes) node.slots.clear();
  without_owners.views.clear();
  without_owners.clients = {};
  SlotRanges slots = named_slots(without_owners);  // by keys and commands
  append_range(slots, list_moved_slots(scenario));
  for (const SlotRange range : std::set(slots.begin(), slots.end()))
    add_key_range(scenario, {{range}, *count});
  return scenario;
}

std::map<Slot, std::uint32_t> count_keys(const Scenario& scenario) {
  std::map<Slot, std::uint32_t> counts;
  for (const NodeSpec& node : scenario.nodes) {
    for (const auto& [slot, names] : node.keys) {
      if (!node.replica_of) counts[slot.value] += static_cast<std::uint32_t>(names.size());
    }
  }
  for (const NodeSpec& node : scenario.nodes) {
    for (const auto& [slots, count] : node.key_ranges) {
      for (const Slot slot : protocol::list_slots({slots.value}))
        counts[slot] = std::max(counts[slot], count);
    }
  }
  std::erase_if(counts, [](const auto& each) { return each.second == 0; });
  return counts;
}

std::vector<std::string> list_generated_keys(const Scenario& scenario, Slot slot) {
  std::set<std::string> listed;
  std::uint32_t count = 0;
  for (const NodeSpec& node : scenario.nodes) {
    for (const KeysInSlot& keys : node.keys) {
      if (keys.slot.value != slot) continue;
      for (const auto& name : keys.names) listed.insert(name.value);
    }
    for (const KeysInRange& keys : node.key_ranges) {
      if (keys.slots.value.contains(slot)) count = std::max(count, keys.count);
    }
  }
  return generate_keys(slot, listed, count);
}

std::uint64_t count_all_keys(const Scenario& scenario) {
  std::uint64_t keys = 0;
  for (const auto& [slot, count] : count_keys(add_timed_keys(scenario))) keys += count;
  return keys;
}

std::string describe_excess(const Scenario& scenario) {
  const std::uint64_t keys = count_all_keys(scenario);
  std::uint64_t steps = 0;
  for (const OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps)
      steps += op.repeats_steps() ? count_slots(op.slots) : step.range ? step.range->size() : 1;
  }
  const auto describe = [](std::uint64_t count, const char* noun, std::uint64_t limit) {
    return fmt::format("the scenario has {} in all; expected at most {}", format_count(count, noun),
                       format_number(limit));
  };
  if (keys > kMaxKeys) {
    const std::uint32_t per_slot =
        std::ranges::max(count_keys(add_timed_keys(scenario)) | std::views::values);
    const bool has_tool = std::ranges::any_of(scenario.operators, &OperatorSpec::selects_slots);
    return fmt::format(
        "{}. Keep the true number of keys in each slot, but fill and move only a part: at most {}, "
        "and fewer are faster. {}The duration grows in proportion to the slots",
        describe(keys, "key", kMaxKeys), format_count(kMaxKeys / per_slot, "slot"),
        has_tool ? fmt::format("A tool selects its slots itself, so sample its work with "
                               "{{tool: reshard 7.0, from: SOURCE, to: DESTINATION, slots: {}}}. ",
                               std::clamp<std::uint64_t>(kMaxKeys / per_slot / 50, 1, 100))
                 : "");
  }
  return steps > kMaxExpandedSteps ? describe(steps, "step", kMaxExpandedSteps) : "";
}

void qualify_label(oper::PlanStep& step, const std::string& detail) {
  step.repeats = step.base_label();
  step.label.value = append_detail(step.label.value, detail);
}

std::string describe_obstacle_to_repeating(const Scenario& scenario, const oper::Plan& steps,
                                           const SlotRanges& slots) {
  const std::set<SlotRange> named = list_step_slots(steps);
  if (named.size() != 1 || named.begin()->size() != 1)
    return "only steps that name exactly one slot can be repeated for each slot";
  std::set<std::string> destinations, replicas;
  for (oper::PlanStep step : steps) {
    visit_nodes(step, [&](const std::string& name) {
      if (scenario.node(name) && scenario.node(name)->replica_of) replicas.insert(name);
    });
    if (step.move) destinations.insert(step.move->to.value);
    if (!step.send) continue;
    const std::vector<oper::CommandArg>& args = step.send->args;
    if (contains(args, oper::CommandArg::Kind::key, &oper::CommandArg::kind))
      return fmt::format("step {} names a key, which is in only one slot", step.label.value);
    const std::string action = find_command_action(*step.send);
    const auto* const node = find_first_if(args, &oper::CommandArg::is_node);
    if (node && (action == "NODE" || action == "MIGRATESLOTS")) destinations.insert(node->text);
    if (action == "MIGRATION" && !step.send->slots.empty()) destinations.insert(step.to.value);
  }
  const NodeSpec* const source = scenario.find_owner(named.begin()->first);
  if (source == nullptr) return fmt::format("slot {} has no owner", named.begin()->first);
  for (const Slot slot : protocol::list_slots(slots)) {
    const NodeSpec* const owner = scenario.find_owner(slot);
    if (owner == nullptr) return fmt::format("slot {} has no owner", slot);
    const std::string& name = owner->name.value;
    if (owner == source) continue;
    if (destinations.contains(name))
      return fmt::format("slot {} already belongs to {}", slot, name);
    if (replicas.empty()) continue;
    return fmt::format("the steps name the replica {}, so each slot must belong to {}, unlike {}",
                       *replicas.begin(), source->name.value, slot);
  }
  return {};
}

OperatorSpec repeat_for_slots(const Scenario& scenario, OperatorSpec op, const SlotRanges& slots) {
  const Slot original = list_step_slots(op.steps).begin()->first;
  op.steps = substitute_slot(scenario, std::move(op.steps), original, slots.front().first);
  op.slots = count_slots(slots) > 1 ? slots : SlotRanges();
  return op;
}

Scenario expand_ranges(Scenario scenario, const SlotSelection& selected) {
  return expand_key_ranges(expand_step_ranges(std::move(scenario), selected));
}

Scenario expand_step_ranges(Scenario scenario, const SlotSelection& selected) {
  for (FaultSpec& fault : scenario.faults) {
    if (!fault.window) continue;
    for (WindowSpec* window : list_windows(*fault.window)) open_after_first_slot(scenario, *window);
  }
  for (OperatorSpec& op : scenario.operators) {
    op.steps = op.repeats_steps() ? repeat_steps(scenario, op, selected)
                                  : expand_steps(op.steps, selected);
    op.slots.clear();
  }
  return scenario;
}

std::vector<sim::Window> repeat_window(sim::Window window, std::uint32_t steps,
                                       std::uint32_t count) {
  std::vector<sim::Window> windows;
  for (std::uint32_t shift = 0; shift < steps * count; shift += steps) {
    for (const sim::Window* each : list_windows(window))
      windows.push_back({each->actor, each->first + shift, std::min(each->last, steps) + shift});
  }
  return windows;
}

}  // namespace slotlab::scenario
