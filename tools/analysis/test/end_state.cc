// The members are the nodes that belong to the cluster.
#include "tools/analysis/test/end_state.h"

#include <fmt/format.h>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"

namespace slotlab::test {
namespace {

using properties::kNoOpenSlots, properties::Violation;
using sim::Verdict;
using Origin = TestViolation::Origin;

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

// Restates a read that has missed its key as a lost or an orphaned key. The observer has watched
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

// Adds the position at which the property was last seen to become false, and the names of nodes.
TestViolation EndState::attribute_to_command(Violation violation) const {
  violation.rename_nodes([&](const std::string& text) { return log.substitute_names(text); });
  // The observer does not see a wrong TTL, so it is attributed to the current position in the run.
  if (violation.kind == Violation::Kind::expiring_key) return observer.position().locate(violation);
  const TestViolation* observed = observer.violations().find_active(violation.property);
  if (observed == nullptr) return {violation};
  return {violation, observed->origin, observed->since};
}

std::optional<Violation> EndState::find_unmet_goal() const {
  const auto [verdict, violation, why_unknown] = goal.evaluate();
  if (verdict == Verdict::inconclusive) run.outcome.add_inconclusive(printable(why_unknown));
  if (verdict != Verdict::violated) return std::nullopt;
  return violation;
}

std::optional<Violation> EndState::find_open_slot() const {
  observer.observe_views();
  const TestViolation* open = observer.violations().find_active(kNoOpenSlots);
  if (open == nullptr) return std::nullopt;
  return attribute_to_command(*open);
}

void EndState::check_failovers() const {
  for (const Violation& slot : find_unserved_slots(observer.observe_views())) {
    if (slot.kind == Violation::Kind::promoted_without_slot)
      run.outcome.add(observer.position().locate(slot));
  }
}

void EndState::check_owners() const {
  observer.observe_views_and_keys();
  const TestViolation* unowned = observer.violations().find_active(properties::kSlotHasOwner);
  if (unowned && unowned->origin != Origin::initial_state) run.outcome.add(*unowned);
}

void EndState::add_violations(const cluster::FinalJudgement& judgement,
                              const cluster::Evidence& end, bool must_finish) const {
  const ClusterSnapshot& members = end.members;
  TestOutcome& outcome = run.outcome;
  std::map<std::pair<std::string, sim::Severity>, std::set<std::string>> keys;
  for (const cluster::Damage& damage : judgement.damage) {
    Violation each = damage.violation;
    if (each.property == properties::kNoLostWrites) {  // A final read has failed.
      if (each.excuse.empty() && each.outcome() == properties::OutcomeKind::outage &&
          damage.is_resumable)
        each.set_rating(rate_unfinished_task(must_finish));
      if (each.kind != Violation::Kind::wrong_read) each = restate_missed_key(each, members);
      keys[{each.property, each.severity}].insert(each.key);
    }
    outcome.add(attribute_to_command(each));
  }
  for (TestViolation& each : outcome.violations) {
    each.key_count = keys[{each.property, each.severity}].size();
    if (each.property == properties::kNoKeyLoss)
      each.former_owner = observer.find_former_owner(each.key);
  }
  for (const Violation& bad_reply : judgement.defects) outcome.add(attribute_to_command(bad_reply));
  // Only a stopped master claims these slots. The observer ignores that, so no command is blamed.
  for (const Violation& slot : find_unserved_slots(members)) outcome.add({slot});
  // A violation that has ended still counts if its property must hold at all times.
  for (const TestViolation& each : observer.violations().resolved()) {
    if (observer.violations().is_invariant(each.property) && each.origin != Origin::initial_state)
      outcome.add(each);
  }
  if (contains(options.scenario.skipped_checks, properties::kMembersRunning)) return;
  if (auto stopped = find_stopped_member(members)) {
    stopped->set_rating(rate_unfinished_task(must_finish));
    outcome.add({*stopped});
  }
}

// If only empty slots have migrated, no key could be lost, so the run is inconclusive.
void EndState::check_moved_slots_have_keys(const ClusterSnapshot& snapshot) const {
  const auto has_migrated = [&](protocol::Slot slot) {
    const NodeSnapshot* from = find_claimant(observer.initial_state(), slot);
    const NodeSnapshot* to = find_claimant(snapshot, slot);
    return from && to && !is_successor(from->name, to->name, observer.monitor().history());
  };
  if (std::ranges::any_of(observer.traffic().key_slots(), has_migrated)) return;
  for (protocol::Slot slot = 0; slot < protocol::kSlots; ++slot) {
    if (!has_migrated(slot)) continue;
    return run.outcome.add_inconclusive(fmt::format(
        "key loss is not checked: slot {} has moved, but no slot with keys; add 'keys' for it to "
        "the scenario",
        slot));
  }
}

// The test exists to show that the scenario's keys survive, so it cannot pass without them.
void EndState::report_unchecked_keys() const {
  const cluster::Values& values = observer.monitor().history().values;
  run.outcome.unchecked_keys = values.describe_unchecked_keys();
  const auto is_unchecked = [&](const std::string& key) { return values.is_unchecked(key); };
  if (std::ranges::any_of(values.list_scenario_keys(), is_unchecked))
    run.outcome.add_inconclusive("the program may have changed a key of the scenario");
}

void EndState::check_all(bool must_finish) const {
  // Look at the cluster before observe_end(), which advances time in order to read every key.
  observer.observe_views_and_keys();
  const ClusterSnapshot all_nodes = observer.snapshot_with_keys();
  const auto unmet_goal = must_finish ? find_unmet_goal() : std::nullopt;
  const cluster::Evidence end = observer.observe_end(must_finish);
  const cluster::FinalJudgement judgement = judge_end_state(end);

  add_violations(judgement, end, must_finish);
  if (unmet_goal) run.outcome.add({*unmet_goal});
  // While a node is stopped, a write may rightly fail, for example for lack of replicas.
  if (are_all_running(end.members)) observer.traffic().report_unwritable_slots();

  for (const auto& [check, reason, is_due_to_outage] : judgement.unchecked) {
    // Damage that is already reported, such as a lost slot, explains why a key cannot be read.
    if (is_due_to_outage && run.outcome.severity() > sim::Severity::transient) continue;
    run.outcome.add_inconclusive(printable(fmt::format("cannot check {}: {}", check, reason)));
  }
  if (run.request.faults.empty()) check_moved_slots_have_keys(all_nodes);
  report_unchecked_keys();

  run.resolved = observer.violations().resolved();
  run.final_masters = list_masters(all_nodes);
  run.outcome.client_writes = observer.traffic().acknowledged_writes();
}

}  // namespace slotlab::test
