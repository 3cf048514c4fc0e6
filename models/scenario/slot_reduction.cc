#include "models/scenario/slot_reduction.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <bitset>
#include <map>
#include <set>

#include "models/scenario/build.h"
#include "models/scenario/involvement.h"
#include "models/scenario/ranges.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using protocol::Slot;
using protocol::SlotRange;
using protocol::SlotRanges;
using SlotMask = std::bitset<protocol::kSlots>;

// A tool that selects slots can pick any of them, so the model needs a class for each.
constexpr std::size_t kMaxSelectableSlots = 64;

// The result of one stage, with a clause for each thing that it has reduced.
struct Reduced {
  Scenario scenario;
  std::vector<std::string> notes = {};
};

// Returns the first slot of each run of slots that the same ranges contain.
std::set<Slot> find_class_starts(const SlotRanges& ranges) {
  std::set<Slot> starts;
  for (const SlotRange& range : ranges) {
    starts.insert(range.first);
    const auto continues = [&](SlotRange other) {
      return other.first <= range.last && range.last < other.last;
    };
    if (std::ranges::any_of(ranges, continues)) starts.insert(static_cast<Slot>(range.last + 1));
  }
  return starts;
}

std::size_t count_owned_slots(const Scenario& scenario) {
  std::size_t total = 0;
  for (const NodeSpec& node : scenario.nodes) total += list_owned_slots(node).size();
  return total;
}

bool has_too_many_selectable_slots(const Scenario& scenario) {
  return std::ranges::any_of(scenario.operators, &OperatorSpec::selects_slots) &&
         count_owned_slots(scenario) > kMaxSelectableSlots;
}

Scenario remove_selecting_tools(Scenario scenario) {
  std::erase_if(scenario.operators, [](const OperatorSpec& op) { return op.selects_slots(); });
  return scenario;
}

// Returns the slots that keys, views, steps and clients refer to.
SlotMask find_used_slots(Scenario scenario) {
  for (NodeSpec& node : scenario.nodes) node.slots.clear();
  SlotMask used;
  for (const SlotRange& range : named_slots(scenario)) {
    for (std::size_t slot = range.first; slot <= range.last; ++slot) used.set(slot);
  }
  return used;
}

void keep_slots(const SlotMask& kept, Scenario& scenario) {
  for (NodeSpec& node : scenario.nodes) {
    std::vector<Sourced<SlotRange>> ranges;
    for (const auto& range : node.slots) {
      for (Slot slot = range.value.first; slot <= range.value.last; ++slot) {
        if (!kept[slot]) continue;
        const bool starts_run = slot == range.value.first || !kept[slot - 1u];
        if (starts_run) ranges.push_back({{slot, slot}, range.at});
        ranges.back().value.last = slot;
      }
    }
    node.slots = std::move(ranges);
  }
}

// Returns the first slot of each kind of move.
std::set<Slot> list_first_moved_slots(const Scenario& scenario) {
  std::set<Slot> slots = find_class_starts(list_moved_slots(remove_selecting_tools(scenario)));
  for (const OperatorSpec& op : scenario.operators) {
    if (!op.selects_slots()) continue;
    const std::vector<oper::SlotMove> moves = list_planned_moves(scenario, op);
    std::vector<std::string> destinations;
    for (const auto& move : moves)
      append_if_absent(destinations, scenario.nodes[move.to].name.value);
    std::set<std::string> missing = select_representatives(scenario, destinations);
    std::set<std::uint8_t> sources;
    for (const auto& [slot, from, to] : moves) {
      if (sources.insert(from).second) slots.insert(slot);
      if (missing.erase(scenario.nodes[to].name.value) > 0) slots.insert(slot);
    }
  }
  return slots;
}

std::uint64_t count_all_keys(const Scenario& scenario) {
  std::uint64_t total = 0;
  for (const auto& [slot, count] : count_keys(scenario)) total += count;
  return total;
}

