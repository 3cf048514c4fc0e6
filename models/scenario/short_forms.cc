#include "models/scenario/short_forms.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <bitset>
#include <functional>

#include "models/scenario/build.h"
#include "models/scenario/command_parser.h"
#include "models/scenario/load_parts.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using protocol::Slot;
using protocol::SlotRange;
using SlotMask = std::bitset<protocol::kSlots>;

constexpr std::size_t kMaxSizedMasters = 25, kMaxSizedReplicas = 3;
// A tool that selects slots can pick any of them, so the model needs a class for each.
constexpr std::size_t kMaxSelectableSlots = 64;

// A real slot has more keys than one MIGRATE moves, so a procedure can stop with keys on both
// nodes. The default keys are the fewest with which the destination can then have the majority.
constexpr std::uint16_t kDefaultKeysPerSlot = 3, kBatchOfDefaultKeys = 2;

bool is_sized_cluster(const Tree& cluster) {
  const auto entry = find_index(cluster.keys, "masters", &Key::text);
  return entry && cluster.items[*entry].kind != Tree::Kind::map;
}

Tree make_scalar(std::string text, Position at) {
  return {.kind = Tree::Kind::scalar, .at = at, .text = std::move(text)};
}

void add_entry(Tree& map, std::string key, Tree value) {
  map.keys.push_back({std::move(key), value.at});
  map.items.push_back(std::move(value));
}

// Returns the slots that the value of `key` refers to in an operator or a step, if any.
std::optional<SlotRange> find_slot_argument(const std::string& key, const Tree& value) {
  if (value.kind != Tree::Kind::scalar) return std::nullopt;
  if (key == "migrate" || key == "migrate-keys" || key == "slot") {
    return protocol::parse_slot_range(value.text);
  }
  const auto words = split_whitespace(value.text);
  const bool is_setslot = key == "send" && words.size() > 2 &&
                          equals_ignore_case(words[0], "CLUSTER") &&
                          equals_ignore_case(words[1], "SETSLOT");
  return is_setslot ? protocol::parse_slot_range(words[2]) : std::nullopt;
}

// Calls `visit` for each entry of each map in 'operator' and 'operators', in file order.
void visit_operator_entries(const MapReader& top,
                            const std::function<void(const std::string&, const Tree&)>& visit) {
  const std::function<void(const Tree&)> descend = [&](const Tree& tree) {
    for (std::size_t i = 0; i < tree.items.size(); ++i) {
      if (tree.kind == Tree::Kind::map) visit(tree.keys[i].text, tree.items[i]);
      descend(tree.items[i]);
    }
  };
  for (const char* key : {"operator", "operators"}) {
    if (const auto value = top.find(key)) descend(value->tree());
  }
}

std::vector<SlotRange> list_slot_arguments(const MapReader& top) {
  std::vector<SlotRange> ranges;
  visit_operator_entries(top, [&](const std::string& key, const Tree& value) {
    if (const auto range = find_slot_argument(key, value)) append_if_absent(ranges, *range);
  });
  return ranges;
}

bool has_several_slots(SlotRange range) { return range.first != range.last; }

// Returns the first slot of each run of slots that the same ranges contain.
NamedSlots find_class_starts(const std::vector<SlotRange>& ranges) {
  NamedSlots starts;
  for (const SlotRange& range : ranges) {
    starts.insert(range.first);
    const auto continues = [&](SlotRange other) {
      return other.first <= range.last && range.last < other.last;
    };
    if (std::ranges::any_of(ranges, continues)) starts.insert(static_cast<Slot>(range.last + 1));
  }
  return starts;
}

// SOURCE: Redis 7.0.15, clusterManagerCommandCreate in src/redis-cli.c.
SlotRange compute_share(std::size_t master, std::size_t masters) {
  const auto boundary = [&](std::size_t i) {
    return (2 * i * protocol::kSlots + masters) / (2 * masters);
  };
  return {static_cast<Slot>(boundary(master)), static_cast<Slot>(boundary(master + 1) - 1)};
}

