// Judges the state in which the program has left the cluster. check_end_state() gets the violations
// from the monitor, such as "slot 7 has no owner", and adds each to the run with the command at
// which it began. If a fault excuses the program from finishing, unfinished work is rated as mild.
#include <fmt/format.h>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"
#include "tools/analysis/test/run_checks.h"

namespace slotlab::test {
namespace {

using properties::Violation;
using sim::Verdict;
using Origin = TestViolation::Origin;

// Every injected fault ends, so only the program can have left a node down.
std::optional<Violation> find_stopped_member(const ClusterSnapshot& members) {
  for (const NodeSnapshot& node : members.nodes) {
    if (node.status < sim::Status::down || !node.view) continue;  // it is up, paused or unknown
    for (const NodeSnapshot& peer : members.nodes) {
      if (peer.status != sim::Status::up || !peer.view) continue;
      if (peer.view->find_node(node.view->myself().id))
        return Violation{.property = properties::kMembersRunning, .nodes = {node.name, peer.name}};
    }
  }
  return std::nullopt;
}

}  // namespace

void RunChecks::check_end_state(bool must_be_complete) {
  must_be_complete_ = must_be_complete;
  observe_views_and_keys();
  const ClusterSnapshot snapshot = snapshot_with_keys();
  const auto unmet = must_be_complete ? find_unmet_goal() : std::nullopt;
  const cluster::FinalJudgement result = monitor_.finish();  // also reads every key
  TestOutcome& outcome = run_.outcome;
  for (const Violation& each : result.violations) {
    const bool is_read = each.property == properties::kNoLostWrites;
    outcome.add(attribute(is_read ? interpret_read(each, result.members) : each));
  }
  for (const Violation& wrong_topology : result.defects) outcome.add(attribute(wrong_topology));
  for (const Violation& slot : find_unserved_slots(result.members)) outcome.add({slot});
  // A violation that has ended still counts if its property must hold at all times.
  for (const TestViolation& each : invariants_.resolved()) {
    if (invariants_.is_invariant(each.property) && each.origin != Origin::initial_state)
      outcome.add(each);
  }
  const bool allows_stop =
      std::ranges::count(options_.scenario.skipped_checks, properties::kMembersRunning) > 0;
  if (auto stopped = find_stopped_member(result.members); stopped && !allows_stop) {
    stopped->rate(
        properties::classify({.is_unfinished = true, .was_interrupted = !must_be_complete}));
    outcome.add({*stopped});
  }
  if (unmet) outcome.add(*unmet);
  if (are_all_running(result.members)) traffic_.check_writable();
  for (const auto& [check, reason] : result.unchecked) {
    // A lost slot or master explains why a key cannot be read.
    if (reason == cluster::kUnservedKey && outcome.severity() > sim::Severity::transient) continue;
    outcome.add_inconclusive(printable(fmt::format("cannot check {}: {}", check, reason)));
  }
  if (baseline_ == nullptr) check_key_coverage(snapshot);  // only in the fault-free run
  run_.resolved = invariants_.resolved();
  run_.final_masters = list_masters(snapshot);
  run_.outcome.client_writes = traffic_.acknowledged_writes();
}

// Tells the monitor whether a violation of `property` is unfinished work, which an interruption
// excuses, rather than damage. Examples are a violation that the program was started to repair,
// and the unassigned slots of a new cluster.
properties::LossFacts RunChecks::describe_task(const std::string& property) const {
  const auto& active = invariants_.active();
  const bool is_initial =
      active.contains(property) && active.at(property).origin == Origin::initial_state;
  const bool is_work_of_program =
      is_initial || starts_without_slots_ || property == properties::kReplicasHaveMaster;
  return {.is_unfinished = is_work_of_program, .was_interrupted = !must_be_complete_};
}

// Adds the position at which the property was last seen to become false, and the names of nodes.
TestViolation RunChecks::attribute(Violation violation) const {
  violation.rename_nodes([&](const std::string& text) { return log_.substitute_names(text); });
  // A wrong TTL is not tracked: the position of its property would be that of a missing key.
  if (violation.kind == Violation::Kind::expiring_key) return position_.locate(violation);
  const auto known = invariants_.active().find(violation.property);
  if (known == invariants_.active().end()) return {violation};
  return {violation, known->second.origin, known->second.since};
}

// Refines the violation of a final read. A missing key is either lost, or orphaned on a node that
// does not serve it. Either a miss or a wrong value may be due to an unfinished migration.
Violation RunChecks::interpret_read(Violation read, const ClusterSnapshot& members) const {
  const bool is_stored = cluster::has_copy(read.key, members) == true;  // false if unknown
  const bool is_wrong_value = read.kind == Violation::Kind::wrong_read;
  if (!is_wrong_value) {
    read = {.property = is_stored ? properties::kNoOrphanedKeys : properties::kNoKeyLoss,
            .kind = is_stored ? Violation::Kind::unserved_copy : Violation::Kind::general,
            .key = read.key,
            .severity = read.severity,
            .excuse = read.excuse};
  }
  // Finishing a migration can correct a wrong value only if a second master has a copy of the key.
  const auto stores_key = [&](const NodeSnapshot& node) {
    return node.view && node.view->myself().master &&
           cluster::has_copy(read.key, ClusterSnapshot{{node}}) == true;
  };
  if (is_wrong_value && std::ranges::count_if(members.nodes, stores_key) < 2) return read;
  if (!is_stored || !read.excuse.empty()) return read;  // lost permanently, or excused already
  // If the slot is open, its migration can make the key readable, so this is unfinished work.
  const protocol::Slot slot = protocol::key_slot(read.key);
  const auto open =
      properties::evaluate_property(properties::kNoOpenSlots, members, {{slot, slot}});
  read.rate(properties::classify(
      {.is_unfinished = open.verdict == Verdict::violated, .was_interrupted = !must_be_complete_}));
  return read;
}

// Marks the run as inconclusive if only slots without keys moved, as no key can then be lost.
void RunChecks::check_key_coverage(const ClusterSnapshot& snapshot) {
  const auto find_claimant = [](const ClusterSnapshot& state, protocol::Slot slot) {
    for (const NodeSnapshot& node : state.nodes) {
      if (node.view && node.view->find_owner(slot) == &node.view->myself()) return node.name;
    }
    return std::string();
  };
  const auto has_moved = [&](protocol::Slot slot) {  // by a migration, not only by failovers
    std::string from = find_claimant(initial_, slot);
    const std::string to = find_claimant(snapshot, slot);
    for (const cluster::Failover& failover : monitor_.history().failovers()) {
      if (from != to && failover.master == from) from = failover.successor;
    }
    return !from.empty() && !to.empty() && from != to;
  };
  if (std::ranges::any_of(traffic_.key_slots(), has_moved)) return;
  for (protocol::Slot slot = 0; slot < protocol::kSlots; ++slot) {
    if (!has_moved(slot)) continue;
    return run_.outcome.add_inconclusive(fmt::format(
        "key loss is not checked: slot {} has moved, but no slot with keys; add 'keys' for it to "
        "the scenario",
        slot));
  }
}

std::optional<TestViolation> RunChecks::find_unmet_goal() {
  const ClusterSnapshot snapshot = snapshot_with_keys();
  if (options_.goal) {
    const properties::SnapshotResult goal = evaluate_goal(snapshot);
    if (goal.verdict == Verdict::inconclusive)
      run_.outcome.add_inconclusive(printable(goal.unknown));
    if (goal.verdict != Verdict::violated) return std::nullopt;
    return TestViolation{
        {.property = properties::kGoal, .values = {*options_.goal, describe_roles(snapshot)}}};
  }
  if (encode_topology(snapshot) == initial_topology_) {
    return TestViolation{{.property = properties::kGoal, .kind = Violation::Kind::no_change}};
  }
  if (!options_.scenario.servers.require_full_coverage) return std::nullopt;
  const auto coverage = properties::evaluate_property(properties::kSlotHasOwner, snapshot);
  if (coverage.verdict != Verdict::violated) return std::nullopt;
  return TestViolation{coverage.violation};
}

std::optional<TestViolation> RunChecks::find_open_slot() {
  observe_views();
  if (!is_violated(properties::kNoOpenSlots)) return std::nullopt;
  return attribute(invariants_.active().at(properties::kNoOpenSlots));
}

}  // namespace slotlab::test
