// The invariant: each slot that remains is treated as in the whole scenario, and each slot that is
// dropped is like one that remains.
//
// 1. Slots are alike if they have the same owner, the same moves and, in kind, the same keys: none,
//    as many as one MIGRATE moves, or more. The first slot of each class remains, with keys of its
//    kind. So do the last slot of each range and plan, and the last with keys, since one move can
//    disturb the next.
// 2. A slot or key that a step, condition, view, client or goal names remains. So does whatever a
//    condition or goal counts. If that is too much for a search, the result has an obstacle.
// 3. A master loses its last slot only if it does in the whole scenario. Dropped slots leave the
//    cluster, and a slot that stays with its master is unlike those that move. A tool plans as if
//    the dropped slots were still there (NodeSpec::omitted_slots). It takes the lowest slots first,
//    and the highest slot of each master remains.
//
// tests/properties/slot_reduction_test.cc compares the verdicts with those of the whole scenario.
#include "tools/check/reduction/slot_reduction.h"

#include <fmt/format.h>

#include <algorithm>
#include <bitset>
#include <map>
#include <set>

#include "models/protocol/key_slot.h"
#include "models/scenario/build.h"
#include "models/scenario/involvement.h"
#include "models/scenario/ranges.h"
#include "models/scenario/script.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using protocol::Slot;
using protocol::SlotRange;
using protocol::SlotRanges;
using SlotMask = std::bitset<protocol::kSlots>;
using KeyCounts = std::map<Slot, std::uint32_t>;

SlotMask make_mask(const SlotRanges& ranges) {
  SlotMask mask;
  for (const SlotRange range : ranges) {
    for (std::size_t slot = range.first; slot <= range.last; ++slot) mask.set(slot);
  }
  return mask;
}

std::vector<Slot> list_members(const SlotMask& mask) {
  std::vector<Slot> slots;
  for (Slot slot = 0; slot < protocol::kSlots; ++slot) {
    if (mask[slot]) slots.push_back(slot);
  }
  return slots;
}

std::uint64_t sum_keys(const KeyCounts& counts) {
  std::uint64_t total = 0;
  for (const auto& [slot, count] : counts) total += count;
  return total;
}

SlotMask find_owned_slots(const Scenario& scenario) {
  SlotMask owned;
  for (const NodeSpec& node : scenario.nodes)
    owned |= make_mask(map_to_vector(node.slots, &Sourced<SlotRange>::value));
  return owned;
}

std::size_t count_omitted_slots(const Scenario& scenario) {
  std::size_t total = 0;
  for (const NodeSpec& node : scenario.nodes) total += make_mask(node.omitted_slots).count();
  return total;
}

bool has_selecting_tool(const Scenario& scenario) {
  return std::ranges::any_of(scenario.operators, &OperatorSpec::selects_slots);
}

// Calls `visit` with the keys per MIGRATE of each step and tool, and the slots that it moves.
void visit_batches(auto& scenario, const auto& visit) {
  for (auto& op : scenario.operators) {
    if (op.selects_slots()) {
      visit(op.tool->batch, map_to_vector(list_planned_moves(scenario, op), &oper::SlotMove::slot));
    } else if (op.names_slot()) {
      visit(op.tool->batch, std::vector{op.tool->slot.value});
    } else if (op.tool) {
      visit(op.tool->batch, map_to_vector(count_keys(scenario), &KeyCounts::value_type::first));
    }
    for (auto& step : op.steps) {
      if (step.move) visit(step.move->batch, std::vector{step.move->slot.value});
    }
  }
}

// What a scenario and its goal refer to.
struct References {
  SlotMask slots;                              // each by itself
  std::map<Slot, std::set<std::string>> keys;  // They need not exist.
  std::vector<SlotRanges> step_ranges;         // with a command for each slot
  std::map<std::string, Slot> written_steps;   // see RepeatedSlots::steps
  SlotRanges spans;                            // as a whole, as by an atomic migration or a view

