#include "tools/cluster/serve/control.h"

#include "sim/base/text.h"
#include "tools/cluster/serve/control_syntax.h"
#include "tools/cluster/serve/node_json.h"

namespace slotlab::serve {
namespace {

Json make_log_reply(const ClusterServer& server, const std::string& node) {
  Json entries = Json::array();
  for (const LogEntry& entry : server.log()) {
    const std::string& name = server.scenario().nodes[entry.node].name.value;
    if (!node.empty() && node != name) continue;
    entries.push_back({{"number", entry.number},
                       {"ms", static_cast<double>(entry.at.us) / 1000},
                       {"node", name},
                       {"connection", entry.connection},
                       {"command", to_upper(entry.args[0])},
                       {"args", entry.args},
                       {"reply", entry.reply.empty() ? Json() : Json(entry.reply)},
                       {"injected", entry.injected}});
  }
  return {{"ok", true}, {"log", std::move(entries)}};
}

Json make_state_reply(const ClusterServer& server) {
  Json operators = Json::object();
  for (const NamedOperator& each : server.nodes().operators()) {
    operators[each.name] = operator_to_json(*each.actor);
  }
  return {{"ok", true},
          {"ms", static_cast<double>(server.now().us) / 1000},
          {"manual_clock", server.has_manual_clock()},
          {"nodes", nodes_to_json(server)},
          {"operators", std::move(operators)}};
}

Json run_session_command(ClusterServer& server, const SessionCommand& command) {
  switch (command.kind) {
    case SessionCommand::Kind::log:
      return make_log_reply(server, command.node);
    case SessionCommand::Kind::state:
      return make_state_reply(server);
    case SessionCommand::Kind::help:
      return {{"ok", true}, {"help", format_control_help()}};
    case SessionCommand::Kind::reset:
      server.reset();
      break;
  }
  return {{"ok", true}};
}

Json run_control_request(ClusterServer& server, std::uint64_t request_id, ControlRequest request) {
  if (auto* command = std::get_if<SessionCommand>(&request))
    return run_session_command(server, *command);
  if (auto* action = std::get_if<Action>(&request)) {
    // `block` replies only when its commands have arrived, so it must remember the request.
    if (auto* fault = std::get_if<CommandFault>(action)) fault->request_id = request_id;
    return apply_action(server, *action);
  }
  server.add_trigger(std::get<FaultTrigger>(request));
  return {{"ok", true}};
}

}  // namespace

void execute_control_line(ClusterServer& server, Transport& transport, std::uint64_t request_id,
                          std::string_view line) {
  Args args;
  try {
    args = split_control_line(line);
  } catch (const InputError& error) {
    return transport.send_control_reply(request_id, {{"error", error.what()}});
  }
  if (!args.empty()) execute_control(server, transport, request_id, args);
}

void execute_control(ClusterServer& server, Transport& transport, std::uint64_t request_id,
                     const Args& args) {
  server.record_event({.kind = sim::EventKind::control, .args = args});
  Json reply;
  try {
    reply = run_control_request(server, request_id,
                                parse_control_request(args, server.cluster().endpoints()));
  } catch (const sim::process::SimulationError&) {
    throw;  // Not an error of the request: the simulated cluster is no longer usable.
  } catch (const InputError& error) {
    reply = {{"error", error.what()}};
  }
  // A null reply means that the action sends its reply later, once it has taken effect.
  if (!reply.is_null()) transport.send_control_reply(request_id, reply);
}

}  // namespace slotlab::serve
