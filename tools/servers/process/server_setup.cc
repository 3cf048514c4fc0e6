#include "tools/servers/process/server_setup.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/config.h"
#include "models/node/node.h"
#include "models/node/persistence/nodes_format.h"
#include "models/scenario/build.h"
#include "models/scenario/server_options.h"
#include "sim/base/text.h"
#include "tools/cluster/cluster.h"

namespace slotlab::cluster {
namespace {

const char* format_yes_no(bool value) { return value ? "yes" : "no"; }

ServerConfig make_server_config(const scenario::Scenario& scenario, const scenario::NodeSpec& node,
                                ServerConfig overrides) {
  const scenario::ServerSpec& spec = scenario.servers;
  ServerConfig config = {
      {"cluster-node-timeout", std::to_string(spec.node_timeout_ms)},
      {"cluster-require-full-coverage", format_yes_no(needs_full_coverage(scenario))},
      {"appendonly", format_yes_no(spec.has_aof())},
      {"appendfsync", "always"},
      // With a save point, a server also saves on FLUSHALL and when it shuts down. No run reaches
      // it.
      {"save", spec.persistence == scenario::Persistence::snapshot ? "2147483647 2147483647" : ""},
      {"repl-diskless-sync-delay", "0"}};
  // Older versions lack the following directives, so each is set only if it is not the default.
  if (!spec.allow_replica_migration) config["cluster-allow-replica-migration"] = "no";
  if (spec.reads_when_down) config["cluster-allow-reads-when-down"] = "yes";
  if (spec.replica_validity_factor != scenario::ServerSpec().replica_validity_factor) {
    config["cluster-replica-validity-factor"] = std::to_string(spec.replica_validity_factor);
  }
  if (node.no_failover) config["cluster-replica-no-failover"] = "yes";
  if (!node.hostname.empty()) config["cluster-announce-hostname"] = node.hostname;
  // Protected mode admits only 127.0.0.1.
  if (std::ranges::any_of(scenario.nodes, [](const auto& each) { return !each.ip.empty(); }))
    config["protected-mode"] = "no";
  for (const auto* options : {&spec.options, &node.options}) {
    for (const scenario::ServerOption& option : *options) {
      scenario::check_server_option(scenario.file, option);
      config[option.name.value] = option.value;
    }
  }
  overrides.merge(config);  // keeps the entries that `overrides` already has
  return overrides;
}

// Encodes string keys in RDB version 9. The checksum is zero, which a server does not verify.
// SOURCE: Redis 7.0.15, rdbLoadRioWithLoadingCtx in src/rdb.c.
std::string encode_rdb(const std::vector<std::string>& keys) {
  constexpr char kStringType = 0, kLength32 = '\x80', kEndOfFile = '\xff';
  std::string out = "REDIS0009";
  for (const std::string& key : keys) {
    out += kStringType;
    for (const std::string& text : {key, std::string(client::kInitialValue)}) {
      out += kLength32;
      for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>(text.size() >> shift);
      out += text;
    }
  }
  return out + kEndOfFile + std::string(8, '\0');
}

std::vector<std::string> list_initial_keys(const scenario::NodeSpec& node) {
  std::vector<std::string> keys = node.key_names();
  std::ranges::sort(keys);
  return keys;
}

// Keys are loaded from a file, because a node that is migrating or down does not accept writes.
void add_key_file(const scenario::Scenario& scenario, const scenario::NodeSpec& node,
                  ServerSetup& setup) {
  if (node.keys.empty()) return;
  const std::vector<std::string> keys = list_initial_keys(node);
  if (node.replica_of) {
    if (keys == list_initial_keys(*scenario.node(node.replica_of->value))) return;
    throw InputError(
        scenario.file, node.keys.front().slot.at,
        "on a server binary, a replica starts with the keys of its master; remove its 'keys'");
  }
  const bool uses_aof = equals_ignore_case(setup.config.at("appendonly"), "yes");
  setup.files[uses_aof ? "appendonly.aof" : "dump.rdb"] = encode_rdb(keys);
  setup.key_count = keys.size();
}

// A server that starts with keys in a slot that it neither owns nor imports will claim, import or
// empty that slot. To prevent this, nodes.conf marks the slot as importing, and SETSLOT STABLE then
// removes the mark. SOURCE: Redis 7.0.15, verifyClusterConfigWithData in src/cluster.c.
void protect_orphaned_keys(const std::string& file, const scenario::NodeSpec& node,
                           const protocol::SlotClasses& slots, node::DurableState& state,
                           ServerSetup& setup) {
  for (const scenario::KeysInSlot& keys : node.keys) {
    const std::size_t slot = *slots.find_class(keys.slot.value);
    if (node.replica_of || keys.names.empty() || state.owner[slot] == state.me ||
        state.importing_from[slot] != protocol::kNoNode) {
      continue;
    }
    if (state.migrating_to[slot] != protocol::kNoNode) {  // STABLE would clear this state too.
      throw InputError(file, keys.slot.at,
                       "a server binary cannot start with keys in a migrating slot that it does "
                       "not own; remove the keys or the 'migrating' entry");
    }
    state.importing_from[slot] = state.me;  // the source does not matter
    setup.commands.push_back({"CLUSTER", "SETSLOT", std::to_string(keys.slot.value), "STABLE"});
  }
}

// A server ignores a replica's own config epoch in nodes.conf, so the node starts as an empty
// master and is made a replica before it contacts another node. SOURCE: Redis 7.0.15,
// clusterLoadConfig in src/cluster.c.
void keep_replica_epoch(const node::NodeSettings& settings, node::DurableState& state,
                        ServerSetup& setup) {
  node::NodeRecord& myself = state.nodes.at(state.me);
  if (myself.master == protocol::kNoNode || myself.config_epoch == 0) return;
  setup.commands.push_back({"CLUSTER", "REPLICATE", settings.directory[myself.master].id});
  myself.replica = false;
  myself.master = protocol::kNoNode;
  myself.shard = state.me;  // a shard of its own
}

// Throws if a node specifies a dialect, but its binary is of another release.
void check_dialect_binding(const scenario::Scenario& scenario, const scenario::NodeSpec& node,
                           const ServerBinaries& binaries) {
  // A node that names no binary runs the one that is named after its dialect.
  const auto bound = binaries.find((node.binary.value.empty() ? node.dialect : node.binary).value);
  if (node.dialect.value.empty() || bound == binaries.end()) return;
  const protocol::Dialect wanted = *protocol::find_dialect(node.dialect.value);
  const protocol::Dialect found = *protocol::find_dialect(bound->second.dialect);
  if (wanted.release == found.release && wanted.rdb_version == found.rdb_version) return;
  throw InputError(scenario.file, node.dialect.at,
                   fmt::format("{} runs {}, but its binary is {}", node.name.value,
                               node.dialect.value, bound->second.description()));
}

}  // namespace

std::vector<ServerSetup> make_server_setups(const scenario::Scenario& original,
                                            const ServerBinaries& binaries,
                                            const ServerConfig& overrides) {
  for (const auto& node : original.nodes) check_dialect_binding(original, node, binaries);
  const scenario::Scenario scenario = scenario::replace_dialects_with_binaries(original);
  require_bound_binaries(scenario, binaries);
  // The model writes each nodes.conf. Its dialect selects only the format: 7.2 added shard IDs.
  const scenario::CompiledScenario compiled = scenario::build(scenario, {.dialect = "redis-7.2"});
  const node::NodeSettings& settings = *compiled.node_settings;
  node::NodeSettings older_settings = settings;
  // For binaries without them. This dialect writes the master's epoch on a replica's line. Before
  // 7.0.3, that is the epoch which a replica has after a restart.
  older_settings.dialect = *protocol::find_dialect("redis-7.0-replica-epoch-is-masters");

  std::vector<ServerSetup> setups;
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    const auto& actor = *compiled.system->spec().actors[setups.size()];  // the model of this node
    node::DurableState state = dynamic_cast<const node::Node&>(actor).state().config;
    ServerSetup setup{settings.directory[state.me], make_server_config(scenario, spec, overrides)};
    setup.binary = spec.binary.value;
    setup.upgrade = spec.upgrade;
    add_key_file(scenario, spec, setup);
    protect_orphaned_keys(scenario.file, spec, settings.slots, state, setup);
    keep_replica_epoch(settings, state, setup);
    const std::set<std::string>& aux_fields = find_binary(binaries, spec.binary.value).aux_fields;
    std::string& nodes_conf = setup.files["nodes.conf"];
    nodes_conf =
        node::format_nodes_conf(state, aux_fields.contains("shard-id") ? settings : older_settings);
    if (!aux_fields.contains("tls-port")) replace_all(nodes_conf, ",tls-port=0", "");
    setups.push_back(std::move(setup));
  }
  return setups;
}