  SlotMask find_stepped_slots() const {
    SlotMask mask;
    for (const SlotRanges& each : step_ranges) mask |= make_mask(each);
    return mask;
  }
  void add_slots(SlotRange range) {
    if (range.size() == 1) slots.set(range.first);
    if (range.size() > 1) append_if_absent(spans, range);
  }
  void add_key(const std::string& key) {
    slots.set(protocol::key_slot(key));
    keys[protocol::key_slot(key)].insert(key);
  }
  void add_step(oper::PlanStep step) {
    for (std::size_t i = 0; step.send && i < step.send->args.size(); ++i) {
      const oper::CommandArg& arg = step.send->args[i];
      if (arg.kind == oper::CommandArg::Kind::key) add_key(arg.text);
    }
    if (step.range) {  // Only its conditions refer to a slot by itself.
      append_if_absent(step_ranges, SlotRanges{*std::exchange(step.range, {})});
      step.send.reset();
      step.move.reset();
    }
    for (const SlotRange range : list_step_slots({step})) add_slots(range);
  }
};

References find_references(const Scenario& scenario, const SlotReductionOptions& options) {
  References found;
  found.step_ranges = options.repeated.classes;
  found.written_steps = options.repeated.steps;
  for (const OperatorSpec& op : scenario.operators) {
    if (op.names_slot()) found.slots.set(op.tool->slot.value);
    if (op.repeats_steps()) append_if_absent(found.step_ranges, op.slots);
    for (const oper::PlanStep& step : op.steps) {
      if (!op.repeats_steps() && !found.written_steps.contains(step.label.value))
        found.add_step(step);
    }
  }
  for (const ViewSpec& view : scenario.views) {
    for (const auto* entries : {&view.owners, &view.migrating, &view.importing}) {
      for (const auto& entry : *entries) found.add_slots(entry.slots.value);
    }
  }
  SlotMask shared;  // The file says which node has which of their keys.
  for (const NodeSpec& node : scenario.nodes) {
    for (const KeysInSlot& keys : node.keys) {
      if (scenario.find_owner(keys.slot.value) != &node) shared.set(keys.slot.value);
    }
  }
  found.slots |= shared;
  for (const NodeSpec& node : scenario.nodes) {
    for (const std::string& key : node.key_names()) {
      if (shared[protocol::key_slot(key)]) found.add_key(key);
    }
  }
  for (const std::string& key : list_client_keys(scenario)) found.add_key(key);
  for (const std::string& key : options.goal.keys) found.add_key(key);
  for (const SlotRange range : options.goal.slots) found.add_slots(range);
  return found;
}

// Something that representatives cannot stand for.
struct Requirement {
  std::string reason = {};  // "a condition on step n counts keys"
  SlotMask slots = {};      // None of these may be dropped.
  SlotMask counted = {};    // Those of these that remain need all their keys.
};

// The slots and keys of a search.
struct Selection {
  SlotMask dropped;
  KeyCounts keys;
};

class SlotSelector {
 public:
  // If `reduces_cluster`, any owned slot can be dropped. Otherwise only those in a range of steps
  // can, since the model stores the others as ranges.
  SlotSelector(const Scenario& whole, const References& references, bool reduces_cluster)
      : whole_(whole),
        references_(references),
        keys_(count_keys(whole)),
        moves_singly_(references.find_stepped_slots()),
        droppable_(moves_singly_ | (reduces_cluster ? find_owned_slots(whole) : SlotMask())) {
    for (const NodeSpec& node : whole.nodes) {
      const std::vector<Slot> slots = list_owned_slots(node);
      distinguish(slots);
      if (!slots.empty() && droppable_[slots.back()]) ends_.set(slots.back());
    }
    for (const SlotRange range : references.spans) distinguish(protocol::list_slots({range}));
    for (const SlotRanges& ranges : references.step_ranges) {
      distinguish(protocol::list_slots(ranges));
      add_ends(protocol::list_slots(ranges));
    }
    for (const Slot slot : list_members(references.slots)) distinguish({slot});
    for (const OperatorSpec& op : whole.operators) {
      if (op.selects_slots()) add_plan(list_planned_moves(whole, op));
    }
    if (!has_predictable_moves(whole)) add_ends_of_classes();
    visit_batches(whole, [&](std::uint16_t batch, const auto&) { batches_.insert(batch); });
  }

