// The experiment of runs on binaries with random timing. See docs/reference/cli.md.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "models/scenario/assumptions.h"
#include "tools/check/experiment/experiment.h"
#include "tools/servers/run/run.h"

namespace slotlab::run {

struct CampaignOptions {
  cluster::ServerBinaries binaries;
  // The scenario to run until the first failure. If unset, each seed generates a scenario.
  std::optional<scenario::Scenario> scenario = {};
  std::function<scenario::Scenario(std::uint64_t seed, const cluster::ServerBinaries&)> generate =
      {};
  std::uint64_t seed = 1;  // of the first run
  std::uint64_t runs = 1000;
  std::optional<sim::Severity> fail_on = {};  // see select_fail_on(); the rest is only counted
  bool checks_goals = true;  // false: the `sometimes` properties are left to the model
  std::optional<Breakpoint> breakpoint = {};  // in the run of `seed`
  unsigned threads = 1;                       // ignored under MPI
  sim::Budget budget = {};

  bool is_from_file() const { return scenario.has_value(); }
  // Whether requested runs are missing. With UINT64_MAX of them, only the time limit is requested.
  bool is_cut_short(std::optional<sim::StopCause> stop) const {
    return stop && (stop != sim::StopCause::time || runs != UINT64_MAX);
  }
  scenario::Scenario make_scenario(std::uint64_t run_seed) const {
    return scenario ? *scenario : generate(run_seed, binaries);
  }
  RunRequest make_request(std::uint64_t run_seed) const { return {run_seed, fail_on}; }
  bool is_failure(const std::string& check, sim::Severity severity) const {
    return severity >= (scenario ? select_fail_on(*scenario, check, fail_on)
                                 : fail_on.value_or(sim::Severity::permanent));
  }
};

struct Occurrences {
  std::uint64_t runs = 0;
  std::uint64_t seed = 0;  // of the first of these runs

  void add(std::uint64_t run_seed) {
    if (runs++ == 0) seed = run_seed;
  }
};

// The runs that have the same violation for the same cause are one ending.
struct CampaignResult : Sample {
  AnalysisStatus status = AnalysisStatus::inconclusive;
  std::string title;
  std::string server;                       // "redis 8.8.0"
  std::string coverage_gap;                 // why runs without a finding do not pass, or ""
  std::uint64_t runs_without_verdict = 0;   // incomplete, with at most tolerated violations
  std::uint64_t runs_with_failed_step = 0;  // see RunOutcome::has_failed_step
  std::set<Goal> achieved;                  // by any run
  sim::Duration virtual_time;
  std::map<std::string, std::uint64_t> operations;  // by kind
  std::map<std::string, Occurrences> unchecked;     // checks without a result, by the reason
  std::map<std::string, Occurrences> errors;        // the failed steps of a scenario from a file
  std::set<std::string> unchecked_keys;             // of any run: "'k' after INCR"
  std::vector<std::string> checks;
  std::vector<scenario::Assumption> assumptions;
};

// ERRORS: throws InputError if the scenario names an unknown binary, a server cannot be
// simulated, or the run ends before the breakpoint.
CampaignResult fuzz_servers(const CampaignOptions& options, const AnalysisContext& context = {});

// Returns the files of a recorded run. It has a trace if it has `violation`, which may be null.
SavedRun save_random_run(const scenario::Scenario& scenario, std::uint64_t seed,
                         const std::string& server, RunOutcome outcome,
                         const RunViolation* violation);
// Sets the story of `finding`, its mechanism and its entry.
void add_cause(const RunViolation& violation, Finding& finding);

}  // namespace slotlab::run
