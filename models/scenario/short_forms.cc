#include "models/scenario/short_forms.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/protocol/server_text.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/involvement.h"
#include "models/scenario/key_writes.h"
#include "models/scenario/load_parts.h"
#include "models/scenario/ranges.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using protocol::Slot;
using protocol::SlotRange;

constexpr std::size_t kMaxSizedReplicas = 3;

bool is_sized_cluster(const Tree& cluster) {
  const auto entry = find_index(cluster.keys, "masters", &Key::text);
  return entry && cluster.items[*entry].kind != Tree::Kind::map;
}

bool has_default_keys(const MapReader& top) {
  const auto states_keys = [](const Tree& map) { return contains(map.keys, "keys", &Key::text); };
  const auto timing = top.find("timed-runs");
  if (timing && states_keys(timing->tree())) return false;
  const Tree& cluster = top.require("cluster").tree();
  if (is_sized_cluster(cluster)) return !states_keys(cluster);
  return !top.find("check") && std::ranges::none_of(cluster.items, states_keys);
}

std::uint32_t count_default_keys(const MapReader& top) {
  std::uint32_t count = kFewestKeys;
  top.with_defaults("cluster").read_number("keys", 1, kMaxKeys, count);
  return count;
}

// Returns the slots that the value of `key` refers to in a step, if any.
std::optional<SlotRange> find_slot_argument(const std::string& key, const Tree& value) {
  if (value.kind != Tree::Kind::scalar) return std::nullopt;
  if (key == "migrate-keys") return protocol::parse_slot_range(value.text);
  const auto words = split_whitespace(value.text);
  const bool is_setslot = key == "send" && words.size() > 2 &&
                          equals_ignore_case(words[0], "CLUSTER") &&
                          equals_ignore_case(words[1], "SETSLOT");
  return is_setslot ? protocol::parse_slot_range(words[2]) : std::nullopt;
}

// SOURCE: Redis 7.0.15, clusterManagerCommandCreate in src/redis-cli.c.
SlotRange compute_share(std::size_t master, std::size_t masters) {
  const auto boundary = [&](std::size_t i) {
    return (2 * i * protocol::kSlots + masters) / (2 * masters);
  };
  return {static_cast<Slot>(boundary(master)), static_cast<Slot>(boundary(master + 1) - 1)};
}

// Returns the part of the cluster's 'keys' that is in `share`.
Tree select_own_keys(const MapReader& cluster, SlotRange share) {
  Tree own = {.kind = Tree::Kind::map, .at = cluster.at()};
  const MapReader keys = cluster.open_map_or_empty("keys");
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const Value names = keys.item(i);
    const std::string& text = keys.key(i).text;
    if (!names.is_list()) names.number(0, kMaxKeys);
    for (const Value& name : names.is_list() ? names.list("a key") : std::vector<Value>())
      name.text("a key");
    for (const SlotRange part : protocol::intersect_ranges({read_range(names, text)}, {share})) {
      const bool is_range = contains(text, '-');
      own.add(is_range ? fmt::format("{}-{}", part.first, part.last) : text, names.tree());
    }
  }
  return own;
}

// Returns the shards whose data the steps can destroy without a fault: by a command such as
// FLUSHALL, or by the promotion of a new replica, which starts empty.
std::set<std::string> list_endangered_shards(const Scenario& scenario) {
  std::set<std::string> shards, followed;
  bool promotes = contains(scenario.faults, sim::FaultKind::failover, &FaultSpec::kind);
  for (const OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps) {
      if (!step.send) continue;
      const protocol::Args words = map_to_vector(step.send->args, &oper::CommandArg::text);
      const std::string action = find_command_action(*step.send);
      if (deletes_keys(words) && classify_write(words).kind == PlannedWrite::any_key)
        shards.insert(find_initial_shard(scenario, step.to.value));
      if (action == "REPLICATE") followed.insert(find_initial_shard(scenario, words.back()));
      promotes |= action == "FAILOVER";
    }
  }
  if (promotes) shards.merge(followed);
  return shards;
}

// Adds keys to the first slot that `master` keeps, unless the file says how many one of these has.
void fill_kept_slot(NodeSpec& master, KeysInRange keys, Scenario& scenario) {
  protocol::SlotRanges kept = protocol::subtract_ranges(
      map_to_vector(master.slots, &Sourced<SlotRange>::value), list_moved_slots(scenario));
  const auto is_kept = [&](const KeysInSlot& each) { return contains_slot(kept, each.slot.value); };
  const auto has_kept = [&](const KeysInRange& each) {
    return !protocol::intersect_ranges({each.slots.value}, kept).empty();
  };
  if (std::ranges::any_of(master.keys, is_kept) || std::ranges::any_of(master.key_ranges, has_kept))
    return;
  for (const auto& [name, slot] : anchor_slots(scenario)) {
    if (!kept.empty() || name != master.name.value) continue;
    master.anchor = false;  // Only a slot with a number can have keys.
    master.slots.push_back({kept.emplace_back(SlotRange{slot, slot}), keys.slots.at});
  }
  if (kept.empty()) return;
  keys.slots.value = {kept.front().first, kept.front().first};
  add_keys(scenario, keys);
}