// Without 'keys', there are keys in each run of slots that the operators treat alike.
Tree read_sized_keys(const MapReader& top, const MapReader& cluster, std::size_t masters) {
  if (const auto keys = cluster.find("keys")) {
    const MapReader map = keys->open_map();
    for (std::size_t i = 0; i < map.size(); ++i) {
      const Value names = map.item(i);
      parse_slot(names, map.key(i).text);
      if (!names.is_list()) names.number(0, 1000);
      for (const Value& name : names.is_list() ? names.list("a key") : std::vector<Value>()) {
        name.text("a key");
      }
    }
    return keys->tree();
  }
  Tree keys = {.kind = Tree::Kind::map, .at = cluster.at()};
  NamedSlots slots = find_class_starts(list_slot_arguments(top));
  visit_operator_entries(top, [&](const std::string& key, const Tree& value) {
    const auto words = split_whitespace(value.text);
    const bool is_atomic =
        key == "send" && words.size() > 3 &&
        (equals_ignore_case(words[2], "IMPORT") || equals_ignore_case(words[2], "SLOTSRANGE"));
    if (const auto slot = is_atomic ? protocol::parse_slot(words[3]) : std::nullopt)
      slots.insert(*slot);
    // The reshard tool moves the lowest slots of its sources.
    for (std::size_t i = 0; key == "slots" && i < masters; ++i) {
      slots.insert(compute_share(i, masters).first);
    }
  });
  for (const Slot slot : slots) {
    add_entry(keys, std::to_string(slot),
              make_scalar(std::to_string(kDefaultKeysPerSlot), cluster.at()));
  }
  return keys;
}

std::vector<Slot> select_representatives(SlotRange range, const NamedSlots& named) {
  return {named.lower_bound(range.first), named.upper_bound(range.last)};
}

// SOURCE: the documentation of CLUSTER SETSLOT, "Redis Cluster live resharding explained".
void add_documented_steps(const Scenario& scenario, Slot slot, const std::string& from,
                          const std::string& to, Position at, oper::Plan& plan) {
  const std::string suffix = plan.empty() ? "" : fmt::format("slot {}", slot);
  const auto add = [&](oper::Step step, const char* number, std::string detail = {}) {
    if (!suffix.empty()) detail += (detail.empty() ? "" : ", ") + suffix;
    step.label = {detail.empty() ? std::string(number) : fmt::format("{} ({})", number, detail),
                  at};
    if (!detail.empty()) step.repeats = number;
    plan.push_back(std::move(step));
  };
  add(oper::make_setslot_step(to, slot, "IMPORTING", from), "1");
  add(oper::make_setslot_step(from, slot, "MIGRATING", to), "2");
  add(oper::make_migrate_step(slot, from, to), "3");
  add(oper::make_setslot_step(to, slot, "NODE", to), "4");
  add(oper::make_setslot_step(from, slot, "NODE", to), "5");
  bool is_first = true;
  for (const std::string& name : scenario.master_names()) {
    if (name == from || name == to) continue;
    add(oper::make_setslot_step(name, slot, "NODE", to), "6", is_first ? "" : name);
    is_first = false;
  }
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

// Returns the slots that keys, views, steps and clients refer to.
SlotMask find_used_slots(Scenario scenario) {
  for (NodeSpec& node : scenario.nodes) node.slots.clear();
  SlotMask used;
  for (const SlotRange& range : named_slots(scenario)) {
    for (std::size_t slot = range.first; slot <= range.last; ++slot) used.set(slot);
  }
  return used;
}

// Each source gives its lowest slots. Keeps the first and the last of them, and those in use.
void reduce_reshard(const Scenario& scenario, const SlotMask& used, ToolSpec& tool,
                    SlotMask& kept) {
  std::size_t total = 0, count = 0;
  for (const auto& source : tool.sources) {
    total += list_owned_slots(*scenario.node(source.value)).size();
  }
  for (const auto& source : tool.sources) {
    const std::vector<Slot> slots = list_owned_slots(*scenario.node(source.value));
    if (slots.empty()) continue;
    const std::size_t share =
        std::min(slots.size(), (tool.count * slots.size() + total - 1) / total);
    for (std::size_t i = 0; i < share; ++i) {
      if (i != 0 && i + 1 != share && !used[slots[i]]) continue;
      kept.set(slots[i]);
      ++count;
    }
  }
  tool.count = static_cast<std::uint16_t>(std::clamp<std::size_t>(count, 1, tool.count));
}

// Shrinks a cluster that is too large for a tool that selects slots. Returns a note, or "".
std::string reduce_for_tools(Scenario& scenario) {
  std::size_t total = 0;
  for (const NodeSpec& node : scenario.nodes) total += list_owned_slots(node).size();
  if (total <= kMaxSelectableSlots) return {};
  if (std::ranges::none_of(scenario.operators, &OperatorSpec::selects_slots)) return {};
  const SlotMask used = find_used_slots(scenario);
  SlotMask kept = used;
  std::vector<std::string> notes;
  for (OperatorSpec& op : scenario.operators) {
    if (!op.selects_slots()) continue;
    const std::uint16_t count = op.tool->count;
    if (count == 0) {  // Its plan depends on the exact shares.
      throw InputError(scenario.file, op.name.at,
                       fmt::format("rebalance would select from {} slots; expected at most {}",
                                   total, kMaxSelectableSlots));
    }
    reduce_reshard(scenario, used, *op.tool, kept);
    if (count != op.tool->count) {
      notes.push_back(fmt::format("{} slots represent the {} that move", op.tool->count, count));
    }
  }
  for (const NodeSpec& node : scenario.nodes) {
    const std::vector<Slot> slots = list_owned_slots(node);
    if (!slots.empty()) kept.set(slots.back());
  }
  keep_slots(kept, scenario);
  if (notes.empty()) notes.push_back(fmt::format("{} slots represent all {}", kept.count(), total));
  return fmt::format("{}", fmt::join(notes, "; "));
}

}  // namespace

