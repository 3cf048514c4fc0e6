// Computes the outcomes of a procedure with a single crash, for each process, each kind of crash
// and each crash point.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/analysis/crash_points/repair_simulator.h"
#include "models/scenario/scenario.h"

namespace slotlab::cli {

// The procedure and the repair to analyze.
struct CrashSubject {
  scenario::Scenario scenario;  // Has no faults, clients or checks.
  std::string dialect;
  std::size_t procedure = 0;  // The analyzed operator, which must have explicit steps.
  std::string repair;  // One of kRepairKinds.
  bool runs_fix = false;  // The procedure or the repair uses `--cluster fix`.

  const std::vector<scenario::StepSpec>& steps() const {
    return scenario.operators[procedure].steps;
  }
};

struct Death {
  std::string process;
  std::string role;  // "operator", "source", "destination", "bystander", "replica of A"
  bool comes_back = false;
};

enum class When : std::uint8_t {
  before,  // The previous step is complete and this step has sent nothing.
  within,  // The step has sent a command but is not complete.
  after,  // The procedure is complete. Used only for the last step.
};

struct Point {
  std::size_t step = 0;
  When when = When::before;
  auto operator<=>(const Point&) const = default;
};

// One possible end state after a crash, with all outcomes of repairing it.
struct CrashEnd {
  properties::Picture picture;  // Excludes operators.
  std::set<std::string> operators;  // The operator statuses that occur with this state.
  std::vector<std::string> broken;
  std::set<Repaired> repaired;  // Empty if the repair is "none".
  bool operator==(const CrashEnd&) const = default;
};

// Omits the points at which the process cannot crash.
using CrashRows = std::map<Point, std::vector<CrashEnd>>;

struct DeathRows {
  Death death;
  CrashRows rows;
  bool complete = false;  // If false, a search stopped early and `rows` is empty.
};

// Returns an abort of the operator, followed by a permanent crash and a crash with restart for each
// node.
std::vector<Death> deaths_of(const CrashSubject& subject);
DeathRows rows_of(const CrashSubject& subject, const Death& death, const sim::ExploreOptions& how);

// Lists the slots without an owner and the keys that no node stores: "slot 7", "key k1".
std::vector<std::string> lost(const properties::Picture& picture);

}  // namespace slotlab::cli
