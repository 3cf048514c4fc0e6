// Executes random runs of a scenario on server binaries. A scenario and a seed determine a run.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/scenario/build.h"
#include "models/scenario/script.h"
#include "sim/trace/trace.h"
#include "tools/analysis/fuzz/server/run_violation.h"
#include "tools/analysis/replay/replay.h"
#include "tools/cluster/process/process_cluster.h"

namespace slotlab::fuzz::server {

// Consecutive seeds form a group, whose runs branch from one snapshot of the started servers. The
// group of a seed is seed / kSeedsPerGroup.
inline constexpr std::uint64_t kSeedsPerGroup = 32;
// Seeds of a group with equal `seed % kProfilesPerGroup` have the same range of latencies and the
// same start time. Shrinking uses them to retry a race in similar conditions.
inline constexpr std::uint64_t kProfilesPerGroup = 8;

// Pauses a run once it has recorded an event, so that a debugger can attach to the servers.
struct Breakpoint {
  std::size_t event = 1;  // 1-based
  // Receives the event's label. The servers wait until it returns.
  std::function<void(const std::string&, const std::vector<replay::DebugTarget>&)> on_stop = {};
};

struct RunRequest {
  std::uint64_t seed = 1;
  // Evaluate invariants after each step of every run. Otherwise only one seed per group does.
  bool samples_every_run = false;
  bool records = false;                       // fill RunOutcome::events and logs
  std::optional<sim::Duration> horizon = {};  // abandon the run after this time
  // Speeds up shrinking: wait only briefly for a recovery, so a slow one seems permanent.
  bool is_provisional = false;
  std::optional<Breakpoint> breakpoint = {};  // REQUIRES: `records`
};

struct RunOutcome {
  std::vector<RunViolation> violations;  // no two are alike
  std::set<std::string> unchecked;       // the checks without a result, each with the reason
  std::set<std::string> covered;         // a subset of list_coverage_goals()
  std::map<std::string, std::uint64_t> operations;  // the number started, by kind
  sim::Duration duration;                           // virtual time
  std::vector<sim::TraceEvent> events;
  std::map<std::string, std::string> logs;  // by node
  std::set<std::string> errors;  // where the script or an operator has failed, with the reply
  std::map<std::size_t, std::string> ignored_errors;  // errors that do not stop the script, by step
  bool has_final_state = false;                       // the final state was reached and checked
};

// Returns the coverage goals: phrases such as "completed the script", each of which some run must
// achieve for a search to pass. The steps of a generated scenario need not succeed.
std::vector<std::string> list_coverage_goals(const scenario::Scenario& scenario, bool is_generated);
// Describes a `sometimes` property that no run has reached, or that one has reached although the
// scenario expects it to be unreachable in `dialect`. Returns "" if `covered` shows neither.
std::string describe_unexpected_goal(const scenario::Scenario& scenario, const std::string& dialect,
                                     const std::set<std::string>& covered);
// The phrases of the coverage goals. `index` is the 0-based position of a script step.
inline constexpr const char* kAnyStepGoal = "completed any step of the script";
std::string make_check_goal(const std::string& check);
std::string make_reachability_goal(const std::string& property);
std::string make_step_goal(std::size_t index);
std::string make_syntax_goal(std::size_t index);  // the step may fail, but not with a syntax error
std::string make_operation_goal(const std::string& kind);

// The servers of one group of seeds. The threading rules and errors of ProcessCluster apply.
class Runner {
 public:
  Runner(const scenario::Scenario& scenario, const cluster::ServerBinaries& binaries,
         std::uint64_t group, const std::atomic<bool>* interrupt, bool debuggable = false);

  // REQUIRES: the seed is in the group, and `scenario` differs from the constructor's at most in
  // its script and faults.
  RunOutcome run(const scenario::Scenario& scenario, const RunRequest& request);
  // Returns the number of simulation events in all runs: a cost that is the same on every machine.
  std::uint64_t count_work() const { return work_; }

 private:
  scenario::CompiledScenario compiled_;
  cluster::ProcessCluster cluster_;
  bool may_idle_ = false;  // time can pass before a run without changing the initial state
  std::shared_ptr<const cluster::ProcessCluster::SavedState> start_;
  std::uint64_t work_ = 0;
};

}  // namespace slotlab::fuzz::server
