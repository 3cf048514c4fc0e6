// Simulates the standard repairs. Each is an operator that starts in a quiescent state and runs to
// completion. Like an administrator, it observes only the nodes' replies or their absence.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/analysis/crash_points/quiescent_states.h"
#include "models/scenario/scenario.h"

namespace slotlab::cli {

// "none", "fix", "fix-replace", "fix-unreachable", "takeover", "manual"
extern const std::vector<std::string> kRepairs;

// The cluster state after a repair.
struct Repaired {
  std::string said;  // "done" or "refused: ...", for the last repaired slot.
  properties::Picture picture;  // Excludes operators.
  std::vector<std::string> broken;
  auto operator<=>(const Repaired&) const = default;
};

class Repair {
 public:
  // The repairs based on `--cluster fix` process `slots` in order.
  // REQUIRES: `base` has no faults or clients; `kind` is one of kRepairKinds other than "none".
  Repair(scenario::Scenario base, std::string dialect, const std::string& kind,
         std::vector<protocol::Slot> slots);
  // Returns every outcome of repairing `end`, or an empty set if a search was incomplete. Results
  // are memoized.
  const std::set<Repaired>& of(const AtRest& end, const sim::ExploreOptions& how);

 private:
  std::vector<scenario::OperatorSpec> repairs_of(const AtRest& end) const;
  std::string key_of(const AtRest& end) const;
  std::vector<AtRest> run(const AtRest& end, const scenario::OperatorSpec& repair,
                          const sim::ExploreOptions& how) const;

  scenario::Scenario base_;
  std::string dialect_;
  std::string kind_;
  std::string name_;  // Name of the repair operator.
  std::vector<scenario::OperatorSpec> repairs_;  // Run in sequence, after any takeover.
  std::map<std::string, std::set<Repaired>> known_;
};

}  // namespace slotlab::cli