  SlotMask find_slots_with_keys() const {
    SlotMask slots;
    for (const auto& [slot, count] : keys_) slots.set(slot);
    return slots;
  }
  const SlotMask& moves_singly() const { return moves_singly_; }

  Selection select(const Requirement& required) const {
    const SlotMask representatives = find_representatives(required.counted);
    Selection selection{droppable_ & ~representatives & ~required.slots, {}};
    // A tool has one batch size for all slots, and reduce_batches() may lower it.
    const bool shares_batch = has_selecting_tool(whole_) && std::ranges::any_of(keys_, [&](auto k) {
                                return moves_singly_[k.first] && count_exceeded_batches(k.second);
                              });
    for (const auto& [slot, count] : keys_) {
      const bool is_needed = representatives[slot] || moves_singly_[slot] ||
                             (required.slots[slot] && required.counted[slot]);
      if (selection.dropped[slot] || !is_needed) continue;
      const bool must_fit = shares_batch && count_exceeded_batches(count) == 0;
      // One more than are named, since a procedure can move those and forget the rest.
      const auto named = static_cast<std::uint32_t>(find_or_default(references_.keys, slot).size());
      const auto few =
          std::max<std::uint32_t>(must_fit ? kBatchOfFewestKeys : kFewestKeys, named + 1);
      selection.keys[slot] = required.counted[slot] ? count : std::min(count, few);
    }
    return selection;
  }

  // Whether a search can hold `selection`, given that it has to hold `least`.
  bool fits(const Selection& selection, const Selection& least) const {
    // A trace embeds the result, so the loader must accept its steps.
    std::size_t limit = kMaxSearchedSlots;
    for (const OperatorSpec& op : whole_.operators) {
      if (!op.steps.empty()) limit = std::min(limit, kMaxSteps / op.steps.size());
    }
    const auto count_slots = [&](const Selection& each) {
      return (each.dropped.none() ? droppable_ : moves_singly_ & ~each.dropped).count();
    };
    return count_slots(selection) <= std::max(limit, count_slots(least)) &&
           sum_keys(selection.keys) <= sum_keys(least.keys) + kMaxExtraKeys;
  }

 private:
  // Splits each class into the slots that are among `slots`, and the others.
  void distinguish(const std::vector<Slot>& slots) {
    std::map<std::size_t, std::size_t> renamed;
    for (const Slot slot : slots) {
      const auto [entry, is_new] = renamed.try_emplace(class_of_[slot], class_count_);
      class_of_[slot] = entry->second;
      if (is_new) ++class_count_;
    }
  }

  // `slots` move in this order.
  void add_ends(const std::vector<Slot>& slots) {
    if (!slots.empty()) ends_.set(slots.front()).set(slots.back());
    const auto has_keys = [&](Slot slot) { return keys_.contains(slot); };
    if (const Slot* const last = find_last_if(slots, has_keys)) ends_.set(*last);
  }

