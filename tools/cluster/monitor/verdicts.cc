#include "tools/cluster/monitor/verdicts.h"

#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"

namespace slotlab::cluster {

using properties::kNoOpenSlots, properties::kSlotHasOwner, properties::kViewsAgree;

SnapshotResult find_orphaned_key(const ClusterSnapshot& members, const SlotRanges& ignored) {
  SnapshotResult result{sim::Verdict::holds};
  for (const NodeSnapshot& node : members.nodes) {
    if (is_down(node)) continue;
    if (!node.view || !node.error.empty()) result = {.unknown = kUnknownKeys};
    if (!node.view || !node.view->myself().master) continue;
    for (const auto& [slot, keys] : node.keys) {
      if (keys.empty() || node.view->claims(slot)) continue;
      if (contains_slot(ignored, slot)) continue;
      return {sim::Verdict::violated,
              {.property = properties::kNoOrphanedKeys,
               .kind = Violation::Kind::listed_orphan,  // "A stores k but does not own slot 7"
               .slots = protocol::SlotRange{slot, slot},
               .key = keys.front(),
               .nodes = {node.name}}};
    }
  }
  return result;
}

void Verdicts::sample_leads_to(const scenario::CheckSpec& check, const ClusterSnapshot& members) {
  if (is_satisfied(evaluate_property(check.property.value, members))) awaited_.insert(check.name());
  if (is_satisfied(evaluate_property(check.then, members))) awaited_.erase(check.name());
}

SnapshotResult Verdicts::evaluate_check(const scenario::CheckSpec& check,
                                        const ClusterSnapshot& members) const {
  const std::string& property = check.property.value;
  if (check.modality == sim::Modality::sometimes)
    return {sim::Verdict::holds};  // a goal, which only some run must reach
  if (check.modality != sim::Modality::leads_to) return evaluate_property(property, members);
  // "P leads to Q" is violated if Q (`then`) is false now, and P has held since Q last did.
  const SnapshotResult consequent = evaluate_property(check.then, members);
  const bool has_premise_held =
      awaited_.contains(check.name()) || is_satisfied(evaluate_property(property, members));
  if (has_premise_held || !is_violated(consequent)) return consequent;
  // P was never seen to hold. That is conclusive only for a P about operators or clients, as they
  // change only in steps and faults, and sample_leads_to() runs after each of those.
  if (properties::find_property(property)->input == properties::Input::actors)
    return {sim::Verdict::holds};
  return {.unknown = "the premise may have held between two steps"};
}

SnapshotResult Verdicts::evaluate_property(const std::string& property,
                                           const ClusterSnapshot& members) const {
  const properties::PropertyInfo& info = *properties::find_property(property);
  // A goal, such as "the slot has moved", can also be the P or Q of "P leads to Q". It compares
  // with the start of the run, which only the participants know.
  const bool is_goal = info.modality == sim::Modality::sometimes;
  const bool is_supported = (info.backends & subcommand_) != 0;
  if (info.input == properties::Input::actors || (is_goal && is_supported))
    return participants_->evaluate(info, members);
  if (property == kNoOpenSlots) return find_open_slot(members);
  if (property == properties::kNoKeyLoss) return find_lost_key(members);
  if (property == properties::kNoOrphanedKeys) return find_orphaned_key(members);
  if (!is_snapshot_property(info)) return {.unknown = "it cannot be evaluated on server binaries"};
  return check_views(property, members, participants_->list_slots(members));
}

SnapshotResult Verdicts::check_views(const std::string& property, const ClusterSnapshot& members,
                                     const SlotRanges& slots) const {
  // The slots of nodes that have never joined belong to another cluster, and are not checked.
  SlotRanges foreign;
  for (const scenario::NodeSpec& node : scenario_.nodes) {
    if (node.joined || is_member(node.name.value, members)) continue;
    for (const auto& range : node.slots) foreign.push_back(range.value);
  }
  const SlotRanges checked = subtract_ranges(slots, foreign);
  // With no slot to check, a property of each slot holds, even if some views are unknown.
  const bool is_per_slot =
      property == kNoOpenSlots || property == kSlotHasOwner || property == kViewsAgree;
  if (is_per_slot && checked.empty()) return {sim::Verdict::holds};
  return properties::evaluate_property(property, members, checked);
}

// Prefers an open slot without an excuse. An interrupted migration excuses its own slot.
SnapshotResult Verdicts::find_open_slot(const ClusterSnapshot& members) const {
  const SlotRanges slots = protocol::kEverySlot;  // Even a slot without an owner can be importing.
  SnapshotResult any = check_views(kNoOpenSlots, members, slots);
  if (!is_violated(any)) return any;
  const SlotRanges finished = subtract_ranges(slots, participants_->list_interrupted_slots());
  const SnapshotResult unexcused = check_views(kNoOpenSlots, members, finished);
  if (is_violated(unexcused)) return unexcused;
  any.violation.set_rating(properties::classify({.is_unfinished = true, .was_interrupted = true}));
  return any;
}

// Finds an initial key of which no member has a copy. Prefers a loss without an excuse.
SnapshotResult Verdicts::find_lost_key(const ClusterSnapshot& members) const {
  SnapshotResult worst{sim::Verdict::holds};
  std::string unknown;
  for (const scenario::NodeSpec& node : scenario_.nodes) {
    if (!node.joined && !is_member(node.name.value, members)) continue;
    for (const std::string& key : node.key_names()) {
      const std::optional<bool> exists = has_copy(key, members);
      if (!exists.has_value()) unknown = kUnknownKeys;
      if (exists.value_or(true)) continue;
      // The model judges every command of an operator, and binaries must give the same verdict.
      if (scenario_.script && values_.is_unchecked(key)) {
        unknown = "the key " + printable(key) + " is gone, but the script may have removed it";
        continue;
      }
      Violation lost{.property = properties::kNoKeyLoss,
                     .kind = Violation::Kind::unlisted_key,  // "no node lists the key k"
                     .key = key};
      lost.set_rating(history_.rate_loss(key, kKeyExists, do_down_nodes_stay_down()));
      if (lost.excuse.empty()) return {sim::Verdict::violated, lost};
      if (is_satisfied(worst)) worst = {sim::Verdict::violated, lost};
    }
  }
  return unknown.empty() ? worst : SnapshotResult{.unknown = unknown};
}

}  // namespace slotlab::cluster
