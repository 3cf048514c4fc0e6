// Evaluates properties on successive snapshots of a test run, and records which command introduces
// and which resolves each violation.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "tools/analysis/test/test_run.h"
#include "tools/analysis/test/topology.h"

namespace slotlab::test {

// A point of a run at which a violation can begin.
struct RunPosition {
  TestViolation::Origin origin = TestViolation::Origin::initial_state;
  std::uint64_t command = 0;  // number of the last mutating command

  TestViolation locate(properties::Violation violation) const {
    return {std::move(violation), origin, command};
  }
};

// Returns the checks that the scenario file lists explicitly. `sometimes` checks are omitted: they
// are about the scenario's operator, which the program under test replaces.
std::vector<scenario::CheckSpec> list_named_checks(const scenario::Scenario& scenario);
// Whether `slotlab test` can evaluate the check.
bool is_testable(const scenario::CheckSpec& check);

class InvariantMonitor {
 public:
  explicit InvariantMonitor(const std::vector<scenario::CheckSpec>& checks);

  // Whether `property` is evaluated on snapshots and must hold in each one, not only in the last.
  bool is_invariant(const std::string& property) const { return invariants_.contains(property); }
  // Evaluates the properties on one snapshot. A slot is checked once it has been assigned.
  void observe(const ClusterSnapshot& members, RunPosition position);
  // Records the state of a property. `violation` is nullopt if it holds.
  void record(const std::string& property, const std::optional<properties::Violation>& violation,
              RunPosition position);

  const std::vector<protocol::SlotRange>& slots() const { return slots_; }        // assigned so far
  const std::map<std::string, TestViolation>& active() const { return active_; }  // by property
  const TestViolation* find_active(const std::string& property) const {
    return find_or_null(active_, property);
  }
  const std::vector<TestViolation>& resolved() const { return resolved_; }

 private:
  std::vector<std::string> properties_;
  std::set<std::string> invariants_;
  std::vector<protocol::SlotRange> slots_;
  std::map<std::string, TestViolation> active_;
  std::vector<TestViolation> resolved_;
};

}  // namespace slotlab::test
