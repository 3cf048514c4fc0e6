#include "tools/learn/session/narration.h"

#include <algorithm>
#include <any>
#include <optional>

#include "models/protocol/key_slot.h"
#include "models/protocol/slot_ranges.h"
#include "sim/base/ranges.h"

namespace slotlab::learn {
namespace {

Rank rank_reason(const protocol::Reason& reason, bool shows_epochs) {
  using enum protocol::Effect;
  using protocol::Trigger;
  const auto is = [&](std::initializer_list<Trigger> list) {
    return contains(list, reason.trigger);
  };
  switch (reason.effect) {
    case promote:
      return Rank::promotion;
    case follow:
    case detach:
      return Rank::data_loss;
    case give_up_slot:
      return Rank::loss;
    case take_slot:
      return Rank::gain;
    case new_epoch:
    case keep_epoch:
      return shows_epochs ? Rank::gain : Rank::none;
    case list_epoch:
      return shows_epochs ? Rank::minor : Rank::none;
    case remove_key:
      return is({Trigger::replication}) ? Rank::minor
             : is({Trigger::sync})      ? Rank::data_loss
                                        : Rank::outcome;
    case store_key:
      return is({Trigger::command}) ? Rank::outcome : Rank::minor;
    case end_import:
    case end_migration:
      return is({Trigger::command, Trigger::disk}) ? Rank::outcome : Rank::minor;
    case start_import:
    case start_migration:
    case list_owner:
    case keep_owner:
      return is({Trigger::command, Trigger::setslot, Trigger::record}) ? Rank::outcome
                                                                       : Rank::routine;
    case serve:  // What a MIGRATE does has reasons of its own.
      return reason.command == "MIGRATE" ? Rank::none : Rank::outcome;
    case redirect:
    case abort_job:
    case resume_writes:
    case fail_migrate:
    case reject_key:
      return Rank::outcome;
    case mark_failed:
      return is({Trigger::quorum}) ? Rank::notable : Rank::minor;
    case request_votes:
      return Rank::notable;
    case suspect:
    case vote:
    case start_job:
    case pause_writes:
    case send_keys:
    case postpone:
    case forget:
      return Rank::routine;
    case skip_election:
    case miss_quorum:
      return Rank::none;
    default:
      return is_detail(reason.effect) ? Rank::none : Rank::minor;
  }
}

// Names the slot of a key instead of its class, and removes the anchor slots. Returns nullopt if
// the reason concerns only those.
std::optional<protocol::Reason> select_shown_slots(protocol::Reason reason,
                                                   const properties::ActorRoles& roles) {
  if (reason.slots.empty()) return reason;
  if (!reason.keys.empty()) {
    const protocol::Slot slot = protocol::key_slot(reason.keys.front());
    if (protocol::contains_slot(reason.slots, slot)) reason.slots = {{slot, slot}};
    return reason;
  }
  std::erase_if(reason.slots, [&](protocol::SlotRange range) {
    return roles.anchor_owner[*roles.slots.find_class(range.first)] != sim::kNoActor;
  });
  return reason.slots.empty() ? std::nullopt : std::optional(reason);
}

}  // namespace

std::vector<Narration> narrate_event(const sim::World::Event& event,
                                     const properties::ActorRoles& roles, bool shows_epochs) {
  std::vector<Narration> narrations;
  for (const sim::Note& note : event.notes) {
    const auto* const recorded = std::any_cast<protocol::Reason>(&note.value);
    auto reason = recorded ? select_shown_slots(*recorded, roles) : std::nullopt;
    const Rank rank = reason ? rank_reason(*reason, shows_epochs) : Rank::none;
    if (rank == Rank::none) continue;
    reason->node = note.actor;  // A hard reset changes the name of its identity.
    if (narrations.empty() || narrations.back().reasons[0].node != note.actor)
      narrations.emplace_back();
    narrations.back().rank = std::max(narrations.back().rank, rank);
    narrations.back().reasons.push_back(*reason);
  }
  for (Narration& each : narrations) {
    if (each.rank == Rank::minor) continue;
    std::erase_if(each.reasons,
                  [&](const auto& r) { return rank_reason(r, shows_epochs) == Rank::minor; });
  }
  return narrations;
}

}  // namespace slotlab::learn
