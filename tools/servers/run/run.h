// Executes random runs of a scenario on server binaries. A scenario and a seed determine a run.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "tools/cluster/run/run_request.h"
#include "tools/servers/process/process_cluster.h"
#include "tools/servers/replay/replay.h"

namespace slotlab::run {

// Starts the servers of a scenario, which may have a script.
// ERRORS: throws as the constructor of ProcessCluster does.
std::unique_ptr<cluster::ProcessCluster> start_servers(
    const scenario::Scenario& scenario, const cluster::ServerBinaries& binaries,
    const sim::process::SimulationOptions& simulation);
// Returns the initial state, the operators and the clients of a run on those servers.
scenario::CompiledScenario compile_for_servers(const scenario::Scenario& scenario);

// The servers of one group of seeds. The threading rules and errors of ProcessCluster apply.
class Runner {
 public:
  Runner(const scenario::Scenario& scenario, const cluster::ServerBinaries& binaries,
         std::uint64_t group, bool debuggable = false);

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
  std::unique_ptr<cluster::ProcessCluster> servers_;
  cluster::ProcessCluster& cluster_ = *servers_;
  bool may_idle_ = false;  // time can pass before a run without changing the initial state
  std::shared_ptr<const cluster::ProcessCluster::SavedState> start_;
  std::uint64_t work_ = 0;
};

// Lets servers that another driver has left run until they are quiescent, after the scenario's
// script if it has one. The operators and clients continue from `model`. The judge knows only the
// initial keys and what happens from now on, so its severities are too high.
RunOutcome continue_run(scenario::Scenario scenario, const scenario::CompiledScenario& compiled,
                        cluster::ProcessCluster& servers, const sim::World& model,
                        std::uint64_t seed);

// Runs with random timing look for rare failures, as a search does, and so have few slots and keys.
scenario::Scenario reduce_for_random_runs(const scenario::Scenario& whole);

bool has_atomic_migration(const cluster::ServerBinary& binary);

// Two kinds of step of an operator can do nothing without an error, so their effect is a goal:
//   {to: B, send: CLUSTER SETSLOT 7 NODE B, if: count is 0}   B, the destination, must get slot 7.
//   {to: A, send: CLUSTER MEET B}                             The handshake must succeed.
std::optional<Goal> find_effect_goal(const oper::PlanStep& step);

}  // namespace slotlab::run
