#include "tools/analysis/search/extent.h"

#include <fmt/format.h>

#include "models/properties/clients.h"
#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/reason_text.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab {
namespace {

bool has_several_slots(const protocol::SlotRanges& slots) {
  return slots.size() > 1 || (!slots.empty() && slots[0].size() > 1);
}

protocol::SlotRanges list_slots_of(const std::set<std::string>& keys) {
  protocol::SlotRanges slots;
  for (const std::string& key : keys)
    append_if_absent(slots, {protocol::key_slot(key), protocol::key_slot(key)});
  return slots;
}

// Words numbers of keys as shares of all that these slots have had.
struct KeyShares {
  std::size_t total;
  const char* its;  // or "their"
  bool fewer_keys;

  std::string name(std::size_t count) const {
    if (fewer_keys) return fmt::format("{} {} keys", count == total ? "all" : "some of", its);
    if (total == 1) return fmt::format("{} only key", its);
    return fmt::format("{}{} {} keys", count == total ? "" : fmt::format("{} of ", count), its,
                       total);
  }
  const char* be(std::size_t count) const { return count == 1 && !fewer_keys ? " is " : " are "; }
};

std::vector<std::string> describe_slots_and_keys(const Extent& extent,
                                                 const properties::ActorRoles& roles,
                                                 bool fewer_keys) {
  const protocol::SlotRanges& unowned = extent.unowned_slots;
  std::vector<std::string> clauses;
  if (!extent.down_master.empty()) {
    clauses = {"no node takes over the slots of " + extent.down_master};
  } else if (!unowned.empty()) {
    clauses = {describe_slots(unowned) + (has_several_slots(unowned) ? " have" : " has") +
               " no owner"};
  }
  std::set<std::string> keys = extent.lost_keys;
  keys.insert(extent.unreadable_keys.begin(), extent.unreadable_keys.end());
  if (keys.empty()) return clauses;
  const bool is_named = subtract_ranges(list_slots_of(keys), unowned).empty();
  const protocol::SlotRanges slots = is_named ? unowned : list_slots_of(keys);
  const auto is_in_slots = [&](const auto& key) {
    return contains_slot(slots, protocol::key_slot(key.second));
  };
  const bool is_plural = has_several_slots(slots);
  const KeyShares shares{filter_to_vector(roles.initial_keys, is_in_slots).size(),
                         is_plural ? "their" : "its", fewer_keys};
  const std::size_t lost = extent.lost_keys.size(), unreadable = extent.unreadable_keys.size();
  if (lost > 0) {
    clauses.push_back(is_named ? shares.name(lost) + shares.be(lost) + "lost"
                               : describe_slots(slots) + (is_plural ? " lose " : " loses ") +
                                     shares.name(lost));
  }
  if (unreadable == 0) return clauses;
  std::string subject = shares.name(unreadable);
  if (lost > 0) {
    subject = fewer_keys ? "others" : fmt::format("{} more", unreadable);
  } else if (!is_named) {
    subject = unowned.empty() && !is_plural
                  ? describe_slots(slots) + " has an owner, but " + subject
                  : "in " + describe_slots(slots) + ", " + subject;
  }
  clauses.push_back(subject + shares.be(unreadable) + "unreadable");
  return clauses;
}

}  // namespace

bool Extent::includes(const properties::Violation& violation) const {
  const std::string& key = violation.key;
  if (!key.empty())
    return lost_keys.contains(key) || unreadable_keys.contains(key) || lost_writes.contains(key);
  return violation.slots && contains_slot(unowned_slots, violation.slots->first);
}

Extent measure_extent(const properties::ActorRoles& roles, const sim::SystemView& state) {
  const auto list_slots = [&](const auto& matches) {
    protocol::SlotRanges slots;
    for (protocol::SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
      if (matches(slot)) slots.push_back(roles.slots.range(slot));
    }
    return slots;
  };
  Extent extent{list_slots([&](auto slot) {
    return roles.anchor_owner[slot] == sim::kNoActor &&
           roles.initial_owner[slot] != protocol::kNoNode && check_owner(roles, state, slot);
  })};
  for (const sim::ActorId id : roles.nodes) {
    const node::DurableState& config = properties::node_state(state, id).config;
    if (has_several_slots(extent.unowned_slots) &&
        extent.unowned_slots ==
            list_slots([&](auto slot) { return properties::claims(config, slot); }))
      extent.down_master = state.system().name(id);
  }
  for (const properties::KeyStatus& key : inspect_keys(roles, state, /*is_final=*/true)) {
    const bool is_initial = contains(roles.initial_keys, std::pair(key.slot, key.key));
    const bool may_be_absent = key.acceptable.contains(std::nullopt);
    const bool is_unowned = contains_slot(extent.unowned_slots, protocol::key_slot(key.key));
    if (!key.problem && (!is_unowned || !is_initial || may_be_absent)) continue;
    bool has_copy = false, has_old_value = false;
    for (const sim::ActorId id : roles.nodes) {
      const auto value =
          properties::find_value(properties::node_state(state, id).keys[key.slot], key.key);
      if (!value || properties::status(state, id) == sim::Status::permanently_down ||
          is_left_on_replica(roles, state, id, key.slot))
        continue;
      (key.acceptable.contains(value) ? has_copy : has_old_value) = true;
    }
    if (key.problem && (!is_initial || has_old_value)) {
      extent.lost_writes.insert(key.key);
    } else {
      (has_copy ? extent.unreadable_keys : extent.lost_keys).insert(key.key);
    }
  }
  return extent;
}

std::string describe_extent(const Extent& extent, const properties::ActorRoles& roles,
                            bool fewer_keys) {
  SIM_ASSERT(!extent.empty());
  std::vector<std::string> clauses = describe_slots_and_keys(extent, roles, fewer_keys);
  if (const std::size_t count = extent.lost_writes.size()) {
    clauses.push_back(fmt::format(
        "{} to {} {} lost",
        count == 1 ? "an acknowledged write" : format_count(count, "acknowledged write"),
        describe_slots(list_slots_of(extent.lost_writes)), count == 1 ? "is" : "are"));
  }
  if (clauses.size() > 1) clauses.back().insert(0, "and ");
  return join(clauses, ", ");
}

}  // namespace slotlab