void require_bound_binaries(const scenario::Scenario& scenario, const ServerBinaries& binaries) {
  for (const auto& name : scenario::list_binary_names(scenario)) {
    try {
      find_binary(binaries, name.value);
    } catch (const InputError& error) {
      throw InputError(scenario.file, name.at, error.message());
    }
  }
}

void keep_full_coverage(scenario::ServerSpec& servers) {
  scenario::ServerOption option;
  option.name.value = "cluster-require-full-coverage";
  option.value = "yes";
  if (servers.require_full_coverage) servers.options.insert(servers.options.begin(), option);
}

bool starts_empty(const scenario::Scenario& scenario) {
  return std::ranges::all_of(scenario.nodes, [](const scenario::NodeSpec& node) {
    return !node.joined && !node.id && (!node.epoch || node.epoch->value == 0) && !node.anchor &&
           node.slots.empty() && node.keys.empty();
  });
}

sim::process::Program make_server_program(const ServerBinary& binary, const Endpoint& node,
                                          ServerConfig config) {
  ServerConfig defaults = {{"port", std::to_string(node.port)},
                           {"bind", node.ip},
                           {"cluster-enabled", "yes"},
                           {"maxclients", "800"}};  // below the simulated limit on open files
  const ServerConfig if_accepted = {{"jemalloc-bg-thread", "no"},
                                    {"crash-memcheck-enabled", "no"},
                                    {"enable-debug-command", "yes"}};
  for (const auto& setting : if_accepted) {
    if (binary.directives.contains(setting.first)) defaults.insert(setting);
  }
  // A server with this directive disables the command by default.
  if (!binary.directives.contains("enable-module-command"))
    defaults["rename-command"] = "MODULE \"\"";
  config.merge(defaults);  // adds only the missing directives
  // The argument "-" reads the configuration from standard input.
  sim::process::Program program{
      .path = binary.path, .args = {binary.product + "-server", "-"}, .coverage = binary.coverage};
  for (const auto& [name, value] : config) {
    program.input += fmt::format("{} {}\n", name, value.empty() ? "\"\"" : value);
  }
  return program;
}

}  // namespace slotlab::cluster
