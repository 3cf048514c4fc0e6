// Decides whether a failure of a binary is also one of the binary that it was changed from.
#pragma once

#include <cstdint>

#include "sim/parallel/budget.h"
#include "tools/analysis/fuzz/server/run.h"

namespace slotlab::fuzz::server {

enum class Origin : std::uint8_t {
  new_binary,  // only the patched binary has the failure
  old_binary,  // both have it
  unknown,     // the failure is too rare to tell
};

// Whether the run has this violation. For a scenario from a file, it must also fail the same other
// checks and damage the same keys: an old binary that loses k1 does not excuse the loss of k2.
bool has_violation(const RunOutcome& outcome, const RunViolation& violation, bool is_from_file);

struct OriginTest {
  const cluster::ServerBinaries& new_binaries;
  const cluster::ServerBinaries& old_binaries;
  const sim::Budget& budget;
  bool is_from_file = false;  // the scenario is not generated, and so is the same in all calls
  // If `is_from_file`, caches the failures found on the old binary, each with its damaged keys.
  std::set<std::pair<Signature, std::vector<std::string>>> old_failures = {};

  // A patch can change the schedule that a seed selects, so this runs the scenario on both binaries
  // with up to 256 seeds. The failure is new once it has recurred 14 times, and never on the old
  // binary. If both fail equally often, that has a probability of 2^-14.
  // REQUIRES: the run of `request` has the violation on the new binary.
  // ERRORS: those of Runner, and sim::BudgetExceeded.
  Origin find_origin(const scenario::Scenario& scenario, RunRequest request,
                     const RunViolation& violation, const Signature& signature);
};

}  // namespace slotlab::fuzz::server
