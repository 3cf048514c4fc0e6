#include "tools/analysis/fuzz/server/script_runner.h"

#include <fmt/format.h>

#include "models/protocol/node_names.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/excerpt.h"
#include "tools/analysis/fuzz/server/sampling.h"

namespace slotlab::fuzz::server {
namespace {

bool is_syntax_error(const std::string& output) {
  return contains_any(to_lower(output),
                      {"unknown command", "unknown subcommand", "unknown --cluster", "syntax error",
                       "unrecognized option", "wrong number of arg", "invalid ", "not an integer"});
}

// A process takes time to start, so one node can be running before the next one is.
sim::Duration sample_startup_time(const RunContext& context, const scenario::ScriptStep& step) {
  const auto* action = std::get_if<scenario::FaultAction>(&step.action);
  if (!action || action->fault.kind != sim::FaultKind::crash || !action->fault.recovery) return {};
  sim::Random random = context.make_random("start of " + action->fault.actor);
  return sample_duration(random, sim::microseconds(10), sim::milliseconds(10));
}

}  // namespace

void ScriptRunner::start() {
  context_.outcome.ignored_errors.resize(specs_.size());
  save_log_positions(0);  // for `log` steps without `since`
  schedule_step(0);
}

void ScriptRunner::schedule_step(std::size_t index) {
  if (index == specs_.size()) {
    context_.outcome.achieved.insert({Goal::script_completed});
    return;
  }
  ++active_steps_;
  const sim::Duration delay = specs_[index].after + sample_startup_time(context_, specs_[index]);
  context_.loop.schedule(delay, [this, index] { start_step(index); });
}

void ScriptRunner::start_step(std::size_t index) {
  const scenario::ScriptStep& spec = specs_[index];
  const auto connection = spec.background ? context_.loop.allocate_connection() : connection_;
  const auto on_end = std::bind_front(&ScriptRunner::end_step, this);
  steps_.push_back({context_, state_, spec, index, connection, on_end});
  save_log_positions(index + 1);
  std::visit([&](const auto& action) { execute(steps_.back(), action); }, spec.action);
  if (spec.background) schedule_step(index + 1);
}

void ScriptRunner::save_log_positions(std::size_t step_number) {
  for (const cluster::Endpoint& node : context_.cluster.endpoints())
    state_.log_positions[step_number].emplace(node.name, context_.servers.follow_log(node.name));
}

void ScriptRunner::end_step(const Step& step) {
  --active_steps_;
  context_.on_script_step();
  std::set<Goal>& achieved = context_.outcome.achieved;  // a pass needs each goal in some run
  // Even a step that may fail must be well-formed, so that a typo does not pass as its failure.
  if (!step.has_syntax_error) achieved.insert({Goal::step_well_formed, step.name});
  if (step.error.empty()) {
    achieved.insert({Goal::step_completed, step.name});
    if (!std::holds_alternative<scenario::SleepAction>(step.spec.action))
      achieved.insert({Goal::any_step_completed});
  } else if (step.spec.ignores_errors || step.spec.background) {
    step.report_failure(context_.summarize(step.error));
  } else {
    has_stopped_ = true;
    if (!step.was_hit()) context_.outcome.has_failed_step = true;
    context_.open_slots.excused = protocol::kEverySlot;  // any slot may now stay open
    context_.outcome.errors.insert(
        fmt::format("the script stopped at {}: {}", step.name, context_.summarize(step.error)));
    return;
  }
  if (!step.spec.background) schedule_step(step.index + 1);
}

void Step::succeed() {
  if (--unfinished_parts == 0) on_end(*this);
}

void Step::fail(const std::string& reason, const std::string& output) {
  if (error.empty()) {
    error = reason;
    has_syntax_error = is_syntax_error(output);
  }
  if (--unfinished_parts == 0) on_end(*this);
}

void Step::trace_and_fail(const std::string& reason) {
  trace("has no effect: " + reason);
  fail(reason);
}

void Step::report_failure(const std::string& reason) const {
  context.outcome.achieved.erase({Goal::step_completed, name});
  if (spec.ignores_errors) {
    context.outcome.ignored_errors[index] = reason;
  } else {
    context.outcome.errors.insert(name + ": " + reason);
    if (!was_hit()) context.outcome.has_failed_step = true;
  }
}

bool Step::was_hit() const {
  const auto* send = std::get_if<scenario::SendAction>(&spec.action);
  return std::ranges::any_of(send ? send->nodes : context.scenario.node_names(),
                             [&](const auto& node) { return context.was_faulty(node, start); });
}

void Step::trace(const std::string& text) const {
  context.trace({sim::EventKind::step, name}, name + " " + text);
}

std::string Step::expand_placeholders(std::string text) const {
  if (text.find('<') == std::string::npos) return text;
  for (const auto& [placeholder, value] :
       protocol::list_node_placeholders(context.binding.nodes.identities)) {
    replace_all(text, "<" + placeholder + ">", value);
  }
  return text;
}

void execute(Step& step, const scenario::WorkloadAction& spec) {
  step.count_operation("workload");
  const auto observer = std::bind_front(&ServerContext::observe_reply, &step.context);
  // The duration names the random stream: unlike a number, it survives the removal of other steps.
  cluster::Workload& workload = step.context.workloads.emplace_back(
      step.context.loop, spec, std::to_string(step.context.workloads.size() + 1),
      step.context.make_random(fmt::format("workload {}", spec.duration.us)), observer);
  step.trace("starts a workload");
  workload.start([&step, &workload] {
    const std::size_t writes = workload.acknowledged_writes();
    step.trace(fmt::format("ends, acknowledged writes: {}", writes));
    if (writes == 0) return step.fail("no write was acknowledged");
    step.succeed();
  });
}

}  // namespace slotlab::fuzz::server
