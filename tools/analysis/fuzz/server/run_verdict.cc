#include "tools/analysis/fuzz/server/run_verdict.h"

#include "models/scenario/default_checks.h"

namespace slotlab::fuzz::server {
namespace {

using cluster::Evidence;
using properties::Violation;

// The violation with the greatest rank is reported: a failure, and then the most severe. At equal
// severity, unfinished work such as an open slot ranks below the others, unless a tool has left the
// slot open and reported success.
auto rank_violation(const Violation& violation, sim::Severity fail_on) {
  using properties::kNoOpenSlots, properties::kReplicasHaveMaster, properties::kSlotsMoved;
  const std::string& property = violation.detected_by();  // for "P leads to Q", this is Q
  const bool is_unfinished_work = property == kNoOpenSlots || property == kReplicasHaveMaster ||
                                  property == kSlotsMoved ||
                                  property == properties::kOneMasterPerShard;
  return std::tuple(violation.severity >= fail_on, violation.severity,
                    !is_unfinished_work || violation.kind == Violation::Kind::left_open_by_tool);
}

// These keys show whether the binary from before a patch does the same damage. A violation names
// only one lost key, so all absent keys are added. That includes keys that were deleted on purpose,
// which is harmless, because they are absent with both binaries.
std::vector<std::string> list_damaged_keys(const Evidence& end,
                                           const std::vector<Violation>& violations) {
  std::set<std::string> keys;
  for (const Violation& each : violations) {
    if (each.severity == sim::Severity::permanent && !each.key.empty()) keys.insert(each.key);
  }
  for (const auto& [key, valid_values] : end.history.values.registers) {
    const bool may_exist = cluster::has_copy(key, end.members).value_or(true);
    if (!may_exist) keys.insert(key);
  }
  return {keys.begin(), keys.end()};
}

// Returns the worst of the sampled violations and `at_end`, if any, and names the equally severe.
std::vector<RunViolation> select_worst(const Evidence& end, const RunRequest& request,
                                       const std::vector<Violation>& at_end) {
  std::vector<Violation> violations = end.history.samples.violations;
  append_range(violations, at_end);
  if (violations.empty()) return {};
  RunViolation worst{std::ranges::max(violations, {}, [&](const Violation& each) {
    return rank_violation(each,
                          select_fail_on(end.history.scenario, each.property, request.fail_on));
  })};
  for (const Violation& other : violations) {
    if (other.severity != worst.severity || other.property == worst.property) continue;
    append_if_absent(worst.other_checks, other.property);
  }
  worst.damaged_keys = list_damaged_keys(end, violations);
  return {worst};
}

// A key in a slot that no node serves cannot be read. That is a violation of its own only if no
// other lasting damage is reported, of which it would be a consequence.
cluster::FinalJudgement judge_unserved_keys(const Evidence& end, cluster::FinalJudgement result) {
  const auto is_lasting = [](const Violation& each) {
    return each.severity > sim::Severity::transient;
  };
  for (const auto& [check, reason, key] : result.unchecked) {
    if (key.empty() || std::ranges::any_of(result.violations, is_lasting)) continue;
    result.violations.push_back(
        {.property = check, .kind = Violation::Kind::unreadable_key, .key = key});
    result.violations.back().set_rating(rate_violation(end, properties::kStateOk));
  }
  std::erase_if(result.unchecked, [](const auto& each) { return !each.unserved_key.empty(); });
  return result;
}

}  // namespace

sim::Severity select_fail_on(const scenario::Scenario& scenario, const std::string& check,
                             std::optional<sim::Severity> fail_on) {
  const bool is_named = !scenario::has_default_checks(scenario) &&
                        contains(scenario.checks, check, &scenario::CheckSpec::name);
  if (fail_on || !is_named) return fail_on.value_or(sim::Severity::permanent);
  const bool is_expected = std::ranges::any_of(scenario.expects, [&](const auto& each) {
    return each.check.value == check && each.expectation == scenario::Expectation::violated;
  });
  return is_expected ? sim::Severity::documented : sim::Severity::transient;
}

std::vector<scenario::CheckSpec> list_sampled_goals(const cluster::History& history) {
  return filter_to_vector(history.checks, [&](const scenario::CheckSpec& check) {
    if (check.modality == sim::Modality::sometimes)
      return !history.samples.reached.contains(check.name());
    // A finished procedure stays finished, so for this premise the final state suffices.
    return check.modality == sim::Modality::leads_to &&
           check.property.value != properties::kProcedureDone;
  });
}

// A snapshot is costly. Unless a transient violation is a failure, one seed of each group samples.
std::vector<scenario::CheckSpec> list_sampled_invariants(const cluster::History& history,
                                                         const RunRequest& request) {
  if (request.ordinary) return {};  // Such a run counts only lasting damage.
  const bool is_sampled_seed = request.seed % kSeedsPerGroup == 1;
  auto invariants = filter_to_vector(history.checks, [&](const scenario::CheckSpec& check) {
    if (check.modality != sim::Modality::always) return false;
    return is_sampled_seed || select_fail_on(history.scenario, check.name(), request.fail_on) ==
                                  sim::Severity::transient;
  });
  if (request.fail_on == sim::Severity::transient)
    invariants.push_back({.property = {properties::kStateOk}, .then = {}});
  return invariants;
}

EndVerdict judge_run(const Evidence& end, const RunRequest& request) {
  const cluster::FinalJudgement result = judge_unserved_keys(end, judge_end_state(end));
  EndVerdict verdict{.violations = select_worst(end, request, result.violations),
                     .is_complete = result.unchecked.empty()};
  for (const Violation& defect : result.defects) verdict.violations.push_back({defect});
  for (const cluster::Unchecked& each : result.unchecked)
    verdict.unchecked.insert(each.check + ": " + each.reason);
  // These notes do not affect the verdict.
  for (const std::string& node : end.foreign_nodes)
    verdict.unchecked.insert(node + ", which belongs to another cluster");
  if (end.task.slots.empty()) verdict.unchecked.insert("the owners of slots: none was assigned");
  return verdict;
}

// A sampled violation is at least transient, whether or not the cluster would recover.
EndVerdict judge_samples(const cluster::History& history, const RunRequest& request) {
  return {.violations = select_worst({history}, request, /*at_end=*/{}),
          .unchecked = {"the final state: the cluster did not become quiescent"}};
}

}  // namespace slotlab::fuzz::server
