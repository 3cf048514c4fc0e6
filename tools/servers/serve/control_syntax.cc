#include "tools/servers/serve/control_syntax.h"

#include <fmt/format.h>

#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::serve {
namespace {

using protocol::Args;

constexpr scenario::StepHelp kTriggerHelp = {
    "at", "N (close | drop-reply | hang | abort [after] | [midway] CONTROL-COMMAND)",
    "Inject a fault when the Nth client command arrives"};
constexpr scenario::StepHelp kSessionCommands[] = {  // in the order of SessionCommand::Kind
    {"log", "[NODE]", "List the received commands and their replies"},
    {"state", "", "Show each node's local view and each operator's progress"},
    {"reset", "", "Restore the initial state and disconnect all clients"},
    {"help", "", "List the control commands"}};

void require_word_count(const Args& args, std::size_t max) {
  if (args.size() > max) throw InputError(fmt::format("unexpected argument '{}'", args[max]));
}

// Parses a fault of `at` that affects the triggering command itself; nullopt for other names.
std::optional<StepAction> parse_connection_fault(const std::string& name) {
  if (name == "drop-reply") return CommandFault{.kind = CommandFault::Kind::drop_reply};
  if (name == "close") return CommandFault{.kind = CommandFault::Kind::reject};
  if (name == "hang") return CommandFault{.kind = CommandFault::Kind::hang};
  return std::nullopt;
}

// `args` are those after "at".
FaultTrigger parse_at(Args args, const std::vector<cluster::Endpoint>& nodes) {
  if (args.empty()) throw InputError("missing argument: expected a command number");
  FaultTrigger trigger{.command = read_number<std::uint32_t>(args[0]).value_or(0)};
  if (trigger.command == 0) {
    throw InputError(fmt::format("expected a command number, found '{}'; the range is 1 to {}",
                                 args[0], UINT32_MAX));
  }
  const bool midway = args.size() > 1 && equals_ignore_case(args[1], "midway");
  if (midway) trigger.timing = FaultTrigger::Timing::midway;
  args.erase(args.begin(), args.begin() + (midway ? 2 : 1));
  if (args.empty()) throw InputError("missing argument: expected a fault, such as 'crash B'");
  const std::string& name = args[0];
  if (name == "abort") {
    trigger.action = scenario::FaultAction{{.kind = sim::FaultKind::abort}};
    const bool is_after = !midway && args.size() > 1 && equals_ignore_case(args[1], "after");
    if (is_after) trigger.timing = FaultTrigger::Timing::after;
    require_word_count(args, is_after ? 2 : 1);
  } else if (const std::optional<StepAction> fault = parse_connection_fault(name)) {
    if (midway) throw InputError(fmt::format("'{}' cannot be combined with 'midway'", name));
    trigger.action = *fault;
    require_word_count(args, 1);
  } else if (name == kTriggerHelp.name) {
    throw InputError("'at' cannot be nested");
  } else if (contains(kSessionCommands, name, &scenario::StepHelp::name)) {
    throw InputError(fmt::format("'{}' cannot be scheduled", name));
  } else {
    trigger.action = scenario::parse_step(args, {scenario::kInServe, nodes}).action;
  }
  return trigger;
}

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
  if (args.empty()) throw InputError("expected a control command; 'help' lists them");
  if (args[0] == kTriggerHelp.name) return parse_at({args.begin() + 1, args.end()}, nodes);
  const auto position = find_index(kSessionCommands, args[0], &scenario::StepHelp::name);
  if (!position) return scenario::parse_step(args, {scenario::kInServe, nodes}).action;
  SessionCommand command{static_cast<SessionCommand::Kind>(*position)};
  require_word_count(args, command.kind == SessionCommand::Kind::log ? 2 : 1);
  if (args.size() > 1)
    command.node = scenario::find_node_name({scenario::kInServe, nodes}, args[1]);
  return command;
}

FaultTrigger parse_trigger(std::string_view text, const std::vector<cluster::Endpoint>& nodes) {
  return parse_at(split_control_line(text), nodes);
}

std::string format_trigger(const FaultTrigger& trigger) {
  const char* midway = trigger.timing == FaultTrigger::Timing::midway ? "midway " : "";
  const char* after = trigger.timing == FaultTrigger::Timing::after ? " after" : "";
  return fmt::format("{} {}{}{}", trigger.command, midway, format_action(trigger.action), after);
}

std::string format_control_help() {
  std::vector<scenario::StepHelp> commands = scenario::list_step_words(scenario::kInServe);
  commands.push_back(kTriggerHelp);
  append_range(commands, kSessionCommands);
  std::string text;
  for (const scenario::StepHelp& command : commands) {
    text += fmt::format("{}{}{}: {}\n", command.name, command.arguments.empty() ? "" : " ",
                        command.arguments, command.description);
  }
  return text;
}

}  // namespace slotlab::serve
