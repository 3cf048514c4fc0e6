// Runs a real resharding program against a simulated cluster and injects faults at its commands.
// Every run starts from the scenario's initial state, and virtual time advances only with commands,
// so a deterministic program gives reproducible results.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/analysis/tool_test/invariant_monitor.h"
#include "models/analysis/tool_test/test_run.h"
#include "models/backend/serve/socket_frontend.h"
#include "models/properties/registry.h"
#include "models/scenario/assumptions.h"
#include "models/scenario/import.h"
#include "sim/explorer.h"
#include "sim/os/temporary_directory.h"

namespace slotlab::tool_test {

struct ToolTestOptions {
  scenario::Scenario scenario;  // defines the nodes and keys; its operators are ignored
  std::optional<std::string> dialect;
  std::vector<std::string> program;   // argv; may contain {A}, {A.id}, {seeds} and {directory}
  unsigned max_faults = 1;            // per run, 0..2
  std::vector<TestFault> requested;   // if not empty, the only run with faults
  bool inject_hangs = false;          // also inject replies that never arrive
  bool rerun = false;                 // restart the program after it exits, as a controller would
  double timeout_seconds = 10;        // wall-clock time per invocation of the program
  std::optional<std::string> goal;    // required after the fault-free run; see properties/goal.h
  std::uint64_t max_states = 50'000;  // for each search from the state at the program's exit
  unsigned threads = 1;               // runs that execute in parallel
  const std::atomic<bool>* interrupt = nullptr;  // cancels the test; may be null

  bool is_interrupted() const { return interrupt != nullptr && *interrupt; }
};

// Results that the runners of all threads share.
struct SharedCache {
  std::optional<std::set<protocol::Slot>> slots;  // used by the program; set by the first run
  std::mutex mutex;
  std::map<std::string, sim::PropertyResult> search_results;  // by the nodes' local views
};

// Owns a simulated cluster and executes one run at a time.
class TestRunner {
 public:
  // ERRORS: throws InputError.
  TestRunner(ToolTestOptions options, std::shared_ptr<SharedCache> cache);

  // REQUIRES: the first run with a SharedCache has no faults; it determines the slots to model.
  TestRun run(const std::vector<TestFault>& faults);
  // Returns the faults that can be injected at command `number` (1-based).
  std::vector<TestFault> list_faults(std::uint64_t number, const ToolCommand& command) const;
  std::vector<scenario::Assumption> assumptions() const;
  // Names in braces that are passed to the program unchanged, such as the hash tag "{b}".
  const std::set<std::string>& unexpanded() const { return unexpanded_; }

 private:
  TestRun run_once(const std::vector<TestFault>& faults);
  serve::ClusterServer& server() const { return frontend_->server(); }
  void check_placeholders();
  sim::Predicate parse_goal() const;
  serve::ProgramResult start_program(TestOutcome& outcome);
  void settle(TestOutcome& outcome);
  void check_end_state(const std::string& initial_topology, TestOutcome& outcome) const;
  void explore_gossip(TestOutcome& outcome);
  sim::PropertyResult search_from(const std::vector<scenario::NodesDump>& dumps) const;
  bool log_overflowed() const;
  bool collect_slots();
  std::vector<ToolCommand> collect_commands() const;
  std::string substitute_names(std::string text) const;
  protocol::Args substitute_names(const protocol::Args& args) const;

  ToolTestOptions options_;
  std::shared_ptr<SharedCache> cache_;
  InvariantMonitor monitor_;
  std::optional<serve::SocketFrontend> frontend_;
  std::vector<std::string> args_;  // the program's argv, with placeholders expanded
  std::set<std::string> unexpanded_;
  std::optional<os::TemporaryDirectory> directory_;  // only if the arguments use {directory}
  std::optional<std::set<protocol::Slot>> slots_;    // modelled individually in this run
};

}  // namespace slotlab::tool_test
