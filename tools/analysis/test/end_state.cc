// Judges the state in which the program has left the cluster. check_end_state() gets the violations
// from the monitor, such as "slot 7 has no owner", and adds each to the run with the command at
// which it began. If a fault excuses the program from finishing, unfinished work is rated as mild.
// `samples_` has watched the cluster between the commands. It knows where each violation began, and
// whether it is still active() or has been resolved().
#include <fmt/format.h>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"
#include "tools/analysis/test/run_checks.h"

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

// Whether finishing an open migration can correct a final read. A missing key needs a copy on some
// node, and a wrong value a copy on a second master.
bool can_migration_correct(const Violation& read, const ClusterSnapshot& members) {
  const protocol::Slot slot = protocol::key_slot(read.key);
  const auto check = properties::evaluate_property(kNoOpenSlots, members, {{slot, slot}});
  const bool is_slot_open = check.verdict == Verdict::violated;
  if (!is_slot_open) return false;
  if (read.kind != Violation::Kind::wrong_read)
    return cluster::has_copy(read.key, members).value_or(false);
  return count_copies_on_masters(read.key, members) >= 2;
}

// A final read has returned a wrong value or missed the key. If an open migration explains that, it
// is rated as unfinished work. A missed key is reported as lost or orphaned, because the samples
// watch those two properties, and so know the command that is to blame.
Violation refine_read(Violation read, const ClusterSnapshot& members, bool must_finish) {
  const bool is_explained = !read.excuse.empty();  // as a documented loss, such as in a failover
  if (!is_explained && can_migration_correct(read, members))
    read.set_rating(rate_unfinished_task(must_finish));
  if (read.kind == Violation::Kind::wrong_read) return read;
  const bool is_orphaned = cluster::has_copy(read.key, members).value_or(false);
  return {.property = is_orphaned ? properties::kNoOrphanedKeys : properties::kNoKeyLoss,
          .kind = is_orphaned ? Violation::Kind::unserved_copy : Violation::Kind::general,
          .key = read.key,
          .severity = read.severity,
          .excuse = read.excuse};
}

// Returns the keys that the program's last change has stored without a TTL, as SET or RPUSH does.
std::set<std::string> list_stored_keys(const std::vector<ToolCommand>& commands) {
  static const std::set<std::string> kWrites = {"APPEND", "HSET", "INCR",  "LPUSH", "MSET", "RPUSH",
                                                "SADD",   "SET",  "SETNX", "XADD",  "ZADD"};
  std::set<std::string> keys;
  for (const ToolCommand& each : commands) {
    if (!each.is_mutating || each.is_migrate() || !each.executed || !each.error.empty()) continue;
    for (const std::string& arg : each.args) keys.erase(arg);  // It may have deleted that key.
    const bool may_expire = each.is("SET") && each.args.size() > 3;
    if (kWrites.contains(to_upper(each.args[0])) && !may_expire) keys.insert(each.args.at(1));
  }
  return keys;
}

}  // namespace

void RunChecks::check_end_state(bool must_finish) {
  must_finish_ = must_finish;  // for describe_task(), which monitor_.finish() calls
  // Look at the cluster before finish(), which advances time in order to read every key.
  observe_views_and_keys();
  const ClusterSnapshot all_nodes = snapshot_with_keys();
  const auto unmet_goal = must_finish ? find_unmet_goal() : std::nullopt;
  const cluster::FinalJudgement judgement = monitor_.finish();

  TestOutcome& outcome = run_.outcome;
  add_final_violations(judgement);
  if (unmet_goal) outcome.add(*unmet_goal);
  // While a node is stopped, a write may rightly fail, for example for lack of replicas.
  if (are_all_running(judgement.members)) traffic_.report_unwritable_slots();

  for (const auto& [check, reason, is_slot_unserved] : judgement.unchecked) {
    // Damage that is already reported, such as a lost slot, explains why a key cannot be read.
    if (is_slot_unserved && outcome.severity() > sim::Severity::transient) continue;
    outcome.add_inconclusive(printable(fmt::format("cannot check {}: {}", check, reason)));
  }
  if (baseline_ == nullptr) {  // the run without faults
    require_keys_in_moved_slots(all_nodes);
    // The monitor does not know the program's own keys, so it cannot rate their loss.
    for (const std::string& key : list_stored_keys(log_.commands())) {
      const auto count = prepare_reads().read_even_if_down({"EXISTS", key});
      if (count && count->number == 1) continue;
      outcome.add_inconclusive("the program wrote " + quote_input(key) + ", but it is gone");
    }
  }

  run_.resolved = samples_.resolved();
  run_.final_masters = list_masters(all_nodes);
  outcome.client_writes = traffic_.acknowledged_writes();
}

