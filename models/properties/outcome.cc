#include "models/properties/outcome.h"

#include <fmt/format.h>

#include "models/protocol/reason_text.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::properties {
namespace {

protocol::SlotRanges list_slots_with(const Outcome& outcome, const auto& count) {
  protocol::SlotRanges slots;
  for (const SlotKeys& each : outcome.keys) {
    if (std::invoke(count, each) > 0) slots.push_back({each.slot, each.slot});
  }
  return slots;
}

// Words numbers of keys as shares of all that these slots have had.
struct KeyShares {
  std::uint64_t total;
  const char* its;  // or "their"
  bool fewer_keys;

  std::string name(std::uint64_t count) const {
    if (fewer_keys) return fmt::format("{} {} keys", count == total ? "all" : "some of", its);
    if (total == 1) return fmt::format("{} only key", its);
    return fmt::format("{}{} {} keys", count == total ? "" : fmt::format("{} of ", count), its,
                       total);
  }
  const char* be(std::uint64_t count) const { return count == 1 && !fewer_keys ? " is " : " are "; }
};

std::vector<std::string> describe_slots_and_keys(const Outcome& outcome, bool fewer_keys) {
  const protocol::SlotRanges& unowned = outcome.unowned_slots;
  std::vector<std::string> clauses;
  if (!outcome.down_master.empty()) {
    clauses = {"no node takes over the slots of " + outcome.down_master};
  } else if (!unowned.empty()) {
    clauses = {describe_slots(unowned) + (count_slots(unowned) > 1 ? " have" : " has") +
               " no owner"};
  }
  const auto count_damaged = [](const SlotKeys& each) { return each.lost + each.unreadable; };
  const protocol::SlotRanges slots = list_slots_with(outcome, count_damaged);
  const bool is_named = subtract_ranges(slots, unowned).empty();
  const bool is_plural = count_slots(is_named ? unowned : slots) > 1;
  KeyShares shares{0, is_plural ? "their" : "its", fewer_keys};
  for (const SlotKeys& each : outcome.keys)
    shares.total += count_damaged(each) > 0 ? each.total : 0;
  const auto lost = outcome.count(&SlotKeys::lost),
             unreadable = outcome.count(&SlotKeys::unreadable);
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

std::string name_masters(std::vector<std::string> masters) {
  if (masters.size() > 3) masters = {masters[0], masters[1], "other masters"};
  return join_with_and(masters);
}

}  // namespace

const char* outcome_name(OutcomeKind kind) {
  constexpr std::array kNames = {"done", "unfinished", "outage", "data loss"};
  return kNames.at(static_cast<std::size_t>(kind));
}

OutcomeKind Outcome::kind() const {
  if (!lost_slots.empty() || count(&SlotKeys::lost) + count(&SlotKeys::lost_writes) > 0)
    return OutcomeKind::data_loss;
  if (extent() != Outcome().extent()) return OutcomeKind::outage;
  return is_unfinished ? OutcomeKind::unfinished : OutcomeKind::done;
}

std::uint64_t Outcome::count(std::uint64_t SlotKeys::* member) const {
  std::uint64_t sum = 0;
  for (const SlotKeys& each : keys) sum += each.*member;
  return sum;
}

std::uint64_t Outcome::count_unreadable_keys() const {
  return count(&SlotKeys::unreadable) + count(&SlotKeys::refused);
}

protocol::SlotRanges Outcome::list_down_slots() const {
  protocol::SlotRanges slots = list_slots_with(*this, [](const SlotKeys& each) {
    return each.unreadable + each.refused + each.unreadable_writes;
  });
  for (const auto* more : {&unowned_slots, &refused_slots, &unwritable_slots, &full_slots})
    append_range(slots, *more);
  return intersect_ranges(protocol::kEverySlot, slots);
}

SlotKeys Outcome::keys_of(protocol::Slot slot) const {
  const SlotKeys* const found = find_by(keys, &SlotKeys::slot, slot);
  return found ? *found : SlotKeys{.slot = slot};
}

bool Outcome::damages_slots_or_keys() const {
  return !unowned_slots.empty() || std::ranges::any_of(keys, &SlotKeys::is_damaged);
}

void Outcome::add_keys(const SlotKeys& in_slot) {
  SIM_ASSERT(keys.empty() || keys.back().slot < in_slot.slot);
  SIM_ASSERT(in_slot.lost + in_slot.unreadable + in_slot.refused <= in_slot.total);
  if (in_slot.is_damaged() || in_slot.refused > 0) keys.push_back(in_slot);
}

std::string describe_extent(const Outcome& outcome, bool fewer_keys) {
  std::vector<std::string> clauses = describe_slots_and_keys(outcome, fewer_keys);
  if (!outcome.lost_slots.empty())
    clauses.push_back("the data on " + name_masters(outcome.lost_masters) + " is lost");
  const auto add_writes = [&](std::uint64_t SlotKeys::* member, const std::string& state) {
    const std::uint64_t count = outcome.count(member);
    if (count == 0) return;
    clauses.push_back(fmt::format(
        "{} to {} {} {}",
        count == 1 ? "an acknowledged write" : format_count(count, "acknowledged write"),
        describe_slots(list_slots_with(outcome, member)), count == 1 ? "is" : "are", state));
  };
  add_writes(&SlotKeys::lost_writes, "lost");
  if (clauses.empty())
    add_writes(&SlotKeys::unreadable_writes,
               outcome.holder.empty() ? "unreadable"
                                      : "only on " + outcome.holder + ", and unreadable there");
  if (!outcome.unwritable_slots.empty())
    clauses.push_back("commands for new keys of " + describe_slots(outcome.unwritable_slots) +
                      " fail");
  if (!outcome.full_masters.empty())
    clauses.push_back("writes to " + name_masters(outcome.full_masters) + " fail with OOM");
  if (!outcome.refusing_masters.empty())
    clauses.push_back("all clients of " + name_masters(outcome.refusing_masters) +
                      " get CLUSTERDOWN");
  if (clauses.size() > 1) clauses.back().insert(0, "and ");
  return join(clauses, ", ");
}

}  // namespace slotlab::properties
