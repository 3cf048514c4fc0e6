// A step belongs to the only slot that it names, and a query or WAIT without one to the slot of the
// step before it. Any other step is a barrier, as is one to which a window or another slot's step
// refers. Slots are alike if their steps are equal apart from the slot and the labels, lie between
// the same barriers, and have steps of other slots between and around them in the same places.
#include "tools/check/reduction/repeated_slots.h"

#include <optional>
#include <set>

#include "models/scenario/involvement.h"
#include "models/scenario/ranges.h"
#include "sim/base/ranges.h"

namespace slotlab::scenario {
namespace {

// With fewer, the search keeps nearly all slots anyway, and can give a proof if it keeps them all.
constexpr std::size_t kFewestRepetitions = 4;

using SlotsByLabel = std::map<std::string, protocol::Slot>;

struct StepPattern {
  oper::PlanStep step;
  std::size_t barriers = 0;  // before it. The start of an operator is one too.
  bool follows_own_step = false;
  bool is_within_other_slot = false;  // That has steps before and after it.
  bool operator==(const StepPattern&) const = default;
};

std::optional<protocol::Slot> find_own_slot(const oper::PlanStep& step,
                                            std::optional<protocol::Slot> previous) {
  if (step.send && contains(step.send->args, oper::CommandArg::Kind::key, &oper::CommandArg::kind))
    return std::nullopt;
  const std::set<protocol::SlotRange> named = list_step_slots({step});
  if (named.size() == 1 && named.begin()->size() == 1) return named.begin()->first;
  const bool only_reads =
      named.empty() && (is_query(*step.send) || find_command_action(*step.send) == "WAIT");
  return only_reads ? previous : std::nullopt;
}

// Leaves out the barriers.
SlotsByLabel assign_steps(const Scenario& scenario) {
  SlotsByLabel slots;
  std::vector<std::optional<Sourced<std::string>>> referenced;
  for (const OperatorSpec& op : scenario.operators) {
    referenced.push_back(op.wait_for);
    std::optional<protocol::Slot> slot;
    for (const oper::PlanStep& step : op.steps) {
      slot = op.repeats_steps() ? std::nullopt : find_own_slot(step, slot);
      if (slot) slots[step.label.value] = *slot;
      referenced.push_back(step.wait_for);
      if (!step.only_if) continue;
      const protocol::Slot* const tested = find_or_null(slots, step.only_if->step.value);
      if (tested == nullptr || *tested != slot) referenced.emplace_back(step.only_if->step);
    }
  }
  for (const FaultSpec& fault : scenario.faults) {
    if (!fault.window) continue;
    for (const WindowSpec* window : list_windows(*fault.window))
      referenced.insert(referenced.end(), {window->after, window->before});
  }
  for (const auto& label : referenced) {
    if (label) slots.erase(label->value);
  }
  return slots;
}

std::map<protocol::Slot, std::vector<StepPattern>> list_patterns(const Scenario& scenario,
                                                                 const SlotsByLabel& slots,
                                                                 bool ignores_position) {
  std::map<protocol::Slot, std::size_t> steps_left;
  for (const auto& [label, slot] : slots) ++steps_left[slot];
  std::set<protocol::Slot> open;
  std::map<protocol::Slot, std::vector<StepPattern>> patterns;
  std::map<std::string, std::string> positions;  // among the steps of their slot, by label
  std::size_t barriers = 0;
  for (const OperatorSpec& op : scenario.operators) {
    ++barriers;
    const protocol::Slot* previous = nullptr;
    for (const oper::PlanStep& step : op.steps) {
      const protocol::Slot* const slot = find_or_null(slots, step.label.value);
      const protocol::Slot* const before = std::exchange(previous, slot);
      if (slot == nullptr) {
        ++barriers;
        continue;
      }
      std::vector<StepPattern>& own = patterns[*slot];
      oper::PlanStep pattern = replace_step_slot(step, 0);
      pattern.label.value = positions[step.label.value] = std::to_string(own.size());
      pattern.repeats.reset();
      if (pattern.only_if && positions.contains(pattern.only_if->step.value))
        pattern.only_if->step.value = "#" + positions[pattern.only_if->step.value];
      open.erase(*slot);
      own.push_back(ignores_position
                        ? StepPattern{std::move(pattern)}
                        : StepPattern{std::move(pattern), barriers,
                                      before != nullptr && *before == *slot, !open.empty()});
      if (--steps_left[*slot] > 0) open.insert(*slot);
    }
  }
  return patterns;
}

}  // namespace

RepeatedSlots find_repeated_slots(const Scenario& scenario, bool ignores_position) {
  const SlotsByLabel slots = assign_steps(scenario);
  const auto patterns = list_patterns(scenario, slots, ignores_position);
  std::vector<std::vector<protocol::Slot>> classes;
  for (const auto& entry : patterns) {
    const auto is_alike = [&](const auto& each) {
      return patterns.at(each.front()) == entry.second;
    };
    std::vector<protocol::Slot>* const known = find_first_if(classes, is_alike);
    (known ? *known : classes.emplace_back()).push_back(entry.first);
  }
  RepeatedSlots found;
  std::set<protocol::Slot> repeated;
  for (const std::vector<protocol::Slot>& members : classes) {
    if (members.size() < kFewestRepetitions) continue;
    found.classes.push_back(protocol::join_slots(members));
    repeated.insert(members.begin(), members.end());
  }
  found.steps = slots;
  std::erase_if(found.steps, [&](const auto& each) { return !repeated.contains(each.second); });
  return found;
}

}  // namespace slotlab::scenario
