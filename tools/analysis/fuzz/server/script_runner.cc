// Starts the steps of a script in order, and records how each one ends. `outcome.covered` lists the
// goals that this run has achieved, such as "completed step 3". A pass needs each goal in some run.
#include "tools/analysis/fuzz/server/script_runner.h"

#include <fmt/format.h>

#include "models/protocol/node_names.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/excerpt.h"

namespace slotlab::fuzz::server {
namespace {

bool is_syntax_error(const std::string& error) {
  return contains_any(to_lower(error),
                      {"unknown command", "unknown subcommand", "unknown --cluster", "syntax error",
                       "unrecognized option", "wrong number of arg", "invalid ", "not an integer"});
}

}  // namespace

ScriptRunner::ScriptRunner(RunContext& context)
    : context_(context),
      steps_(scenario::script_steps(context.scenario)),
      connection_(context.loop.allocate_connection()) {}

void ScriptRunner::start() {
  log_positions_[0] = measure_logs();  // for `log` steps without `since`
  schedule_step(0);
}

void ScriptRunner::schedule_step(std::size_t index) {
  if (index == steps_.size()) {
    context_.outcome.covered.insert(kScriptGoal);
    return;
  }
  ++active_steps_;
  context_.loop.schedule(steps_[index].after, [this, index] { start_step(index); });
}

void ScriptRunner::start_step(std::size_t index) {
  const scenario::ScriptStep& step = steps_[index];
  tasks_.push_back(
      {.index = index,
       .name = fmt::format("step {}", index + 1),
       .connection = step.background ? context_.loop.allocate_connection() : connection_,
       .start = context_.cluster.now()});
  log_positions_[index + 1] = measure_logs();
  std::visit([&](const auto& action) { execute(tasks_.back(), action); }, step.action);
  if (step.background) schedule_step(index + 1);
}

void ScriptRunner::finish_part(Task& task, const std::string& error) {
  if (task.error.empty()) task.error = error;
  if (--task.open_parts > 0) return;
  --active_steps_;
  context_.on_step();  // lets the run evaluate its invariants
  const scenario::ScriptStep& step = steps_[task.index];
  const auto* migrate = std::get_if<scenario::MigrateAction>(&step.action);
  if (migrate != nullptr && task.procedure) note_migration_end(task, *migrate);
  std::set<std::string>& covered = context_.outcome.covered;
  // Even a step that may fail must be well-formed, so that a typo does not pass as its failure.
  if (!is_syntax_error(task.error)) covered.insert(make_syntax_goal(task.index));
  if (task.error.empty()) {
    covered.insert(make_step_goal(task.index));
    if (!std::holds_alternative<scenario::SleepAction>(step.action)) covered.insert(kAnyStepGoal);
  } else if (step.ignores_errors || step.background) {
    note_error(task, context_.summarize(task.error));
  } else {
    has_stopped_ = true;
    context_.interrupted_slots = protocol::kEverySlot;  // any slot may now stay open
    context_.outcome.errors.insert(
        fmt::format("the script stopped at {}: {}", task.name, context_.summarize(task.error)));
    return;
  }
  if (!step.background) schedule_step(task.index + 1);
}

// check_effects() also calls this, for steps that finish_part() has already counted as completed.
void ScriptRunner::note_error(const Task& task, const std::string& error) {
  context_.outcome.covered.erase(make_step_goal(task.index));
  if (steps_[task.index].ignores_errors) {
    context_.outcome.ignored_errors[task.index] = error;
  } else {
    context_.outcome.errors.insert(task.name + ": " + error);
  }
}

void ScriptRunner::record(const Task& task, const std::string& text) {
  context_.record({sim::EventKind::step, task.name}, task.name + " " + text);
}

void ScriptRunner::skip(Task& task, const std::string& reason) {
  record(task, "has no effect: " + reason);
  finish_part(task, reason);
}

std::string ScriptRunner::expand_placeholders(std::string text) const {
  if (text.find('<') == std::string::npos) return text;
  for (const auto& [name, value] :
       protocol::list_node_placeholders(context_.binding.nodes.identities)) {
    replace_all(text, "<" + name + ">", value);
  }
  return text;
}

void ScriptRunner::execute(Task& task, const scenario::WorkloadAction& spec) {
  count("workload");
  const auto observer = std::bind_front(&RunContext::observe_reply, &context_);
  // The duration names the random stream: unlike a number, it survives the removal of other steps.
  cluster::Workload& workload = context_.workloads.emplace_back(
      context_.loop, spec, std::to_string(context_.workloads.size() + 1),
      context_.make_random(fmt::format("workload {}", spec.duration.us)), observer);
  record(task, "starts a workload");
  workload.start([this, &task, &workload] {
    const std::size_t writes = workload.acknowledged_writes();
    record(task, fmt::format("ends, acknowledged writes: {}", writes));
    finish_part(task, writes == 0 ? "no write was acknowledged" : "");
  });
}

}  // namespace slotlab::fuzz::server
