#include "tools/servers/run/script/script_runner.h"

#include <fmt/format.h>

#include "sim/base/text.h"
#include "tools/cluster/run/sampling.h"
#include "tools/servers/run/script/script_history.h"

namespace slotlab::run {
namespace {

// A process takes time to start, so one node can be running before the next one is.
sim::Duration sample_startup_time(const RunContext& context, const scenario::Step& step) {
  const auto* action = std::get_if<scenario::FaultAction>(&step.action);
  if (!action || action->fault.kind != sim::FaultKind::crash || !action->fault.recovery) return {};
  sim::Random random = context.make_random("start of " + action->fault.actor);
  return sample_duration(random, sim::microseconds(10), sim::milliseconds(10));
}

// Returns the name under which the run's statistics count a command.
std::string classify_command(const oper::PlanCommand& command) {
  if (command.args.size() < 2 || !equals_ignore_case(command.args[0].text, "CLUSTER")) {
    return "command";
  }
  const std::string name = to_lower(command.args[1].text);
  if (name == "failover") return name;
  if (name == "meet" || name == "forget" || name == "replicate" || name == "reset") {
    return "membership";
  }
  // CLUSTER CANCELSLOTMIGRATIONS in Valkey, or CLUSTER MIGRATION CANCEL in Redis
  const bool cancels = contains_any(to_lower(command.command_text.value), {"cancel"});
  return cancels ? "cancel" : "command";
}

}  // namespace

ScriptRunner::ScriptRunner(ServerContext& context, std::function<void()> after_step)
    : MonitoredExecutor(context), context_(context), after_step_(std::move(after_step)) {
  calls_down_nodes_ = true;  // An assertion may wait for a restart.
  save_log_positions(0);     // for `log` steps without `since`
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
  start(specs_[index],
        [this, index](const TimedStepResult& result) { end_step(steps_[index], result); });
  if (specs_[index].background) schedule_step(index + 1);
}

void ScriptRunner::execute(const steps::StartedStep& started, const ResultHandler& end) {
  const ScriptStep& step = steps_.emplace_back(ScriptStep{started, context_, state_});
  save_log_positions(step.number());
  const scenario::StepAction& action = step.spec.action;
  const auto* fault = std::get_if<scenario::FaultAction>(&action);
  const ResultHandler on_end = [&step, fault, end](const TimedStepResult& result) {
    if (result.is_impossible) step.trace("has no effect: " + result.error);
    if (fault && !fault->fault.recovery && !result.is_impossible)
      step.count_operation(fault->key());
    end(result);
  };
  if (const auto* send = std::get_if<scenario::SendAction>(&action))
    step.count_operation(classify_command(send->command));
  const auto dispatch = [&](const auto& each) {
    if constexpr (requires { run::execute(step, each, on_end); }) {
      run::execute(step, each, on_end);
    } else {
      MonitoredExecutor::execute(started, on_end);
    }
  };
  std::visit(dispatch, action);
}

void ScriptRunner::call(const steps::StartedStep& step, const std::string& node,
                        const protocol::Args& args, cluster::ReplyHandler on_reply) {
  MonitoredExecutor::call(step, node, args, [=, this, index = step.index](const auto& reply) {
    if (reply && !reply->is_error()) state_.effects.expect_effect_of(steps_[index], node, args);
    on_reply(reply);
  });
}

void ScriptRunner::record(const HostChange& change) {
  using enum HostChange::Kind;
  const auto& [kind, node, action] = change;
  std::vector<std::string>& operations = state_.history.operations;
  if (kind == terminate) context_.record_termination(node);
  if (kind == kill) {
    state_.history.unchecked.insert(
        fmt::format("the shutdown of {}, which was killed 30 s after SIGTERM", node));
  }
  if (kind == exit) {
    context_.record_exit(node);
    // A permanent shutdown is not a fault, so the node's absence must not excuse a violation.
    if (!action->duration) context_.monitor.history().record_shutdown(node);
  }
  if (kind == move) {
    const bool is_new = action->address == scenario::kNewAddress;
    operations.emplace_back(is_new ? "new-address" : "reused-address");
    context_.trace(
        {.kind = sim::EventKind::control, .args = {"address", node, is_new ? "" : action->address}},
        node + (is_new ? " gets a new address" : " gets the first address of " + action->address));
  }
  if (kind == deletion) {
    operations.emplace_back("deleted-files");
    context_.record_deletion(node, action->deleted_files);
  }
  if (kind == edit) {
    operations.emplace_back("edit");
    steps_.back().trace("edits nodes.conf of " + node);
    context_.recorder.record_edit(node);
    context_.update_reasons();  // copies the recorder's new changes to the trace
  }
}

void ScriptRunner::save_log_positions(std::size_t step_number) {
  for (const cluster::Endpoint& node : context_.cluster.endpoints())
    state_.log_positions[step_number].emplace(node.name, context_.servers.follow_log(node.name));
}

void ScriptRunner::end_step(const ScriptStep& step, const TimedStepResult& result) {
  --active_steps_;
  if (result.violation) context_.record_violation({*result.violation});
  after_step_();
  state_.history.steps.push_back(make_record(step, result));
  state_.history.steps.back().result.error = context_.summarize(result.error);
  if (step.spec.background) return;
  if (result.error.empty() || step.spec.is_optional) return schedule_step(step.index + 1);
  has_stopped_ = true;
  state_.interrupted_slots = protocol::kEverySlot;  // any slot may now stay open
}

StepRecord ScriptRunner::make_record(const ScriptStep& step, TimedStepResult result) const {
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

cluster::RunTask ScriptRunner::add_results(cluster::RunTask task) {
  // The sender of a later SETSLOT takes over from the tool.
  task.left_open = filter_to_vector(state_.left_open, [&](const cluster::LeftOpenSlot& open) {
    return context_.find_last_setslot(open.slot) < open.time;
  });
  for (cluster::Workload& each : state_.workloads) task.workloads.push_back(each.check_values());
  return task;
}

void ScriptStep::trace(const std::string& text) const {
  context.trace({sim::EventKind::step, name}, name + " " + text);
}

void execute(const ScriptStep& step, const scenario::WorkloadAction& spec,
             const ResultHandler& end) {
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
