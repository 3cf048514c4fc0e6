// Runs a real program against a simulated cluster and injects faults at its commands. Every run
// starts from the scenario's initial state. The program is a tool, which exits when it is done, or
// a controller, which keeps running and must hold the cluster at a goal.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/os/temporary_directory.h"
#include "tools/servers/test/gossip_search.h"
#include "tools/servers/test/supervisor.h"

namespace slotlab::test {

// Owns a cluster and executes one run at a time. One thread must create, use and destroy it.
class TestRunner {
 public:
  TestRunner(const ToolTestOptions& options, GossipSearch& search);
  ~TestRunner();

  // `baseline` is the fault-free run with the same seed; null exactly if there are no faults.
  // ERRORS: throws InputError.
  TestRun run(const PlannedRun& plan, const TestRun* baseline);

 private:
  struct ProgramRun;

  void prepare_cluster(std::uint64_t seed);

  const ToolTestOptions& options_;
  GossipSearch& search_;
  os::TemporaryDirectory directory_;
  scenario::CompiledScenario compiled_;
  std::optional<serve::SocketFrontend> frontend_;
  std::vector<std::string> args_;  // the program's argv, with placeholders expanded
  std::unique_ptr<ProgramRun> current_;
};

}  // namespace slotlab::test