// Keeps a few keys in the first slot of each kind of move, and at least one such slot per node. If
// the keys of a slot take several MIGRATE commands, those that remain do so too.
Reduced reduce_keys(const Scenario& whole) {
  Scenario scenario = whole;
  scenario.timing.keys.reset();
  const std::set<Slot> moved = list_first_moved_slots(whole);
  // A slot that has keys only in the timed runs could lose none in the search.
  const std::map<Slot, std::uint32_t> counts = count_keys(whole);
  const Scenario timed = add_timed_keys(whole);
  for (std::size_t i = 0; i < timed.nodes.size(); ++i) {
    for (const KeysInRange& keys : timed.nodes[i].key_ranges) {
      if (keys.count > 0 && !counts.contains(keys.slots.value.first))
        scenario.nodes[i].key_ranges.push_back(keys);
    }
  }
  std::uint32_t greatest = 0;  // number of keys in a slot that has lost some
  for (NodeSpec& node : scenario.nodes) {
    const std::vector<KeysInRange> ranges = std::exchange(node.key_ranges, {});
    const auto keep = [&](const KeysInRange& keys, Slot slot) {
      const std::uint32_t count = std::min<std::uint32_t>(keys.count, kFewestKeys);
      node.key_ranges.push_back({{{slot, slot}, keys.slots.at}, count});
      if (count < keys.count) greatest = std::max(greatest, keys.count);
    };
    for (const KeysInRange& keys : ranges) {
      for (const Slot slot : moved) {
        if (keys.slots.value.contains(slot)) keep(keys, slot);
      }
    }
    if (node.key_ranges.empty() && !ranges.empty()) keep(ranges[0], ranges[0].slots.value.first);
  }
  const auto reduce_batch = [&](std::uint16_t& batch) {
    if (batch < greatest) batch = std::min(batch, kBatchOfFewestKeys);
  };
  for (OperatorSpec& op : scenario.operators) {
    if (op.tool) reduce_batch(op.tool->batch);
    for (oper::Step& step : op.steps) {
      if (step.move) reduce_batch(step.move->batch);
    }
  }
  const std::uint64_t kept = count_all_keys(scenario), total = count_all_keys(timed);
  if (kept == total) return {scenario};
  return {scenario, {fmt::format("{} of {}", kept, format_count(total, "key"))}};
}

SlotRanges list_step_ranges(const Scenario& scenario) {
  SlotRanges ranges;
  for (const OperatorSpec& op : scenario.operators) {
    if (op.slots) append_if_absent(ranges, op.slots->value);
    for (const oper::Step& step : op.steps) {
      if (step.range) append_if_absent(ranges, *step.range);
    }
  }
  return ranges;
}

// Returns the slots that the scenario singles out: by a key, a command or the end of a range.
std::set<Slot> list_representatives(const Scenario& scenario) {
  Scenario operators_only = remove_selecting_tools(scenario);
  const SlotRanges named = named_slots(operators_only);
  operators_only.nodes.clear();
  operators_only.views.clear();
  operators_only.clients = {};
  // The step of a range names its first slot, but treats the second no differently.
  SlotRanges commanded = named_slots(operators_only);
  const SlotRanges ranges = list_step_ranges(scenario);
  std::erase_if(commanded, [&](SlotRange each) {
    return each.size() == 1 && contains(ranges, each.first, &SlotRange::first);
  });
  std::set<Slot> slots = find_class_starts(commanded);
  for (const SlotRange& range : named) slots.insert({range.first, range.last});
  return slots;
}

// Lists each fault once for each repetition of the steps of its window.
std::vector<FaultSpec> repeat_faults(const Scenario& whole, const Scenario& expanded) {
  std::vector<FaultSpec> faults;
  for (const FaultSpec& fault : expanded.faults) {
    if (!fault.window || !whole.get_operator(fault.window->operator_name).slots) {
      faults.push_back(fault);
      continue;
    }
    const std::string& name = fault.window->operator_name;
    const oper::Plan& steps = expanded.get_operator(name).steps;
    const auto total = static_cast<std::uint32_t>(steps.size());
    const auto per_slot = static_cast<std::uint32_t>(whole.get_operator(name).steps.size());
    const sim::Window first = make_window(expanded, *fault.window, sim::kNoActor);
    for (const sim::Window window : repeat_window(first, per_slot, total / per_slot)) {
      WindowSpec& copy = faults.emplace_back(fault).window.emplace(WindowSpec{name, {}, {}});
      if (window.first > 0) copy.after = steps[window.first - 1].label;
      if (window.last < total) copy.before = steps[window.last].label;
    }
  }
  return faults;
}

Reduced reduce_steps(const Scenario& whole) {
  const std::set<Slot> named = list_representatives(whole);
  Reduced result{expand_ranges(whole, named)};
  result.scenario.faults = repeat_faults(whole, result.scenario);
  const SlotMask used = find_used_slots(result.scenario);
  for (const SlotRange& range : list_step_ranges(whole)) {
    SlotMask kept = SlotMask().set();
    std::vector<Slot> representatives;
    for (Slot slot = range.first; slot <= range.last; ++slot) {
      kept[slot] = used[slot];
      if (!used[slot]) continue;
      representatives.push_back(slot);
      if (named.contains(slot)) continue;
      throw InputError(whole.file, whole.operators.front().name.at,
                       fmt::format("the range {}-{} overlaps a range in 'views' or in another kind "
                                   "of command, at slot {}",
                                   range.first, range.last, slot));
    }
    if (kept.all()) continue;
    keep_slots(kept, result.scenario);
    result.notes.push_back(fmt::format(
        "slots {} represent {}-{}", fmt::join(representatives, " and "), range.first, range.last));
  }
  return result;
}

