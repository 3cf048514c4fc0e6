#include "tools/servers/serve/control.h"

#include "models/protocol/server_text.h"
#include "sim/base/input_text.h"
#include "sim/base/text.h"
#include "tools/servers/serve/control_syntax.h"

namespace slotlab::serve {
namespace {

using NamesById = std::map<std::string, std::string>;

std::string find_node_name(const NamesById& names, const std::string& id) {
  return names.contains(id) ? names.at(id) : id;
}

Json open_slots_to_json(const std::vector<protocol::OpenSlot>& slots, const NamesById& names) {
  Json out = Json::object();
  for (const protocol::OpenSlot& open : slots)
    out[std::to_string(open.slot)] = find_node_name(names, open.id);
  return out;
}

Json owners_to_json(const properties::LocalView& view, const NamesById& names) {
  std::map<std::string, std::string> owners;
  for (const protocol::NodeLine& line : view.nodes) {
    for (const protocol::SlotRange& range : line.slots) {
      std::string& text = owners[find_node_name(names, line.id)];
      text += (text.empty() ? "" : ",") + protocol::format_slot_range(range);
    }
  }
  return owners;
}

Json view_to_json(const properties::LocalView& view, const NamesById& names) {
  const protocol::NodeLine& myself = view.myself();
  return {
      {"id", myself.id},
      {"role", myself.replica ? "replica" : "master"},
      {"master", myself.master_id.empty() ? Json() : Json(find_node_name(names, myself.master_id))},
      {"epoch", myself.epoch},
      {"cluster_state", view.state_ok ? "ok" : "fail"},
      {"owners", owners_to_json(view, names)},
      {"migrating", open_slots_to_json(myself.migrating, names)},
      {"importing", open_slots_to_json(myself.importing, names)}};
}

Json nodes_to_json(const ClusterServer& server) {
  const std::vector<properties::NodeSnapshot> nodes = server.cluster().snapshot().nodes;
  NamesById names;  // has both the initial and the current ID of each node
  for (const cluster::Endpoint& node : server.endpoints()) names[node.id] = node.name;
  for (const properties::NodeSnapshot& node : nodes) {
    if (node.view) names[node.view->myself().id] = node.name;
  }
  Json out = Json::object();
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    Json entry = {{"address", server.endpoints()[i].address()},
                  {"status", cluster::format_status(server.status(i))}};
    if (nodes[i].view) {
      entry.update(view_to_json(*nodes[i].view, names));
      const bool can_count_keys = server.has_model_nodes() || server.status(i) == sim::Status::up;
      entry["keys"] = can_count_keys ? Json(server.nodes().count_keys(i)) : Json();
    } else {
      entry["error"] = nodes[i].error;
    }
    out[nodes[i].name] = std::move(entry);
  }
  return out;
}

Json make_log_reply(const ClusterServer& server, const std::string& node) {
  Json entries = Json::array();
  for (const LogEntry& entry : server.log()) {
    if (!node.empty() && node != server.name(entry.node)) continue;
    entries.push_back({{"number", entry.number},
                       {"ms", static_cast<double>(entry.at.us) / 1000},
                       {"node", server.name(entry.node)},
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
  using Kind = SessionCommand::Kind;
  if (command.kind == Kind::log) return make_log_reply(server, command.node);
  if (command.kind == Kind::state) return make_state_reply(server);
  if (command.kind == Kind::help) return {{"ok", true}, {"help", format_control_help()}};
  server.reset();
  return {{"ok", true}};
}

Json run_control_request(ClusterServer& server, std::uint64_t request_id, ControlRequest request) {
  if (auto* command = std::get_if<SessionCommand>(&request))
    return run_session_command(server, *command);
  if (auto* action = std::get_if<StepAction>(&request)) {
    // `block` replies only when its commands have arrived, so it must remember the request.
    if (auto* fault = std::get_if<CommandFault>(action)) fault->request_id = request_id;
    return apply_action(server, *action);
  }
  server.add_trigger(std::get<FaultTrigger>(request));
  return {{"ok", true}};
}

}  // namespace

Json execute_control(ClusterServer& server, std::uint64_t request_id, const ControlInput& input) {
  try {
    const auto* line = std::get_if<std::string_view>(&input);
    const Args args = line != nullptr
                          ? split_control_line(decode_text(*line, "the control command"))
                          : std::get<Args>(input);
    if (args.empty()) throw InputError("expected a control command; 'help' lists them");
    server.record_event({.kind = sim::EventKind::control, .args = args});
    const ControlRequest request = parse_control_request(args, server.endpoints());
    return run_control_request(server, request_id, request);
  } catch (const sim::process::SimulationError&) {
    throw;  // Not an error of the request: the simulated cluster is no longer usable.
  } catch (const InputError& error) {
    return {{"error", error.what()}};
  }
}

}  // namespace slotlab::serve
