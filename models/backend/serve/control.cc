#include "models/backend/serve/control.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <stdexcept>

#include "models/backend/serve/node_json.h"
#include "models/operator/operator.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"

namespace slotlab::serve {
namespace {

constexpr sim::Duration kSettleTimeout = sim::seconds(120);
constexpr sim::Duration kStepTimeout = sim::seconds(70);

// A control command is malformed or not possible in the current state.
class ControlError : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Reads the arguments that follow the command name.
class ArgReader {
 public:
  explicit ArgReader(const Args& args) : args_(args) {}
  bool has_next() const { return pos_ < args_.size(); }
  std::string next(std::string_view expected) {
    if (!has_next()) throw ControlError(fmt::format("missing argument: expected {}", expected));
    return args_[pos_++];
  }
  bool consume(std::string_view arg) {
    if (!has_next() || !equals_ignore_case(args_[pos_], arg)) return false;
    ++pos_;
    return true;
  }
  Args take_remaining() {
    Args remaining(args_.begin() + static_cast<std::ptrdiff_t>(pos_), args_.end());
    pos_ = args_.size();
    return remaining;
  }
  std::uint32_t read_count(std::string_view expected) {
    const std::string arg = next(expected);
    const auto value = read_number<std::uint32_t>(arg);
    if (!value || *value == 0)
      throw ControlError(fmt::format("expected {}, found '{}'", expected, arg));
    return *value;
  }
  sim::Duration read_duration() {
    const std::string arg = next("a duration such as 300ms");
    const auto value = sim::parse_duration(arg);
    if (!value)
      throw ControlError(fmt::format("expected a duration such as 300ms, found '{}'", arg));
    return *value;
  }
  void expect_end() const {
    if (has_next()) throw ControlError(fmt::format("unexpected argument '{}'", args_[pos_]));
  }

