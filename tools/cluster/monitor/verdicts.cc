#include "tools/cluster/monitor/verdicts.h"

#include <algorithm>

#include "models/properties/violation_kinds.h"

namespace slotlab::cluster {
namespace {

using properties::kNoOpenSlots, properties::kSlotHasOwner, properties::kViewsAgree;
using properties::kNoOrphanedKeys, properties::Violation;

bool is_satisfied(const SnapshotResult& result) { return result.verdict == sim::Verdict::holds; }
bool is_violated(const SnapshotResult& result) { return result.verdict == sim::Verdict::violated; }
SnapshotResult make_inconclusive(const char* reason) { return {.unknown = reason}; }
bool is_down_or_gone(std::optional<sim::Status> status) { return status >= sim::Status::down; }

// Returns the slots that are migrating or importing on a live node.
SlotRanges list_open_ranges(const ClusterSnapshot& members) {
  SlotRanges slots;
  for (const NodeSnapshot& node : members.nodes) {
    if (!node.view || is_down_or_gone(node.status)) continue;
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
    if (is_down_or_gone(node.status)) continue;
    if (!node.view || !node.error.empty()) result = make_inconclusive(kUnknownKeys);
    if (!node.view || !node.view->myself().master) continue;
    for (const auto& [slot, keys] : node.keys) {
      if (keys.empty() || node.view->find_owner(slot) == &node.view->myself()) continue;
      if (contains_slot(ignored, slot)) continue;
      return {sim::Verdict::violated,
              {.property = kNoOrphanedKeys,
               .kind = Violation::Kind::listed_orphan,  // "A stores k but does not own slot 7"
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
    if (!node.view || is_down_or_gone(node.status)) continue;
    for (const protocol::NodeLine& line : node.view->nodes) {
      SlotRanges& ranges = line.id == former_owner.view->myself().id ? own : others;
      ranges.insert(ranges.end(), line.slots.begin(), line.slots.end());
    }
  }
  return subtract_ranges(std::move(others), own);
}

}  // namespace

void Verdicts::record_addslots() {
  for (const Endpoint& node : cluster_.endpoints()) {
    if (is_down_or_gone(cluster_.status(node.name))) down_at_addslots_.insert(node.name);
  }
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
  return make_inconclusive("the premise may have held between two steps");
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
  return evaluate_node_property(property, members, participants_->list_slots(members));
}

// Prefers an open slot without an excuse. An interrupted migration excuses its own slot.
SnapshotResult Verdicts::find_open_slot(const ClusterSnapshot& members) const {
  const SlotRanges slots = protocol::kEverySlot;  // Even a slot without an owner can be importing.
  SnapshotResult any = evaluate_node_property(kNoOpenSlots, members, slots);
  if (!is_violated(any)) return any;
  const SlotRanges finished = subtract_ranges(slots, participants_->list_interrupted_slots());
  const SnapshotResult unexcused = evaluate_node_property(kNoOpenSlots, members, finished);
  if (is_violated(unexcused)) return unexcused;
  any.violation.set_rating(properties::classify({.is_unfinished = true, .was_interrupted = true}));
  return any;
}

SnapshotResult Verdicts::evaluate_node_property(const std::string& property,
                                                const ClusterSnapshot& members,
                                                const SlotRanges& slots) const {
  if (property == properties::kNoKeyLoss) return find_lost_key(members);
  if (property == kNoOrphanedKeys) return find_orphaned_key(members);
  if (!is_snapshot_property(*properties::find_property(property))) {
    return make_inconclusive("it cannot be evaluated on server binaries");
  }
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

// Finds an initial key of which no member has a copy. Prefers a loss without an excuse.
SnapshotResult Verdicts::find_lost_key(const ClusterSnapshot& members) const {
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
                       .kind = Violation::Kind::unlisted_key,  // "no node lists the key k"
                       .key = key.value};
        lost.set_rating(
            history_.rate_loss(key.value, /*content=*/kKeyExists, do_down_nodes_stay_down()));
        if (lost.excuse.empty()) return {sim::Verdict::violated, lost};
        if (is_satisfied(worst)) worst = {sim::Verdict::violated, lost};
      }
    }
  }
  return is_known ? worst : make_inconclusive(kUnknownKeys);
}

Rating Verdicts::find_rating(const Violation& violation, const ClusterSnapshot& members) const {
  const std::string& property = violation.detected_by();
  // find_lost_key() and find_open_slot() needed the rating to choose a violation, and have set it.
  const bool is_rated = property == properties::kNoKeyLoss || !violation.excuse.empty();
  if (is_rated) return {violation.severity, violation.excuse};
  if (const auto rating = participants_->rate(property)) return *rating;
  if (const auto rating = excuse_by_lost_master(property, members)) return *rating;
  return rate_by_interruption_or_partition(property, members);
}

// Master A dies without a replica, so its slots have no owner, and the cluster may go down. That is
// documented behaviour, but it does not excuse that a slot of master B has no owner either.
std::optional<Rating> Verdicts::excuse_by_lost_master(const std::string& property,
                                                      const ClusterSnapshot& members) const {
  if (property == properties::kStateOk) {  // one slot without an owner can take the cluster down
    for (const auto& [slots, rating] : list_lost_masters(members)) {
      if (is_violated(evaluate_node_property(kSlotHasOwner, members, slots))) return rating;
    }
  } else if (property == kSlotHasOwner || property == kViewsAgree) {
    // Suppose that A and B are lost, and the property holds once the slots of both are left out.
    // That excuses it. The excuse can name only one master, and names the one with the lowest slot.
    SlotRanges rest = participants_->list_slots(members);
    std::map<protocol::Slot, Rating> by_first_slot;
    for (const auto& [slots, rating] : list_lost_masters(members)) {
      by_first_slot.emplace(slots.front().first, rating);
      rest = subtract_ranges(std::move(rest), slots);
      if (is_satisfied(evaluate_node_property(property, members, rest)))
        return by_first_slot.begin()->second;
    }
  }
  return std::nullopt;
}

std::vector<Verdicts::LostMaster> Verdicts::list_lost_masters(
    const ClusterSnapshot& members) const {
  std::vector<LostMaster> masters;
  for (const NodeSnapshot& node : members.nodes) {
    if (node.status != sim::Status::permanently_down || !node.view) continue;
    if (history_.is_shut_down(node.name)) continue;  // by an operator, which is no excuse
    const SlotRanges slots = list_lost_slots(node, members);
    const Rating rating =
        properties::classify({.holder = node.name,
                              .holder_was_master = node.view->myself().master,
                              .holder_is_gone = true,
                              .is_only_copy = !has_surviving_replica(node, members)});
    if (!rating.excuse.empty() && !slots.empty()) masters.push_back({slots, rating});
  }
  return masters;
}

// Returns the slots that may lack an owner because `owner` is permanently down: those that no other
// node has taken. If an operator has reassigned some by hand (after FORGET, or with ADDSLOTS),
// leaving out the rest is the operator's mistake, and the result is empty.
SlotRanges Verdicts::list_lost_slots(const NodeSnapshot& owner,
                                     const ClusterSnapshot& members) const {
  const protocol::NodeLine& line = owner.view->myself();
  const SlotRanges reassigned = intersect_ranges(line.slots, list_reassigned_slots(owner, members));
  const bool is_forgotten = std::ranges::any_of(members.nodes, [&](const NodeSnapshot& node) {
    return node.view && !is_down_or_gone(node.status) && node.view->find_node(line.id) == nullptr;
  });
  if (!reassigned.empty() && (is_forgotten || down_at_addslots_.contains(owner.name))) return {};
  return subtract_ranges(line.slots, reassigned);
}

// Two things excuse a violation here: a partition that still lasts, or an operator's task, such as
// a migration, that is unfinished because a fault has interrupted it.
Rating Verdicts::rate_by_interruption_or_partition(const std::string& property,
                                                   const ClusterSnapshot& members) const {
  LossFacts task = participants_->describe_task(property);
  const auto is_cut_off = [&](const NodeSnapshot& node) {
    return node.status == sim::Status::up && cluster_.is_partitioned(node.name);
  };
  // A partition explains differing views, but not a slot that no node claims.
  task.is_partitioned = property != kSlotHasOwner && std::ranges::any_of(members.nodes, is_cut_off);
  if (is_due_to_open_slots(property, members)) task.is_unfinished = true;
  return properties::classify(task);
}

// While a slot is open, its target stores keys without owning them. The target also ignores gossip
// about that slot, so its view may differ. Finishing the migration would end such a violation.
bool Verdicts::is_due_to_open_slots(const std::string& property,
                                    const ClusterSnapshot& members) const {
  if (property == kNoOpenSlots) return true;
  const SlotRanges open = list_open_ranges(members);
  if (property == kNoOrphanedKeys) return is_satisfied(find_orphaned_key(members, open));
  if (property != kViewsAgree) return false;
  // The views must agree on each slot that is not open and that no lost master excuses.
  SlotRanges rest = participants_->list_slots(members);
  for (const LostMaster& lost : list_lost_masters(members))
    rest = subtract_ranges(rest, lost.slots);
  return is_satisfied(evaluate_node_property(kViewsAgree, members, subtract_ranges(rest, open)));
}

}  // namespace slotlab::cluster