void RunChecks::add_final_violations(const cluster::FinalJudgement& judgement) {
  TestOutcome& outcome = run_.outcome;
  const ClusterSnapshot& members = judgement.members;
  for (Violation each : judgement.violations) {
    if (each.property == properties::kNoLostWrites) each = refine_read(each, members, must_finish_);
    outcome.add(attribute_to_command(each));
  }
  for (const Violation& bad_reply : judgement.defects) outcome.add(attribute_to_command(bad_reply));
  // Only a stopped master claims these slots. The samples ignore that, so no command is blamed.
  for (const Violation& slot : find_unserved_slots(members)) outcome.add({slot});
  // A violation that has ended still counts if its property must hold at all times.
  for (const TestViolation& each : samples_.resolved()) {
    if (samples_.is_invariant(each.property) && each.origin != Origin::initial_state)
      outcome.add(each);
  }
  if (std::ranges::count(options_.scenario.skipped_checks, properties::kMembersRunning) > 0) return;
  if (auto stopped = find_stopped_member(members)) {
    stopped->set_rating(rate_unfinished_task(must_finish_));
    outcome.add({*stopped});
  }
}

// monitor_.finish() calls this to ask whether a violation is unfinished work rather than damage. It
// is if the program was started to repair it, builds a new cluster, or has yet to move a replica.
properties::LossFacts RunChecks::describe_task(const std::string& property) const {
  const auto& active = samples_.active();
  const bool is_initial =
      active.contains(property) && active.at(property).origin == Origin::initial_state;
  const bool is_new_cluster = add_assigned_slots(/*slots=*/{}, initial_).empty();  // none assigned
  const bool is_work_of_program =
      is_initial || is_new_cluster || property == properties::kReplicasHaveMaster;
  return {.is_unfinished = is_work_of_program, .was_interrupted = !must_finish_};
}

// Adds the position at which the property was last seen to become false, and the names of nodes.
TestViolation RunChecks::attribute_to_command(Violation violation) const {
  violation.rename_nodes([&](const std::string& text) { return log_.substitute_names(text); });
  // The samples do not see a wrong TTL, so it is attributed to the current position in the run.
  if (violation.kind == Violation::Kind::expiring_key) return position_.locate(violation);
  const auto known = samples_.active().find(violation.property);
  if (known == samples_.active().end()) return {violation};
  return {violation, known->second.origin, known->second.since};
}

void RunChecks::require_keys_in_moved_slots(const ClusterSnapshot& snapshot) {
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
      if (from == to) break;  // the failovers so far explain the final owner
      if (failover.master == from) from = failover.successor;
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
  // Without --goal, something must have changed, and all slots need owners if the servers say so.
  if (encode_topology(snapshot) == encode_topology(initial_)) {
    return TestViolation{{.property = properties::kGoal, .kind = Violation::Kind::no_change}};
  }
  if (!options_.scenario.servers.require_full_coverage) return std::nullopt;
  const auto coverage = properties::evaluate_property(properties::kSlotHasOwner, snapshot);
  if (coverage.verdict != Verdict::violated) return std::nullopt;
  return TestViolation{coverage.violation};
}

std::optional<TestViolation> RunChecks::find_open_slot() {
  observe_views();
  if (!is_violated(kNoOpenSlots)) return std::nullopt;
  return attribute_to_command(samples_.active().at(kNoOpenSlots));
}

}  // namespace slotlab::test
