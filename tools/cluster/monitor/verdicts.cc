// Evaluates one property on a snapshot of the cluster's members, and rates its violation. An excuse
// is documented behaviour that lowers the severity. For example, a slot without an owner is excused
// if its master is permanently down and had no replica. The task is the work of the run's
// operators, such as a migration; `participants_` tells whether it was interrupted.
#include <algorithm>

#include "models/properties/violation_kinds.h"
#include "tools/cluster/monitor/monitor.h"

namespace slotlab::cluster {
namespace {

using properties::ClusterSnapshot, properties::NodeSnapshot, properties::SnapshotResult;
using properties::kNoOpenSlots, properties::kSlotHasOwner, properties::kViewsAgree;
using properties::kStateOk;

bool is_satisfied(const SnapshotResult& result) { return result.verdict == sim::Verdict::holds; }
bool is_violated(const SnapshotResult& result) { return result.verdict == sim::Verdict::violated; }

// Returns the slots that are migrating or importing on a live node.
SlotRanges list_open_ranges(const ClusterSnapshot& members) {
  SlotRanges slots;
  for (const NodeSnapshot& node : members.nodes) {
    if (!node.view || node.status >= sim::Status::down) continue;
    for (const auto* list : {&node.view->myself().migrating, &node.view->myself().importing}) {
      for (const protocol::OpenSlot& open : *list) slots.push_back({open.slot, open.slot});
    }
  }
  return slots;
}

// Finds a key that a master stores in a slot that, in its own view, it does not own.
SnapshotResult find_orphaned_key(const ClusterSnapshot& members, const SlotRanges& ignored = {}) {
  SnapshotResult result{sim::Verdict::holds};
  for (const NodeSnapshot& node : members.nodes) {
    if (node.status >= sim::Status::down) continue;
    if (!node.view || !node.error.empty()) result = {.unknown = kUnknownKeys};
    if (!node.view || !node.view->myself().master) continue;
    for (const auto& [slot, keys] : node.keys) {
      if (keys.empty() || node.view->find_owner(slot) == &node.view->myself()) continue;
      if (contains_slot(ignored, slot)) continue;
      return {sim::Verdict::violated,
              {.property = properties::kNoOrphanedKeys,
               .kind = Violation::Kind::listed_orphan,
               .slots = protocol::SlotRange{slot, slot},
               .key = keys.front(),
               .nodes = {node.name}}};
    }
  }
  return result;
}

// Whether `master`, which is down, had a replica that is still running or can restart.
bool has_surviving_replica(const NodeSnapshot& master, const ClusterSnapshot& members) {
  const std::string& id = master.view->myself().id;
  return std::ranges::any_of(members.nodes, [&](const NodeSnapshot& peer) {
    if (peer.status == sim::Status::permanently_down) return false;
    if (!peer.view) return true;  // it may be a replica, and an unknown fact excuses nothing
    const protocol::NodeLine* last_seen = master.view->find_node(peer.view->myself().id);
    return peer.view->myself().master_id == id ||
           (last_seen != nullptr && last_seen->master_id == id);
  });
}

// Returns the slots that some live node lists under another node, and none under `former_owner`.
SlotRanges list_reassigned_slots(const NodeSnapshot& former_owner, const ClusterSnapshot& members) {
  SlotRanges own, others;
  for (const NodeSnapshot& node : members.nodes) {
    if (!node.view || node.status >= sim::Status::down) continue;
    for (const protocol::NodeLine& line : node.view->nodes) {
      SlotRanges& ranges = line.id == former_owner.view->myself().id ? own : others;
      ranges.insert(ranges.end(), line.slots.begin(), line.slots.end());
    }
  }
  return subtract_ranges(std::move(others), own);
}

}  // namespace

Judgement Monitor::judge(const scenario::CheckSpec& check, const ClusterSnapshot& members) {
  if (check.name() == properties::kNoLostWrites && check.modality != sim::Modality::sometimes) {
    return values_.read_all(participants_->prepare_reads(), members, is_final());
  }
  Judgement result;
  SnapshotResult found = evaluate_check(check, members);
  if (is_violated(found)) {
    found.violation.rate(rate(found.violation, members));
    result.violations.push_back(std::move(found.violation));
  } else if (found.verdict == sim::Verdict::inconclusive) {
    result.unchecked.emplace(check.name(), found.unknown);
  }
  return result;
}

// `P leads to Q` is violated if Q is false in the end, and P has held since Q last did.
SnapshotResult Monitor::evaluate_check(const scenario::CheckSpec& check,
                                       const ClusterSnapshot& members) const {
  if (check.modality == sim::Modality::sometimes)
    return {sim::Verdict::holds};  // a goal, which only some run must reach
  if (check.modality != sim::Modality::leads_to) return evaluate(check.property.value, members);
  const SnapshotResult consequent = evaluate(check.then, members);
  const bool has_premise_held = awaited_.contains(check.name());
  if (!is_violated(consequent) || has_premise_held) return consequent;
  if (is_satisfied(evaluate(check.property.value, members))) return consequent;
  // P was never seen to hold. That is conclusive only for a P about operators or clients, as they
  // change only in steps and faults, and sample_premises() runs after each of those.
  if (properties::find_property(check.property.value)->input == properties::Input::actors) {
    return {sim::Verdict::holds};
  }
  return {.unknown = "the premise may have held between two steps"};
}

void Monitor::sample_premises() {
  for (const scenario::CheckSpec& check : checks_) {
    if (check.modality != sim::Modality::leads_to) continue;
    // A finished procedure stays finished, so the final state suffices.
    if (check.property.value == properties::kProcedureDone) continue;
    const ClusterSnapshot members = take_members();
    if (is_satisfied(evaluate(check.property.value, members))) awaited_.insert(check.name());
    if (is_satisfied(evaluate(check.then, members))) awaited_.erase(check.name());
  }
}

SnapshotResult Monitor::evaluate(const std::string& property,
                                 const ClusterSnapshot& members) const {
  const properties::PropertyInfo& info = *properties::find_property(property);
  // Only the caller knows its operators and clients, and the goals that its command supports.
  const bool is_goal = info.modality == sim::Modality::sometimes && (info.backends & backend_) != 0;
  if (is_goal || info.input == properties::Input::actors)
    return participants_->evaluate(info, members);
  const SlotRanges slots = participants_->list_slots(members);
  SnapshotResult result = evaluate_slots(property, members, slots);
  if (property != kNoOpenSlots || !is_violated(result)) return result;
  // An interrupted migration may leave its slot open, so look for another open slot first.
  const SlotRanges finished = subtract_ranges(slots, participants_->list_interrupted_slots());
  const SnapshotResult unexcused = evaluate_slots(property, members, finished);
  if (is_violated(unexcused)) return unexcused;
  result.violation.rate(properties::classify({.is_unfinished = true, .was_interrupted = true}));
  return result;
}

// Evaluates a node property for `slots`. kNoKeyLoss and kNoOrphanedKeys ignore that argument.
SnapshotResult Monitor::evaluate_slots(const std::string& property, const ClusterSnapshot& members,
                                       const SlotRanges& slots) const {
  if (property == properties::kNoKeyLoss) return find_lost_key(members);
  if (property == properties::kNoOrphanedKeys) return find_orphaned_key(members);
  if (!is_snapshot_property(*properties::find_property(property))) {
    return {.unknown = "it cannot be evaluated on server binaries"};
  }
  // The slots of nodes that have never joined belong to another cluster, and are not checked.
  SlotRanges foreign;
  for (const scenario::NodeSpec& node : scenario_.nodes) {
    if (node.joined || is_member(node.name.value, members)) continue;
    for (const auto& range : node.slots) foreign.push_back(range.value);
  }
  const SlotRanges checked = subtract_ranges(slots, foreign);
  const bool is_per_slot =
      property == kNoOpenSlots || property == kSlotHasOwner || property == kViewsAgree;
  if (is_per_slot && checked.empty()) return {sim::Verdict::holds};
  return properties::evaluate_property(property, members, checked);
}

// Finds an initial key of which no member has a copy. Prefers a loss without an excuse.
SnapshotResult Monitor::find_lost_key(const ClusterSnapshot& members) const {
  SnapshotResult worst{sim::Verdict::holds};
  bool is_known = true;
  for (const scenario::NodeSpec& node : scenario_.nodes) {
    if (!node.joined && !is_member(node.name.value, members)) continue;
    for (const scenario::KeysInSlot& slot : node.keys) {
      for (const auto& key : slot.names) {
        const std::optional<bool> exists = has_copy(key.value, members);
        if (!exists.has_value()) is_known = false;
        if (exists.value_or(true)) continue;
        Violation lost{.property = properties::kNoKeyLoss,
                       .kind = Violation::Kind::unlisted_key,
                       .key = key.value};
        lost.rate(history_.rate_loss(key.value, kKeyExists, is_final()));
        if (lost.excuse.empty()) return {sim::Verdict::violated, lost};
        if (is_satisfied(worst)) worst = {sim::Verdict::violated, lost};
      }
    }
  }
  return is_known ? worst : SnapshotResult{.unknown = kUnknownKeys};
}

// Looks for an excuse for the violation. Permanently down masters excuse it if the property holds
// without their slots. Otherwise an unfinished task or a partition may excuse it.
properties::Rating Monitor::rate(const Violation& violation, const ClusterSnapshot& members) {
  const std::string& property = violation.row();  // the property that has found it
  // find_lost_key() has already rated a lost key, and evaluate() a slot that may stay open.
  const bool is_rated = property == properties::kNoKeyLoss || !violation.excuse.empty();
  if (is_rated) return {violation.severity, violation.excuse};
  if (const auto rating = participants_->rate(property)) return *rating;
  const bool needs_owners =
      property == kSlotHasOwner || property == kViewsAgree || property == kStateOk;
  SlotRanges unexcused = participants_->list_slots(members);
  if (!needs_owners) return rate_by_task(property, members, unexcused);
  std::map<protocol::Slot, properties::Rating> excuses;  // by the first slot of each lost master
  for (const NodeSnapshot& node : members.nodes) {
    if (node.status != sim::Status::permanently_down || !node.view) continue;
    if (history_.is_shut_down(node.name)) continue;  // by an operator, which is no excuse
    const SlotRanges owned = list_lost_slots(node, members);
    const properties::Rating rating =
        properties::classify({.holder = node.name,
                              .holder_was_master = node.view->myself().master,
                              .holder_is_gone = true,
                              .is_only_copy = !has_surviving_replica(node, members)});
    if (rating.excuse.empty() || owned.empty()) continue;
    excuses.emplace(owned.front().first, rating);
    unexcused = subtract_ranges(std::move(unexcused), owned);
    if (property == kStateOk) {
      // One slot without an owner can take the whole cluster down.
      if (is_violated(evaluate_slots(kSlotHasOwner, members, owned))) return rating;
    } else if (is_satisfied(evaluate_slots(property, members, unexcused))) {
      return excuses.begin()->second;  // that of the lowest slot
    }
  }
  return rate_by_task(property, members, unexcused);
}

// Returns the slots that may lack an owner because `owner` is permanently down: those that no other
// node has taken. If an operator has reassigned some by hand (after FORGET, or with ADDSLOTS),
// leaving out the rest is the operator's mistake, and the result is empty.
SlotRanges Monitor::list_lost_slots(const NodeSnapshot& owner,
                                    const ClusterSnapshot& members) const {
  const protocol::NodeLine& line = owner.view->myself();
  const SlotRanges reassigned = intersect_ranges(line.slots, list_reassigned_slots(owner, members));
  const bool is_forgotten = std::ranges::any_of(members.nodes, [&](const NodeSnapshot& node) {
    return node.view && node.status < sim::Status::down && node.view->find_node(line.id) == nullptr;
  });
  if (!reassigned.empty() && (is_forgotten || down_at_addslots_.contains(owner.name))) return {};
  return subtract_ranges(line.slots, reassigned);
}

// Rates a violation in `slots` that only an unfinished task or a partition can excuse.
properties::Rating Monitor::rate_by_task(const std::string& property,
                                         const ClusterSnapshot& members, const SlotRanges& slots) {
  properties::LossFacts task = participants_->describe_task(property);
  const auto is_cut_off = [&](const NodeSnapshot& node) {
    return node.status == sim::Status::up && cluster_.is_partitioned(node.name);
  };
  // A partition explains differing views, but not a slot that no node claims.
  task.is_partitioned = property != kSlotHasOwner && std::ranges::any_of(members.nodes, is_cut_off);
  // Open slots mean that the task is unfinished. They also explain differing views, because a node
  // ignores gossip about a slot that it is importing.
  const SlotRanges open = list_open_ranges(members);
  bool is_only_in_open_slots = property == kNoOpenSlots;
  if (property == kViewsAgree) {
    const SnapshotResult rest = evaluate_slots(property, members, subtract_ranges(slots, open));
    is_only_in_open_slots = is_satisfied(rest);
  } else if (property == properties::kNoOrphanedKeys) {
    is_only_in_open_slots = is_satisfied(find_orphaned_key(members, open));
  }
  if (is_only_in_open_slots) task.is_unfinished = true;
  return properties::classify(task);
}

// An excused violation, such as an open slot, must not hide a worse one that `checks_` omits, such
// as a lost write. Scripts and initial views may do such damage on purpose, and are exempt.
void Monitor::prefer_worse_violation(Violation& violation, const ClusterSnapshot& members) {
  if (violation.excuse.empty() || scenario_.script || !scenario_.views.empty()) return;
  for (const char* name : {properties::kNoLostWrites, kSlotHasOwner, kViewsAgree}) {
    if (is_checked(name)) continue;
    for (const Violation& damage : judge({.property = {name}, .then = {}}, members).violations) {
      if (damage.severity > violation.severity) violation = damage;
    }
    if (violation.excuse.empty()) return;
  }
}

}  // namespace slotlab::cluster
