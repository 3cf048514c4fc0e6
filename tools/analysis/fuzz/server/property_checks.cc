// The members are the nodes that belong to the checked cluster. A run in which a check has no
// result lists it in RunOutcome::unchecked, and is not complete.
#include "tools/analysis/fuzz/server/property_checks.h"

namespace slotlab::fuzz::server {
namespace {

using properties::Violation;
using sim::Verdict;

// The violation with the greatest rank is reported: a failure, and then the most severe. At equal
// severity, unfinished work such as an open slot ranks below the others, unless a tool has left the
// slot open and reported success.
auto rank_violation(const RunContext& context, const Violation& violation) {
  using properties::kNoOpenSlots, properties::kReplicasHaveMaster, properties::kSlotsMoved;
  const std::string& property = violation.detected_by();  // for "P leads to Q", this is Q
  const bool is_unfinished_work = property == kNoOpenSlots || property == kReplicasHaveMaster ||
                                  property == kSlotsMoved ||
                                  property == properties::kOneMasterPerShard;
  return std::tuple(violation.severity >= context.select_fail_on(violation.property),
                    violation.severity,
                    !is_unfinished_work || violation.kind == Violation::Kind::left_open_by_tool);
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
  const auto rank = [&](const Violation& each) { return rank_violation(context, each); };
  RunViolation worst{std::ranges::max(violations, {}, rank)};
  for (const Violation& other : violations) {
    if (other.severity != worst.severity || other.property == worst.property) continue;
    append_if_absent(worst.other_checks, other.property);
  }
  worst.damaged_keys = list_damaged_keys(context, violations, result.members);
  context.add_violation(std::move(worst));
}

// A key in a slot that no node serves cannot be read. That is a violation of its own only if no
// other lasting damage is reported, of which it would be a consequence.
void judge_unserved_keys(RunContext& context, cluster::FinalJudgement& result) {
  const auto is_lasting = [](const Violation& each) {
    return each.severity > sim::Severity::transient;
  };
  for (const auto& [check, reason, key] : result.unchecked) {
    if (key.empty() || std::ranges::any_of(result.violations, is_lasting)) continue;
    result.violations.push_back(
        {.property = check, .kind = Violation::Kind::unreadable_key, .key = key});
    result.violations.back().set_rating(context.monitor.rate(properties::kStateOk, result.members));
  }
  std::erase_if(result.unchecked, [](const auto& each) { return !each.unserved_key.empty(); });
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
  judge_unserved_keys(context, result);
  for (const std::string& node : context.list_members_with_untracked_keys()) {
    result.unchecked.emplace(properties::kNoLostWrites,
                             "the keys that " + node + " stored before it joined the cluster");
  }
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
      context.outcome.achieved.insert({Goal::goal_evaluated, check.name()});
  }
}

// Rates each violation as if the cluster recovers. If it does not, check_end_state() finds it.
std::vector<Violation> sample_invariants(RunContext& context) {
  // A snapshot is costly. Unless a transient violation is a failure, one seed of each group
  // samples.
  if (context.request.ordinary) return {};  // Such a run counts only lasting damage.
  const bool is_sampled_seed = context.request.seed % kSeedsPerGroup == 1;
  const auto is_strict = [&](const std::string& check) {
    return context.select_fail_on(check) == sim::Severity::transient;
  };
  std::vector<std::string> invariants;
  for (const scenario::CheckSpec& check : context.monitor.checks()) {
    if (check.modality == sim::Modality::always && (is_sampled_seed || is_strict(check.name())))
      invariants.push_back(check.name());
  }
  if (context.request.fail_on == sim::Severity::transient)
    invariants.emplace_back(properties::kStateOk);
  if (invariants.empty()) return {};
  std::vector<Violation> violations;
  const properties::ClusterSnapshot members = context.monitor.take_members();
  for (const std::string& property : invariants) {
    const properties::SnapshotResult result = context.monitor.evaluate(property, members);
    if (result.verdict != Verdict::violated) continue;
    violations.push_back(result.violation);
    violations.back().set_rating(properties::classify({.has_recovered = true}));
  }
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
    if (!sampled.empty()) report_worst(context, {}, sampled);
    return;
  }
  sample_sometimes_properties(context);
  const cluster::FinalJudgement result = judge_end_state(context);
  report_worst(context, result, sampled);
  // Defects are wrong CLUSTER SLOTS replies and failure flags. They are always reported.
  for (const Violation& defect : result.defects) context.add_violation({defect});

  context.outcome.is_complete = result.unchecked.empty();
  for (const cluster::Unchecked& each : result.unchecked)
    context.outcome.unchecked.insert(each.check + ": " + each.reason);
  // These notes do not affect the verdict.
  for (const std::string& node : result.foreign_nodes)
    context.outcome.unchecked.insert(node + ", which belongs to another cluster");
  if (participants.list_slots(result.members).empty())
    context.outcome.unchecked.insert("the owners of slots: none was assigned");
}

}  // namespace slotlab::fuzz::server
