#include "tools/analysis/frequency/timed_scenario.h"

#include <fmt/format.h>

#include <set>

#include "models/protocol/key_slot.h"
#include "models/scenario/repetitions.h"
#include "tools/analysis/search/initial_orders.h"
#include "tools/cluster/run/random_faults.h"

namespace slotlab::frequency {
namespace {

constexpr std::size_t kSlotsInARow = 4;

// Fisher-Yates, since std::shuffle differs between standard libraries.
template <class T>
void shuffle_items(std::vector<T>& items, sim::Random& random) {
  for (std::size_t i = items.size(); i > 1; --i)
    std::swap(items[i - 1], items[static_cast<std::size_t>(random.below(i))]);
}

scenario::NodeSpec* find_initial_owner(scenario::Scenario& scenario, protocol::Slot slot) {
  const scenario::NodeSpec* const owner = scenario.find_owner(slot);
  return owner ? find_by(scenario.nodes, &scenario::NodeSpec::name, owner->name) : nullptr;
}

// REQUIRES: `step` is one of the documented steps, which refer to no other step and to one slot.
oper::Step repeat_for_slot(oper::Step step, protocol::Slot slot) {
  step.label.value += fmt::format(", then slot {}", slot);
  if (step.move) step.move->slot.value = slot;
  if (!step.send) return step;
  for (oper::CommandArg& arg : step.send->args) {
    if (arg.kind == oper::CommandArg::Kind::slot) arg = oper::slot_arg(slot);
  }
  step.send = oper::make_command_step(step.to.value, step.send->args).send;
  return step;
}

std::set<protocol::Slot> list_operator_slots(const scenario::Scenario& scenario) {
  std::set<protocol::Slot> slots;
  for (const scenario::OperatorSpec& op : scenario.operators) {
    if (op.tool && !op.selects_slots()) slots.insert(op.tool->slot.value);
    for (const oper::Step& step : op.steps) {
      if (step.move) slots.insert(step.move->slot.value);
      if (step.send && !step.send->slots.empty()) slots.insert(step.send->slots.front().first);
    }
  }
  return slots;
}

}  // namespace

std::size_t count_keys_per_slot(const scenario::Scenario& scenario) {
  std::size_t count = 0;
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (const scenario::KeysInSlot& keys : node.keys) count = std::max(count, keys.names.size());
  }
  return count;
}

std::vector<std::string> list_independent_operators(const scenario::Scenario& scenario) {
  std::vector<std::string> names;
  for (const scenario::OperatorSpec& op : scenario.operators) {
    const auto waits = [](const auto& each) { return each.wait_for.has_value(); };
    if (!waits(op) && std::ranges::none_of(op.steps, waits)) names.push_back(op.name.value);
  }
  return names;
}

TimedScenario::TimedScenario(const CheckTarget& target)
    : scenario_(*target.scenario),
      id_chooser_(make_target(scenario_, target.dialect)),  // in which no node is a bystander
      varies_epochs_(InitialOrders(target).varies_epochs()) {
  scenario_.dialects = {{target.dialect, {}}};
  if (!scenario_.operators.empty()) add_slots_of_range();
  if (scenario_.timing.keys || slots_in_a_row_ > 1) add_keys();
  std::optional<std::uint16_t>& batch = scenario_.timing.batch;
  if (scenario_.timing.keys && !batch) batch = oper::kDefaultBatch;
  for (scenario::OperatorSpec& op : scenario_.operators) {
    if (op.tool && batch) op.tool->batch = *batch;
    for (oper::Step& step : op.steps) {
      if (step.move && batch) step.move->batch = *batch;
    }
  }
}

