// Fuzzes combinations of routine cluster procedures: generates scenarios, executes random runs of
// each, shrinks the counterexamples and groups them by failure signature. The search continues
// after a violation, so a known cause does not hide new ones.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "models/analysis/fuzz/failure_signature.h"
#include "models/analysis/fuzz/scenario_generator.h"

namespace slotlab::cli {

struct ScenarioFuzzOptions {
  std::string dialect = "redis-7.0";
  std::uint64_t seed = 1;              // Scenario i is generated from seed + i.
  std::uint64_t scenario_count = 300;  // At least 1.
  std::uint64_t runs = 64;             // Runs per scenario; repeated with a fault if all pass.
  std::uint64_t max_events = 200;      // Maximum events per run.
  unsigned threads = 1;
  std::vector<std::string> known_files;  // Scenarios that reproduce known causes.
  sim::Budget budget = {};
};

struct FailureGroup {
  FailureSignature signature;
  // The scenario with the smallest counterexample, without unnecessary actors.
  GeneratedScenario generated;
  std::uint64_t seed = 0;  // The seed that generated that scenario.
  // Maps the seed of each failing scenario to its describe_procedure_kinds().
  std::map<std::uint64_t, std::string> occurrences;
  std::string known_file;  // A known scenario with this cause; empty if the cause is new.
};

struct ScenarioFuzzResult {
  std::uint64_t scenario_count = 0;     // Scenarios searched.
  std::uint64_t failing_scenarios = 0;  // Scenarios with at least one violation.
  std::uint64_t runs = 0, events = 0;
  std::uint64_t faults = 0;  // Faults injected in all runs.
  std::string stopped_by;    // "scenarios", or the exhausted limit of sim::Budget.
  // Causes that need no fault come first, then by descending number of scenarios.
  std::vector<FailureGroup> causes;
};

// The result does not depend on the number of threads.
// REQUIRES: options.dialect names a dialect.
// ERRORS: throws InputError if one of options.known_files is not a valid scenario.
ScenarioFuzzResult fuzz_scenarios(const ScenarioFuzzOptions& options, ProgressLine& progress_line);

}  // namespace slotlab::cli