  void add_plan(const std::vector<oper::SlotMove>& moves) {
    const auto name_destination = [&](auto move) { return whole_.nodes[move.to].name.value; };
    std::vector<std::string> destinations;
    for (const oper::SlotMove move : moves) append_if_absent(destinations, name_destination(move));
    const bool is_only_plan = has_predictable_moves(whole_);
    // Moves to interchangeable masters are alike, as those masters are in the reduction of nodes.
    const auto representatives = assign_representatives(whole_, destinations);
    std::map<std::pair<std::uint8_t, std::string>, std::vector<Slot>> alike;
    for (const oper::SlotMove move : moves) {
      const std::string to = name_destination(move);
      std::vector<Slot>& slots = alike[{move.from, is_only_plan ? representatives.at(to) : to}];
      slots.push_back(move.slot);
      moves_singly_.set(move.slot);
    }
    for (const auto& [nodes, slots] : alike) distinguish(slots);
    add_ends(map_to_vector(moves, &oper::SlotMove::slot));
  }

  // A tool takes a dropped slot to be where the next higher slot of its master is. If it plans
  // after another operator has moved slots, these two must therefore have the same moves.
  void add_ends_of_classes() {
    for (const NodeSpec& node : whole_.nodes) {
      const std::vector<Slot> slots = list_owned_slots(node);
      for (std::size_t i = 1; i < slots.size(); ++i) {
        if (class_of_[slots[i - 1]] != class_of_[slots[i]]) ends_.set(slots[i - 1]);
      }
    }
  }

  // Returns how many of the operators' batch sizes are too small to move `keys` keys at once.
  std::size_t count_exceeded_batches(std::uint32_t keys) const {
    return static_cast<std::size_t>(std::distance(batches_.begin(), batches_.lower_bound(keys)));
  }

  // Keeps the first of the slots that agree in their class, in having keys, and in their amount.
  SlotMask find_representatives(const SlotMask& counted) const {
    SlotMask representatives = ends_;
    std::set<std::tuple<std::size_t, bool, std::size_t>> known;
    for (Slot slot = 0; slot < protocol::kSlots; ++slot) {
      const std::uint32_t keys = find_or_default(keys_, slot);
      const std::size_t amount = counted[slot] ? keys : count_exceeded_batches(keys);
      if (known.insert({class_of_[slot], keys > 0, amount}).second) representatives.set(slot);
    }
    return representatives;
  }

  const Scenario& whole_;
  const References& references_;
  const KeyCounts keys_;
  SlotMask moves_singly_;  // by a range of steps or by a tool
  const SlotMask droppable_;
  SlotMask ends_;  // of ranges, of plans, and of the slots of a master
  std::set<std::uint32_t> batches_;
  std::vector<std::size_t> class_of_ = std::vector<std::size_t>(protocol::kSlots);  // without keys
  std::size_t class_count_ = 1;
};

// Returns what the conditions on the reply to `step` need.
Requirement find_requirement(const OperatorSpec& op, const oper::PlanStep& step,
                             const SlotMask& slots_with_keys) {
  const CountedState counted = find_counted_state(op.steps, step);
  const std::string subject = "a condition on step " + step.label.value;
  if (counted == CountedState::none) return {};
  if (counted == CountedState::slots) return {subject + " reads all slots", ~SlotMask()};
  if (step.send->slots.empty()) return {subject + " counts all keys", slots_with_keys, ~SlotMask()};
  return {subject + " counts the keys of a slot",
          {},
          make_mask(op.repeats_steps() ? op.slots : step.send->slots)};
}

std::vector<Requirement> list_requirements(const Scenario& whole, const References& references,
                                           const properties::GoalOperands& goal,
                                           const SlotMask& slots_with_keys) {
  std::vector<Requirement> list;
  for (const SlotRange span : references.spans) {
    list.push_back(
        {fmt::format("a view, command or goal names all of the slots {}-{}", span.first, span.last),
         make_mask({span})});
  }
  if (goal.counts_slots) list.push_back({"the goal counts all slots", ~SlotMask()});
  for (const OperatorSpec& op : whole.operators) {
    for (const oper::PlanStep& step : op.steps) {
      Requirement required = find_requirement(op, step, slots_with_keys);
      if (!required.reason.empty()) list.push_back(std::move(required));
    }
  }
  return list;
}

