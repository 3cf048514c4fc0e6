// Executes a scenario's script, a list of steps such as commands and faults, on a running cluster.
#pragma once

#include <list>
#include <map>
#include <string>

#include "tools/analysis/server/script/script_effects.h"
#include "tools/analysis/server/script/script_history.h"
#include "tools/cluster/run/actor_group.h"

namespace slotlab::run {

// What the steps of a script leave for each other.
struct ScriptState {
  ScriptEffects effects;  // those that accepted commands must have by the end of the run
  ScriptHistory history = {};
  std::list<cluster::Workload> workloads = {};
  // These two say who is responsible if a slot is still migrating or importing at the end.
  protocol::SlotRanges interrupted_slots = {};
  std::vector<cluster::LeftOpenSlot> left_open = {};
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

// A step that has started.
struct Step {
  ServerContext& context;
  ScriptState& script;
  const scenario::ScriptStep& spec;
  std::size_t index = 0;
  std::uint32_t connection = 0;
  std::string name = name_step(index);  // "step 3"
  sim::Instant start = context.cluster.now();

  StepResult trace_failure(const std::string& reason) const;  // "step 3 has no effect: REASON"
  void trace(const std::string& text) const;                  // adds the event "step 3 TEXT"
  std::size_t number() const { return index + 1; }
  void count_operation(std::string kind) const { script.history.operations.push_back(kind); }
  std::string expand_placeholders(std::string text) const;  // such as "<A.id>"
};

// Each of these starts a step, which callbacks of the event loop continue. The last of them calls
// `end` with the result.
using ResultHandler = std::function<void(const StepResult&)>;
inline void execute(const Step&, const scenario::SleepAction&, const ResultHandler& end) {
  end({});
}
void execute(const Step& step, const scenario::SendAction& send, const ResultHandler& end);
void execute(const Step& step, const scenario::LogAction& log, const ResultHandler& end);
void execute(const Step& step, const scenario::FaultAction& action, const ResultHandler& end);
void execute(const Step& step, const scenario::EditAction& edit, const ResultHandler& end);
void execute(const Step& step, const scenario::MigrateAction& migrate, const ResultHandler& end);
void execute(const Step& step, const scenario::CliAction& cli, const ResultHandler& end);
void execute(const Step& step, const scenario::WorkloadAction& spec, const ResultHandler& end);

class ScriptRunner {
 public:
  ScriptRunner(ServerContext& context, std::function<void()> after_step)
      : context_(context), after_step_(std::move(after_step)) {}

  void start();  // schedules the first step; the caller then advances the context's time
  bool is_idle() const { return active_steps_ == 0; }  // no step runs, even in the background
  bool has_stopped() const { return has_stopped_; }    // at an error
  void await_effects();  // Atomic migrations and manual failovers outlast their steps.
  void check_effects();  // An accepted command may never take effect.
  const ScriptHistory& history() const { return state_.history; }
  const protocol::SlotRanges& interrupted_slots() const { return state_.interrupted_slots; }
  // Returns `task` with the slots that tools have left open, and the final values of the workloads.
  // Reading those advances time.
  cluster::Task add_results(cluster::Task task);

 private:
  void schedule_step(std::size_t index);  // starts it after its delay, or ends the script
  void start_step(std::size_t index);
  void end_step(const Step& step, const StepResult& result);  // continues or stops the script
  StepRecord make_record(const Step& step, StepResult result) const;
  void save_log_positions(std::size_t step_number);

  ServerContext& context_;
  std::function<void()> after_step_;
  const std::vector<scenario::ScriptStep>& specs_ = scenario::script_steps(context_.scenario);
  std::uint32_t connection_ = context_.loop.allocate_connection();  // of all foreground steps
  ScriptState state_{ScriptEffects(context_)};
  std::list<Step> steps_;  // all that have started; a list, because callbacks refer to them
  std::size_t active_steps_ = 0;
  bool has_stopped_ = false;
};

}  // namespace slotlab::run