 private:
  const Args& args_;
  std::size_t pos_ = 1;
};

struct Request {
  ClusterServer& server;
  Transport& transport;
  ArgReader args;
  std::uint64_t id = 0;
};

struct ControlCommand {
  std::string_view name;
  std::string_view usage;  // argument syntax
  std::string_view description;
  Json (*run)(Request&);
};

const ControlCommand& find_control_command(const Args& args);  // ERRORS: throws ControlError
Json execute_control_command(ClusterServer& server, Transport& transport, std::uint64_t request_id,
                             const Args& args);

Json make_ok_reply() { return {{"ok", true}}; }

// Parses a node name or address. Returns the node's index.
std::size_t parse_node(Request& request) {
  const std::string arg = request.args.next("a node");
  const std::vector<std::string> names = request.server.scenario().node_names();
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto& identity = request.server.node(i).settings().directory[request.server.node(i).me()];
    if (arg == names[i] || arg == fmt::format("{}:{}", identity.ip, identity.port)) return i;
  }
  throw ControlError(fmt::format("expected one of {}, found '{}'", fmt::join(names, ", "), arg));
}

std::size_t parse_node_with_status(Request& request, std::initializer_list<sim::Status> allowed) {
  const std::size_t node_index = parse_node(request);
  const sim::Status status = request.server.status(node_index);
  if (std::ranges::find(allowed, status) == allowed.end()) {
    throw ControlError(fmt::format(
        "{} is {}", request.server.scenario().nodes[node_index].name.value, format_status(status)));
  }
  return node_index;
}

void require_fault_budget(const Request& request, sim::FaultKind kind) {
  if (request.server.is_budget_exhausted(kind))
    throw ControlError("fault budget exhausted; run 'reset' to restore it");
}

const oper::Operator& get_operator(const ClusterServer& server, sim::ActorId id) {
  return dynamic_cast<const oper::Operator&>(server.cluster().world().actor(id));
}

Json operator_json(const oper::Operator& oper) {
  using Progress = oper::Progress;
  const oper::OperatorState& state = oper.state();
  Json out = {{"finished", state.finished}};
  const bool has_next = state.finished < oper.plan().size();
  out["next"] = has_next ? Json(oper.plan()[state.finished].label.value) : Json();
  out["progress"] = state.progress == Progress::running   ? "running"
                    : state.progress == Progress::done    ? "done"
                    : state.progress == Progress::refused ? "refused"
                                                          : "aborted";
  if (oper.is_refused()) out["error"] = oper.format_error();
  return out;
}

// Runs the operator's next step to completion, which may take several commands.
void step_once(ClusterServer& server, sim::ActorId id) {
  const oper::Operator& oper = get_operator(server, id);
  const std::uint16_t before = oper.state().finished;
  const sim::Instant deadline = server.now() + kStepTimeout;
  while (oper.is_running() && oper.state().finished == before) {
    if (!oper.state().waiting && !server.cluster().step_operator(id)) {
      throw ControlError(fmt::format("step {} is not enabled in the current state",
                                     oper.plan()[before].label.value));
    }
    if (server.now() >= deadline) throw ControlError("timed out waiting for the step's reply");
    if (oper.state().waiting) server.advance(sim::milliseconds(1));
  }
}

Json step(Request& request) {
  const std::vector<sim::ActorId>& operators = request.server.cluster().operators();
  if (operators.empty()) throw ControlError("the scenario has no operator");
  sim::ActorId id = operators.front();
  std::uint32_t count = 1;
  std::string label;
  while (request.args.has_next()) {
    if (request.args.consume("until")) {
      label = request.args.next("a step label");
    } else if (request.args.consume("of")) {
      const std::string name = request.args.next("an operator");
      const auto it = std::ranges::find_if(operators, [&](sim::ActorId entry) {
        return request.server.cluster().world().system().name(entry) == name;
      });
      if (it == operators.end()) throw ControlError(fmt::format("unknown operator '{}'", name));
      id = *it;
    } else {
      count = request.args.read_count("a number of steps, 'until' or 'of'");
    }
  }
  const oper::Operator& oper = get_operator(request.server, id);
  const auto is_finished = [&] {
    const auto& steps = oper.plan();
    return std::any_of(steps.begin(), steps.begin() + oper.state().finished,
                       [&](const oper::Step& entry) { return entry.label.value == label; });
  };
  while (oper.is_running() && (label.empty() ? count-- > 0 : !is_finished())) {
    step_once(request.server, id);
  }
  if (!label.empty() && !is_finished() && !oper.is_refused()) {
    throw ControlError(fmt::format("the operator ended without reaching step '{}'", label));
  }
  Json out = make_ok_reply();
  out.update(operator_json(oper));
  return out;
}

Json hold(Request& request) {
  request.server.set_manual_clock(true);
  return make_ok_reply();
}

Json release(Request& request) {
  request.server.set_manual_clock(false);
  request.server.release();
  return make_ok_reply();
}

Json settle(Request& request) {
  const sim::Instant before = request.server.now();
  const bool settled = request.server.settle(kSettleTimeout);
  if (!settled) throw ControlError("the cluster is not stable after 120 s of virtual time");
  return {{"ok", true}, {"took_ms", (request.server.now() - before).us / 1000}};
}

Json advance(Request& request) {
  request.server.advance(request.args.read_duration());
  return make_ok_reply();
}

Json crash(Request& request) {
  const std::size_t node_index =
      parse_node_with_status(request, {sim::Status::up, sim::Status::paused});
  const PortState port_state = request.args.consume("silent")  ? PortState::open
                               : request.args.consume("reset") ? PortState::resetting
                                                               : PortState::refusing;
  request.args.consume("refused");
  request.args.expect_end();
  require_fault_budget(request, sim::FaultKind::crash);
  request.server.crash(node_index, port_state);
  return make_ok_reply();
}

Json restart(Request& request) {
  request.server.restart(parse_node_with_status(request, {sim::Status::down}));
  return make_ok_reply();
}

Json pause(Request& request) {
  const std::size_t node_index = parse_node_with_status(request, {sim::Status::up});
  require_fault_budget(request, sim::FaultKind::pause);
  request.server.pause(node_index);
  return make_ok_reply();
}

Json resume(Request& request) {
  request.server.resume(parse_node_with_status(request, {sim::Status::paused}));
  return make_ok_reply();
}

Json set_partition(Request& request, bool partitioned) {
  const std::size_t a = parse_node(request), b = parse_node(request);
  if (a == b) throw ControlError("expected two different nodes");
  const auto& nodes = request.server.cluster().nodes();
  const bool was_partitioned = !request.server.cluster().world().system().is_connected(
      request.server.cluster().world().environment(), nodes[a], nodes[b]);
  if (was_partitioned == partitioned)
    throw ControlError(was_partitioned ? "the nodes are already partitioned"
                                       : "the nodes are not partitioned");
  if (partitioned) require_fault_budget(request, sim::FaultKind::partition);
  partitioned ? request.server.partition(a, b) : request.server.heal(a, b);
  return make_ok_reply();
}
Json partition(Request& request) { return set_partition(request, true); }
Json heal(Request& request) { return set_partition(request, false); }
// Example: "next A GET reply '-MOVED 7 ...' times 3".
Json next(Request& request) {
  CommandFault fault;
  fault.node = parse_node(request);
  fault.command = request.args.next("a command or *");
  if (request.args.consume("reply")) {
    fault.bytes = request.args.next("a RESP reply");
    if (!fault.bytes.ends_with("\r\n")) fault.bytes += "\r\n";
  } else if (request.args.consume("delay")) {
    fault.kind = CommandFault::Kind::delay;
    fault.delay = request.args.read_duration();
  } else if (request.args.consume("silence")) {
    fault.kind = CommandFault::Kind::hang;
  } else if (request.args.consume("close")) {
    fault.kind = CommandFault::Kind::drop_reply;
    if (request.args.consume("after")) {
      fault.kind = CommandFault::Kind::truncate_reply;
      fault.count = request.args.read_count("a number of bytes");
      request.args.consume("bytes");
    } else {
      request.args.consume("before");
      request.args.consume("reply");
    }
  } else {
    throw ControlError("expected reply, delay, silence or close");
  }
  if (request.args.consume("times")) fault.times = request.args.read_count("a repeat count");
  request.args.expect_end();
  request.server.add_fault(std::move(fault));
  return make_ok_reply();
}

// Validates the leading NODE and TIME arguments of a control command that will run later. Other
// errors surface when it runs, in ClusterServer::unfired_faults().
void validate_deferred(const Request& outer, const Args& args) {
  const ControlCommand& command = find_control_command(args);
  for (const std::string_view name : {"at", "reset", "log", "state", "help"}) {
    if (command.name == name) throw ControlError(fmt::format("'{}' cannot be scheduled", name));
  }
  Request request{.server = outer.server, .transport = outer.transport, .args = ArgReader(args)};
  for (const std::string_view parameter : split_whitespace(command.usage)) {
    if (parameter == "NODE") {
      parse_node(request);
    } else if (parameter == "TIME") {
      request.args.read_duration();
    } else {
      return;
    }
  }
  request.args.expect_end();
}

// Example: "at 5 crash B" crashes B when the fifth command arrives. "kill" kills the program under
// test and discards the command; "kill after" still executes it.
Json at(Request& request) {
  FaultTrigger trigger{.command = request.args.read_count("a command number")};
  trigger.midway = request.args.consume("midway");
  const Args args = request.args.take_remaining();
  trigger.text = fmt::format("at {} {}{}", trigger.command, trigger.midway ? "midway " : "",
                             live::format_quoted(args));
  if (trigger.command <= request.server.command_count()) {
    throw ControlError(fmt::format("command {} has already been received", trigger.command));
  }
  using Kind = CommandFault::Kind;
  static const std::map<Args, Kind> kCommandFaults = {{{"close"}, Kind::reject},
                                                      {{"lose"}, Kind::drop_reply},
                                                      {{"silence"}, Kind::hang},
                                                      {{"kill"}, Kind::reject}};
  if (const auto it = kCommandFaults.find(args); it != kCommandFaults.end())
    trigger.command_fault = it->second;
  if (args == Args{"kill"} || args == Args{"kill", "after"}) {
    trigger.action = [&transport = request.transport] {
      return transport.kill_program() ? "" : "no program is running";
    };
  } else if (!trigger.command_fault) {
    validate_deferred(request, args);
    trigger.action = [&server = request.server, &transport = request.transport, args] {
      const Json reply = execute_control_command(server, transport, 0, args);
      return reply.contains("error") ? reply["error"].get<std::string>() : "";
    };
  }
  if (trigger.midway && !trigger.action) {
    throw ControlError(fmt::format("'{}' cannot be combined with 'midway'", args[0]));
  }
  request.server.add_trigger(std::move(trigger));
  return make_ok_reply();
}

Json pace(Request& request) {
  request.server.set_pace(request.args.read_duration());
  return make_ok_reply();
}

// Example: "wait for A GET 2". The reply is deferred until the commands have arrived.
Json wait(Request& request) {
  CommandFault fault{
      .kind = CommandFault::Kind::block, .node = 0, .command = {}, .request_id = request.id};
  request.args.consume("for");
  fault.node = parse_node(request);
  fault.command = request.args.next("a command or *");
  if (request.args.has_next()) fault.times = request.args.read_count("a command count");
  request.args.expect_end();
  request.server.add_fault(std::move(fault));
  return nullptr;
}

Json log(Request& request) {
  const bool filtered = request.args.has_next();
  const std::size_t node_index = filtered ? parse_node(request) : 0;
  Json entries = Json::array();
  for (const LogEntry& entry : request.server.log()) {
    if (filtered && node_index != entry.node) continue;
    entries.push_back({{"number", entry.number},
                       {"ms", static_cast<double>(entry.at.us) / 1000},
                       {"node", request.server.scenario().nodes[entry.node].name.value},
                       {"connection", entry.connection},
                       {"command", to_upper(entry.args[0])},
                       {"words", entry.args},
                       {"reply", entry.reply.empty() ? Json() : Json(entry.reply)},
                       {"injected", entry.injected}});
  }
  return {{"ok", true}, {"log", std::move(entries)}};
}

Json state(Request& request) {
  Json nodes = Json::object(), operators = Json::object();
  for (std::size_t i = 0; i < request.server.node_count(); ++i) {
    nodes[request.server.scenario().nodes[i].name.value] = node_json(request.server, i);
  }
  for (const sim::ActorId id : request.server.cluster().operators()) {
    operators[request.server.cluster().world().system().name(id)] =
        operator_json(get_operator(request.server, id));
  }
  return {{"ok", true},
          {"ms", static_cast<double>(request.server.now().us) / 1000},
          {"held", request.server.has_manual_clock()},
          {"nodes", std::move(nodes)},
          {"operators", std::move(operators)}};
}

Json reset(Request& request) {
  request.server.reset();
  return make_ok_reply();
}

Json help(Request&) { return {{"ok", true}, {"help", format_control_help()}}; }

constexpr ControlCommand kControlCommands[] = {
    {"step", "[N | until LABEL] [of OPERATOR]", "Run the operator's next steps", step},
    {"hold", "", "Stop the clock; client commands are still executed", hold},
    {"release", "", "Restart the clock and run the commands blocked by 'wait for'", release},
    {"settle", "", "Advance virtual time until the cluster is stable", settle},
    {"advance", "TIME", "Advance virtual time by TIME", advance},
    {"crash", "NODE [refused | reset | silent]", "Crash a node", crash},
    {"restart", "NODE", "Restart a crashed node from its persisted state", restart},
    {"pause", "NODE", "Pause a node without closing its connections", pause},
    {"resume", "NODE", "Resume a paused node", resume},
    {"cut", "NODE NODE", "Partition two nodes from each other", partition},
    {"heal", "NODE NODE", "Heal the partition between two nodes", heal},
    {"next", "NODE COMMAND (reply BYTES | delay TIME | silence | close [after N bytes]) [times N]",
     "Inject a fault into the next matching command", next},
    {"at", "N (close | lose | silence | kill [after] | [midway] CONTROL-COMMAND)",
     "Inject a fault when the Nth client command arrives", at},
    {"pace", "TIME", "Set the time that elapses per command while the clock is stopped", pace},
    {"wait", "for NODE COMMAND [N]", "Wait for N matching commands and block them", wait},
    {"log", "[NODE]", "List the received commands and their replies", log},
    {"state", "", "Show each node's local view and each operator's progress", state},
    {"reset", "", "Restore the initial state and disconnect all clients", reset},
    {"help", "", "List the control commands", help},
};

const ControlCommand& find_control_command(const Args& args) {
  const auto command = std::ranges::find_if(kControlCommands, [&](const ControlCommand& entry) {
    return !args.empty() && args[0] == entry.name;
  });
  if (command != std::end(kControlCommands)) return *command;
  throw ControlError(fmt::format("unknown command '{}'; try 'help'", args.empty() ? "" : args[0]));
}

Json execute_control_command(ClusterServer& server, Transport& transport, std::uint64_t request_id,
                             const Args& args) {
  std::string prefix;
  try {
    const ControlCommand& command = find_control_command(args);
    prefix = fmt::format("{}: ", command.name);
    Request request{
        .server = server, .transport = transport, .args = ArgReader(args), .id = request_id};
    Json reply = command.run(request);
    request.args.expect_end();
    return reply;
  } catch (const ControlError& error) {
    return {{"error", prefix + error.what()}};
  }
}

Args parse_control_line(std::string_view line) {
  if (line.starts_with('[')) {
    const Json json = Json::parse(line, nullptr, false);
    const bool valid = json.is_array() && std::ranges::all_of(json, [](const Json& arg) {
                         return arg.is_string() || arg.is_number_integer();
                       });
    if (!valid) throw ControlError("expected a JSON array of strings or integers");
    Args args;
    for (const Json& arg : json) {
      args.push_back(arg.is_string() ? arg.get<std::string>() : arg.dump());
    }
    return args;
  }
  const auto args = live::split_quoted(line);
  if (!args) throw ControlError("unbalanced quotes");
  return *args;
}

}  // namespace

void ControlHandler::execute(std::uint64_t request_id, std::string_view line) {
  Args args;
  try {
    args = parse_control_line(line);
  } catch (const ControlError& error) {
    return transport_.send_control_reply(request_id, {{"error", error.what()}});
  }
  if (!args.empty()) execute(request_id, args);
}

void ControlHandler::execute(std::uint64_t request_id, const Args& args) {
  server_.record_event("control: " + live::format_quoted(args));
  const Json reply = execute_control_command(server_, transport_, request_id, args);
  if (!reply.is_null()) transport_.send_control_reply(request_id, reply);
}

std::string format_control_help() {
  std::string text;
  for (const ControlCommand& command : kControlCommands) {
    text += fmt::format("{}{}{}: {}\n", command.name, command.usage.empty() ? "" : " ",
                        command.usage, command.description);
  }
  return text;
}

}  // namespace slotlab::serve