void fill_endangered_shards(std::uint32_t count, const Position& at, Scenario& scenario) {
  const std::set<std::string> endangered = list_endangered_shards(scenario);
  for (NodeSpec& node : scenario.nodes) {
    if (node.joined && endangered.contains(node.name.value))
      fill_kept_slot(node, {{{}, at}, count}, scenario);
  }
}

void fill_moved_slots(std::uint32_t count, const Position& at, Scenario& scenario) {
  const std::vector<SlotRange> moved = list_moved_slots(scenario);
  for (const SlotRange range : moved) {
    const auto is_larger = [&](SlotRange other) { return other != range && other.contains(range); };
    if (std::ranges::none_of(moved, is_larger)) add_keys(scenario, {{range, at}, count});
  }
}

}  // namespace

// SOURCE: the documentation of CLUSTER SETSLOT, "Redis Cluster live resharding explained".
oper::Plan make_documented_steps(const Scenario& scenario, Slot slot, const std::string& from,
                                 const std::string& to, Position at) {
  oper::Plan plan;
  const auto add = [&](oper::PlanStep step, const char* number, const std::string& detail = {}) {
    step.label = {number, at};
    if (!detail.empty()) qualify_label(step, detail);
    plan.push_back(std::move(step));
  };
  add(oper::make_setslot_step(to, slot, "IMPORTING", from), "1");
  add(oper::make_setslot_step(from, slot, "MIGRATING", to), "2");
  add(oper::make_migrate_step(slot, from, to), "3");
  add(oper::make_setslot_step(to, slot, "NODE", to), "4");
  add(oper::make_setslot_step(from, slot, "NODE", to), "5");
  const auto future_replicas = map_joining_replicas(scenario);
  bool is_first = true;
  for (const std::string& name : scenario.master_names()) {
    if (name == from || name == to || future_replicas.contains(name)) continue;
    add(oper::make_setslot_step(name, slot, "NODE", to), "6", is_first ? "" : name);
    is_first = false;
  }
  return plan;
}

std::string name_master(std::size_t number) {
  return (number < 26 ? "" : name_master(number / 26 - 1)) + static_cast<char>('A' + number % 26);
}

Scenario make_sized_cluster(std::size_t masters, std::size_t replicas) {
  Scenario scenario;
  scenario.dialects = {{protocol::kDefaultDialect}};
  for (std::size_t master = 0; master < masters; ++master) {
    NodeSpec& node = scenario.nodes.emplace_back();
    node.name.value = name_master(master);
    node.slots = {{compute_share(master, masters)}};
  }
  for (std::size_t i = 1; i <= replicas; ++i) {
    for (std::size_t master = 0; master < masters; ++master) {
      NodeSpec& node = scenario.nodes.emplace_back();
      node.name.value = name_master(master) + std::to_string(i);
      node.replica_of = {{name_master(master)}};
    }
  }
  return scenario;
}

OperatorSpec make_migration(const Scenario& scenario, const std::string& name,
                            const protocol::SlotRanges& slots, const std::string& to) {
  OperatorSpec op;
  op.name.value = name;
  const Slot first = slots.front().first;
  op.steps = make_documented_steps(scenario, first, scenario.find_owner(first)->name.value, to);
  if (count_slots(slots) > 1) op.slots = slots;
  return op;
}

void add_defaults(Scenario& scenario) {
  for (OperatorSpec& op : scenario.operators) {
    op.fair = true;
    if (op.tool) op.tool->batch = kBatchOfFewestKeys;
    for (oper::PlanStep& step : op.steps) {
      if (step.move) step.move->batch = kBatchOfFewestKeys;
    }
  }
  fill_moved_slots(kFewestKeys, {}, scenario);
  fill_endangered_shards(kFewestKeys, {}, scenario);
  fill_masters_at_risk(kFewestKeys, {}, scenario);
  scenario.checks = make_default_checks(scenario);
}

std::optional<Tree> expand_sized_cluster(const Value& cluster) {
  if (!is_sized_cluster(cluster.tree())) return std::nullopt;
  const MapReader map = cluster.map({"masters", "replicas", "keys"});
  const auto masters = static_cast<std::size_t>(map.require("masters").number(1, kMaxSizedMasters));
  std::size_t replicas = 0;
  map.with_defaults("cluster").read_number("replicas", 0, kMaxSizedReplicas, replicas);
  const Position at = cluster.at();
  Tree nodes = {.kind = Tree::Kind::map, .at = at};
  const Scenario sized = make_sized_cluster(masters, replicas);
  for (const NodeSpec& spec : sized.nodes) {
    Tree node = {.kind = Tree::Kind::map, .at = at};
    if (spec.replica_of) {
      node.add("replica-of", make_scalar(spec.replica_of->value, at));
    } else {
      const SlotRange share = spec.slots.front().value;
      const Tree range = make_scalar(protocol::format_slot_range(share), at);
      node.add("slots", {.kind = Tree::Kind::list, .at = at, .items = {range}});
      node.add("keys", select_own_keys(map, share));
    }
    nodes.add(spec.name.value, std::move(node));
  }
  return nodes;
}

