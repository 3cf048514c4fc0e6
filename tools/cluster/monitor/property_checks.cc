// Evaluates the properties that a scenario can name, on the members of the cluster.
#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"
#include "tools/cluster/monitor/checks.h"

namespace slotlab::cluster {
namespace {

using properties::kNoOpenSlots, properties::kSlotHasOwner, properties::kViewsAgree;

// A goal, such as "the slot has moved", can also be the P or Q of "P leads to Q". It compares with
// the start of the run, which only the monitor's caller knows.
bool is_about_task(const History& history, const properties::PropertyInfo& property) {
  const bool is_goal = property.modality == sim::Modality::sometimes;
  const bool is_supported = (property.backends & history.subcommand) != 0;
  return property.input == properties::Input::actors || (is_goal && is_supported);
}

// Prefers an open slot without an excuse. An interrupted migration excuses its own slot.
SnapshotResult find_open_slot(const Evidence& evidence) {
  const SlotRanges slots = protocol::kEverySlot;  // Even a slot without an owner can be importing.
  SnapshotResult any = check_views(evidence, kNoOpenSlots, slots);
  if (!is_violated(any)) return any;
  const SlotRanges finished = subtract_ranges(slots, evidence.task.interrupted_slots);
  const SnapshotResult unexcused = check_views(evidence, kNoOpenSlots, finished);
  if (is_violated(unexcused)) return unexcused;
  any.violation.set_rating(properties::classify({.is_unfinished = true, .was_interrupted = true}));
  return any;
}

// Finds an initial key of which no member has a copy. Prefers a loss without an excuse.
SnapshotResult find_lost_key(const Evidence& evidence) {
  const History& history = evidence.history;
  SnapshotResult worst{sim::Verdict::holds};
  std::string unknown;
  for (const scenario::NodeSpec& node : history.scenario.nodes) {
    if (!node.joined && !is_member(node.name.value, evidence.members)) continue;
    for (const auto& [key, at] :
         node.keys | std::views::transform(&scenario::KeysInSlot::names) | std::views::join) {
      if (history.values.is_traffic_key(key)) continue;  // Its writes are checked instead.
      const std::optional<bool> exists = has_copy(key, evidence.members);
      if (!exists.has_value()) unknown = kUnknownKeys;
      if (exists.value_or(true)) continue;
      // The model judges every command of an operator, and binaries must give the same verdict.
      if (history.scenario.script && history.values.is_unchecked(key)) {
        unknown = "the key " + printable(key) + " is gone, but the script may have removed it";
        continue;
      }
      Violation lost{.property = properties::kNoKeyLoss,
                     .kind = Violation::Kind::unlisted_key,  // "no node lists the key k"
                     .key = key};
      lost.set_rating(history.rate_loss(key, kKeyExists, evidence.lost_nodes));
      if (lost.excuse.empty()) return {sim::Verdict::violated, lost};
      if (is_satisfied(worst)) worst = {sim::Verdict::violated, lost};
    }
  }
  return unknown.empty() ? worst : SnapshotResult{.unknown = unknown};
}

// Of several lost keys or open slots, returns the worst.
SnapshotResult evaluate_one(const Evidence& evidence, const std::string& property) {
  const properties::PropertyInfo& info = *properties::find_property(property);
  if (is_about_task(evidence.history, info)) return evidence.task.verdicts.at(property);
  if (property == kNoOpenSlots) return find_open_slot(evidence);
  if (property == properties::kNoKeyLoss) return find_lost_key(evidence);
  if (property == properties::kNoOrphanedKeys) return find_orphaned_key(evidence.members);
  if (!is_snapshot_property(info)) return {.unknown = "it cannot be evaluated on server binaries"};
  return check_views(evidence, property, evidence.task.slots);
}

}  // namespace

std::vector<const properties::PropertyInfo*> list_task_properties(
    const History& history, const std::vector<scenario::CheckSpec>& checks) {
  std::vector<const properties::PropertyInfo*> found;
  for (const scenario::CheckSpec& check : checks) {
    for (const std::string* name : {&check.property.value, &check.then}) {
      const properties::PropertyInfo* const info = properties::find_property(*name);
      if (info != nullptr && is_about_task(history, *info)) append_if_absent(found, info);
    }
  }
  return found;
}

SnapshotResult evaluate_check(const Evidence& evidence, const scenario::CheckSpec& check) {
  const std::string& property = check.property.value;
  if (check.modality == sim::Modality::sometimes)
    return {sim::Verdict::holds};  // a goal, which only some run must reach
  if (check.modality != sim::Modality::leads_to) return evaluate_one(evidence, property);
  // "P leads to Q" is violated if Q (`then`) is false now, and P has held since Q last did.
  const SnapshotResult consequent = evaluate_one(evidence, check.then);
  const bool has_premise_held = evidence.history.samples.awaited.contains(check.name()) ||
                                is_satisfied(evaluate_one(evidence, property));
  if (has_premise_held || !is_violated(consequent)) return consequent;
  // P was never seen to hold. That is conclusive only for a P about operators or clients, as they
  // change only in steps and faults, and a sample follows each of those.
  if (properties::find_property(property)->input == properties::Input::actors)
    return {sim::Verdict::holds};
  return {.unknown = "the premise may have held between two steps"};
}

SnapshotResult check_views(const Evidence& evidence, const std::string& property,
                           const SlotRanges& slots) {
  // The slots of nodes that have never joined belong to another cluster, and are not checked.
  SlotRanges foreign;
  for (const scenario::NodeSpec& node : evidence.history.scenario.nodes) {
    if (node.joined || is_member(node.name.value, evidence.members)) continue;
    for (const auto& range : node.slots) foreign.push_back(range.value);
  }
  const SlotRanges checked = subtract_ranges(slots, foreign);
  // With no slot to check, a property of each slot holds, even if some views are unknown.
  const bool is_per_slot =
      property == kNoOpenSlots || property == kSlotHasOwner || property == kViewsAgree;
  if (is_per_slot && checked.empty()) return {sim::Verdict::holds};
  return properties::evaluate_property(property, evidence.members, checked);
}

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

Samples add_sample(const Evidence& evidence, const std::vector<scenario::CheckSpec>& checks) {
  Samples samples = evidence.history.samples;
  for (const scenario::CheckSpec& check : checks) {
    SnapshotResult result = evaluate_one(evidence, check.property.value);
    if (check.modality == sim::Modality::leads_to) {
      if (is_satisfied(result)) samples.awaited.insert(check.name());
      if (is_satisfied(evaluate_one(evidence, check.then))) samples.awaited.erase(check.name());
    } else if (check.modality == sim::Modality::sometimes) {
      if (result.verdict != sim::Verdict::inconclusive) samples.evaluated.insert(check.name());
      if (is_satisfied(result)) samples.reached.insert(check.name());
    } else if (is_violated(result) &&
               !contains(samples.violations, result.violation.property, &Violation::property)) {
      // If the cluster does not recover, the final checks find the violation again.
      result.violation.set_rating(properties::classify({.has_recovered = true}));
      samples.violations.push_back(result.violation);
    }
  }
  return samples;
}

}  // namespace slotlab::cluster
