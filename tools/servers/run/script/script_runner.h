// Executes a scenario's script on server binaries. It adds the steps that only a script has to
// those of steps::TimedExecutor, and records what the verdict of the run needs to know about each.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <string>

#include "tools/cluster/run/actor_group.h"
#include "tools/servers/run/script/script_effects.h"
#include "tools/servers/run/script/script_history.h"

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
  std::list<ActorGroup> operators = {};  // execute the `migrate` steps
  // These three hold the names of steps.
  std::map<protocol::Slot, std::string> manual_migrations = {};  // that are running
  std::set<std::string> slot_moving_tools = {};                  // that are running
  std::set<std::string> overlapping_tools = {};  // have moved slots at the same time as another
};

struct ScriptStep : steps::StartedStep {
  ServerContext& context;
  ScriptState& script;

  void trace(const std::string& text) const;  // adds the event "step 3 TEXT"
  std::size_t number() const { return index + 1; }
  void count_operation(std::string kind) const { script.history.operations.push_back(kind); }
};

// Each of these starts a step, which callbacks of the event loop continue. The last of them calls
// `end` with the result.
using steps::ResultHandler;
void execute(const ScriptStep& step, const scenario::LogAction& log, const ResultHandler& end);
void execute(const ScriptStep& step, const scenario::MigrateAction& migrate,
             const ResultHandler& end);
void execute(const ScriptStep& step, const scenario::CliAction& cli, const ResultHandler& end);
void execute(const ScriptStep& step, const scenario::WorkloadAction& spec,
             const ResultHandler& end);

class ScriptRunner final : public steps::MonitoredExecutor {
 public:
  ScriptRunner(ServerContext& context, std::function<void()> after_step);

  // Schedules the first step of the scenario's script. The caller then advances the context's time.
  void start_script() { schedule_step(0); }
  bool is_idle() const { return active_steps_ == 0; }  // no step runs, even in the background
  bool has_stopped() const { return has_stopped_; }    // at an error
  void await_effects();  // Atomic migrations and manual failovers outlast their steps.
  void check_effects();  // An accepted command may never take effect.
  const ScriptHistory& history() const { return state_.history; }
  const protocol::SlotRanges& interrupted_slots() const { return state_.interrupted_slots; }
  // Returns `task` with the slots that tools have left open, and the final values of the workloads.
  // Reading those advances time.
  cluster::RunTask add_results(cluster::RunTask task);

 private:
  void execute(const steps::StartedStep& started, const ResultHandler& end) override;
  void call(const steps::StartedStep& step, const std::string& node, const protocol::Args& args,
            cluster::ReplyHandler on_reply) override;
  void update_id(const std::string&) override {}  // The context follows the IDs.
  void record(const HostChange& change) override;

  void schedule_step(std::size_t index);  // starts it after its delay, or ends the script
  void start_step(std::size_t index);
  void end_step(const ScriptStep& step,
                const TimedStepResult& result);  // continues or stops the script
  StepRecord make_record(const ScriptStep& step, TimedStepResult result) const;
  void save_log_positions(std::size_t step_number);

  ServerContext& context_;
  std::function<void()> after_step_;
  const std::vector<scenario::Step>& specs_ = scenario::script_steps(context_.scenario);
  ScriptState state_{ScriptEffects(context_)};
  std::deque<ScriptStep> steps_;  // all that have started; callbacks refer to them
  std::size_t active_steps_ = 0;
  bool has_stopped_ = false;
};

}  // namespace slotlab::run
