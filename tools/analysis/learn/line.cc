#include "tools/analysis/learn/line.h"

#include <fmt/format.h>

#include "models/node/modules.h"
#include "models/protocol/packet.h"
#include "models/scenario/command_parser.h"
#include "models/scenario/reader.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cluster/serve/syntax/control_syntax.h"

namespace slotlab::learn {
namespace {

std::string_view trim(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  if (first == text.npos) return {};
  return text.substr(first, text.find_last_not_of(" \t\r\n") - first + 1);
}

void require_node(const std::string& name, const std::vector<std::string>& nodes) {
  if (contains(nodes, name)) return;
  throw InputError(scenario::format_unknown("node", name, nodes));
}

std::string suggest_command(const std::string& name) {
  if (contains(node::command_specs(), "cluster|" + name, &node::CommandSpec::name))
    return fmt::format("; did you mean 'CLUSTER {}'?", to_upper(name));
  std::vector<std::string> known = map_to_vector(list_redis_commands(), to_lower);
  for (const ControlHelp& control : list_controls()) known.emplace_back(control.name);
  const std::string hint = did_you_mean(name, known);
  return hint.empty() ? "; 'help' lists the commands" : hint;
}

Line parse_redis_command(const std::string& target, std::string_view text,
                         const std::vector<std::string>& nodes) {
  if (text.empty()) throw InputError(fmt::format("expected a command, as in '{}> PING'", target));
  const std::string name = to_lower(split_whitespace(text).front());
  const auto* const spec = find_by(node::command_specs(), &node::CommandSpec::name, name);
  if (!spec) throw InputError("unknown command " + quote_input(name) + suggest_command(name));
  if (spec->has('?')) {  // a command that the model only knows by name
    throw InputError(fmt::format("the model does not have {}; its only data type is the string",
                                 to_upper(name)));
  }
  // Reuse the parser of scenario files. Its errors are rethrown without their file position.
  const scenario::Tree tree{
      .kind = scenario::Tree::Kind::scalar, .at = {}, .text = std::string(text)};
  const std::string file;
  try {
    return {fmt::format("{}> {}", target, text),
            RedisCommand{target, scenario::parse_command({tree, {}, file, "the command"}, nodes),
                         /*is_write=*/spec->has('w')}};
  } catch (const InputError& error) {
    throw InputError(error.message());
  }
}

LinkCommand parse_link_command(LinkCommand::Kind kind, const protocol::Args& args,
                               const std::vector<std::string>& nodes) {
  const std::size_t max_args = kind == LinkCommand::Kind::deliver ? 4 : 3;
  if (args.size() < 3 || args.size() > max_args || args[1] == args[2]) {
    throw InputError(fmt::format("expected '{} FROM TO' with two different nodes", args[0]));
  }
  require_node(args[1], nodes);
  require_node(args[2], nodes);
  return {kind, args[1], args[2], args.size() > 3 ? args[3] : ""};
}

Request parse_control(const protocol::Args& args, const std::vector<std::string>& nodes) {
  if (args[0] == "deliver") return parse_link_command(LinkCommand::Kind::deliver, args, nodes);
  if (args[0] == "hold") return parse_link_command(LinkCommand::Kind::hold, args, nodes);
  if (args[0] == "release") return parse_link_command(LinkCommand::Kind::release, args, nodes);
  if (args[0] == "next") {
    if (args.size() > 1) throw InputError("'next' takes no argument");
    return NextChange{};
  }
  if ((args[0] == "crash" || args[0] == "pause") && args.size() == 2 && contains(args[1], '+')) {
    for (const std::string_view name : split(args[1], '+')) require_node(std::string(name), nodes);
    return sim::Fault{args[0] == "crash" ? sim::FaultKind::crash : sim::FaultKind::pause, args[1]};
  }
  // The other commands are those of `slotlab serve`, whose parser needs only the nodes' names.
  std::vector<cluster::Endpoint> endpoints;
  for (const std::string& name : nodes) endpoints.push_back({.name = name});
  const auto action = std::get<serve::Action>(serve::parse_control_request(args, endpoints));
  if (const auto* step = std::get_if<serve::StepOperator>(&action)) return *step;
  if (const auto* advance = std::get_if<serve::Advance>(&action)) return *advance;
  const auto* inject = std::get_if<serve::InjectFault>(&action);
  if (inject == nullptr) return serve::Settle{};  // the only one of list_controls() that is left
  if (inject->port_state != serve::PortState::refusing) {  // `serve` also offers hang and close
    throw InputError("the nodes of a session have no ports; expected 'crash NODE'");
  }
  return inject->fault;
}

}  // namespace

Line parse_line(std::string_view text, const std::vector<std::string>& nodes,
                const std::string& default_node) {
  text = trim(text);
  if (text.empty()) throw InputError("expected a command");
  // `take` is exempt from the limit, because the identity of an event in a trace can be longer.
  if (text.size() > kMaxLineBytes && !text.starts_with("take ")) {
    throw InputError("the line is longer than 4096 bytes");
  }
  if (first_invalid_utf8(text) < text.size() || std::ranges::any_of(text, is_control)) {
    throw InputError("the line contains a control character or is not UTF-8");
  }
  const std::size_t end = std::min(text.find_first_of(" >"), text.size());
  const std::string first(text.substr(0, end));
  const std::string_view rest = trim(text.substr(end));
  if (rest.starts_with('>')) {
    require_node(first, nodes);
    return parse_redis_command(first, trim(rest.substr(1)), nodes);
  }
  const std::string control = to_lower(first);
  if (control == "take") {
    if (rest.empty()) throw InputError("expected 'take KEYWORDS', as in 'take B crashes'");
    return {fmt::format("take {}", rest), TakeEvent{std::string(rest)}};
  }
  if (contains(list_controls(), control, &ControlHelp::name)) {
    protocol::Args args = serve::split_control_line(text);
    args[0] = control;
    return {protocol::format_quoted(args), parse_control(args, nodes)};
  }
  if (contains(nodes, first)) return parse_redis_command(first, rest, nodes);
  return parse_redis_command(default_node.empty() ? nodes.front() : default_node, text, nodes);
}

std::string_view connection_name(std::uint8_t stream) {
  if (stream == protocol::kReplication) return "replication";
  return stream < protocol::kReplication ? "bus" : "migration";  // MIGRATE or atomic migration
}

const std::vector<ControlHelp>& list_controls() {
  static const std::vector<ControlHelp> controls = {
      {"next", "", "Let time pass until a node changes"},
      {"settle", "", "Let time pass until nothing changes any more"},
      {"advance", "TIME", "Let this much time pass, such as 2s"},
      {"deliver", "FROM TO", "Deliver the next message from one node to another"},
      {"hold", "FROM TO", "Keep these messages in flight while time passes"},
      {"release", "FROM TO", "Stop holding them"},
      {"crash", "NODE", "Kill a node's process"},
      {"restart", "NODE", "Start it again from what it saved to disk"},
      {"pause", "NODE", "Suspend a node's process"},
      {"resume", "NODE", "Let it continue"},
      {"partition", "NODE NODE", "Disconnect two nodes from each other"},
      {"heal", "NODE NODE", "Reconnect them"},
      {"step", "[N | until LABEL] [of NAME]", "Run the next steps of the scenario's operator"},
      {"take", "KEYWORDS", "Execute the one enabled event that has these words"}};
  return controls;
}

std::vector<std::string> list_redis_commands() {
  std::vector<std::string> names;
  for (const node::CommandSpec& spec : node::command_specs()) {
    if (spec.has('?')) continue;  // the model only knows its name
    names.push_back(to_upper(spec.name));
    replace_all(names.back(), "|", " ");  // the table has "cluster|nodes"
  }
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

}  // namespace slotlab::learn
