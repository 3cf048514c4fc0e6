#include "tools/cluster/serve/actions.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "models/operator/operator.h"
#include "tools/cluster/serve/cluster_server.h"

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

// Runs the operator's next step to completion, which may take several commands.
void step_once(ClusterServer& server, std::size_t position) {
  const oper::Operator& oper = *server.nodes().operators()[position].actor;
  const std::uint32_t before = oper.state().finished;  // the number of finished steps
  const sim::Instant deadline = server.now() + cluster::kCommandTimeout;
  while (oper.is_running() && oper.state().finished == before) {
    if (!oper.state().waiting && !server.nodes().step_operator(position)) {
      throw InputError(fmt::format("step {} is not enabled in the current state",
                                   oper.plan()[before].label.value));
    }
    if (server.now() >= deadline) throw InputError("timed out waiting for the step's reply");
    if (oper.state().waiting) server.run_nodes_for(sim::milliseconds(1));  // for a node's reply
  }
}

bool has_finished_step(const oper::Operator& oper, const std::string& label) {
  const auto finished = std::span(oper.plan()).first(oper.state().finished);
  return std::ranges::any_of(finished, [&](const auto& step) { return step.label.value == label; });
}

struct ActionExecutor {
  ClusterServer& server;
  Json& reply;

  void operator()(const InjectFault& action) { server.inject(action.fault, action.port_state); }
  void operator()(const SetClock& action) { server.set_manual_clock(action.manual); }
  void operator()(const SetPace& action) { server.set_pace(action.time); }
  void operator()(const Advance& action) { server.run_nodes_for(action.time); }
  void operator()(const Unblock&) { server.unblock(); }

  void operator()(const CommandFault& fault) {
    server.add_command_fault(fault);
    if (fault.kind == CommandFault::Kind::block) reply = nullptr;  // the reply is sent later
  }

  void operator()(const Settle&) {
    const sim::Instant before = server.now();
    if (!server.settle()) throw InputError("the cluster does not become quiescent");
    reply["elapsed_ms"] = (server.now() - before).us / 1000;
  }

  void operator()(const StepOperator& action) {
    const std::size_t position = find_operator(server, action.name);
    const oper::Operator& oper = *server.nodes().operators()[position].actor;
    if (action.until.empty()) {
      for (std::uint32_t i = 0; i < action.count && oper.is_running(); ++i)
        step_once(server, position);
    } else {
      while (oper.is_running() && !has_finished_step(oper, action.until))
        step_once(server, position);
      // If a node has refused a step, the reply carries that error instead.
      if (!has_finished_step(oper, action.until) && !oper.is_refused())
        throw InputError("the operator ended without reaching step '" + action.until + "'");
    }
    reply.update(operator_to_json(oper));
  }
};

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

Json apply_action(ClusterServer& server, const Action& action) {
  Json reply = {{"ok", true}};
  std::visit(ActionExecutor{server, reply}, action);
  return reply;
}

}  // namespace slotlab::serve
