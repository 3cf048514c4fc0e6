// The input of a tool test. See docs/reference/cli.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "tools/servers/process/server_binary.h"
#include "tools/servers/test/test_run.h"

namespace slotlab::test {

// The goal of a program that must leave slots, roles and membership as they are.
inline constexpr std::string_view kUnchangedGoal = "unchanged";
inline constexpr std::uint64_t kDefaultBudget = 500'000;

struct ToolTestOptions {
  scenario::Scenario scenario;  // defines the nodes, keys and clients; its operators are ignored
  std::optional<std::string> dialect;
  cluster::ServerBinaries binaries;  // empty: model nodes
  std::vector<std::string> program;  // argv; see placeholders.h
  std::optional<std::string> goal;   // see properties/goal.h; or kUnchangedGoal
  bool rerun = false;                // start the program again after it exits
  bool controller = false;           // the program need not exit; requires a goal
  bool traffic = false;              // add a client that reads and writes the scenario's keys
  unsigned max_faults = 1;           // faults per run, 0..2
  std::vector<TestFault> requested;  // if not empty, only one run has faults: these
  bool inject_hangs = false;         // also inject replies that never arrive
  std::uint64_t seed = 1;            // the seed of the first fault-free run
  unsigned seed_count = 8;           // maximum number of fault-free runs, at least 1
  // Limits the estimated number of commands, separately for the runs with one fault and with two.
  // If unset, the test is inconclusive unless kDefaultBudget covers each group of similar faults.
  std::optional<std::uint64_t> budget;
  sim::Severity fail_on = sim::Severity::permanent;
  std::vector<std::string> accepted;  // the names of known failures; see accepted_failures.h
  double timeout_seconds = 10;        // wall-clock time without progress
  std::uint64_t max_states = 50'000;  // per model check of the state that the program leaves
  unsigned threads = 1;               // runs that execute in parallel
  bool adds_threads = false;          // exceed `threads` if the program mostly waits in real time
  const std::atomic<bool>* interrupt = nullptr;  // cancels the test; may be null

  // Whether the program must complete its task in spite of faults.
  bool requires_recovery() const { return rerun || controller; }
  sim::Duration node_timeouts(std::uint64_t count) const {
    return sim::milliseconds(count * scenario.servers.node_timeout_ms);
  }
};

}  // namespace slotlab::test
