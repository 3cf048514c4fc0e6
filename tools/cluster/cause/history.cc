#include "tools/cluster/cause/history.h"

#include <array>
#include <ranges>
#include <utility>

#include "models/protocol/reason_text.h"
#include "models/protocol/slot_ranges.h"
#include "sim/base/ranges.h"

namespace slotlab::cause {
namespace {

using Entry = HistoryIndex::Entry;

Entry keep_if_effect(Entry entry, Effect effect) {
  return entry != nullptr && entry->effect == effect ? entry : nullptr;
}

}  // namespace

ReasonLog list_initial_reasons(const InitialSlotView& node, protocol::SlotRange slots) {
  ReasonLog history;
  const auto add = [&](Effect effect, const std::string& peer) -> RecordedReason& {
    return history.emplace_back(RecordedReason{{.effect = effect,
                                                .trigger = Trigger::start,
                                                .node = node.name,
                                                .peer = peer,
                                                .slots = {slots}}});
  };
  add(node.owner == node.name ? Effect::take_slot : Effect::list_owner, node.owner);
  if (!node.master.empty()) add(Effect::follow, node.master).slots.clear();
  if (!node.importing_from.empty()) add(Effect::start_import, node.importing_from);
  if (!node.migrating_to.empty()) add(Effect::start_migration, node.migrating_to);
  for (const auto& [key, value] : node.keys) {
    RecordedReason& stored = add(Effect::store_key, {});
    stored.keys = {key};
    stored.value = value;
  }
  return history;
}

HistoryIndex::HistoryIndex(const ReasonLog& history, protocol::Slot slot, std::string key)
    : history_(history), slot_(slot), key_(std::move(key)) {
  for (const RecordedReason& reason : history) append_if_absent(nodes_, reason.node);
}

bool HistoryIndex::is_relevant(const RecordedReason& reason) const {
  if (!key_.empty() && !reason.keys.empty()) return contains(reason.keys, key_);
  return reason.slots.empty() || protocol::contains_slot(reason.slots, slot_);
}

std::vector<Entry> HistoryIndex::list(Effects effects) const {
  std::vector<Entry> entries;
  for (const RecordedReason& each : history_) {
    if (contains(effects, each.effect) && is_relevant(each)) entries.push_back(&each);
  }
  return entries;
}

Entry HistoryIndex::find_last(const std::string& node, Effects effects, std::size_t event) const {
  return find_last_if(history_, [&](const RecordedReason& each) {
    return each.event <= event && contains(effects, each.effect) && each.node == node &&
           is_relevant(each);
  });
}

Entry HistoryIndex::find_owner(const std::string& node, std::size_t event) const {
  return find_last(node, {Effect::take_slot, Effect::give_up_slot, Effect::list_owner}, event);
}

bool HistoryIndex::claims(const std::string& node, std::size_t event) const {
  return keep_if_effect(find_owner(node, event), Effect::take_slot);
}

bool HistoryIndex::is_down(const std::string& node, std::size_t event) const {
  return keep_if_effect(find_last(node, {Effect::crash, Effect::restart}, event), Effect::crash);
}

bool HistoryIndex::is_importing(const std::string& node, std::size_t event) const {
  const Entry last = find_last(node, {Effect::start_import, Effect::end_import}, event);
  return keep_if_effect(last, Effect::start_import);
}

bool HistoryIndex::is_migrating(const std::string& node, std::size_t event) const {
  const Entry last = find_last(node, {Effect::start_migration, Effect::end_migration}, event);
  return keep_if_effect(last, Effect::start_migration);
}

Entry HistoryIndex::find_key(const std::string& node, std::size_t event) const {
  const Entry last = find_last(node, {Effect::store_key, Effect::remove_key}, event);
  return keep_if_effect(last, Effect::store_key);
}

Entry HistoryIndex::find_beside(Entry entry, Effects effects) const {
  if (entry == nullptr) return nullptr;
  Entry found = nullptr;
  for (const RecordedReason& each : history_) {
    if (each.event != entry->event || each.node != entry->node) continue;
    if (!contains(effects, each.effect)) continue;
    if (is_relevant(each)) return &each;
    if (found == nullptr) found = &each;
  }
  return found;
}

std::string describe_change(const RecordedReason& change) {
  using enum Effect;
  if (!change.message.empty() && change.effect != skip_election)
    return change.node + " logs: " + change.message;
  const bool is_shown_elsewhere = contains(std::array{crash, restart, stall, partition, edit_config,
                                                      store_key, skip_election, miss_quorum},
                                           change.effect);
  if (is_shown_elsewhere || change.trigger == Trigger::migrate) return {};
  return change.node + " " + describe_reason(change);
}

}  // namespace slotlab::cause
