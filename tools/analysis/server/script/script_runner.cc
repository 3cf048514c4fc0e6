#include "tools/analysis/server/script/script_runner.h"

#include <fmt/format.h>

#include "models/protocol/node_names.h"
#include "sim/base/text.h"
#include "tools/analysis/server/script/script_history.h"
#include "tools/cluster/run/sampling.h"

namespace slotlab::run {
namespace {

// A process takes time to start, so one node can be running before the next one is.
sim::Duration sample_startup_time(const RunContext& context, const scenario::ScriptStep& step) {
  const auto* action = std::get_if<scenario::FaultAction>(&step.action);
  if (!action || action->fault.kind != sim::FaultKind::crash || !action->fault.recovery) return {};
  sim::Random random = context.make_random("start of " + action->fault.actor);
  return sample_duration(random, sim::microseconds(10), sim::milliseconds(10));
}

}  // namespace

void ScriptRunner::start() {
  save_log_positions(0);  // for `log` steps without `since`
  schedule_step(0);
}

void ScriptRunner::schedule_step(std::size_t index) {
  if (index == specs_.size()) {
    state_.history.has_reached_end = true;
    return;
  }
  ++active_steps_;
  const sim::Duration delay = specs_[index].after + sample_startup_time(context_, specs_[index]);
  context_.loop.schedule(delay, [this, index] { start_step(index); });
}

void ScriptRunner::start_step(std::size_t index) {
  const scenario::ScriptStep& spec = specs_[index];
  const auto connection = spec.background ? context_.loop.allocate_connection() : connection_;
  const Step& step = steps_.emplace_back(Step{context_, state_, spec, index, connection});
  save_log_positions(index + 1);
  const ResultHandler end = [this, &step](const StepResult& result) { end_step(step, result); };
  std::visit([&](const auto& action) { execute(step, action, end); }, spec.action);
  if (spec.background) schedule_step(index + 1);
}

void ScriptRunner::save_log_positions(std::size_t step_number) {
  for (const cluster::Endpoint& node : context_.cluster.endpoints())
    state_.log_positions[step_number].emplace(node.name, context_.servers.follow_log(node.name));
}

void ScriptRunner::end_step(const Step& step, const StepResult& result) {
  --active_steps_;
  if (result.violation) context_.record_violation({*result.violation});
  after_step_();
  state_.history.steps.push_back(make_record(step, result));
  state_.history.steps.back().result.error = context_.summarize(result.error);
  if (step.spec.background) return;
  if (result.error.empty() || step.spec.ignores_errors) return schedule_step(step.index + 1);
  has_stopped_ = true;
  state_.interrupted_slots = protocol::kEverySlot;  // any slot may now stay open
}

StepRecord ScriptRunner::make_record(const Step& step, StepResult result) const {
  const auto* send = std::get_if<scenario::SendAction>(&step.spec.action);
  const bool was_hit =
      std::ranges::any_of(send ? send->nodes : context_.scenario.node_names(),
                          [&](const auto& node) { return context_.was_faulty(node, step.start); });
  return {step.index, std::move(result), was_hit};
}

void ScriptRunner::await_effects() { state_.history.has_pending_effect = !state_.effects.await(); }

void ScriptRunner::check_effects() {
  for (const auto& [step, result] : state_.effects.check())
    state_.history.effects.push_back(make_record(*step, result));
}

cluster::Task ScriptRunner::add_results(cluster::Task task) {
  // The sender of a later SETSLOT takes over from the tool.
  task.left_open = filter_to_vector(state_.left_open, [&](const cluster::LeftOpenSlot& open) {
    return context_.find_last_setslot(open.slot) < open.time;
  });
  for (cluster::Workload& each : state_.workloads) task.workloads.push_back(each.check_values());
  return task;
}

StepResult Step::trace_failure(const std::string& reason) const {
  trace("has no effect: " + reason);
  return {reason};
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

void execute(const Step& step, const scenario::WorkloadAction& spec, const ResultHandler& end) {
  step.count_operation("workload");
  const auto observer = std::bind_front(&ServerContext::observe_reply, &step.context);
  // The duration names the random stream: unlike a number, it survives the removal of other steps.
  cluster::Workload& workload = step.script.workloads.emplace_back(
      step.context.loop, spec, std::to_string(step.script.workloads.size() + 1),
      step.context.make_random(fmt::format("workload {}", spec.duration.us)), observer);
  step.trace("starts a workload");
  workload.start([&step, &workload, end] {
    const std::size_t writes = workload.acknowledged_writes();
    step.trace(fmt::format("ends, acknowledged writes: {}", writes));
    end({.error = writes == 0 ? "no write was acknowledged" : ""});
  });
}

}  // namespace slotlab::run