// Opens the window of a fault in each repetition of `steps_per_slot` steps.
WindowSpec repeat_for_each_slot(const Scenario& expanded, const WindowSpec& stated,
                                std::size_t steps_per_slot) {
  const oper::Plan& steps = expanded.get_operator(stated.operator_name).steps;
  const auto total = static_cast<std::uint32_t>(steps.size());
  const auto per_slot = static_cast<std::uint32_t>(steps_per_slot);
  const sim::Window first = make_window(expanded, stated, sim::kNoActor);
  std::vector<WindowSpec> all;
  for (const sim::Window& window : repeat_window(first, per_slot, total / per_slot)) {
    WindowSpec& copy = all.emplace_back(WindowSpec{stated.operator_name, {}, {}});
    if (window.first > 0) copy.after = steps[window.first - 1].label;
    if (window.last < total) copy.before = steps[window.last].label;
  }
  all.front().others.assign(all.begin() + 1, all.end());
  return all.front();
}

// If the keys of a slot take several MIGRATE commands, those that remain do so too.
Scenario reduce_batches(Scenario reduced, const KeyCounts& all) {
  const KeyCounts kept = count_keys(reduced);
  visit_batches(reduced, [&](std::uint16_t& batch, const std::vector<Slot>& slots) {
    const std::uint16_t stated = batch;
    for (const Slot slot : slots) {
      if (find_or_default(all, slot) <= stated) continue;
      SIM_ASSERT(find_or_default(kept, slot) > 1);
      batch = static_cast<std::uint16_t>(std::min<std::uint32_t>(batch, kept.at(slot) - 1));
    }
  });
  return reduced;
}

std::vector<KeysInSlot> select_listed_keys(std::vector<KeysInSlot> listed,
                                           const References& references,
                                           const Selection& selection) {
  for (KeysInSlot& keys : listed) {
    const std::size_t count = find_or_default(selection.keys, keys.slot.value);
    if (keys.names.size() <= count) continue;
    const std::set<std::string> named = find_or_default(references.keys, keys.slot.value);
    std::ranges::stable_partition(keys.names,
                                  [&](const auto& key) { return named.contains(key.value); });
    keys.names.resize(count);
  }
  std::erase_if(listed, [](const KeysInSlot& keys) { return keys.names.empty(); });
  return listed;
}

Scenario apply_selection(const Scenario& whole, const References& references,
                         const Selection& selection) {
  const SlotRanges dropped = protocol::join_slots(list_members(selection.dropped));
  Scenario reduced = whole;
  for (NodeSpec& node : reduced.nodes) {
    for (const auto& [range, at] : std::exchange(node.slots, {})) {
      for (const SlotRange part : protocol::subtract_ranges({range}, dropped))
        node.slots.push_back({part, at});
      if (has_selecting_tool(whole))
        append_range(node.omitted_slots, protocol::intersect_ranges({range}, dropped));
    }
    if (!node.replica_of) node.keys = select_listed_keys(node.keys, references, selection);
    node.key_ranges.clear();
    for (const Slot slot : list_owned_slots(node)) {
      if (const auto* count = find_or_null(selection.keys, slot))
        node.key_ranges.push_back({{{slot, slot}}, *count});
    }
  }
  for (OperatorSpec& op : reduced.operators) {
    std::erase_if(op.steps, [&](const oper::PlanStep& step) {
      const Slot* const slot = find_or_null(references.written_steps, step.label.value);
      return slot && selection.dropped[*slot];
    });
  }
  const std::vector<Slot> kept = list_members(~selection.dropped);
  reduced = expand_ranges(std::move(reduced), std::set(kept.begin(), kept.end()));
  for (FaultSpec& fault : reduced.faults) {
    if (!fault.window) continue;
    const OperatorSpec& op = whole.get_operator(fault.window->operator_name);
    if (op.repeats_steps())
      fault.window = repeat_for_each_slot(reduced, *fault.window, op.steps.size());
  }
  return reduce_batches(std::move(reduced), count_keys(whole));
}

