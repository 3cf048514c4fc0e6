// Runs a real program against a simulated cluster and injects faults at its commands. Every run
// starts from the scenario's initial state. The program is a tool, which exits when it is done, or
// a controller, which keeps running and must hold the cluster at a goal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/os/temporary_directory.h"
#include "tools/analysis/test/gossip_search.h"
#include "tools/analysis/test/supervisor.h"

namespace slotlab::test {

// Owns a cluster and executes one run at a time. One thread must create, use and destroy it.
class TestRunner {
 public:
  TestRunner(const ToolTestOptions& options, GossipSearch& search)
      : options_(options), search_(search) {}

  // `baseline` is the fault-free run with the same seed; null exactly if there are no faults.
  // ERRORS: throws InputError.
  TestRun run(const RunRequest& request, const TestRun* baseline);

 private:
  serve::ClusterServer& server() const { return frontend_->server(); }
  void prepare_cluster(std::uint64_t seed);
  Invocation invoke();
  void run_tool(const TestRun* baseline);
  void judge_single_invocation(const Invocation& invocation, const TestRun& baseline);
  void rerun_tool();  // for --rerun: starts it a second time, and requires a complete task
  void run_controller();
  void check_fault_free_exit(const Invocation& invocation);
  std::optional<std::string> find_skipped_work(const TestRun& baseline);
  void check_reported_success(const std::optional<std::string>& skipped);
  void check_faults_fired();

  const ToolTestOptions& options_;
  GossipSearch& search_;
  os::TemporaryDirectory directory_;
  std::optional<serve::SocketFrontend> frontend_;
  std::vector<std::string> args_;  // the program's argv, with placeholders expanded
  // The current run.
  TestRun run_;
  std::optional<CommandLog> log_;
  std::optional<RunChecks> checks_;
  std::optional<Supervisor> supervisor_;
};

}  // namespace slotlab::test
