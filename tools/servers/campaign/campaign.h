// Fuzzes server binaries: executes random runs, then groups, shrinks and records the failures.
// Unless a time limit or an interrupt stops it, the result does not depend on the number of threads
// or MPI ranks. See docs/reference/cli.md.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "models/scenario/assumptions.h"
#include "tools/check/context.h"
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

// Identifies a failure across runs and builds: by its cause (`detail`) or, if that is unknown, by
// the kinds of operation in its run, as in {"no-key-loss", permanent, "", {"crash", "migration"}}.
struct Signature {
  std::string check;
  sim::Severity severity = sim::Severity::permanent;
  std::string detail;                        // such as the cause, or a failed assertion
  std::vector<std::string> operations = {};  // sorted

  // Returns true if `other` is the same violation, with at least these kinds of operation.
  bool explains(const Signature& other) const {
    return check == other.check && severity == other.severity && detail == other.detail &&
           std::ranges::includes(other.operations, operations);
  }
  auto operator<=>(const Signature&) const = default;
  auto members() { return std::tie(check, severity, detail, operations); }
};

struct Occurrences {
  std::uint64_t runs = 0;
  std::uint64_t seed = 0;  // of the first of these runs

  void add(std::uint64_t run_seed) {
    if (runs++ == 0) seed = run_seed;
  }
};

struct ShrunkFailure {
  Signature signature;      // identifies the failure across runs and builds
  Occurrences occurrences;  // its seed is that of the run that was shrunk
  // The size of the scenario before and after shrinking.
  std::size_t operations_before = 0, operations_after = 0;  // script steps and fault rules
  // The remaining members describe the shrunk run, which trace.seed repeats.
  scenario::Scenario scenario;
  RunViolation violation;
  bool has_recurred = true;                 // false if the run was repeated without the violation
  sim::Trace trace;                         // with the settings "server", "severity" and "outcome"
  std::map<std::string, std::string> logs;  // by node or tool; untrusted
};

// Describes the violation, with a note if ShrunkFailure::has_recurred is false.
std::string format_with_excuse(const ShrunkFailure& finding);

struct CampaignResult {
  AnalysisStatus status = AnalysisStatus::inconclusive;
  std::string title;
  std::string server;        // "redis 8.8.0"
  std::string coverage_gap;  // why runs without a finding do not pass, or ""
  std::optional<sim::StopCause> stopped_by;
  std::vector<ShrunkFailure> findings;         // crashes and hangs, then undocumented causes
  std::map<Signature, Occurrences> tolerated;  // below CampaignOptions::fail_on
  std::map<Signature, properties::Violation> tolerated_outcomes;  // an example of each
  std::uint64_t runs = 0;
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

}  // namespace slotlab::run
