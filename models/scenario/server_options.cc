#include "models/scenario/server_options.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/scenario/script.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

constexpr std::string_view kNameCharacters = "abcdefghijklmnopqrstuvwxyz0123456789.-_";

struct UnsupportedOptions {
  std::string_view names;  // separated by spaces; a final '-' makes a name a prefix
  std::string_view reason;
};

// The simulation confines a server whatever its options are. This table turns the failures that
// these options would cause into errors with a location.
constexpr UnsupportedOptions kUnsupportedOptions[] = {
    {"loadmodule enable-module-command include aclfile", "a scenario cannot load code or files"},
    {"dir dbfilename appendfilename cluster-config-file logfile pidfile crash-log-enabled syslog-",
     "Slotlab manages the server's files and log"},
    {"port bind cluster-port cluster-announce-ip cluster-announce-port cluster-announce-bus-port",
     "Slotlab assigns the addresses"},
    {"cluster-enabled replicaof slaveof", "'cluster' defines the topology"},
    {"cluster-replica-no-failover cluster-slave-no-failover", "a node's 'no-failover' sets it"},
    {"requirepass user rename-command", "Slotlab must be able to run every command"},
    {"tls- rdma- unixsocket", "only plain TCP is simulated"},
    {"daemonize supervised watchdog-period", "Slotlab supervises the process"},
    {"io-threads", "I/O threads wait by spinning, and only one thread runs at a time"},
};

}  // namespace

bool is_binary_name(std::string_view text) {
  return !text.empty() && text.size() <= 40 &&
         to_lower(text).find_first_not_of(kNameCharacters) == std::string::npos;
}

Sourced<std::string> read_binary_name(const Value& value) {
  const std::string expected = "a name that --server NAME=PATH binds, such as 'old'";
  const std::string name = value.text(expected);
  if (!is_binary_name(name)) value.expected(expected);
  return {.value = name, .at = value.at()};
}

Scenario replace_dialects_with_binaries(Scenario scenario) {
  for (NodeSpec& node : scenario.nodes) {
    if (node.binary.value.empty()) node.binary = node.dialect;
    node.dialect = {};
  }
  return scenario;
}

std::vector<Sourced<std::string>> list_binary_names(const Scenario& scenario) {
  std::vector<Sourced<std::string>> names;
  for (const NodeSpec& node : scenario.nodes) names.push_back(node.binary);
  for (const FaultSpec& fault : scenario.faults) names.push_back(fault.restart_binary);
  for (const Step& step : script_steps(scenario)) {
    const auto* action = std::get_if<FaultAction>(&step.action);
    if (action != nullptr) names.push_back({action->fault.binary});
  }
  std::erase(names, Sourced<std::string>());
  return names;
}

Scenario state_sync_delay(Scenario scenario) {
  const std::uint64_t seconds = select_sync_delay(scenario.servers).us / sim::seconds(1).us;
  scenario.servers.options.push_back({{kSyncDelayOption}, std::to_string(seconds)});
  return scenario;
}

sim::Duration select_sync_delay(const ServerSpec& servers) {
  const ServerOption* const option =
      find_by(servers.options, &ServerOption::name, Sourced<std::string>{kSyncDelayOption});
  // SOURCE: Redis 8.8.0 and Valkey 9.1.0, src/config.c.
  return sim::seconds(option ? read_digits<std::uint16_t>(option->value).value() : 5);
}

void check_server_option(const std::string& file, const ServerOption& option) {
  const std::string& name = option.name.value;
  const auto fail = [&](const std::string& problem) {
    throw InputError(file, option.name.at, "server option " + quote_input(name) + problem);
  };
  if (name.empty() || name.find_first_not_of(kNameCharacters) != std::string::npos) {
    fail(": expected the name of a redis.conf directive, in lower case");
  }
  if (std::ranges::any_of(option.value, is_control)) fail(": the value must be one line of text");
  if (name == kSyncDelayOption && !read_digits<std::uint16_t>(option.value))
    fail(": expected a number of seconds from 0 to 65535");
  for (const auto& [names, reason] : kUnsupportedOptions) {
    for (const std::string_view each : split_whitespace(names)) {
      if (each.ends_with('-') ? name.starts_with(each) : name == each) {
        fail(fmt::format(" is not supported: {}; remove it", reason));
      }
    }
  }
}

std::vector<ServerOption> read_server_options(const Value& value) {
  const MapReader map = value.open_map();
  std::vector<ServerOption> options;
  for (std::size_t i = 0; i < map.size(); ++i) {
    const Value item = map.item(i);
    const bool is_empty = item.is_scalar() && item.tree().text.empty();
    options.push_back(
        {{map.key(i).text, map.key(i).at}, is_empty ? "" : item.text("a value as in redis.conf")});
    check_server_option(value.file(), options.back());
  }
  return options;
}

}  // namespace slotlab::scenario
