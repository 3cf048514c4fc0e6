// Runs a real resharding program against a simulated cluster and injects faults at its commands.
// Every run starts from the scenario's initial state, and virtual time advances only with commands,
// so a deterministic program gives reproducible results.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "models/backend/serve/socket_frontend.h"
#include "models/properties/registry.h"
#include "models/scenario/assumptions.h"
#include "models/scenario/import.h"
#include "sim/explorer.h"
#include "sim/os/temporary_directory.h"

namespace slotlab::cli {

// A fault that is injected when the cluster receives the program's nth command.
struct TestFault {
  std::uint64_t command = 0;                  // 1-based
  std::string text;                           // for reports: "reply dropped"
  std::vector<std::string> control_commands;  // control commands: "at 5 crash B"
  auto members() { return std::tie(command, text, control_commands); }
  bool operator==(const TestFault&) const = default;
};

struct ToolTestOptions {
  std::string file;  // path of the scenario
  std::optional<std::string> dialect;
  std::vector<std::string> program;   // argv; may contain {A}, {A.id}, {seeds} and {directory}
  unsigned max_faults = 1;            // per run, 0..2
  std::vector<TestFault> requested;   // if not empty, the only run with faults
  bool inject_hangs = false;          // also inject replies that never arrive
  bool rerun = false;                 // restart the program after it exits, as a controller would
  double timeout_seconds = 10;        // wall-clock time per invocation of the program
  std::optional<std::string> goal;    // required after the fault-free run; see properties/goal.h
  std::uint64_t max_states = 50'000;  // for each search from the state at the program's exit
};

struct ToolCommand {
  std::string node, text;  // with names instead of ids and addresses
  std::string reply;       // one line, also with names; empty if the command was not executed
  auto members() { return std::tie(node, text, reply); }
};

// An interval during which a property is violated.
struct Violation {
  std::string property;     // "slot-has-owner"
  std::string text = {};    // "slot 7 has no owner"
  std::uint64_t since = 0;  // number of the command that introduced it; 0 if none did
  std::uint64_t until = 0;  // number of the command that resolved it; 0 if none did
  bool initial = false;     // it existed before the first command
  auto members() { return std::tie(property, text, since, until, initial); }
};

// The result of one run.
struct TestOutcome {
  std::vector<Violation> lost;            // invariants violated at any time
  std::vector<Violation> open;            // properties violated in the final state
  std::vector<std::string> causes;        // see causes.h
  std::string termination;                // how the program ended: "status 0"
  bool exited = true;                     // false: the program timed out
  std::vector<std::string> failed;        // requirements that the fault-free run did not meet
  std::vector<std::string> inconclusive;  // reasons why the run was not fully checked
  std::vector<std::string> inapplicable;  // generated faults that were impossible in their state
  bool search_skipped = false;            // a node was down or paused at the program's exit
  std::string output;                     // of the fault-free run only; truncated and escaped
  auto members() {
    return std::tie(lost, open, causes, termination, exited, failed, inconclusive, inapplicable,
                    search_skipped, output);
  }
};

struct TestRun {
  std::vector<TestFault> faults;
  std::vector<ToolCommand> commands = {};  // empty if the command log overflowed
  std::size_t first_command_count = 0;     // number of commands before --rerun
  std::vector<Violation> resolved = {};    // violations resolved while the program ran
  TestOutcome outcome = {};
  // The logged commands of the program's first invocation.
  std::span<const ToolCommand> first_commands() const {
    return std::span(commands).first(std::min(first_command_count, commands.size()));
  }
  auto members() { return std::tie(faults, commands, first_command_count, resolved, outcome); }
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
  // Evaluates the properties after every event.
  class InvariantMonitor {
   public:
    void reset(bool enabled);
    void observe(const live::SimulatedCluster& cluster, std::uint64_t command);
    void set_program_running(bool running) { running_ = running; }
    void record_loss(const std::string& property, const std::string& text);
    void collect_violations(const live::SimulatedCluster& cluster, TestRun& test_run) const;

   private:
    struct MonitoredProperty {
      sim::Property property;
      bool is_invariant = true;
      std::optional<Violation> violation;  // set while the property is violated
    };
    properties::ActorRolesPtr roles_;
    std::vector<MonitoredProperty> monitored_;
    std::map<std::string, Violation> lost_;
    std::vector<Violation> resolved_;
    bool enabled_ = true, running_ = false;
  };

  TestRun run_once(const std::vector<TestFault>& faults);
  void send_control(const std::string& line);
  void schedule(const std::vector<TestFault>& faults);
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

  ToolTestOptions options_;
  std::shared_ptr<SharedCache> cache_;
  InvariantMonitor monitor_;
  std::optional<serve::SocketFrontend> frontend_;
  std::vector<std::string> args_;  // the program's argv, with placeholders expanded
  std::set<std::string> unexpanded_;
  std::optional<live::TemporaryDirectory> directory_;  // only if the arguments use {directory}
  std::optional<std::set<protocol::Slot>> slots_;      // modelled individually in this run
};

}  // namespace slotlab::cli
