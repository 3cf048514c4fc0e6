#include "tools/servers/serve/actions.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "models/operator/operator.h"
#include "tools/cluster/steps/timed_executor.h"
#include "tools/servers/serve/cluster_server.h"

namespace slotlab::serve {
namespace {

std::size_t find_operator(const ClusterServer& server, const std::string& name) {
  const std::vector<NamedOperator> operators = server.nodes().operators();
  for (std::size_t i = 0; i < operators.size(); ++i) {
    if (name.empty() || operators[i].name == name) return i;
  }
  throw InputError(name.empty() ? "the scenario has no operator"
                                : fmt::format("unknown operator '{}'", name));
}

// Lets the operator find out that the one which it waits for has got far enough.
void pass_dependency(ClusterServer& server, std::size_t position) {
  const oper::Operator& oper = *server.nodes().operators()[position].actor;
  if (!oper.is_blocked_on_dependency()) return;
  server.nodes().step_operator(position);
  if (!oper.is_blocked_on_dependency()) return;
  const oper::PlanStep& step = oper.plan()[oper.phase()];
  throw InputError(fmt::format("step {} waits for '{}'; take the steps of that operator first",
                               step.label.value, step.wait_for->value));
}

// Runs the operator's next step to completion, which may take several commands.
void step_once(ClusterServer& server, std::size_t position) {
  const oper::Operator& oper = *server.nodes().operators()[position].actor;
  const std::uint32_t before = oper.state().finished;  // the number of finished steps
  const sim::Instant deadline = server.now() + cluster::kCommandTimeout;
  bool has_sent = false;
  while (oper.is_running() && oper.state().finished == before) {
    pass_dependency(server, position);
    // As in a timed run, time passes between two polls or attempts.
    if (!oper.state().waiting && std::exchange(has_sent, true) &&
        (oper.excerpt_last_poll() || oper.state().failed_attempts > 0))
      server.run_nodes_for(oper::kPollInterval);
    if (!oper.state().waiting && !server.nodes().step_operator(position)) {
      throw InputError(fmt::format("step {} is not enabled in the current state",
                                   oper.plan()[before].label.value));
    }
    if (server.now() >= deadline) {
      throw InputError(oper.excerpt_last_poll() ? "timed out waiting for the step's condition"
                                                : "timed out waiting for the step's reply");
    }
    if (oper.state().waiting) server.run_nodes_for(sim::milliseconds(1));  // for a node's reply
  }
}

bool has_finished_step(const oper::Operator& oper, const std::string& label) {
  const auto finished = std::span(oper.plan()).first(oper.state().finished);
  return std::ranges::any_of(finished, [&](const auto& step) { return step.label.value == label; });
}

Json run_operator(ClusterServer& server, const scenario::OperatorAction& action) {
  const std::size_t position = find_operator(server, action.name);
  const oper::Operator& oper = *server.nodes().operators()[position].actor;
  if (action.until.empty()) {
    for (std::uint32_t i = 0; i < action.count && oper.is_running(); ++i)
      step_once(server, position);
  } else {
    while (oper.is_running() && !has_finished_step(oper, action.until)) step_once(server, position);
    // If a node has refused a step, the reply carries that error instead.
    if (!has_finished_step(oper, action.until) && !oper.is_refused())
      throw InputError("the operator ended without reaching step '" + action.until + "'");
  }
  return operator_to_json(oper);
}

// Faults and time also affect the connections of the clients, so they go through the server.
class ServedExecutor final : public steps::DirectExecutor {
 public:
  ServedExecutor(ClusterServer& server, PortState port_state)
      : DirectExecutor(server.cluster(),
                       sim::milliseconds(server.scenario().servers.node_timeout_ms)),
        server_(server),
        port_state_(port_state) {}

 private:
  void inject_single(const sim::Fault& fault) override { server_.inject(fault, port_state_); }
  bool advance(sim::Duration time, const std::function<bool()>& until) override {
    SIM_ASSERT(!until, "no control command has a condition");
    server_.run_nodes_for(time);
    return true;
  }

  ClusterServer& server_;
  PortState port_state_;
};

void run_on_nodes(ClusterServer& server, const StepAction& action) {
  const auto* fault = std::get_if<scenario::FaultAction>(&action);
  ServedExecutor executor(server, fault ? fault->port_state : PortState::refusing);
  const steps::TimedStepResult result = executor.run({action});
  if (!result.error.empty()) throw InputError(result.error);
}

const char* format_progress(oper::Progress progress) {
  if (progress == oper::Progress::running) return "running";
  if (progress == oper::Progress::done) return "done";
  return progress == oper::Progress::refused ? "refused" : "aborted";
}

}  // namespace

Json operator_to_json(const oper::Operator& oper) {
  const oper::OperatorState& state = oper.state();
  Json out = {{"finished", state.finished}};  // the number of finished steps
  const bool has_next = state.finished < oper.plan().size();
  out["next"] = has_next ? Json(oper.plan()[state.finished].label.value) : Json();
  out["progress"] = format_progress(state.progress);
  if (oper.is_refused()) out["error"] = oper.format_error();
  return out;
}

Json apply_action(ClusterServer& server, const StepAction& action) {
  Json reply = {{"ok", true}};
  const sim::Instant start = server.now();
  if (const auto* clock = std::get_if<scenario::ClockAction>(&action)) {
    server.set_manual_clock(clock->manual);
  } else if (const auto* pace = std::get_if<scenario::PaceAction>(&action)) {
    server.set_pace(pace->time);
  } else if (const auto* fault = std::get_if<CommandFault>(&action)) {
    server.add_command_fault(*fault);
    if (fault->kind == CommandFault::Kind::block) reply = nullptr;  // the reply is sent later
  } else if (std::holds_alternative<scenario::UnblockAction>(action)) {
    server.unblock();
  } else if (const auto* step = std::get_if<scenario::OperatorAction>(&action)) {
    reply.update(run_operator(server, *step));
  } else {
    run_on_nodes(server, action);
  }
  if (std::holds_alternative<scenario::SettleAction>(action))
    reply["elapsed_ms"] = (server.now() - start).us / 1000;
  return reply;
}

}  // namespace slotlab::serve
