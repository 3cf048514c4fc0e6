// Decides which failures of a fuzzing campaign are already known.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "sim/property/severity.h"

namespace slotlab::fuzz::server {

// Identifies a failure across runs and builds. It does not contain the trigger.
struct Signature {
  std::string check;
  sim::Severity severity = sim::Severity::permanent;
  std::string detail;                   // Violation::detail, or else its other checks
  std::vector<std::string> operations;  // their kinds, sorted; empty if the violation has a detail

  // Returns true if `other` is the same violation, with at least these kinds of operation.
  bool covers(const Signature& other) const;
  auto operator<=>(const Signature&) const = default;
  auto members() { return std::tie(check, severity, detail, operations); }
};

// The number of generated runs, and of those that violate each check permanently.
struct FailureCounts {
  std::uint64_t runs = 0;
  std::map<std::string, std::uint64_t> failing_runs = {};  // by check; each at most `runs`
};

// The accepted failures of a trusted build. A signature that consists of operations also covers any
// new bug that needs them, so a check that fails more often than in `counts` loses such entries.
struct Baseline {
  std::vector<Signature> signatures = {};
  FailureCounts counts = {};  // no runs: frequencies are not compared
};

// Returns true if `check` fails at least twice as often in `current` as in `reference`, and chance
// explains this with a probability below 10^-6. The test is conditional on the total of failures.
// SOURCE: Przyborowski and Wilenski, "Homogeneity of Results in Testing Samples from Poisson
// Series", Biometrika 31, 1940.
bool is_more_frequent(const std::string& check, const FailureCounts& current,
                      const FailureCounts& reference);

}  // namespace slotlab::fuzz::server
