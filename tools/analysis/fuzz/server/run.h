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
  std::optional<sim::Severity> fail_on = {};  // see select_fail_on()
  bool records = false;                       // fill RunOutcome::events and logs
  std::optional<sim::Duration> horizon = {};  // abandon the run after this time
  // Speeds up shrinking: wait only briefly for a recovery, so a slow one seems permanent.
  bool is_provisional = false;
  std::optional<Breakpoint> breakpoint = {};  // REQUIRES: `records`
  bool takes_optional_steps = true;           // false: operators and clients idle where they may
};

// Returns the mildest violation of `check` that is a failure on a binary. Unless the user gives
// `fail_on`, that is a permanent one. But a property that the scenario names is judged as written,
// except that a violation which it expects is a failure only if it does lasting damage.
sim::Severity select_fail_on(const scenario::Scenario& scenario, const std::string& check,
                             std::optional<sim::Severity> fail_on);

// A coverage goal: something that at least one run must achieve for a search to pass.
struct Goal {
  enum Kind : std::uint8_t {
    script_completed,
    any_step_completed,
    step_completed,
    step_well_formed,  // it may fail, but not with a syntax error
    migration_completed,
    operator_finished,
    slot_moved,    // by an operator's step that an `if` may skip
    nodes_joined,  // by an operator's MEET
    fault_injected,
    goal_evaluated,  // a `sometimes` property
    state_reached,   // one in which it holds
  };
  Kind kind = script_completed;
  std::string subject = {};  // the name of the step, kind of migration, operator, fault or check

  auto operator<=>(const Goal&) const = default;
  auto members() { return std::tie(kind, subject); }  // for serialization
};

// The two kinds of migration, in Goal::subject and RunOutcome::operations.
inline constexpr const char *kManualMigration = "migration", *kAtomicMigration = "atomic-migration";
inline std::string name_step(std::size_t index) { return "step " + std::to_string(index + 1); }

struct RunOutcome {
  std::vector<RunViolation> violations;     // no two are alike
  std::set<std::string> unchecked;          // the checks without a result, each with the reason
  std::vector<std::string> unchecked_keys;  // see Values::describe_unchecked_keys()
  std::set<Goal> achieved;
  std::vector<std::string> operations;  // the kind of each one that has started
  sim::Duration duration;               // virtual time
  std::vector<sim::TraceEvent> events;
  std::map<std::string, std::string> logs;  // by node
  std::set<std::string> errors;  // where the script or an operator has failed, with the reply
  std::vector<std::string> ignored_errors;  // by step, one that did not stop the script, or ""
  bool has_failed_step = false;  // of the script, although it may not fail and no fault has hit it
  bool is_complete = false;      // the final state was checked, and every check has a verdict
};

// The servers of one group of seeds. The threading rules and errors of ProcessCluster apply.
class Runner {
 public:
  Runner(const scenario::Scenario& scenario, const cluster::ServerBinaries& binaries,
         std::uint64_t group, const std::atomic<bool>* interrupt, bool debuggable = false);

  // If the run has random faults and leaves steps undone, it is repeated without them, to learn
  // whether those steps work at all.
  // REQUIRES: the seed is in the group, and `scenario` differs from the constructor's at most in
  // its script and faults.
  RunOutcome run(const scenario::Scenario& scenario, const RunRequest& request);
  // Returns the number of simulation events in all runs: a cost that is the same on every machine.
  std::uint64_t count_work() const { return work_; }

 private:
  RunOutcome execute(const scenario::Scenario& scenario, const RunRequest& request);

  scenario::CompiledScenario compiled_;
  cluster::ProcessCluster cluster_;
  bool may_idle_ = false;  // time can pass before a run without changing the initial state
  std::shared_ptr<const cluster::ProcessCluster::SavedState> start_;
  std::uint64_t work_ = 0;
};

// Lets the servers of a replay run until they are quiescent, and evaluates only `property`. The
// operators and clients continue from `model`, the state in which the replay has ended.
RunOutcome continue_run(scenario::Scenario scenario, const scenario::CompiledScenario& compiled,
                        cluster::ProcessCluster& servers, const sim::World& model,
                        const std::string& property);

}  // namespace slotlab::fuzz::server
