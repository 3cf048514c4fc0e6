#include "tools/cluster/serve/syntax/control_syntax.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/scenario/fault_syntax.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"

namespace slotlab::serve {
namespace {

using protocol::Args;
using sim::FaultKind;

class ArgReader {
 public:
  ArgReader(const Args& args, const std::vector<cluster::Endpoint>& nodes)
      : args_(args), nodes_(nodes) {}
  bool has_next() const { return pos_ < args_.size(); }
  std::string next(std::string_view expected) {
    if (!has_next()) throw InputError(fmt::format("missing argument: expected {}", expected));
    return args_[pos_++];
  }
  // REQUIRES: next() has been called.
  const std::string& previous() const { return args_.at(pos_ - 1); }
  bool consume(std::string_view arg) {
    if (!has_next() || !equals_ignore_case(args_[pos_], arg)) return false;
    ++pos_;
    return true;
  }
  std::string read_node() {
    const std::string arg = next("a node");
    for (const cluster::Endpoint& node : nodes_) {
      if (arg == node.name || (node.port != 0 && arg == node.address())) return node.name;
    }
    const std::vector<std::string> names = map_to_vector(nodes_, &cluster::Endpoint::name);
    throw InputError(fmt::format("expected one of {}, found '{}'", fmt::join(names, ", "), arg));
  }
  std::uint32_t read_count(std::string_view expected) {
    const std::string arg = next(expected);
    const auto value = read_number<std::uint32_t>(arg);
    if (!value || *value == 0)
      throw InputError(
          fmt::format("expected {}, found '{}'; the range is 1 to {}", expected, arg, UINT32_MAX));
    return *value;
  }
  sim::Duration read_duration() {
    const std::string arg = next("a duration such as 300ms");
    const auto value = sim::parse_duration(arg);
    // The limit keeps sums of durations, and the nanosecond clocks of binaries, from overflowing.
    if (!value || *value > sim::seconds(3600 * 1000)) {
      throw InputError(fmt::format(
          "expected a duration such as 300ms, found '{}'; the range is 0s to 1000h", arg));
    }
    return *value;
  }
  void expect_end() const {
    if (has_next()) throw InputError(fmt::format("unexpected argument '{}'", args_[pos_]));
  }

