#include "tools/servers/campaign/scenario_experiment.h"

#include "tools/check/counterexample/violation.h"
#include "tools/servers/campaign/coverage.h"
#include "tools/servers/campaign/reduction.h"

namespace slotlab::run {
namespace {

constexpr std::uint64_t kMaxShrinkCandidates = 60;
// A shorter run must not win a race on the other binary by luck, so that tries further seeds.
constexpr std::uint64_t kControlSeeds = 3;

}  // namespace

Observation ScenarioExperiment::run(const cluster::ServerBinaries& binaries, std::uint64_t seed,
                                    std::any& servers) const {
  const scenario::Scenario scenario = options_.make_scenario(seed);
  if (!servers.has_value())
    servers = std::make_shared<Runner>(scenario, binaries, seed / kSeedsPerGroup);
  const RunOutcome outcome =
      std::any_cast<std::shared_ptr<Runner>>(servers)->run(scenario, {seed, options_.fail_on});
  Observation seen = observe_run(scenario, outcome, options_.fail_on);
  if (!options_.needs_all_checks && !outcome.open_checks.empty() &&
      std::ranges::all_of(outcome.open_checks, is_auxiliary_check))
    seen.unchecked.clear();
  if (options_.needs_all_steps && outcome.end && !outcome.errors.empty())
    seen.unchecked = *outcome.errors.begin();
  return seen;
}

DamageExample ScenarioExperiment::make_example(const cluster::ServerBinaries& damaged,
                                               const cluster::ServerBinaries& other,
                                               std::uint64_t seed, const DamageKind& kind) const {
  const scenario::Scenario original = options_.make_scenario(seed);
  const std::uint64_t group = seed / kSeedsPerGroup;
  Runner runner(original, damaged, group), control(original, other, group);
  const auto measure = [&](Runner& own, const scenario::Scenario& scenario,
                           std::uint64_t own_seed) {
    return measure_damage(scenario, own.run(scenario, {own_seed, options_.fail_on}),
                          options_.fail_on);
  };
  std::uint64_t candidates = 0;
  const auto differs = [&](const SeededScenario& run) {
    if (++candidates > kMaxShrinkCandidates) return false;
    const auto& [candidate, own_seed] = run;
    const DamageSummary damage = measure(runner, candidate, own_seed);
    for (std::uint64_t i = 0; i < kControlSeeds; ++i) {
      const std::uint64_t next = group * kSeedsPerGroup + (own_seed + i) % kSeedsPerGroup;
      if (damage.get(kind) == 0 || !damage.exceeds(measure(control, candidate, next), kind))
        return false;
    }
    return true;
  };
  SeededScenario shrunk{original, seed};
  reduce_scenario(shrunk, options_.keeps_script, differs);
  const RunRequest request{shrunk.seed, options_.fail_on, /*records=*/true};
  const RunOutcome outcome = runner.run(shrunk.scenario, request);
  return {
      .finding = describe_run(outcome, shrunk.seed),
      .other_end = describe_run(control.run(shrunk.scenario, request), shrunk.seed).headline,
      .saved = save_random_run(shrunk.scenario, shrunk.seed, damaged.at("").description(), outcome,
                               outcome.violations.empty() ? nullptr : outcome.violations.data()),
      .has_script = shrunk.scenario.script != nullptr};
}

DamageComparison compare_campaign(const CampaignOptions& campaign,
                                  const cluster::ServerBinaries& old_binaries,
                                  const AnalysisContext& context) {
  SIM_ASSERT(!campaign.is_from_file());
  constexpr std::uint64_t kRunsPerBatch = 4 * kSeedsPerGroup;
  DamageComparer comparer({.new_binaries = campaign.binaries,
                           .old_binaries = old_binaries,
                           .seeks_improvements = false,
                           .max_findings = 1,
                           .threads = campaign.threads,
                           .budget = campaign.budget},
                          context);
  for (std::uint64_t done = 0;
       done < campaign.runs && !comparer.is_worse() && !comparer.has_stopped();) {
    std::vector<ExperimentPtr> batch;
    for (; done < campaign.runs && batch.size() < kRunsPerBatch; ++done) {
      const std::uint64_t seed = campaign.seed + done;
      const auto make_scenario = [&, seed](std::uint64_t) { return campaign.make_scenario(seed); };
      batch.push_back(
          make_scenario_experiment({"seed " + std::to_string(seed), "generated", seed, /*runs=*/1,
                                    /*start=*/std::to_string(seed / kSeedsPerGroup)},
                                   {.make_scenario = make_scenario, .fail_on = campaign.fail_on}));
    }
    comparer.add_experiments(batch);
  }
  DamageComparison result = comparer.finish();
  if (!campaign.is_cut_short(result.stopped_by)) result.stopped_by.reset();
  if (const std::string gap = find_coverage_gap(campaign, result.coverage); !gap.empty())
    result.doubts.push_back(gap);
  return result;
}

Observation observe_run(const scenario::Scenario& scenario, const RunOutcome& outcome,
                        std::optional<sim::Severity> fail_on) {
  Observation seen{.damage = measure_damage(scenario, outcome, fail_on),
                   .achieved = {outcome.achieved.begin(), outcome.achieved.end()},
                   .operations = outcome.operations,
                   .has_failed_step = outcome.has_failed_step};
  if (outcome.end) seen.outcome = outcome.get_end_kind();
  if (std::ranges::any_of(outcome.violations, &RunViolation::is_server_failure) ||
      (outcome.end && outcome.is_complete))
    return seen;
  if (outcome.is_unstable) {
    seen.unchecked = "the cluster never becomes stable";
  } else if (!outcome.end && !outcome.violations.empty()) {
    seen.unchecked = "the run stops early: " + format_with_excuse(outcome.violations.front());
  } else if (!outcome.unchecked.empty()) {
    seen.unchecked = "a check has no result: " + *outcome.unchecked.begin();
  } else {
    seen.unchecked =
        outcome.errors.empty() ? "the end of the run was not judged" : *outcome.errors.begin();
  }
  return seen;
}

Finding describe_run(const RunOutcome& outcome, std::uint64_t seed) {
  Finding finding{.source = Finding::Source::random_run, .seed = seed};
  if (outcome.end) finding.outcome = outcome.end->outcome;
  finding.headline = describe_extent(finding.outcome, /*fewer_keys=*/false);
  const RunViolation* const worst = find_first_if(outcome.violations, [](const auto& each) {
    return each.severity > sim::Severity::transient;
  });
  if (worst == nullptr && outcome.violations.empty()) {
    if (finding.headline.empty() && !outcome.open_checks.empty())
      finding.headline = "a check has no result: " + *outcome.unchecked.begin();
    if (finding.headline.empty()) {
      finding.headline = outcome.end           ? "everything is served, and nothing is lost"
                         : outcome.is_unstable ? "the cluster never becomes stable"
                                               : "the run has no verdict";
    }
    return finding;
  }
  const RunViolation& violation = worst ? *worst : outcome.violations.front();
  finding.violation = violation;
  finding.reason = format_with_excuse(violation);
  finding.headline =
      finding.headline.empty() ? finding.reason : describe_end(finding.outcome, violation);
  if (!worst) finding.headline = "for a while, " + finding.reason;
  add_cause(violation, finding);
  return finding;
}

}  // namespace slotlab::run
