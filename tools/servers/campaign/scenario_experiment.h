// The experiment whose runs are those of a scenario with random timing; see ../run/run.h.
#pragma once

#include <functional>

#include "tools/servers/campaign/comparison.h"

namespace slotlab::run {

struct ScenarioExperimentOptions {
  // The scenarios of all experiments with the same start differ only in their scripts and faults.
  std::function<scenario::Scenario(std::uint64_t seed)> make_scenario;
  std::optional<sim::Severity> fail_on = {};  // see select_fail_on()
  bool keeps_script = false;                  // see reduce_scenario()
  // Otherwise, an auxiliary check without a result is only compared, like damage. Every release has
  // that in some runs, such as one that leaves the replica of a replica.
  bool needs_all_checks = true;
  bool needs_all_steps = false;  // A run has no verdict unless each of its steps succeeds.
};

class ScenarioExperiment final : public ComparedExperiment {
 public:
  ScenarioExperiment(Plan given, ScenarioExperimentOptions options)
      : ComparedExperiment(std::move(given)), options_(std::move(options)) {}

  scenario::Scenario make_scenario(std::uint64_t seed) const {
    return options_.make_scenario(seed);
  }
  Observation run(const cluster::ServerBinaries& binaries, std::uint64_t seed,
                  std::any& servers) const override;
  // The example is shrunk.
  DamageExample make_example(const cluster::ServerBinaries& damaged,
                             const cluster::ServerBinaries& other, std::uint64_t seed,
                             const DamageKind& kind) const override;

 private:
  const ScenarioExperimentOptions options_;
};

inline ExperimentPtr make_scenario_experiment(ComparedExperiment::Plan plan,
                                              ScenarioExperimentOptions options) {
  return std::make_shared<ScenarioExperiment>(std::move(plan), std::move(options));
}

// Makes the runs of a campaign of generated scenarios on its binaries and on `old_binaries`, until
// the former are worse. Its time limit is a normal end. ERRORS: as fuzz_servers().
DamageComparison compare_campaign(const CampaignOptions& campaign,
                                  const cluster::ServerBinaries& old_binaries,
                                  const AnalysisContext& context = {});

// Returns the damage of the run. It has a verdict if each check has a result, or a server fails.
Observation observe_run(const scenario::Scenario& scenario, const RunOutcome& outcome,
                        std::optional<sim::Severity> fail_on = {});
// Returns how the run ends, with the causes of that as the story.
Finding describe_run(const RunOutcome& outcome, std::uint64_t seed);

}  // namespace slotlab::run
