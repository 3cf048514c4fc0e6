// Evaluates the properties that a scenario can name, on the members of the cluster.
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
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
      if (history.values.may_be_removed(key)) continue;
      const std::optional<bool> exists = has_copy(key, evidence.members);
      if (!exists.has_value()) unknown = kUnknownKeys;
      if (exists.value_or(true)) continue;
      // The model judges an operator's FLUSHALL, and binaries must give the same verdict.
      if (history.scenario.script && history.values.is_unchecked(key)) {
        unknown = "the key " + printable(key) + " is gone, but the script may have removed it";
        continue;
      }
      Violation lost = find_missing_key(evidence, key).value();
      lost.property = properties::kNoKeyLoss;
      if (lost.excuse.empty()) return {sim::Verdict::violated, lost};
      if (is_satisfied(worst)) worst = {sim::Verdict::violated, lost};
    }
  }
  return unknown.empty() ? worst : SnapshotResult{.unknown = unknown};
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

// Prefers an open slot without an excuse. An interrupted migration excuses its own slot.
SnapshotResult PropertyChecker::find_open_slot() {
  const SlotRanges slots = protocol::kEverySlot;  // Even a slot without an owner can be importing.
  SnapshotResult any = check_views(kNoOpenSlots, slots);
  if (!is_violated(any)) return any;
  const SlotRanges finished = subtract_ranges(slots, evidence_.task.procedure.interrupted_slots);
  const SnapshotResult unexcused = check_views(kNoOpenSlots, finished);
  if (is_violated(unexcused)) return unexcused;
  any.violation.set_rating(properties::classify({.is_unfinished = true, .was_interrupted = true}));
  return any;
}

SnapshotResult PropertyChecker::evaluate_one(const std::string& property) {
  const properties::PropertyInfo& info = *properties::find_property(property);
  if (is_about_task(evidence_.history, info)) return evidence_.task.verdicts.at(property);
  if (property == kNoOpenSlots) return find_open_slot();
  if (property == properties::kNoKeyLoss) return find_lost_key(evidence_);
  if (property == properties::kNoOrphanedKeys) return find_orphaned_key(evidence_.members);
  if (!is_snapshot_property(info)) return {.unknown = "it cannot be evaluated on server binaries"};
  return check_views(property, evidence_.task.slots);
}

SnapshotResult PropertyChecker::evaluate(const scenario::CheckSpec& check) {
  const std::string& property = check.property.value;
  if (check.modality == sim::Modality::sometimes)
    return {sim::Verdict::holds};  // a goal, which only some run must reach
  if (check.modality != sim::Modality::leads_to) return evaluate_one(property);
  // "P leads to Q" is violated if Q (`then`) is false now, and P has held since Q last did.
  const SnapshotResult consequent = evaluate_one(check.then);
  const bool has_premise_held = evidence_.history.samples.awaited.contains(check.name()) ||
                                is_satisfied(evaluate_one(property));
  if (has_premise_held || !is_violated(consequent)) return consequent;
  // P was never seen to hold. That is conclusive only for a P about operators or clients, as they
  // change only in steps and faults, and a sample follows each of those.
  if (properties::find_property(property)->input == properties::Input::actors)
    return {sim::Verdict::holds};
  return {.unknown = "the premise may have held between two steps"};
}

SnapshotResult PropertyChecker::check_views(const std::string& property, const SlotRanges& slots) {
  const SlotRanges checked = remove_foreign_slots(evidence_, slots);
  // With no slot to check, a property of each slot holds, even if some views are unknown.
  const bool is_per_slot =
      property == kNoOpenSlots || property == kSlotHasOwner || property == kViewsAgree;
  if (is_per_slot && checked.empty()) return {sim::Verdict::holds};
  return views_.evaluate(property, checked);
}

// The slots of nodes that have never joined belong to another cluster, and are not checked.
SlotRanges remove_foreign_slots(const Evidence& evidence, const SlotRanges& slots) {
  SlotRanges foreign;
  for (const scenario::NodeSpec& node : evidence.history.scenario.nodes) {
    if (node.joined || is_member(node.name.value, evidence.members)) continue;
    for (const auto& range : node.slots) foreign.push_back(range.value);
  }
  return subtract_ranges(slots, foreign);
}

SnapshotResult find_orphaned_key(const ClusterSnapshot& members) {
  const SnapshotResult result = evaluate_property(properties::kNoOrphanedKeys, members);
  const auto is_unknown = [](auto& node) { return !is_down(node) && !node.error.empty(); };
  if (is_violated(result) || std::ranges::none_of(members.nodes, is_unknown)) return result;
  return {.unknown = kUnknownKeys};
}

std::optional<bool> has_copy(const std::string& key, const ClusterSnapshot& members) {
  bool is_known = true;
  for (const NodeSnapshot& node : members.nodes) {
    // A replica that is in sync is skipped: a key that its master lacks is only a leftover.
    if (node.status == sim::Status::permanently_down || node.in_sync.value_or(false)) continue;
    const auto* const keys = find_or_null(node.keys, protocol::key_slot(key));
    if (keys && std::ranges::binary_search(*keys, key, ShortTextLess())) return true;
    is_known = is_known && keys && node.error.empty();
  }
  return is_known ? std::optional(false) : std::nullopt;
}

std::optional<Violation> find_missing_key(const Evidence& evidence, const std::string& key) {
  if (has_copy(key, evidence.members).value_or(true)) return std::nullopt;
  const Recorder& recorder = evidence.history.recorder();
  Violation lost{
      .property = properties::kNoLostWrites, .kind = Violation::Kind::unlisted_key, .key = key};
  lost.set_rating(
      recorder.rate_loss(recorder.keys().find(key).value(), kKeyExists, evidence.lost_nodes));
  return lost;
}

std::optional<Violation> check_ttl(const History& history, const std::string& key,
                                   const std::optional<protocol::Reply>& ttl) {
  if (history.values.is_unchecked(key)) return std::nullopt;
  if (!ttl || ttl->is_error() || ttl->number < 0) return std::nullopt;  // no TTL, or no key
  return Violation{
      .property = properties::kNoKeyLoss, .kind = Violation::Kind::expiring_key, .key = key};
}

Samples add_sample(const Evidence& evidence, const std::vector<scenario::CheckSpec>& checks) {
  Samples samples = evidence.history.samples;
  PropertyChecker checker(evidence);
  for (const scenario::CheckSpec& check : checks) {
    SnapshotResult result = checker.evaluate_one(check.property.value);
    if (check.modality == sim::Modality::leads_to) {
      if (is_satisfied(result)) samples.awaited.insert(check.name());
      if (is_satisfied(checker.evaluate_one(check.then))) samples.awaited.erase(check.name());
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