std::optional<Tree> expand_sized_cluster(const MapReader& top, const Value& cluster) {
  if (!is_sized_cluster(cluster.tree())) return std::nullopt;
  const MapReader map = cluster.map({"masters", "replicas", "keys"});
  const auto masters = static_cast<std::size_t>(map.require("masters").number(1, kMaxSizedMasters));
  const auto replicas = map.find("replicas");
  const Tree keys = read_sized_keys(top, map, masters);
  const Position at = cluster.at();
  const auto name = [](std::size_t master) {
    return std::string(1, static_cast<char>('A' + master));
  };
  Tree nodes = {.kind = Tree::Kind::map, .at = at};
  for (std::size_t master = 0; master < masters; ++master) {
    const SlotRange share = compute_share(master, masters);
    Tree slots = {.kind = Tree::Kind::list, .at = at};
    slots.items.push_back(make_scalar(fmt::format("{}-{}", share.first, share.last), at));
    Tree own_keys = {.kind = Tree::Kind::map, .at = at};
    for (std::size_t i = 0; i < keys.keys.size(); ++i) {
      const Slot slot = *protocol::parse_slot(keys.keys[i].text);
      if (share.contains(slot)) add_entry(own_keys, keys.keys[i].text, keys.items[i]);
    }
    Tree node = {.kind = Tree::Kind::map, .at = at};
    add_entry(node, "slots", std::move(slots));
    add_entry(node, "keys", std::move(own_keys));
    add_entry(nodes, name(master), std::move(node));
  }
  for (std::size_t i = 1; replicas && i <= replicas->number(0, kMaxSizedReplicas); ++i) {
    for (std::size_t master = 0; master < masters; ++master) {
      Tree node = {.kind = Tree::Kind::map, .at = at};
      add_entry(node, "replica-of", make_scalar(name(master), at));
      add_entry(nodes, name(master) + std::to_string(i), std::move(node));
    }
  }
  return nodes;
}

std::uint16_t select_default_batch(const MapReader& top) {
  const Tree& cluster = top.require("cluster").tree();
  const bool has_default_keys =
      is_sized_cluster(cluster) && !contains(cluster.keys, "keys", &Key::text);
  return has_default_keys ? kBatchOfDefaultKeys : oper::kDefaultBatch;
}

