// Follows a program through one test run. It reports the program's commands and sleeps to the
// context, ends the injected faults, and stops a program that has finished or is stuck. A tool is
// a program that exits; a controller need not exit, and instead must keep the cluster at a goal.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/servers/serve/socket_frontend.h"
#include "tools/servers/test/program_goal.h"
#include "tools/servers/test/watchdog.h"

namespace slotlab::test {

inline constexpr std::uint64_t kMaxRunCommands = 1'000'000;
inline constexpr sim::Duration kTimePerCommand = sim::milliseconds(1);  // in cluster time

enum class Termination : std::uint8_t {
  exited,
  killed,             // by an injected fault
  timed_out,          // in wall-clock time
  spinning,           // it used CPU time for the whole timeout, without sending anything
  stalled,            // it made no progress although the cluster had time to recover
  goal_reached,       // a controller has kept the goal for long enough
  shortened,          // to save time, some commands after its last fault
  too_many_commands,  // it sent kMaxRunCommands commands
};

struct Invocation {
  Termination ending = Termination::exited;
  int status = 0;  // valid for `exited`
};

class Supervisor {
 public:
  Supervisor(const ToolTestOptions& options, serve::SocketFrontend& frontend, CommandLog& log,
             ProgramContext& context, const ProgramGoal& goal, TestRun& run);

  // Runs the program once, and records its termination and output in the run.
  Invocation invoke(const std::vector<std::string>& args);
  // Restarts, resumes or reconnects the nodes with injected faults. Returns whether any recovered.
  bool recover_nodes();
  // The number of commands that a controller had sent when the goal last began to hold.
  std::uint64_t commands_before_goal() const { return watchdog_.commands_before_goal(); }
  // The slot of the last SETSLOT or MIGRATE.
  std::optional<protocol::Slot> last_slot() const { return last_slot_; }

  // The server calls these when a command arrives (false rejects it), and just before it executes.
  bool admit_command(std::size_t node, const protocol::Args& args);
  void prepare_command(const protocol::Args& args);

 private:
  std::uint64_t next_command() const { return server_.command_count() + 1; }
  bool has_faults() const { return last_fault_command_ > 0; }
  bool awaits_recovery() const { return options_.controller && !recoveries_.empty(); }
  void record_faults(std::uint64_t command);
  void on_real_wait(sim::Duration real_time);  // a wait that, unlike a sleep, cannot be skipped
  void advance_cluster(sim::Duration time);
  void supervise();
  void end_faults_when_due();
  void sample_goal();
  bool should_shorten() const;
  bool has_stalled() const;
  std::optional<Termination> find_reason_to_stop() const;
  Termination classify_timeout(sim::Duration cpu_time) const;

  const ToolTestOptions& options_;
  serve::SocketFrontend& frontend_;
  serve::ClusterServer& server_;
  CommandLog& log_;
  ProgramContext& context_;
  const ProgramGoal& goal_;
  TestRun& run_;
  const ToolCommand* current_ = nullptr;  // the last admitted command
  std::optional<Termination> ending_;     // set once this class has stopped the program
  Watchdog watchdog_;  // measures in cluster time whether the program is stuck or keeps its goal
  sim::Instant next_goal_sample_;
  std::uint64_t last_fault_command_ = 0;  // the command number of the last planned fault, or 0
  std::vector<sim::Fault> recoveries_;    // for the injected faults, until recover_nodes()
  sim::Instant recovery_due_;             // when to recover them for a controller
  std::optional<protocol::Slot> last_slot_;
};

}  // namespace slotlab::test