 private:
  const Args& args_;
  const std::vector<cluster::Endpoint>& nodes_;
  std::size_t pos_ = 0;
};

struct ControlCommand {
  std::string_view name;
  std::string_view usage;  // argument syntax
  std::string_view description;
  ControlRequest (*parse)(ArgReader&);
};

const ControlCommand& find_control_command(const std::string& name);

ControlRequest parse_step(ArgReader& args) {
  StepOperator step;
  while (args.has_next()) {
    if (args.consume("until")) {
      step.until = args.next("a step label");
    } else if (args.consume("of")) {
      step.name = args.next("an operator");
    } else {
      step.count = args.read_count("a number of steps, 'until' or 'of'");
    }
  }
  return step;
}

ControlRequest parse_clock(ArgReader& args) {
  const bool manual = args.consume("manual");
  if (!manual && !args.consume("auto")) throw InputError("expected manual or auto");
  return SetClock{manual};
}

// Parses a command whose name, which has just been read, is a fault keyword such as "crash".
ControlRequest parse_fault(ArgReader& args) {
  InjectFault action{scenario::parse_fault_keyword(args.previous()).value()};
  sim::Fault& fault = action.fault;
  fault.actor = args.read_node();
  const scenario::FaultSyntax& syntax = scenario::fault_syntax(fault.kind);
  if (syntax.targets_pairs()) fault.peer = args.read_node();  // as in "partition A B"
  if (syntax.has_delay() && !fault.recovery) fault.delay = args.read_duration();
  const bool is_crash = fault.kind == FaultKind::crash && !fault.recovery;
  if (!is_crash || args.consume("refuse")) return action;  // "refuse" is the default port state
  if (args.consume("hang")) {
    action.port_state = PortState::open;  // it accepts connections, but nothing replies
  } else if (args.consume("close")) {
    action.port_state = PortState::resetting;
  }
  return action;
}

// Example: "next A GET reply '-MOVED 7 ...' times 3".
ControlRequest parse_next(ArgReader& args) {
  CommandFault fault{.node = args.read_node()};
  fault.command = args.next("a command or *");
  if (args.consume("reply")) {
    fault.bytes = args.next("a RESP reply");
    if (!fault.bytes.ends_with("\r\n")) fault.bytes += "\r\n";
  } else if (args.consume("delay")) {
    fault.kind = CommandFault::Kind::delay;
    fault.delay = args.read_duration();
  } else if (args.consume("hang")) {
    fault.kind = CommandFault::Kind::hang;
  } else if (args.consume("drop-reply")) {
    fault.kind = CommandFault::Kind::drop_reply;
  } else if (args.consume("truncate-reply")) {
    fault.kind = CommandFault::Kind::truncate_reply;
    fault.byte_count = args.read_count("a number of bytes");
  } else {
    throw InputError("expected reply, delay, hang, drop-reply or truncate-reply");
  }
  if (args.consume("times")) fault.times = args.read_count("a repeat count");
  return fault;
}

ControlRequest parse_block(ArgReader& args) {
  CommandFault fault{.kind = CommandFault::Kind::block, .node = args.read_node()};
  fault.command = args.next("a command or *");
  if (args.has_next()) fault.times = args.read_count("a command count");
  return fault;
}

// Parses a fault of `at` that affects the triggering command itself; nullopt for other names.
std::optional<Action> parse_connection_fault(const std::string& name) {
  if (name == "drop-reply") return CommandFault{.kind = CommandFault::Kind::drop_reply};
  if (name == "close") return CommandFault{.kind = CommandFault::Kind::reject};
  if (name == "hang") return CommandFault{.kind = CommandFault::Kind::hang};
  return std::nullopt;
}

ControlRequest parse_at(ArgReader& args) {
  FaultTrigger trigger{.command = args.read_count("a command number")};
  const bool midway = args.consume("midway");
  if (midway) trigger.timing = FaultTrigger::Timing::midway;
  const std::string name = args.next("a fault, such as 'crash B'");
  if (name == "abort") {
    trigger.action = InjectFault{{.kind = FaultKind::abort}};
    if (!midway && args.consume("after")) trigger.timing = FaultTrigger::Timing::after;
  } else if (const std::optional<Action> fault = parse_connection_fault(name)) {
    if (midway) throw InputError(fmt::format("'{}' cannot be combined with 'midway'", name));
    trigger.action = *fault;
  } else {
    if (name == "at") throw InputError("'at' cannot be nested");
    const ControlRequest request = find_control_command(name).parse(args);
    if (!std::holds_alternative<Action>(request)) {
      throw InputError(fmt::format("'{}' cannot be scheduled", name));
    }
    trigger.action = std::get<Action>(request);
  }
  return trigger;
}

ControlRequest parse_advance(ArgReader& args) { return Advance{args.read_duration()}; }
ControlRequest parse_pace(ArgReader& args) { return SetPace{args.read_duration()}; }
ControlRequest parse_settle(ArgReader&) { return Settle{}; }
ControlRequest parse_unblock(ArgReader&) { return Unblock{}; }

ControlRequest parse_state(ArgReader&) { return SessionCommand{SessionCommand::Kind::state}; }
ControlRequest parse_reset(ArgReader&) { return SessionCommand{SessionCommand::Kind::reset}; }
ControlRequest parse_help(ArgReader&) { return SessionCommand{SessionCommand::Kind::help}; }
ControlRequest parse_log(ArgReader& args) {
  return SessionCommand{SessionCommand::Kind::log, args.has_next() ? args.read_node() : ""};
}

constexpr ControlCommand kControlCommands[] = {
    {"step", "[N | until LABEL] [of OPERATOR]", "Run the operator's next steps", parse_step},
    {"clock", "(manual | auto)", "Stop the virtual clock, or let it follow real time", parse_clock},
    {"advance", "TIME", "Advance virtual time by TIME", parse_advance},
    {"settle", "", "Advance virtual time until the cluster is stable", parse_settle},
    {"pace", "TIME", "Set the time that elapses per command with the manual clock", parse_pace},
    {"crash", "NODE [refuse | close | hang]", "Crash a node", parse_fault},
    {"restart", "NODE", "Restart a crashed node from its persisted state", parse_fault},
    {"pause", "NODE", "Pause a node without closing its connections", parse_fault},
    {"resume", "NODE", "Resume a paused node", parse_fault},
    {"partition", "NODE NODE", "Partition two nodes from each other", parse_fault},
    {"heal", "NODE NODE", "Heal the partition between two nodes", parse_fault},
    {"delay", "NODE NODE TIME", "Add latency between two server binaries", parse_fault},
    {"end-delay", "NODE NODE", "Remove that latency", parse_fault},
    {"next",
     "NODE COMMAND (reply BYTES | delay TIME | hang | drop-reply | truncate-reply N) [times N]",
     "Inject a fault into the next matching command", parse_next},
    {"at", "N (close | drop-reply | hang | abort [after] | [midway] CONTROL-COMMAND)",
     "Inject a fault when the Nth client command arrives", parse_at},
    {"block", "NODE COMMAND [N]", "Wait for N matching commands and block them", parse_block},
    {"unblock", "", "Execute the blocked commands", parse_unblock},
    {"log", "[NODE]", "List the received commands and their replies", parse_log},
    {"state", "", "Show each node's local view and each operator's progress", parse_state},
    {"reset", "", "Restore the initial state and disconnect all clients", parse_reset},
    {"help", "", "List the control commands", parse_help},
};

const ControlCommand& find_control_command(const std::string& name) {
  if (const auto* command = find_by(kControlCommands, &ControlCommand::name, name)) return *command;
  throw InputError(
      fmt::format("unknown control command '{}'; 'help' in slotlab serve lists them", name));
}

// Returns the words that say what happens to the command, such as {"delay", "300ms"}.
Args format_effect(const CommandFault& fault) {
  using Kind = CommandFault::Kind;
  if (fault.kind == Kind::reply) return {"reply", fault.bytes};
  if (fault.kind == Kind::delay) return {"delay", sim::to_text(fault.delay)};
  if (fault.kind == Kind::truncate_reply)
    return {"truncate-reply", std::to_string(fault.byte_count)};
  if (fault.kind == Kind::drop_reply) return {"drop-reply"};
  return {fault.kind == Kind::hang ? "hang" : "close"};
}

struct ActionFormatter {
  Args operator()(const SetClock& action) { return {"clock", action.manual ? "manual" : "auto"}; }
  Args operator()(const SetPace& action) { return {"pace", sim::to_text(action.time)}; }
  Args operator()(const Advance& action) { return {"advance", sim::to_text(action.time)}; }
  Args operator()(const Settle&) { return {"settle"}; }
  Args operator()(const Unblock&) { return {"unblock"}; }

