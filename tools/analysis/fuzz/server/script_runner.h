// Executes a scenario's script, a list of steps such as commands and faults, on a running cluster.
#pragma once

#include <list>
#include <map>
#include <string>

#include "tools/analysis/fuzz/server/actor_group.h"
#include "tools/analysis/fuzz/server/script_effects.h"

namespace slotlab::fuzz::server {

// What the steps of a script leave for each other.
struct ScriptState {
  ScriptEffects effects;  // those that accepted commands must have by the end of the run
  // Where a `log` step with `since: N` starts to search, by N and node: the end of the log at
  // the start of step N or, if that step found a line itself, the end of that line.
  std::map<std::size_t, std::map<std::string, cluster::LogReader>> log_positions = {};
  oper::ReportedEpochs epochs = {};      // from earlier replies, for assertions about epochs
  std::list<ActorGroup> operators = {};  // execute the `migrate` steps
  // These three hold the names of steps.
  std::map<protocol::Slot, std::string> manual_migrations = {};  // that are running
  std::set<std::string> slot_moving_tools = {};                  // that are running
  std::set<std::string> overlapping_tools = {};  // have moved slots at the same time as another
};

// A step that has started. It ends when each of its parts has succeeded or failed. Most steps have
// one part, but {to: [A, B], send: PING} has one for each node.
struct Step {
  ServerContext& context;
  ScriptState& script;
  const scenario::ScriptStep& spec;
  std::size_t index = 0;
  std::uint32_t connection = 0;
  std::function<void(const Step&)> on_end;
  std::string name = name_step(index);  // "step 3"
  sim::Instant start = context.cluster.now();
  std::size_t unfinished_parts = 1;
  std::string error = {};         // of the first part that has failed
  bool has_syntax_error = false;  // a server or tool has rejected the syntax of that part

  // Each of these three ends one part. `output` is the error text of the server or tool, if any.
  void succeed();
  void fail(const std::string& reason, const std::string& output = {});
  void trace_and_fail(const std::string& reason);  // traces "step 3 has no effect: REASON"

  // Lists the step as failed in the run's outcome, even if it has ended successfully before.
  void report_failure(const std::string& reason) const;
  bool was_hit() const;                       // by a fault of a node that it uses
  void trace(const std::string& text) const;  // adds the event "step 3 TEXT"
  std::size_t number() const { return index + 1; }
  void count_operation(std::string kind) const { context.outcome.operations.push_back(kind); }
  std::string expand_placeholders(std::string text) const;  // such as "<A.id>"
};

// Each of these starts a step, which callbacks of the event loop continue until it ends.
inline void execute(Step& step, const scenario::SleepAction&) { step.succeed(); }
void execute(Step& step, const scenario::SendAction& send);
void execute(Step& step, const scenario::LogAction& log);
void execute(Step& step, const scenario::FaultAction& action);
void execute(Step& step, const scenario::EditAction& edit);
void execute(Step& step, const scenario::MigrateAction& migrate);
void execute(Step& step, const scenario::CliAction& cli);
void execute(Step& step, const scenario::WorkloadAction& spec);

class ScriptRunner {
 public:
  explicit ScriptRunner(ServerContext& context) : context_(context) {}

  void start();  // schedules the first step; the caller then advances the context's time
  bool is_idle() const { return active_steps_ == 0; }  // no step runs, even in the background
  bool has_stopped() const { return has_stopped_; }    // at an error; see RunOutcome::errors
  ScriptEffects& effects() { return state_.effects; }

 private:
  void schedule_step(std::size_t index);  // starts it after its delay, or ends the script
  void start_step(std::size_t index);
  void end_step(const Step& step);  // records its result, and continues or stops the script
  void save_log_positions(std::size_t step_number);

  ServerContext& context_;
  const std::vector<scenario::ScriptStep>& specs_ = scenario::script_steps(context_.scenario);
  std::uint32_t connection_ = context_.loop.allocate_connection();  // of all foreground steps
  ScriptState state_{ScriptEffects(context_)};
  std::list<Step> steps_;  // all that have started; a list, because callbacks refer to them
  std::size_t active_steps_ = 0;
  bool has_stopped_ = false;
};

}  // namespace slotlab::fuzz::server