// A tool moves the lowest slots of each source. For each source, this keeps the first move and
// those of the slots in use. A reshard keeps the last too.
std::vector<oper::SlotMove> select_moves(const std::vector<oper::SlotMove>& all,
                                         const ToolSpec& tool, const SlotMask& used) {
  std::vector<oper::SlotMove> moves;
  const auto differs = [&](std::size_t i, std::size_t other) {
    return other >= all.size() || all[i].from != all[other].from;
  };
  for (std::size_t i = 0; i < all.size(); ++i) {
    const bool is_last = tool.kind == oper::ToolKind::reshard && differs(i, i + 1);
    if (i == 0 || differs(i, i - 1) || is_last || used[all[i].slot]) moves.push_back(all[i]);
  }
  return moves;
}

// `whole` supplies the shares, on which the plan of a tool depends.
Reduced reduce_for_tools(const Scenario& whole, Scenario scenario) {
  if (!has_too_many_selectable_slots(scenario)) return {scenario};
  SlotMask used = find_used_slots(scenario);
  for (const NodeSpec& node : scenario.nodes) {
    if (!node.slots.empty()) used.set(list_owned_slots(node).back());
  }
  for (const Slot slot : list_first_moved_slots(whole)) used.set(slot);
  SlotMask kept = used;
  for (const OperatorSpec& op : whole.operators) {
    if (!op.selects_slots()) continue;
    for (const oper::SlotMove& move : select_moves(list_planned_moves(whole, op), *op.tool, used))
      kept.set(move.slot);
  }
  // After a fault, a rebalance has other shares. It must not drain a master that keeps thousands.
  const SlotRanges moved = list_moved_slots(whole);
  const auto rebalances = [](auto& op) {
    return op.tool && op.tool->kind == oper::ToolKind::rebalance;
  };
  for (const NodeSpec& node : scenario.nodes) {
    if (whole.faults.empty() || std::ranges::none_of(whole.operators, rebalances)) break;
    const std::vector<Slot> slots = list_owned_slots(node);
    if (slots.size() > 1 && !contains_slot(moved, slots.end()[-2]) &&
        kept.count() < kMaxSelectableSlots)
      kept.set(slots.end()[-2]);
  }
  keep_slots(kept, scenario);
  std::vector<std::string> notes;
  for (OperatorSpec& op : scenario.operators) {
    if (!op.selects_slots()) continue;
    // The weights of a rebalance are relative to the initial cluster.
    const std::vector<oper::SlotMove> all = op.tool->kind == oper::ToolKind::rebalance
                                                ? list_planned_moves(whole, *op.tool)
                                                : list_planned_moves(whole, op);
    const auto moves = filter_to_vector(all, [&](const auto& move) { return kept[move.slot]; });
    restrict_tool(scenario, moves, *op.tool);
    if (all.empty()) notes.emplace_back("as in the whole cluster, the tool moves no slot");
    if (moves.size() == all.size()) continue;
    notes.push_back(fmt::format("{} slots represent the {} that move", moves.size(),
                                format_number(all.size())));
  }
  if (notes.empty()) {
    notes.push_back(fmt::format("{} slots represent all {}", count_owned_slots(scenario),
                                format_number(count_owned_slots(whole))));
  }
  return {scenario, notes};
}

}  // namespace

// A rebalance gets, as the weight of each master, the slots that the moves leave it with.
void restrict_tool(const Scenario& scenario, const std::vector<oper::SlotMove>& moves,
                   ToolSpec& tool) {
  if (tool.kind != oper::ToolKind::rebalance) {
    tool.count = static_cast<std::uint16_t>(std::max<std::size_t>(moves.size(), 1));
    return;
  }
  tool.weights.clear();
  tool.threshold = 0;
  for (std::uint8_t i = 0; i < scenario.nodes.size(); ++i) {
    const NodeSpec& node = scenario.nodes[i];
    const auto count = std::ssize(list_owned_slots(node)) -
                       std::ranges::count(moves, i, &oper::SlotMove::from) +
                       std::ranges::count(moves, i, &oper::SlotMove::to);
    if (!node.replica_of) tool.weights.emplace_back(node.name.value, count);
  }
}

std::optional<Scenario> reduce_slots(const Scenario& scenario) {
  if (!has_ranges(scenario) && !scenario.timing.keys && !has_too_many_selectable_slots(scenario))
    return std::nullopt;
  const Reduced keys = reduce_keys(scenario);
  const Reduced steps = reduce_steps(keys.scenario);
  Reduced result = reduce_for_tools(scenario, steps.scenario);
  std::vector<std::string> notes = steps.notes;
  append_range(notes, result.notes);
  for (const std::string& note : keys.notes) notes.push_back("it has " + note);
  if (!notes.empty()) result.scenario.title += " (in the search, " + join(notes, "; ") + ")";
  return std::move(result.scenario);
}

}  // namespace slotlab::scenario
