// The members are the nodes that belong to the checked cluster.
//
// A check can have no result, for example if a key cannot be read. The run then lists it for the
// user in RunOutcome::unchecked, and misses its Goal::check_evaluated. The campaign can still pass
// if another run achieves that goal. Only "P leads to Q" needs a result in every run.
#include "tools/analysis/fuzz/server/property_checks.h"

namespace slotlab::fuzz::server {
namespace {

using properties::Violation;
using sim::Verdict;

// Returns the checks without a result. A run that has found no violation may have missed the loss
// of keys that were written outside the cluster, because these are not tracked.
std::set<cluster::Unchecked> list_unchecked(RunContext& context,
                                            const cluster::FinalJudgement& result) {
  std::set<cluster::Unchecked> unchecked = result.unchecked;
  if (!context.outcome.violations.empty()) return unchecked;
  for (const std::string& node : context.list_members_with_untracked_keys()) {
    unchecked.emplace(properties::kNoLostWrites,
                      "the keys that " + node + " stored before it joined the cluster");
  }
  return unchecked;
}

void record_coverage(RunContext& context, const cluster::FinalJudgement& result) {
  std::vector<std::string> evaluated = properties::list_default_checks(properties::kServerFuzz);
  evaluated.emplace_back(properties::kWorkloadValues);
  // sample_sometimes_properties() records the `sometimes` checks itself.
  for (const scenario::CheckSpec& check : context.monitor.checks()) {
    if (check.modality != sim::Modality::sometimes) evaluated.push_back(check.name());
  }
  const bool has_damage = std::ranges::any_of(result.violations, [](const Violation& each) {
    return each.severity > sim::Severity::transient;
  });
  for (const auto& [check, reason, is_slot_unserved] : list_unchecked(context, result)) {
    context.outcome.unchecked.insert(check + ": " + reason);
    // If lasting damage explains why a key cannot be read, the check still counts as evaluated.
    const bool is_explained = has_damage && is_slot_unserved;
    if (!is_explained) std::erase(evaluated, check);
  }
  for (const std::string& name : evaluated)
    context.outcome.achieved.insert({Goal::check_evaluated, name});
}

bool has_undecided_leads_to(const RunContext& context, const cluster::FinalJudgement& result) {
  return std::ranges::any_of(context.monitor.checks(), [&](const scenario::CheckSpec& check) {
    return check.modality == sim::Modality::leads_to &&
           contains(result.unchecked, check.name(), &cluster::Unchecked::check);
  });
}

// The violation with the greatest rank is reported. At equal severity, unfinished work such as an
// open slot ranks below the others, unless a tool has left the slot open and reported success.
std::pair<sim::Severity, bool> rank_violation(const Violation& violation) {
  using properties::kNoOpenSlots, properties::kReplicasHaveMaster, properties::kSlotsMoved;
  const std::string& property = violation.detected_by();  // for "P leads to Q", this is Q
  const bool is_unfinished_work =
      property == kNoOpenSlots || property == kReplicasHaveMaster || property == kSlotsMoved;
  return {violation.severity,
          !is_unfinished_work || violation.kind == Violation::Kind::left_open_by_tool};
}

// These keys show whether the binary from before a patch does the same damage. A violation names
// only one lost key, so all absent keys are added. That includes keys that were deleted on purpose,
// which is harmless, because they are absent with both binaries.
std::vector<std::string> list_damaged_keys(RunContext& context,
                                           const std::vector<Violation>& violations,
                                           const properties::ClusterSnapshot& members) {
  std::set<std::string> keys;
  for (const Violation& each : violations) {
    if (each.severity == sim::Severity::permanent && !each.key.empty()) keys.insert(each.key);
  }
  for (const auto& [key, valid_values] : context.monitor.values().registers) {
    const bool may_exist = cluster::has_copy(key, members).value_or(true);
    if (!may_exist) keys.insert(key);
  }
  return {keys.begin(), keys.end()};
}

// Reports the worst of `violations` and those in `result`, and names the equally severe checks.
void report_worst(RunContext& context, const cluster::FinalJudgement& result,
                  std::vector<Violation> violations) {
  append_range(violations, result.violations);
  if (violations.empty()) return;
  RunViolation worst{*std::ranges::max_element(violations, {}, rank_violation)};
  for (const Violation& other : violations) {
    if (other.severity != worst.severity || other.property == worst.property) continue;
    append_if_absent(worst.other_checks, other.property);
  }
  worst.damaged_keys = list_damaged_keys(context, violations, result.members);
  context.add_violation(std::move(worst));
}

// Makes the monitor's final checks, and those of the keys that scripts and operators have written.
cluster::FinalJudgement judge_end_state(RunContext& context) {
  // Clients avoid the nodes that have been outside the cluster at some time. One that is a member
  // now may have the only copy of a key, so the final reads must be able to use it.
  if (std::set<std::string>& avoided = context.loop.foreign_nodes; !avoided.empty()) {
    for (const auto& node : context.monitor.take_members().nodes) avoided.erase(node.name);
  }
  cluster::FinalJudgement result = context.monitor.finish();
  if (context.monitor.is_checked(properties::kNoLostWrites))
    result.merge(context.direct_writes.judgement());
  return result;
}

}  // namespace

void sample_sometimes_properties(RunContext& context) {
  properties::ClusterSnapshot members;  // A snapshot is costly, so it is taken only if needed.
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
  const bool waits_briefly = context.request.is_provisional;  // to shrink a failing run faster
  const cluster::Quiescence state =
      context.monitor.await_quiescence({.advance = advance,
                                        .is_healthy = [&] { return context.monitor.is_healthy(); },
                                        .is_provisional = waits_briefly});
  if (context.must_stop()) return;
  // A cluster that keeps changing can fail a check, but cannot pass one.
  const bool would_pass_too_early =
      state == cluster::Quiescence::changing && context.monitor.is_healthy();
  if (state == cluster::Quiescence::unknown || would_pass_too_early) {
    context.outcome.unchecked.insert("the final state: the cluster did not become quiescent");
    // A sampled violation is at least transient, whether or not the cluster would recover.
    if (context.request.seeks_transient_violations && !sampled.empty())
      context.add_violation({*std::ranges::max_element(sampled, {}, rank_violation)});
    return;
  }
  sample_sometimes_properties(context);
  const cluster::FinalJudgement result = judge_end_state(context);
  report_worst(context, result, sampled);
  // Defects are wrong CLUSTER SLOTS replies and failure flags. They are always reported.
  for (const Violation& defect : result.defects) context.add_violation({defect});

  context.outcome.is_complete = !has_undecided_leads_to(context, result);
  record_coverage(context, result);
  // These notes do not affect the verdict.
  for (const std::string& node : result.foreign_nodes)
    context.outcome.unchecked.insert(node + ", which belongs to another cluster");
  if (participants.list_slots(result.members).empty())
    context.outcome.unchecked.insert("the owners of slots: none was assigned");
}

}  // namespace slotlab::fuzz::server
