// Reads 'clients': sessions with their programs, policies and initial slot maps.
#include <fmt/format.h>

#include "models/protocol/key_slot.h"
#include "models/scenario/load_parts.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

namespace {

constexpr std::size_t kMaxSessions = 16;
constexpr std::size_t kMaxCommands = 200;

client::Args read_client_args(const Value& value) {
  const std::string text = value.text("a command");
  const std::vector<std::string_view> parts = split_whitespace(text);
  if (parts.empty()) value.expected("a command");
  client::Args args(parts.begin(), parts.end());
  args[0] = to_upper(args[0]);
  const std::string error = client::validate_command(args);
  if (!error.empty()) value.fail(fmt::format("{}: {}", quote_input(value.text()), error));
  const std::vector<std::string> keys = client::extract_keys(args);
  for (const std::string& key : keys) {
    if (protocol::key_slot(key) != protocol::key_slot(keys[0])) {
      value.fail(fmt::format(
          "keys {} and {} are in different slots; use a 'batch' with one command per slot",
          quote_input(keys[0]), quote_input(key)));
    }
  }
  return args;
}

// Reads a list of 1 to kMaxCommands elements, each with `read`.
template <class Element>
std::vector<Element> read_commands(const Value& value, Element (*read)(const Value&)) {
  std::vector<Element> commands = map_to_vector(value.list("a command"), read);
  if (commands.empty()) value.expected("at least one command");
  if (commands.size() > kMaxCommands) {
    value.fail(fmt::format("more than {} commands", kMaxCommands));
  }
  return commands;
}

client::ProgramItem read_item(const Value& value) {
  using Kind = client::ProgramItem::Kind;
  if (value.is_list()) return {Kind::commands, read_commands(value, read_client_args)};
  if (!value.is_map()) return {Kind::commands, {read_client_args(value)}};
  const MapReader map = value.map({"transaction", "batch"});
  if (const auto batch = map.find("batch")) {
    if (map.size() > 1) batch->fail("expected either 'transaction' or 'batch'");
    return {Kind::batch, read_commands(*batch, read_client_args)};
  }
  return {Kind::transaction, read_commands(map.require("transaction"), read_client_args)};
}

client::Policy read_policy_name(const Value& value) {
  const std::vector<std::string> names = client::policy_names();
  return *client::find_policy(names[value.choice(names)]);
}

// Reads a policy name, or a map that overrides fields of a named policy.
client::Policy read_policy(const MapReader& session) {
  std::vector<std::string> keys = {"extends"};
  for (const auto& [key, flag] : client::kPolicyFlags) keys.emplace_back(key);
  keys.emplace_back("attempts");
  const Tree no_overrides{.kind = Tree::Kind::map, .at = {}};
  const Value value = session.find_or_empty("policy");
  const MapReader map = (value.is_map() ? value : value.replace_with(no_overrides)).map(keys);
  client::Policy policy;
  const auto base =
      value.is_map() ? map.with_defaults("policy").find("extends", policy.name) : value;
  if (base) policy = read_policy_name(*base);
  const MapReader fields = map.with_defaults("policy." + policy.name);
  for (const auto& [key, flag] : client::kPolicyFlags) fields.read_flag(key, policy.*flag);
  if (const auto option = fields.find("attempts", format_limit(policy.max_attempts)))
    policy.max_attempts = read_attempt_limit(*option, 100);
  return policy;
}

SessionSpec read_session(const Value& value, Sourced<std::string> name,
                         const std::vector<std::string>& nodes) {
  SessionSpec out;
  out.name = std::move(name);
  const MapReader map = value.map({"policy", "program", "map", "seed-nodes", "reads-from"});
  out.policy = read_policy(map);
  out.program = read_commands(map.require("program"), read_item);
  const MapReader slots = map.open_map_or_empty("map");
  for (std::size_t i = 0; i < slots.size(); ++i) {
    const protocol::SlotRange range = read_range(slots.item(i), slots.key(i).text);
    if (range.first != range.last)
      slots.fail_at_key(i, "a client's slot map takes single slots, not ranges");
    out.map.emplace_back(range.first, read_reference(slots.item(i), nodes, "node").value);
  }
  if (const auto option = map.find("seed-nodes")) {
    for (const Value& each : option->list_or_one("a node")) {
      out.seed_nodes.push_back(read_reference(each, nodes, "node").value);
    }
  }
  if (const auto option = map.find("reads-from")) {
    out.reads_from = read_reference(*option, nodes, "node").value;
  }
  return out;
}

bool is_taken(const Scenario& scenario, const Sourced<std::string>& name) {
  return name.value == "clients" || scenario.node(name.value) != nullptr ||
         contains(scenario.operators, name, &OperatorSpec::name);
}

}  // namespace

ClientsSpec read_clients(const MapReader& top, const Scenario& scenario) {
  ClientsSpec clients;
  const auto value = top.find("clients");
  if (!value) return clients;
  const MapReader map = value->map({"sessions", "shared-connection", "max-redirects", "max-moved"})
                            .with_defaults("clients");
  map.read_flag("shared-connection", clients.shared_connection);
  map.read_number("max-redirects", 0, 100, clients.max_redirects);
  if (const auto limit = map.find("max-moved", "unlimited")) {
    limit->suggest({"unlimited"}, /*allow_others=*/false);
    if (limit->tree().text != "unlimited")
      clients.max_moved = static_cast<std::uint8_t>(limit->number(0, 100));
  }
  const Value sessions = map.require("sessions");
  const MapReader by_name = sessions.open_map();
  if (by_name.size() == 0) sessions.expected("at least one session");
  if (by_name.size() > kMaxSessions)
    sessions.fail(fmt::format("more than {} sessions", kMaxSessions));
  for (std::size_t i = 0; i < by_name.size(); ++i) {
    Sourced<std::string> name = read_name(by_name, i);
    if (is_taken(scenario, name)) {
      by_name.fail_at_key(
          i, quote_input(name.value) + " is already in use; choose another session name");
    }
    clients.sessions.push_back(
        read_session(by_name.item(i), std::move(name), scenario.node_names()));
  }
  return clients;
}

}  // namespace slotlab::scenario
