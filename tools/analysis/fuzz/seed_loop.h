// Distributes seeds over threads or MPI ranks and merges their results in seed order. A seed stands
// for one random run or for one generated scenario.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <tuple>
#include <vector>

#include "tools/analysis/context.h"
#include "tools/analysis/fuzz/failure_signature.h"
#include "tools/analysis/fuzz/shrink.h"

namespace slotlab::fuzz {

// The members() functions list the data that is sent between ranks; see sim/parallel/wire.h.

struct FaultCount {
  std::string name;            // The name of the fault rule.
  std::uint64_t injected = 0;  // Runs with this fault.
  auto members() { return std::tie(name, injected); }
};

// A violation that is milder than RunOptions::fail_on.
struct ToleratedViolation {
  std::string property;
  sim::Severity severity = sim::Severity::transient;
  bool operator==(const ToleratedViolation&) const = default;
  auto members() { return std::tie(property, severity); }
};

struct RunStatistics {
  std::uint64_t scenarios = 0;  // Generated scenarios with at least one completed run.
  std::uint64_t runs = 0;       // Completed runs, including those with a violation.
  // Runs on which liveness properties could not be evaluated, because no state repeated.
  std::uint64_t unsettled_runs = 0;
  std::uint64_t events = 0;
  std::vector<FaultCount> faults;

  void add(const RunStatistics& other);  // Matches faults by name.
  auto members() { return std::tie(scenarios, runs, unsettled_runs, events, faults); }
};

// A run that violates a property.
struct Failure {
  std::uint64_t seed = 0;
  std::size_t property = 0;  // Index into CheckTarget::properties.
  sim::Run run;
  // Set only for generated scenarios, whose runs are shrunk and classified as they are found.
  bool has_fault_rule = false;
  ShrinkSummary shrunk = {};
  FailureSignature signature = {};

  auto members() {
    return std::tie(seed, property, run.actions, run.cycle_start, has_fault_rule, shrunk,
                    signature);
  }
};

// The results of one or more seeds.
struct SeedResults {
  RunStatistics statistics;
  std::vector<Failure> failures;
  std::vector<ToleratedViolation> tolerated;
  std::optional<sim::StopCause> stopped_by;    // Set if the budget cancelled any work.
  std::vector<std::uint32_t> completed_steps;  // By operator: the maximum over all runs.
  std::vector<std::size_t> reached_goals;      // Indices of `sometimes` properties. Not merged.
  std::string approximation;  // Why a run may have missed a violation; see sim::Property.
  std::string unchecked;      // See CheckResult::unchecked().

  void add(const SeedResults& other);
  auto members() {
    return std::tie(statistics, failures, tolerated, stopped_by, completed_steps, approximation,
                    unchecked);
  }
};

struct SeedLoopOptions {
  std::uint64_t first_seed = 1;
  std::uint64_t seed_count = 0;
  bool stop_at_failure = false;  // Discard all seeds after the lowest failing one.
  unsigned threads = 1;          // 1 to 64. Under MPI, each rank uses one thread.
  sim::Budget budget = {};
};

// Calls `run_seed`, possibly concurrently, for consecutive seeds until they or the budget are
// exhausted. All ranks return the same results.
SeedResults run_seed_loop(const SeedLoopOptions& options,
                          const std::function<SeedResults(std::uint64_t)>& run_seed,
                          const AnalysisContext& context);

}  // namespace slotlab::fuzz