  Args operator()(const StepOperator& action) {
    Args args = {"step"};
    if (action.count != 1) args.push_back(std::to_string(action.count));
    if (!action.until.empty()) args.insert(args.end(), {"until", action.until});
    if (!action.name.empty()) args.insert(args.end(), {"of", action.name});
    return args;
  }

  Args operator()(const InjectFault& action) {
    Args args = {scenario::fault_keyword(action.fault), action.fault.actor, action.fault.peer};
    std::erase(args, "");  // a fault may have no actor or no peer
    if (scenario::fault_syntax(action.fault.kind).has_delay() && !action.fault.recovery) {
      args.push_back(sim::to_text(action.fault.delay));
    }
    if (action.port_state != PortState::refusing) {
      args.emplace_back(action.port_state == PortState::open ? "hang" : "close");
    }
    return args;
  }

  Args operator()(const CommandFault& fault) {
    if (fault.kind == CommandFault::Kind::block)
      return {"block", fault.node, fault.command, std::to_string(fault.times)};
    Args args = format_effect(fault);
    // A fault from parse_connection_fault() has no node, and is written without "next".
    if (!fault.node.empty()) args.insert(args.begin(), {"next", fault.node, fault.command});
    if (fault.times != 1) args.insert(args.end(), {"times", std::to_string(fault.times)});
    return args;
  }
};

Args split_json_array(std::string_view line) {
  const Json json = Json::parse(line, nullptr, /*allow_exceptions=*/false);
  const auto is_arg = [](const Json& arg) { return arg.is_string() || arg.is_number_integer(); };
  if (!json.is_array() || !std::ranges::all_of(json, is_arg))
    throw InputError("expected a JSON array of strings or integers");
  Args args;
  for (const Json& arg : json)
    args.push_back(arg.is_string() ? arg.get<std::string>() : arg.dump());
  return args;
}

}  // namespace

Args split_control_line(std::string_view line) {
  if (line.starts_with('[')) return split_json_array(line);
  const auto args = protocol::split_quoted(line);
  if (!args) throw InputError("unbalanced quotes");
  return *args;
}

ControlRequest parse_control_request(const Args& args,
                                     const std::vector<cluster::Endpoint>& nodes) {
  ArgReader reader(args, nodes);
  ControlRequest request = find_control_command(reader.next("a control command")).parse(reader);
  reader.expect_end();
  return request;
}

FaultTrigger parse_trigger(std::string_view text, const std::vector<cluster::Endpoint>& nodes) {
  Args args = split_control_line(text);
  args.insert(args.begin(), "at");
  return std::get<FaultTrigger>(parse_control_request(args, nodes));
}

std::string format_action(const Action& action) {
  return protocol::format_quoted(std::visit(ActionFormatter{}, action));
}

std::string format_trigger(const FaultTrigger& trigger) {
  const char* midway = trigger.timing == FaultTrigger::Timing::midway ? "midway " : "";
  const char* after = trigger.timing == FaultTrigger::Timing::after ? " after" : "";
  return fmt::format("{} {}{}{}", trigger.command, midway, format_action(trigger.action), after);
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