NamedSlots find_named_slots(const MapReader& top, const Scenario& scenario) {
  std::vector<SlotRange> ranges = list_slot_arguments(top);
  if (std::ranges::none_of(ranges, has_several_slots)) return find_class_starts(ranges);
  visit_operator_entries(top, [&](const std::string& key, const Tree& value) {
    if (key != "send" || find_slot_argument(key, value)) return;
    const Value send(value, value.at, scenario.file, "'send'");
    append_range(ranges, parse_command(send, scenario.node_names()).slots);
  });
  NamedSlots named = find_class_starts(ranges);
  Scenario with_clients = scenario;
  with_clients.operators.clear();
  with_clients.clients = read_clients(top, scenario);
  append_range(ranges, named_slots(with_clients));
  for (const SlotRange& range : ranges) named.insert({range.first, range.last});
  return named;
}

std::vector<Tree> expand_step(const Value& step, const NamedSlots& named) {
  const Tree& tree = step.tree();
  std::vector<Tree> steps;
  for (std::size_t i = 0; i < tree.keys.size() && steps.empty(); ++i) {
    const auto range = find_slot_argument(tree.keys[i].text, tree.items[i]);
    if (!range || range->first == range->last) continue;
    for (const Slot slot : select_representatives(*range, named)) {
      Tree& copy = steps.emplace_back(tree);
      replace_all(copy.items[i].text, fmt::format("{}-{}", range->first, range->last),
                  std::to_string(slot));
      copy.items[i].is_quoted = false;
      for (std::size_t j = 0; j < copy.keys.size() && slot != range->last; ++j) {
        if (copy.keys[j].text == "step") copy.items[j].text += fmt::format(" (slot {})", slot);
      }
    }
  }
  return steps;
}

oper::Plan read_migration(const MapReader& map, const Scenario& scenario, const NamedSlots& named) {
  const Value slots = map.require("migrate");
  const SlotRange range = read_range(slots, slots.text("a slot, or a range such as 0-99"));
  const std::vector<std::string> masters = scenario.master_names();
  const std::string to = read_reference(map.require("to"), masters, "master").value;
  const auto from = map.find("from");
  const std::string source = from ? read_reference(*from, masters, "master").value : "";
  for (int slot = range.first; slot <= range.last; ++slot) {
    const NodeSpec* const owner = scenario.find_owner(static_cast<Slot>(slot));
    if (owner == nullptr) slots.fail(fmt::format("slot {} has no owner in 'cluster'", slot));
    const std::string& name = owner->name.value;
    if (name == to) slots.fail(fmt::format("slot {} already belongs to {}", slot, to));
    if (from && name != source) {
      slots.fail(fmt::format("slot {} belongs to {}, not to {}", slot, name, source));
    }
  }
  oper::Plan plan;
  for (const Slot slot : select_representatives(range, named)) {
    add_documented_steps(scenario, slot, scenario.find_owner(slot)->name.value, to, slots.at(),
                         plan);
  }
  return plan;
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

bool has_slot_ranges(const MapReader& top) {
  return std::ranges::any_of(list_slot_arguments(top), has_several_slots);
}

void remove_represented_slots(const MapReader& top, Scenario& scenario) {
  std::vector<std::string> notes;
  const auto ranges = filter_to_vector(list_slot_arguments(top), has_several_slots);
  const NamedSlots named = find_named_slots(top, scenario);
  for (const SlotRange& range : ranges) {
    const SlotMask used = find_used_slots(scenario);
    SlotMask kept;
    std::vector<std::size_t> representatives;
    for (std::size_t slot = 0; slot < kept.size(); ++slot) {
      const bool is_inside = range.first <= slot && slot <= range.last;
      kept[slot] = !is_inside || used[slot];
      if (!is_inside || !used[slot]) continue;
      representatives.push_back(slot);
      if (named.contains(static_cast<Slot>(slot))) continue;
      throw InputError(scenario.file, scenario.operators.front().name.at,
                       fmt::format("the range {}-{} overlaps a range in 'views' or in another kind "
                                   "of command, at slot {}",
                                   range.first, range.last, slot));
    }
    if (kept.all()) continue;
    keep_slots(kept, scenario);
    notes.push_back(fmt::format("slots {} represent {}-{}", fmt::join(representatives, " and "),
                                range.first, range.last));
  }
  if (std::string note = reduce_for_tools(scenario); !note.empty())
    notes.push_back(std::move(note));
  if (!notes.empty()) scenario.title += fmt::format(" ({})", fmt::join(notes, "; "));
}

}  // namespace slotlab::scenario