bool resize_cluster(Tree& cluster, std::optional<std::uint32_t> masters,
                    std::optional<std::uint32_t> replicas) {
  if (!is_sized_cluster(cluster)) return false;
  for (const auto& [key, count] :
       {std::pair("masters", masters), std::pair("replicas", replicas)}) {
    if (!count) continue;
    Tree value = make_scalar(std::to_string(*count), cluster.at);
    if (const auto entry = find_index(cluster.keys, std::string(key), &Key::text)) {
      cluster.items[*entry] = std::move(value);
    } else {
      cluster.add(key, std::move(value));
    }
  }
  return true;
}

void add_default_keys(const MapReader& top, Scenario& scenario) {
  if (has_default_keys(top))
    fill_moved_slots(count_default_keys(top), top.require("cluster").at(), scenario);
}

void add_keys_at_risk(const MapReader& top, Scenario& scenario) {
  if (top.find("check") && !has_default_keys(top)) return;
  const Position at = top.require("cluster").at();
  if (!list_endangered_shards(scenario).empty())  // A trace records only the defaults in use.
    fill_endangered_shards(count_default_keys(top), at, scenario);
  if (has_default_keys(top)) fill_masters_at_risk(count_default_keys(top), at, scenario);
}

void fill_masters_at_risk(std::uint32_t count, const Position& at, Scenario& scenario) {
  for (const std::string& master : list_masters_at_risk(scenario)) {
    const Slot slot = scenario.node(master)->slots.front().value.first;
    add_keys(scenario, {{{slot, slot}, at}, count});
  }
}

std::uint16_t select_default_batch(const MapReader& top) {
  return has_default_keys(top) ? kBatchOfFewestKeys : oper::kDefaultBatch;
}

std::optional<RangedStep> find_step_range(const Tree& step) {
  for (std::size_t i = 0; i < step.keys.size(); ++i) {
    const auto range = find_slot_argument(step.keys[i].text, step.items[i]);
    if (!range || range->size() == 1) continue;
    RangedStep ranged{*range, step.items[i].text, step};
    Tree& value = ranged.first.items[i];
    replace_all(value.text, protocol::format_slot_range(*range), std::to_string(range->first));
    value.is_quoted = false;
    return ranged;
  }
  return std::nullopt;
}

std::pair<oper::Plan, protocol::SlotRanges> read_migration(const MapReader& map,
                                                           const Scenario& scenario) {
  const Value slots = map.require("migrate");
  const protocol::SlotRanges ranges = read_slot_list(slots);
  const Slot first = ranges.front().first;
  const std::vector<std::string> masters = scenario.master_names();
  const std::string to = read_reference(map.require("to"), masters, "master").value;
  const auto from = map.find("from");
  const std::string source = from ? read_reference(*from, masters, "master").value : "";
  const NodeSpec* const first_owner = scenario.find_owner(first);
  const bool may_have_moved = from && source != to && map.find("wait-for");
  for (const Slot slot : list_slots(ranges)) {
    const NodeSpec* const owner = scenario.find_owner(slot);
    if (owner == nullptr) slots.fail(fmt::format("slot {} has no owner in 'cluster'", slot));
    if (may_have_moved && owner == first_owner) continue;
    const std::string& name = owner->name.value;
    if (name == to) slots.fail(fmt::format("slot {} already belongs to {}", slot, to));
    if (from && (name != source || owner != first_owner))
      slots.fail(fmt::format("slot {} belongs to {}, not to {}", slot, name,
                             may_have_moved ? first_owner->name.value : source));
  }
  return {make_documented_steps(scenario, first, from ? source : first_owner->name.value, to,
                                slots.at()),
          count_slots(ranges) > 1 ? ranges : protocol::SlotRanges()};
}

std::uint16_t read_slot_count(const Value& value, const Scenario& scenario,
                              const std::vector<Sourced<std::string>>& sources) {
  const std::string text = value.text("a number of slots, or a range such as 0-99");
  if (text.find('-', 1) == std::string::npos) {
    return static_cast<std::uint16_t>(value.number(1, protocol::kSlots));
  }
  const SlotRange range = read_range(value, text);
  const auto count = static_cast<std::uint16_t>(range.last - range.first + 1);
  const std::vector<Slot> owned = list_owned_slots(*scenario.node(sources.front().value));
  if (sources.size() > 1 || owned.size() < count || owned.front() != range.first ||
      owned[count - 1u] != range.last) {
    value.fail("reshard moves the lowest slots of its source; use 'migrate' for another range");
  }
  return count;
}

}  // namespace slotlab::scenario
