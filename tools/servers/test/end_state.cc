// The members are the nodes that belong to the cluster.
#include "tools/servers/test/end_state.h"

#include <fmt/format.h>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"

namespace slotlab::test {
namespace {

using properties::Violation;
using sim::Verdict;
using Origin = ViolationPeriod::Origin;

// Every injected fault ends, so only the program can have left a node down.
std::optional<Violation> find_stopped_member(const ClusterSnapshot& members) {
  for (const NodeSnapshot& node : members.nodes) {
    if (node.status != sim::Status::down || !node.view) continue;
    for (const NodeSnapshot& peer : members.nodes) {
      if (peer.status != sim::Status::up || !peer.view) continue;
      if (peer.view->find_node(node.view->myself().id))
        return Violation{.property = properties::kMembersRunning, .nodes = {node.name, peer.name}};
    }
  }
  return std::nullopt;
}

// Restates a read that has missed its key as a lost or an orphaned key. The context has watched
// these two properties during the run, and so knows the command that is to blame.
Violation restate_missed_key(const Violation& read, const ClusterSnapshot& members) {
  const bool is_orphaned = cluster::has_copy(read.key, members).value_or(false);
  return {.property = is_orphaned ? properties::kNoOrphanedKeys : properties::kNoKeyLoss,
          .kind = is_orphaned ? Violation::Kind::unserved_copy : Violation::Kind::general,
          .key = read.key,
          .severity = read.severity,
          .excuse = read.excuse,
          .key_outcome = read.key_outcome};
}

const NodeSnapshot* find_claimant(const ClusterSnapshot& snapshot, protocol::Slot slot) {
  return find_first_if(snapshot.nodes, [&](const NodeSnapshot& node) {
    return node.view && node.view->claims(slot);
  });
}

// Whether `to` is `from`, or has replaced it through a chain of failovers.
bool is_successor(std::string from, const std::string& to, const cluster::History& history) {
  for (const cluster::Failover& failover : history.failovers()) {
    if (from == to) break;
    if (failover.master == from) from = failover.successor;
  }
  return from == to;
}

}  // namespace

std::optional<Violation> ProgramEnd::find_unmet_goal() const {
  const auto [verdict, violation, why_unknown] = goal.evaluate();
  if (verdict == Verdict::inconclusive) run.outcome.unchecked.insert(printable(why_unknown));
  if (verdict != Verdict::violated) return std::nullopt;
  return violation;
}

std::optional<Violation> ProgramEnd::find_open_slot() const {
  context.observe_views();
  const auto* const open = find_or_null(context.active(), properties::kNoOpenSlots);
  return open ? std::optional(open->violation) : std::nullopt;
}

void ProgramEnd::check_failovers() const {
  for (const Violation& slot : find_unserved_slots(context.observe_views())) {
    if (slot.kind == Violation::Kind::promoted_without_slot)
      context.report(slot, context.position());
  }
}

void ProgramEnd::check_owners() const {
  context.observe_views_and_keys();
  const auto* const unowned = find_or_null(context.active(), properties::kSlotHasOwner);
  if (unowned && unowned->period.origin != Origin::initial_state)
    context.report(unowned->violation, unowned->period);
}

// A violation is unfinished work rather than damage if the program was started to repair it, builds
// a new cluster, or has yet to move a replica.
cluster::Procedure ProgramEnd::describe_procedure(bool must_finish) const {
  const bool builds_cluster = list_assigned_slots(context.initial_state).empty();
  std::set<std::string> pending = {properties::kReplicasHaveMaster};
  for (const properties::PropertyInfo& property : properties::registry()) {
    if (builds_cluster) pending.emplace(property.name);
  }
  for (const auto& [property, active] : context.active()) {
    if (active.period.origin != Origin::initial_state) continue;
    pending.insert(property);
    if (property != properties::kNoOpenSlots) pending.insert(properties::kStateOk);
  }
  return {.was_interrupted = !must_finish, .pending_properties = std::move(pending)};
}

// Also notes the position at which the property was last seen to become false.
Violation ProgramEnd::name_damage(const cluster::Damage& damage, const ClusterSnapshot& members,
                                  bool must_finish) {
  Violation each = damage.violation;
  if (each.property == properties::kNoLostWrites) {  // A final read has failed.
    if (each.excuse.empty() && each.outcome() == properties::OutcomeKind::outage &&
        damage.is_resumable)
      each.set_rating(rate_unfinished_task(must_finish));
    if (each.kind != Violation::Kind::wrong_read) each = restate_missed_key(each, members);
    damaged_keys[{each.property, each.severity}].insert(each.key);
  }
  // No sample shows a wrong TTL, so it is attributed to the current position in the run.
  context.record_period(each, each.kind == Violation::Kind::expiring_key
                                  ? context.position()
                                  : find_or_default(context.active(), each.property).period);
  return each;
}

void ProgramEnd::check_stopped_nodes(const ClusterSnapshot& members, bool must_finish) const {
  // Only a stopped master claims these slots. The samples ignore that, so no command is blamed.
  for (const Violation& slot : find_unserved_slots(members)) context.record_violation({slot});
  if (auto stopped = find_stopped_member(members)) {
    stopped->set_rating(rate_unfinished_task(must_finish));
    context.record_violation({*stopped});
  }
  // While a node is stopped, a write may rightly fail, for example for lack of replicas.
  if (are_all_running(members)) context.clients.report_unwritable_slots();
}

// If only empty slots have migrated, no key could be lost, so the run is inconclusive.
void ProgramEnd::check_moved_slots_have_keys(const ClusterSnapshot& snapshot) const {
  const auto has_migrated = [&](protocol::Slot slot) {
    const NodeSnapshot* from = find_claimant(context.initial_state, slot);
    const NodeSnapshot* to = find_claimant(snapshot, slot);
    return from && to && !is_successor(from->name, to->name, context.monitor.history());
  };
  if (std::ranges::any_of(context.key_slots, has_migrated)) return;
  for (protocol::Slot slot = 0; slot < protocol::kSlots; ++slot) {
    if (!has_migrated(slot)) continue;
    run.outcome.unchecked.insert(fmt::format(
        "key loss is not checked: slot {} has moved, but no slot with keys; add 'keys' for it to "
        "the scenario",
        slot));
    return;
  }
}

void ProgramEnd::check_all(bool must_finish) {
  context.finish_commands();
  // The wait need not go on for an open slot that the program may leave.
  std::optional<cluster::Evidence> end =
      execution.observe_end(must_finish ? protocol::SlotRanges() : protocol::kEverySlot);
  context.observe_views_and_keys();
  const ClusterSnapshot all_nodes = context.snapshot_with_keys();
  if (end) {
    end->task.slots = context.assigned_slots();
    end->task.procedure = describe_procedure(must_finish);
  }
  damaged_keys.clear();
  const run::RunOutcome judged = execution.judge(end, [&](const cluster::Damage& damage) {
    return name_damage(damage, end->members, must_finish);
  });
  if (end) {
    const auto unmet_goal = must_finish ? find_unmet_goal() : std::nullopt;
    check_stopped_nodes(end->members, must_finish);
    if (unmet_goal) context.record_violation({*unmet_goal});
  }

  std::set<std::string>& unchecked = run.outcome.unchecked;
  if (!end && context.must_stop()) unchecked.insert("cannot check the end: a server has failed");
  for (const std::string& reason : judged.unchecked) {
    if (!judged.is_complete) unchecked.insert("cannot check " + printable(reason));
  }
  if (run.plan.faults.empty()) check_moved_slots_have_keys(all_nodes);
  // The test exists to show that the scenario's keys survive, so it cannot pass without them.
  const cluster::Values& values = context.monitor.history().values;
  const auto is_unchecked = [&](const std::string& key) { return values.is_unchecked(key); };
  if (std::ranges::any_of(values.list_scenario_keys(), is_unchecked))
    unchecked.insert("the program may have changed a key of the scenario");

  run.outcome.unchecked_keys = judged.unchecked_keys;
  run.resolved = context.resolved();
  run.final_masters = list_masters(all_nodes);
  run.client_writes = context.clients.acknowledged_writes();
}

void ProgramEnd::update_outcome() const {
  std::vector<run::RunViolation> all = context.violations();
  std::ranges::stable_sort(all, std::greater(), &Violation::severity);
  run.outcome.violations.clear();
  for (run::RunViolation& each : all) {
    if (contains(run.outcome.violations, each.property, &Violation::property)) continue;
    each.rename_nodes([&](const std::string& text) { return log.substitute_names(text); });
    each.key_count = find_or_default(damaged_keys, std::pair(each.property, each.severity)).size();
    run.outcome.violations.push_back(std::move(each));
  }
  run.outcome.is_complete = run.outcome.unchecked.empty() && !run.timed_out;
}

}  // namespace slotlab::test
