// Randomized testing on the model: runs the guided walks of `check` on generated scenarios.
// A violation becomes a CheckResult, shrunk and explained as by `check`. Unless a
// time limit or an interrupt stops the search, results do not depend on the number of threads or
// MPI ranks. See docs/reference/cli.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/check/question/check.h"

namespace slotlab::fuzz {

struct FuzzRequest {
  std::uint64_t seed = 1;                            // Of the first scenario.
  std::uint64_t runs = 64;                           // Per scenario.
  std::uint64_t max_events = 200;                    // Random events per run; at least 1.
  sim::Severity fail_on = sim::Severity::permanent;  // Milder violations are only listed.
  unsigned threads = 1;                              // 1 to 64.
  sim::Budget budget = {};
  bool needs_all_runs = true;  // false: fewer runs pass too, if the time limit has ended them
};

// A violation of at least the severity FuzzRequest::fail_on.
struct ViolationGroup {
  CheckResult result;      // It has one ending, and no expected verdicts.
  std::uint64_t seed = 0;  // Pass it as FuzzRequest::seed to find the violation again.

  std::string scenario = {};  // YAML that checks only this property.
  // Maps the seed of each scenario with such a violation to its operations: "reshard + failover".
  std::map<std::uint64_t, std::string> occurrences = {};
};

struct RunStatistics {
  std::uint64_t scenarios = 0;  // Generated scenarios with at least one completed run.
  std::uint64_t runs = 0;       // Completed runs, including those with a violation.
  // Runs on which liveness properties could not be evaluated, because they reached no cycle.
  std::uint64_t unsettled_runs = 0;
  std::uint64_t events = 0;
};

struct FuzzResult {
  // Passed if the search has made the runs that it needs without a finding or a coverage gap.
  AnalysisStatus status = AnalysisStatus::inconclusive;
  // If not empty, why the runs may have missed a violation.
  std::string coverage_gap = {};
  std::string title = {}, dialect = {};
  std::vector<ViolationGroup> findings = {};
  std::vector<properties::Violation> tolerated = {};  // Below fail_on; property and severity only.
  RunStatistics statistics = {};
  std::optional<sim::StopCause> stopped_by = {};
  std::vector<scenario::Assumption> assumptions = {};
};

// Generates `count` scenarios with concurrent cluster operations, the i-th from the seed
// options.seed + i. Each gets options.runs runs without faults and, if these pass, as many with one
// fault. Returns one finding for each mechanism (the kind of cause), or else property: first
// those that need no fault, then those that need one.
// REQUIRES: `dialect` is known.
FuzzResult fuzz_generated_scenarios(const std::string& dialect, std::uint64_t count,
                                    const FuzzRequest& options,
                                    const AnalysisContext& context = {});

}  // namespace slotlab::fuzz
