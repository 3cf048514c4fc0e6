// Randomized testing: runs random schedules and faults on a given scenario or on generated ones,
// and shrinks the counterexamples. Unless a time limit or an interrupt stops the search, results do
// not depend on the number of threads or MPI ranks. See docs/reference/fuzz.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/trace/trace.h"
#include "tools/analysis/check/classifier.h"
#include "tools/analysis/check/timeline.h"
#include "tools/analysis/fuzz/seed_search.h"

namespace slotlab::fuzz {

// A counterexample.
struct Finding {
  std::string property;                          // The violated property.
  std::optional<Classification> classification;  // Unset for a textbook model.
  // As in ViolationSummary. Valid if there is a classification.
  std::string cause;
  std::vector<std::string> delays;
  Timeline timeline;
  sim::Trace trace;
  std::optional<std::uint64_t> seed;  // Set if a random search found the run.
  std::optional<ShrinkSummary> shrunk;

  // The remaining members are set only by fuzz_generated_scenarios().
  FailureSignature signature;
  std::optional<scenario::Scenario> scenario;  // Checks `property` and expects the violation.
  // Maps the seed of each scenario with this signature to its operations: "reshard + failover".
  std::map<std::uint64_t, std::string> occurrences;
  std::string known_file;  // A known scenario with this signature; empty if the finding is new.
};

struct FuzzResult {
  // Failed if the search found a new violation. Passed if it used its run or time budget without
  // one and has no coverage gap, or shrank the trace. Otherwise inconclusive.
  Status status = Status::inconclusive;
  // Why random runs without a finding do not pass: a step that never completed, a fault that was
  // never injected, a goal that was never reached, or a property that could not be evaluated
  // exactly. Otherwise empty.
  std::string coverage_gap;
  std::string title;
  std::string dialect;            // Empty for the trace of a textbook model.
  std::vector<Finding> findings;  // At most one, unless the scenarios are generated.
  std::vector<ToleratedViolation> tolerated;
  std::optional<RunStatistics> statistics;  // Set by a random search.
  std::optional<sim::StopCause> stopped_by;
  std::vector<scenario::Assumption> assumptions;
};

// Executes random runs until one violates a property.
// REQUIRES: `target` is a scenario.
// ERRORS: throws InputError if no run can violate a selected property.
FuzzResult fuzz_scenario(const CheckTarget& target, const RunOptions& options,
                         const AnalysisContext& context = {});

struct GeneratorOptions {
  std::string dialect = "redis-7.0";
  std::uint64_t scenario_count = 300;
  std::vector<scenario::Scenario> known = {};  // Scenarios that reproduce known violations.
};

// Generates scenarios with concurrent cluster operations, the i-th from the seed options.seed + i.
// Each gets options.runs runs without faults and, if these pass, as many with one fault. The search
// continues after a violation. Returns one finding per failure signature: those without a fault
// first, then the most frequent.
// REQUIRES: options.property is unset.
// ERRORS: throws InputError for an unknown dialect.
FuzzResult fuzz_generated_scenarios(const GeneratorOptions& generator, const RunOptions& options,
                                    const AnalysisContext& context = {});

// Shrinks a recorded counterexample.
// ERRORS: throws InputError that names `path` if the trace is none, or does not replay.
FuzzResult shrink_trace(const sim::Trace& trace, const std::string& path, const sim::Budget& budget,
                        const AnalysisContext& context = {});

}  // namespace slotlab::fuzz