// The loader has kept the ends of a range, and removed the slots between them from the cluster.
void TimedScenario::add_slots_of_range() {
  oper::Plan& steps = scenario_.operators.front().steps;
  const std::vector<oper::Plan> parts = scenario::split_repetitions(steps);
  own_steps_ = static_cast<std::uint32_t>(steps.size());
  steps_per_slot_ = static_cast<std::uint32_t>(parts.back().size());
  slots_in_a_row_ = parts.size();
  const auto* const move = find_first_if(parts.back(), [](auto& step) { return !!step.move; });
  if (parts.size() == 1 || move == nullptr) return;
  scenario::NodeSpec* const source = find_initial_owner(scenario_, move->move->slot.value);
  for (protocol::Slot slot = move->move->slot.value; source && slots_in_a_row_ < kSlotsInARow;) {
    if (slot == 0 || scenario_.find_owner(--slot) != nullptr) return;
    source->slots.push_back({{slot, slot}, {}});
    for (const oper::Step& step : parts.back()) steps.push_back(repeat_for_slot(step, slot));
    ++slots_in_a_row_;
  }
}

// Fills each slot that has keys, or that an operator names, on its owner.
void TimedScenario::add_keys() {
  const std::size_t count = scenario_.timing.keys.value_or(count_keys_per_slot(scenario_));
  std::set<protocol::Slot> slots = list_operator_slots(scenario_);
  std::map<protocol::Slot, std::set<std::string>> names;
  for (const scenario::NodeSpec& node : scenario_.nodes) {
    for (const scenario::KeysInSlot& keys : node.keys) {
      slots.insert(keys.slot.value);
      for (const auto& name : keys.names) names[keys.slot.value].insert(name.value);
    }
  }
  for (const protocol::Slot slot : slots) {
    scenario::NodeSpec* const owner = find_initial_owner(scenario_, slot);
    if (owner == nullptr) continue;
    auto* keys = find_by(owner->keys, &scenario::KeysInSlot::slot, Sourced<protocol::Slot>{slot});
    if (keys == nullptr) keys = &owner->keys.emplace_back(scenario::KeysInSlot{{slot}, {}});
    const std::string tag = protocol::find_hash_tag({slot, slot});
    for (std::size_t number = 1; names[slot].size() < count; ++number) {
      const std::string name = fmt::format("k{}{{{}}}", number, tag);
      if (names[slot].insert(name).second) keys->names.push_back({name});
    }
  }
}

scenario::Scenario TimedScenario::shuffle(sim::Random random) const {
  scenario::Scenario result = scenario_;
  std::vector<scenario::NodeSpec>& nodes = result.nodes;
  const std::vector<protocol::Epoch> epochs = scenario::list_initial_epochs(nodes);
  std::vector<std::size_t> masters, by_id;  // the nodes with an open epoch, and with an open ID
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (varies_epochs_ && !nodes[i].replica_of && !nodes[i].epoch) masters.push_back(i);
    if (!nodes[i].id) by_id.push_back(i);
  }
  std::vector<std::size_t> by_epoch = masters;
  shuffle_items(by_epoch, random);
  for (std::size_t i = 0; i < masters.size(); ++i)
    nodes[by_epoch[i]].epoch = Sourced<protocol::Epoch>{epochs[masters[i]]};
  shuffle_items(by_id, random);
  std::vector<IdPair> order;
  for (std::size_t i = 1; i < by_id.size(); ++i) order.push_back({by_id[i - 1], by_id[i]});
  const auto ids = id_chooser_.choose_ids(order);  // unless a command states one of these IDs
  for (std::size_t i = 0; ids && i < nodes.size(); ++i)
    nodes[i].id = Sourced<std::string>{(*ids)[i]};
  return result;
}

std::vector<sim::Window> TimedScenario::resolve(const scenario::WindowSpec& spec) const {
  std::vector<sim::Window> windows = {run::resolve_window(scenario_, spec)};
  const scenario::OperatorSpec& op = scenario_.operators.front();
  if (spec.operator_name != op.name.value || windows[0].first < own_steps_ - steps_per_slot_)
    return windows;
  windows[0].last = std::min(windows[0].last, own_steps_);
  for (std::uint32_t shift = steps_per_slot_; own_steps_ + shift <= op.steps.size();
       shift += steps_per_slot_) {
    windows.push_back({.first = windows[0].first + shift, .last = windows[0].last + shift});
  }
  return windows;
}

}  // namespace slotlab::frequency
