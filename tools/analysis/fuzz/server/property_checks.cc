// `members` is a snapshot of the nodes that belong to the cluster. Violation::detected_by() is the
// property that has detected a violation: Q, for one that is reported as "P leads to Q".
#include "tools/analysis/fuzz/server/property_checks.h"

#include <fmt/format.h>

#include "models/operator/operator.h"
#include "models/properties/violation_kinds.h"
#include "sim/base/printable.h"
#include "tools/analysis/check/procedure_goals.h"
#include "tools/analysis/fuzz/server/scope.h"

namespace slotlab::fuzz::server {
namespace {

using properties::Violation;
using sim::Verdict;

// Records the checks that have reached a verdict. A pass requires that of each check in some run.
void record_evaluated_checks(RunContext& context, const cluster::FinalJudgement& result) {
  std::vector<std::string> completed = properties::list_default_checks(properties::kServerFuzz);
  completed.emplace_back(properties::kWorkloadValues);
  for (const scenario::CheckSpec& check : context.monitor.checks()) {
    if (check.modality != sim::Modality::sometimes) completed.push_back(check.name());
  }
  const bool has_damage = std::ranges::any_of(result.violations, [](const Violation& each) {
    return each.severity > sim::Severity::transient;
  });
  for (const auto& [check, reason, is_slot_unserved] : result.unchecked) {
    // If lasting damage explains why a key cannot be read, the check still counts as evaluated.
    const bool is_explained = has_damage && is_slot_unserved;
    if (!is_explained) std::erase(completed, check);
  }
  for (const std::string& name : completed)
    context.outcome.achieved.insert({Goal::check_evaluated, name});
}

void record_unchecked(RunContext& context, const cluster::FinalJudgement& result) {
  RunOutcome& outcome = context.outcome;
  if (context.monitor.is_checked(properties::kNoLostWrites)) {
    for (const auto& [key, state] : context.direct_writes.keys()) {
      if (state.modified_by.empty()) continue;
      outcome.unchecked.insert(fmt::format("no-lost-writes: the value of {} after {}",
                                           printable(key), printable(state.modified_by)));
    }
  }
  for (const auto& [check, reason, is_slot_unserved] : result.unchecked) {
    outcome.unchecked.insert(check + ": " + reason);
    // Only a check "P leads to Q" is not in the registry. Without its verdict, a run is incomplete.
    const bool is_leads_to = properties::find_property(check) == nullptr;
    if (is_leads_to) outcome.is_complete = false;
  }
  for (const std::string& node : result.foreign_nodes) {
    outcome.unchecked.insert(node + ", which belongs to another cluster");
  }
}

// The violation with the greatest rank is reported. At equal severity, a leftover state such as an
// open slot ranks below the others, unless a tool has left the slot open and reported success.
std::pair<sim::Severity, bool> rank_violation(const Violation& violation) {
  const std::string& found_by = violation.detected_by();
  const bool is_leftover_state = found_by == properties::kNoOpenSlots ||
                                 found_by == properties::kReplicasHaveMaster ||
                                 found_by == properties::kSlotsMoved;
  return {violation.severity,
          !is_leftover_state || violation.kind == Violation::Kind::left_open_by_tool};
}

// Reports the worst of `violations` and those in `result`.
void report_worst(RunContext& context, const cluster::FinalJudgement& result,
                  std::vector<Violation> violations) {
  violations.insert(violations.end(), result.violations.begin(), result.violations.end());
  if (violations.empty()) return;
  RunViolation worst{*std::ranges::max_element(violations, {}, rank_violation)};
  std::set<std::string> damaged_keys;  // with `other_checks`, for the comparison with an old binary
  for (const Violation& other : violations) {
    if (other.severity == sim::Severity::permanent && !other.key.empty())
      damaged_keys.insert(other.key);
    if (other.severity != worst.severity || other.property == worst.property) continue;
    if (std::ranges::count(worst.other_checks, other.property) == 0)
      worst.other_checks.push_back(other.property);
  }
  // A check names only one lost key, so add all absent ones. Both binaries lack a deleted key.
  for (const auto& entry : context.monitor.values().registers) {
    const bool may_exist = cluster::has_copy(entry.first, result.members).value_or(true);
    if (!may_exist) damaged_keys.insert(entry.first);
  }
  worst.damaged_keys.assign(damaged_keys.begin(), damaged_keys.end());
  context.add_violation(std::move(worst));
}

// Whether the timeline, which has the changes of all nodes, shows the effect of an operator's step.
bool has_achieved(const RunContext& context, const oper::Step& step, const Goal& goal) {
  const Timeline& timeline = context.timeline;
  if (goal.kind == Goal::nodes_joined) {
    const protocol::Args args = context.binding.resolve(step.send->args);
    return is_call_of(args, "CLUSTER MEET", /*min_operands=*/2) &&
           timeline.has_met(step.to.value, args);
  }
  const Timeline::Node* const destination = timeline.find_node(find_conditional_destination(step));
  if (destination == nullptr) return false;
  const protocol::Slot slot = step.send->slots.front().first;
  const auto is_move = [&](const Change& change) {
    return change.takes_slot(slot) &&
           (change.node == destination->name || change.shard == destination->shard);
  };
  // A step that returns the slot to its first owner needs no change.
  const bool is_rollback = cause::is_claimed(destination->first_view, slot);
  return is_rollback || std::ranges::any_of(timeline.changes(), is_move);
}

}  // namespace

void sample_sometimes_properties(RunContext& context) {
  properties::ClusterSnapshot members;
  for (const scenario::CheckSpec& check : context.monitor.checks()) {
    if (check.modality != sim::Modality::sometimes) continue;
    const Goal goal{Goal::state_reached, check.name()};
    if (context.outcome.achieved.contains(goal)) continue;
    const bool needs_nodes =
        properties::find_property(check.name())->input != properties::Input::actors;
    if (needs_nodes && members.nodes.empty()) members = context.monitor.take_members();
    const Verdict verdict = context.monitor.evaluate(check.name(), members).verdict;
    if (verdict == Verdict::holds) context.outcome.achieved.insert(goal);
    if (verdict != Verdict::inconclusive)
      context.outcome.achieved.insert({Goal::check_evaluated, check.name()});
  }
}

// Rates each violation as if the cluster recovers. If it does not, check_end_state() finds it.
std::vector<Violation> sample_invariants(RunContext& context) {
  std::vector<Violation> violations;
  const properties::ClusterSnapshot members = context.monitor.take_members();
  const auto sample = [&](const std::string& property) {
    const properties::SnapshotResult result = context.monitor.evaluate(property, members);
    if (result.verdict != Verdict::violated) return;
    violations.push_back(result.violation);
    violations.back().set_rating(properties::classify({.has_recovered = true}));
  };
  for (const scenario::CheckSpec& check : context.monitor.checks()) {
    if (check.modality == sim::Modality::always) sample(check.name());
  }
  if (context.request.seeks_transient_violations) sample(properties::kStateOk);
  return violations;
}

void check_end_state(RunContext& context, const cluster::Participants& participants,
                     const std::vector<Violation>& sampled) {
  const auto advance = [&](sim::Duration time) {
    context.advance(time);
    return !context.must_stop();
  };
  const cluster::Quiescence state =
      context.monitor.await_quiescence({.advance = advance,
                                        .is_healthy = [&] { return context.monitor.is_healthy(); },
                                        .is_provisional = context.request.is_provisional});
  if (context.must_stop()) return;
  // A cluster that keeps changing can fail a check, but cannot pass one.
  const bool would_pass_too_early =
      state == cluster::Quiescence::changing && context.monitor.is_healthy();
  if (state == cluster::Quiescence::unknown || would_pass_too_early) {
    context.outcome.unchecked.insert("the final state: the cluster did not become quiescent");
    return;
  }
  context.outcome.is_complete = true;
  sample_sometimes_properties(context);
  // Let the final reads use every member: a node with a new ID may be the only one with the keys.
  if (!context.loop.foreign_nodes.empty()) {
    for (const properties::NodeSnapshot& node : context.monitor.take_members().nodes)
      context.loop.foreign_nodes.erase(node.name);
  }
  cluster::FinalJudgement result = context.monitor.finish();
  std::erase_if(result.violations, [&](const Violation& each) {
    return each.detected_by() == properties::kNoLostWrites &&
           context.direct_writes.may_have_expired(each.key);
  });
  if (context.monitor.is_checked(properties::kNoLostWrites))
    result.merge(context.direct_writes.finish());
  record_evaluated_checks(context, result);
  record_unchecked(context, result);
  if (participants.list_slots(result.members).empty())
    context.outcome.unchecked.insert("the owners of slots: none was assigned");
  report_worst(context, result, sampled);
  // Wrong CLUSTER SLOTS replies and failure flags are reported too, so that the worst hides none.
  for (const Violation& defect : result.defects) context.add_violation({defect});
  if (!context.outcome.violations.empty()) return;  // what follows only prevents a pass
  for (const std::string& node : context.list_members_with_untracked_keys()) {
    context.outcome.unchecked.insert(
        fmt::format("no-lost-writes: the keys that {} stored before it joined the cluster", node));
    context.outcome.achieved.erase({Goal::check_evaluated, properties::kNoLostWrites});
  }
}

void record_operator_results(RunContext& context, const ActorGroup& actors) {
  for (const sim::ActorId id : context.compiled.roles->operators) {
    const auto& actor = dynamic_cast<const oper::Operator&>(actors.actor(id));
    const std::string& name = context.compiled.system->name(id);
    for (const oper::Step& step : actor.plan()) {
      const std::optional<Goal> goal = find_effect_goal(step);
      if (goal && has_achieved(context, step, *goal)) context.outcome.achieved.insert(*goal);
    }
    if (actor.is_done()) context.outcome.achieved.insert({Goal::operator_finished, name});
    if (actor.is_done() || actor.is_aborted()) continue;
    std::string text = name + (actor.is_running() ? " keeps waiting" : " stopped");
    if (actor.phase() < actor.plan().size())
      text += " at step " + actor.plan()[actor.phase()].label.value;
    if (actor.is_refused()) text += ": " + context.summarize(actor.format_error());
    context.outcome.errors.insert(text);
  }
}

}  // namespace slotlab::fuzz::server
