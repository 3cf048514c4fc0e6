// CLUSTER ADDSLOTS, DELSLOTS, their RANGE variants, FLUSHSLOTS and the per-slot key queries.
// SOURCE: Redis 7.0.15, clusterCommand and checkSlotAssignmentsOrReply in src/cluster.c.
#include <fmt/format.h>
#include <bitset>

#include "models/node/commands/cluster_commands.h"
#include "models/node/handover_hooks.h"
#include "models/node/migration/reconcile.h"
#include "models/node/ownership/setslot.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replies.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/rules.h"
#include "sim/random/random.h"

namespace slotlab::node {

namespace {

enum class Change : std::uint8_t { bind, unbind };

// The slots in a command's arguments. Uses a bitmap because a command may list every slot.
using RequestedSlots = std::bitset<protocol::kSlots>;

std::optional<Reply> check_slot(const Context& context, Change change, Slot slot,
                                RequestedSlots& requested) {
  const bool bound = find_slot_owner(context, slot) != kNoNode;
  if (change == Change::bind && bound) return err(fmt::format("Slot {} is already busy", slot));
  if (change == Change::unbind && !bound) {
    return err(fmt::format("Slot {} is already unassigned", slot));
  }
  if (requested[slot]) return err(fmt::format("Slot {} specified multiple times", slot));
  requested.set(slot);
  return std::nullopt;
}

// Rejects a command that covers only part of a slot class. SlotClasses splits at every slot that
// the scenario's commands mention, so this affects only commands from outside the scenario.
Reply change_slots(Context& context, Change change, const RequestedSlots& requested) {
  SlotSet slots;
  for (SlotClass slot_class = 0; slot_class < context.slot_classes(); ++slot_class) {
    const SlotRange range = context.settings.slots.range(slot_class);
    for (Slot slot = range.first; slot <= range.last; ++slot) {
      if (requested[slot] == requested[range.first]) continue;
      return err(fmt::format("slots {}-{} are one class in this scenario and change together",
                             range.first, range.last));
    }
    if (requested[range.first]) slots.add(slot_class);
  }
  if (context.uses_handover()) return handover::reject_slot_change(context, slots);
  context.command = change == Change::bind ? "ADDSLOTS" : "DELSLOTS";
  for (const SlotClass slot : to_list(slots)) {
    set_importing(context, slot, kNoNode, Trigger::command);
    cancel_tasks(context, "slots configuration updated",
                 [&](const Job& job) { return job.slots.has(slot); });
    set_owner(context, slot, change == Change::bind ? context.me() : kNoNode, Trigger::command);
  }
  context.todo.update_state = true;
  context.todo.save = true;

  return Reply::ok();
}

template <Change change>
Reply change_slot_list(Context& context, const Args& args) {
  std::vector<Slot> slots;
  RequestedSlots requested;
  const bool interleaved = !context.rule(Rule::slots_parsed_first);
  for (std::size_t i = 2; i < args.size(); ++i) {
    const auto slot = protocol::parse_slot(args[i]);
    if (!slot) return invalid_slot();
    if (interleaved) {
      if (const auto rejection = check_slot(context, change, *slot, requested)) return *rejection;
    }
    slots.push_back(*slot);
  }
  if (!interleaved) {
    for (const Slot slot : slots) {
      if (const auto rejection = check_slot(context, change, slot, requested)) return *rejection;
    }
  }
  return change_slots(context, change, requested);
}

template <Change change>
Reply change_slot_ranges(Context& context, const Args& args) {
  std::vector<SlotRange> ranges;
  for (std::size_t i = 2; i + 1 < args.size(); i += 2) {
    const auto first = protocol::parse_slot(args[i]);
    const auto last = protocol::parse_slot(args[i + 1]);
    if (!first || !last) return invalid_slot();
    if (*first > *last) {
      return err(
          fmt::format("start slot number {} is greater than end slot number {}", *first, *last));
    }
    ranges.push_back({*first, *last});
  }
  RequestedSlots requested;
  for (const SlotRange& range : ranges) {
    for (Slot slot = range.first; slot <= range.last; ++slot) {
      if (const auto rejection = check_slot(context, change, slot, requested)) return *rejection;
    }
  }
  return change_slots(context, change, requested);
}

// Returns the keys of `slot`. A multi-slot class stores its keys together, so they are filtered by
// hash. In a single-slot class a scenario may use arbitrary key names.
std::vector<std::string> keys_in_slot(const Context& context, std::int64_t slot,
                                      std::int64_t limit = INT64_MAX) {
  std::vector<std::string> names;
  const auto slot_class = context.settings.slots.find_class(static_cast<Slot>(slot));
  if (!slot_class || !can_access_keys(context.state, context.settings, *slot_class)) return names;
  const bool single_slot = context.settings.slots.size(*slot_class) == 1;
  for (const auto& [key, value] : context.state.keys[*slot_class]) {
    if (std::ssize(names) == limit) break;
    if (single_slot || protocol::key_slot(key) == slot) names.push_back(key);
  }
  return names;
}

Reply flush_slots(Context& context, const Args&) {
  if (has_any_keys(context.state)) return err("DB must be empty to perform CLUSTER FLUSHSLOTS.");
  context.command = "FLUSHSLOTS";
  del_node_slots(context, context.me(), Trigger::command);
  context.todo.update_state = true;
  context.todo.save = true;
  return Reply::ok();
}

Reply count_keys_in_slot(Context& context, const Args& args) {
  const auto slot = read_number<std::int64_t>(args[2]);
  if (!slot) return not_an_integer();
  if (*slot < 0 || *slot >= protocol::kSlots) return err("Invalid slot");
  return Reply::integer(static_cast<std::int64_t>(keys_in_slot(context, *slot).size()));
}

// Returns `count` keys in a random order, which is kept so that a migration takes linear time.
// REQUIRES: the slot has that many, and at least one.
std::vector<std::string> sample_keys(Context& context, Slot slot, std::size_t count) {
  const Keys& stored = context.state.keys[*context.settings.slots.find_class(slot)];
  std::vector<std::string>& order = context.memory().shuffled_keys;
  const auto is_stored = [&](const std::string& key) {
    return stored.contains(key) && protocol::key_slot(key) == slot;
  };
  while (!order.empty() && !is_stored(order.back())) order.pop_back();
  const auto length = static_cast<std::ptrdiff_t>(count);
  if (order.size() < count || !std::all_of(order.end() - length, order.end(), is_stored)) {
    order = keys_in_slot(context, slot);
    sim::Random random = sim::Random(*context.settings.random_seed)
                             .stream(order.front())
                             .recorded_in(context.settings.draws, "key order");
    sim::shuffle_items(order, random);
  }
  return {order.rbegin(), order.rbegin() + length};
}

Reply get_keys_in_slot(Context& context, const Args& args) {
  const auto slot = read_number<std::int64_t>(args[2]);
  if (!slot) return not_an_integer();
  const auto count = read_number<std::int64_t>(args[3]);
  if (!count) return not_an_integer();
  if (*slot < 0 || *slot >= protocol::kSlots || *count < 0) {
    return err("Invalid slot or number of keys");
  }
  std::vector<Reply> keys;
  std::vector<std::string> names = keys_in_slot(context, *slot, *count);
  if (context.settings.random_seed && !names.empty())
    names = sample_keys(context, static_cast<Slot>(*slot), names.size());
  for (std::string& name : names) keys.push_back(Reply::bulk(std::move(name)));
  return Reply::array(std::move(keys));
}

Reply cluster_keyslot(Context&, const Args& args) {
  return Reply::integer(protocol::key_slot(args[2]));
}

}  // namespace

std::vector<CommandSpec> slot_commands() {
  constexpr auto k70 = Release::redis_7_0;
  return {
      with_args({"cluster|addslots", -3, "", change_slot_list<Change::bind>}, ArgKind::slots, 2,
                -1),
      since(k70, with_args({"cluster|addslotsrange", -4, "", change_slot_ranges<Change::bind>},
                           ArgKind::ranges, 2, -1, 2)),
      with_args({"cluster|countkeysinslot", 3, "", count_keys_in_slot}, ArgKind::slots, 2, 2),
      with_args({"cluster|delslots", -3, "", change_slot_list<Change::unbind>}, ArgKind::slots, 2,
                -1),
      since(k70, with_args({"cluster|delslotsrange", -4, "", change_slot_ranges<Change::unbind>},
                           ArgKind::ranges, 2, -1, 2)),
      {"cluster|flushslots", 2, "", flush_slots},
      with_args({"cluster|getkeysinslot", 4, "", get_keys_in_slot}, ArgKind::slots, 2, 2),
      {"cluster|keyslot", 3, "", cluster_keyslot},
      with_args({"cluster|setslot", -4, "", setslot}, ArgKind::setslot, 2, 4)};
}

}  // namespace slotlab::node
