// Executes a scenario's script, a list of steps such as commands and faults, on a running cluster.
#pragma once

#include <list>
#include <map>
#include <string>

#include "tools/analysis/fuzz/server/actor_group.h"

namespace slotlab::fuzz::server {

inline constexpr const char* kScriptGoal = "completed the script";  // for RunOutcome::covered

class ScriptRunner {
 public:
  explicit ScriptRunner(RunContext& context);

  void start();  // schedules the first step; the caller then advances the context's time
  bool is_idle() const { return active_steps_ == 0; }  // no step runs, even in the background
  bool has_stopped() const { return has_stopped_; }    // at an error; see RunOutcome::errors
  // Advances time until the atomic migrations and manual failovers of the steps have ended. If one
  // still runs after 70 s, the script does not count as completed.
  void await_operations();
  // Call at the end. A step whose accepted command never took effect then counts as failed.
  void check_effects();

 private:
  // A running step. An execute() overload starts it, and callbacks continue it. For example, the
  // step {to: [A, B], send: PING} has two parts, and ends at the second call of finish_part().
  struct Task {
    std::size_t index = 0;
    std::string name;  // "step 3"
    std::uint32_t connection = 0;
    sim::Instant start;
    std::size_t open_parts = 1;                  // 0 once the step has ended
    std::string error = {};                      // of the first part that has failed
    std::unique_ptr<ActorGroup> procedure = {};  // the operator of a `migrate` step
    // The remaining members are for a step that runs a tool: `redis-cli --cluster`.
    std::string subcommand = {};                 // such as "reshard"
    std::vector<std::string> nodes = {};         // the nodes that its arguments name
    std::set<protocol::Slot> already_open = {};  // the tool need not close these slots
    bool has_concurrent_tool = false;            // another tool moved slots at the same time
    std::string removed_node = {};               // of del-node
  };

  // An atomic migration or a manual failover, which continues after `node` has accepted it.
  struct Operation {
    const Task* task = nullptr;
    std::string node;                         // empty if a tool has sent the command to all nodes
    std::optional<protocol::Slot> slot = {};  // a migration's first slot; unset for a failover
  };

  struct Meeting {  // an accepted CLUSTER MEET
    const Task* task = nullptr;
    std::string node;
    protocol::Args args;
  };
  struct Assignment {  // an accepted SETSLOT NODE
    const Task* task = nullptr;
    unsigned shard = 0;  // of the node that it names; see Change::shard
  };

  void schedule_step(std::size_t index);  // starts it after its delay, or ends the script
  void start_step(std::size_t index);
  // After the last part, records the goals and the error, and continues or stops the script.
  void finish_part(Task& task, const std::string& error = {});
  void note_error(const Task& task, const std::string& error);  // fails the step, not the script
  std::string expand_placeholders(std::string text) const;      // such as "<A.id>"
  void record(const Task& task, const std::string& text);       // adds the event "step 3 TEXT"
  void skip(Task& task, const std::string& reason);  // fails a part that cannot be executed
  void count(const std::string& operation) { ++context_.outcome.operations[operation]; }

  void execute(Task& task, const scenario::SleepAction&) { finish_part(task); }
  void execute(Task& task, const scenario::SendAction& send);
  void execute(Task& task, const scenario::FaultAction& action);
  void execute(Task& task, const scenario::MigrateAction& migrate);
  void execute(Task& task, const scenario::CliAction& cli);
  void execute(Task& task, const scenario::WorkloadAction& spec);
  void execute(Task& task, const scenario::LogAction& log);
  void execute(Task& task, const scenario::EditAction& edit);

  // script_migrations.cc. Notes what remains: a running atomic migration, or a slot left open.
  void note_migration_end(const Task& task, const scenario::MigrateAction& migrate);

  // script_nodes.cc
  void wait_for_exit(Task& task, const scenario::FaultAction& action);
  void schedule_recovery(Task& task, const scenario::FaultAction& action);
  // Finishes the step, after the server has started if the step deleted its nodes.conf.
  void wait_for_new_id(Task& task, const scenario::FaultAction& action, const std::string& old_id,
                       sim::Instant start);
  // Changes the address and the files of a node that is down. Returns an error, or "".
  std::string prepare_restart(const scenario::FaultAction& action);

  // script_commands.cc
  std::map<std::string, std::size_t> measure_logs() const;  // their lengths, by node
  // Tests the log from byte `start` on. Earlier polls have found no match before byte `next`.
  void search_log(Task& task, const scenario::LogAction& log, const std::string& node,
                  std::size_t start, std::size_t next);
  void fail_assertion(Task& task, const std::string& assertion, const std::string& outcome);
  void send_to(Task& task, const scenario::SendAction& send, const std::string& node);
  void on_reply(Task& task, const scenario::SendAction& send, const std::string& node,
                const std::optional<protocol::Reply>& reply);
  // A script names nodes, but a server prints IDs or addresses. For "to B", this returns "to B",
  // "to <ID>", "to IP:PORT" and "to IP PORT". Returns nothing for "B.old" if B has no previous ID.
  std::vector<std::string> list_patterns(const std::string& text) const;

  // script_effects.cc. An accepted command is noted as an Operation, Meeting or Assignment.
  void note_accepted_command(const Task& task, const std::string& node, const protocol::Args& args);
  bool has_taken_effect(const Operation& operation) const;
  // Fails the step if another shard owns the slot, unless a later operation has moved it there.
  void check_assignment(protocol::Slot slot, const Assignment& assignment);
  bool is_pending(const Operation& operation) const;  // it may still take effect
  // Returns nullopt if no node lists the slot's newest atomic migration in `state`. Otherwise,
  // returns "; A reports: ERROR" for each node that lists an error, or "" if none does.
  std::optional<std::string> find_migration(protocol::Slot slot, const char* state) const;

  // script_tools.cc
  // Notes the MEET or the migration that `--cluster call` sends to every node.
  void note_call(Task& task, const protocol::Args& command);
  void wait_for_tool(Task& task);  // polls until it exits or times out, and finishes the step
  // Infers from its exit status and output how a tool has changed the membership and the slots.
  void record_tool_effects(const Task& task, const cluster::ToolStatus& status);
  void note_concurrent_tools(Task& task);                         // sets Task::has_concurrent_tool
  std::vector<RunContext::LeftOpenSlot> list_open_slots() const;  // of the masters
  void note_left_open_slots(const Task& task, const std::string& output);  // to blame the tool

  RunContext& context_;
  const std::vector<scenario::ScriptStep>& steps_;
  std::uint32_t connection_;  // shared by the steps in the foreground
  std::list<Task> tasks_;     // all that have started; a list, because callbacks refer to them
  // Where a `log` step with `since: N` starts to search, by N and node: the length of the log at
  // the start of step N or, if that step found a line itself, the end of that line.
  std::map<std::size_t, std::map<std::string, std::size_t>> log_positions_;
  oper::ReportedEpochs epochs_;  // from earlier replies, for assertions about epochs
  std::vector<Operation> operations_;
  std::vector<Meeting> meetings_;
  std::map<protocol::Slot, Assignment> assignments_;  // the last one of each slot
  std::size_t active_steps_ = 0;
  bool has_stopped_ = false;
};

}  // namespace slotlab::fuzz::server