// Returns the scenario with the keys of its timed runs, of which it lists those that are named.
Scenario state_keys(const Scenario& given, const References& references) {
  Scenario whole = add_timed_keys(given);
  const bool has_timed_keys = whole.timing.keys.has_value();
  whole.timing.keys.reset();
  if (has_timed_keys) {  // These move in the batches of the timed runs.
    visit_batches(whole, [&](std::uint16_t& batch, const auto&) {
      batch = std::min(batch, whole.timing.batch.value_or(oper::kDefaultBatch));
    });
  }
  for (const auto& [slot, named] : references.keys) {
    const auto is_named = [&named = named](const std::string& key) { return named.contains(key); };
    add_named_keys(whole, filter_to_vector(list_generated_keys(whole, slot), is_named));
  }
  return whole;
}

// Each range of a master is a class of the model, and each state of a search has all classes.
bool has_scattered_slots(const Scenario& scenario) {
  return count_owned_ranges(scenario) > 4 * kMaxSearchedSlots;
}

// Whether a tool can plan other moves than in the initial cluster.
bool can_change_plan(const Scenario& scenario) {
  if (!has_selecting_tool(scenario)) return false;
  if (scenario.operators.size() > 1 || !scenario.views.empty()) return true;
  const bool can_lose_master =
      !scenario.faults.empty() || scenario.servers.max_false_suspicions > 0;
  return can_lose_master && scenario.operators.front().tool->sources.size() != 1;
}

}  // namespace

std::optional<SlotReduction> reduce_slots(const Scenario& given,
                                          const SlotReductionOptions& options) {
  // A tool that selects slots can pick any of them, so the model needs a class for each.
  const bool reduces_cluster = (has_selecting_tool(given) || has_scattered_slots(given)) &&
                               count_omitted_slots(given) == 0 &&
                               find_owned_slots(given).count() > options.max_selectable_slots;
  const bool has_steps_to_drop = has_ranges(given) || !options.repeated.classes.empty();
  if (!has_steps_to_drop && !given.timing.keys && !reduces_cluster) return std::nullopt;
  const References references = find_references(given, options);
  const Scenario whole = state_keys(given, references);
  const SlotSelector selector(whole, references, reduces_cluster);
  const SlotMask slots_with_keys = selector.find_slots_with_keys();
  const Selection least = selector.select({});
  Requirement required;
  for (const auto& each : list_requirements(whole, references, options.goal, slots_with_keys)) {
    required.slots |= each.slots;
    required.counted |= each.counted;
    if (selector.fits(selector.select(required), least)) continue;
    return SlotReduction{apply_selection(whole, references, least),
                         each.reason + ", and the search cannot hold so many"};
  }
  const Requirement all{.slots = required.slots | selector.moves_singly() | slots_with_keys,
                        .counted = ~SlotMask()};
  if (options.keeps_all && selector.fits(selector.select(all), least)) required = all;
  return SlotReduction{apply_selection(whole, references, selector.select(required))};
}

std::string describe_kept_slots(const Scenario& whole, const Scenario& searched) {
  std::vector<std::string> parts;
  const auto add = [&](std::uint64_t kept, std::uint64_t total, const char* noun) {
    if (kept < total) parts.push_back(format_number(kept) + " of " + format_count(total, noun));
  };
  add(make_mask(list_moved_slots(searched)).count(), make_mask(list_moved_slots(whole)).count(),
      "moving slot");
  const std::size_t omitted = count_omitted_slots(whole);
  if (parts.empty() && (omitted > 0 || can_change_plan(whole) || has_scattered_slots(whole)))
    add(find_owned_slots(searched).count(), find_owned_slots(whole).count() + omitted, "slot");
  add(count_all_keys(searched), count_all_keys(whole), "key");
  return join(parts, " and ");
}

}  // namespace slotlab::scenario
