#include "models/backend/live/live_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "models/backend/server_inspection.h"
#include "models/node/node.h"
#include "models/scenario/build.h"
#include "models/scenario/tree.h"
#include "sim/os/clock.h"

namespace slotlab::backend {
namespace {

constexpr std::uint64_t kPollIntervalMs = 50;

// The defaults are the settings with which the transcripts were recorded.
std::string format_server_config(const ServerProcess& server, const ServerVersion& version,
                                 const scenario::ServerSpec& spec,
                                 const std::map<std::string, std::string>& overrides) {
  const bool uses_slave_options = version.major < 5 && !version.valkey;
  std::map<std::string, std::string> config = {
      {"cluster-enabled", "yes"},
      {"cluster-config-file", "nodes.conf"},
      {"cluster-node-timeout", std::to_string(spec.node_timeout_ms)},
      {uses_slave_options ? "cluster-slave-validity-factor" : "cluster-replica-validity-factor",
       "0"},
      {"cluster-require-full-coverage", "yes"},
      {"repl-diskless-sync-delay", "0"},
      {uses_slave_options ? "repl-ping-slave-period" : "repl-ping-replica-period", "1"},
      {"appendonly", spec.persist_keys ? "yes" : "no"},
      {"appendfsync", "always"},
      {"auto-aof-rewrite-percentage", "0"},
      {"save", "\"\""},
      {"daemonize", "no"},
      {"bind", "127.0.0.1"},
      {"port", std::to_string(server.port())},
      {"dir", server.directory().string()},
      {"logfile", "log"}};
  if (version.major >= 4) config["protected-mode"] = "no";
  if (version.major >= 7) config["cluster-allow-replica-migration"] = "yes";
  for (const auto& [key, value] : overrides) config[key] = value;
  std::string text;
  for (const auto& [key, value] : config) text += fmt::format("{} {}\n", key, value);
  return text;
}

}  // namespace

LiveCluster::LiveCluster(const scenario::Scenario& scenario, LiveClusterOptions options)
    : options_(std::move(options)) {
  const std::vector<std::uint16_t> ports = find_free_ports(scenario.nodes.size());
  for (std::size_t i = 0; i < ports.size(); ++i) {
    const std::string& name = scenario.nodes[i].name.value;
    endpoints_.push_back({name, "127.0.0.1", ports[i]});
    std::filesystem::create_directory(directory_.path() / name);
    servers_.try_emplace(name, options_.binary, directory_.path() / name, ports[i]);
  }
  write_files(scenario);
  // Start masters first: a replica that cannot reach its master waits a second before retrying.
  for (const bool replicas : {false, true}) {
    for (const scenario::NodeSpec& node : scenario.nodes) {
      if (node.replica_of.has_value() == replicas) servers_.at(node.name.value).start();
    }
  }
  if (!wait_until_stable(sim::seconds(40))) {
    throw ServersStalled("the servers did not converge within 40 s");
  }
}

void LiveCluster::write_files(const scenario::Scenario& scenario) const {
  const ServerVersion version = query_version(options_.binary);
  const scenario::CompiledScenario compiled =
      scenario::build(scenario, {.dialect = options_.dialect, .live = scenario::LiveOptions{}});
  node::NodeSettings settings = *compiled.node_settings;
  for (protocol::Identity& identity : settings.directory.identities) {
    identity.port = servers_.at(compiled.system->name(identity.actor)).port();
  }
  for (const sim::ActorId actor : compiled.roles->nodes) {
    const ServerProcess& server = servers_.at(compiled.system->name(actor));
    const auto& node =
        dynamic_cast<const node::Node&>(*compiled.system->spec().actors[index(actor)]);
    std::ofstream(server.directory() / "nodes.conf")
        << node::format_nodes_conf(node.state().config, settings);
    std::ofstream(server.directory() / "server.conf")
        << format_server_config(server, version, scenario.servers, options_.config);
  }
}

std::optional<protocol::Reply> LiveCluster::send(const std::string& node, protocol::Args args,
                                                 std::uint32_t connection) {
  try {
    return servers_.at(node).call(connection, args);
  } catch (const ConnectionError&) {
    return std::nullopt;
  }
}

CallId LiveCluster::send_async(const std::string& node, protocol::Args args,
                               std::uint32_t connection) {
  const CallId call = calls_.add({node, connection});
  try {
    servers_.at(node).connect(connection).send(args);
  } catch (const ConnectionError&) {
    disconnect(node, connection);
  }
  return call;
}

CallResult LiveCluster::poll(CallId call) {
  if (CallResult result = calls_.poll(call); result.complete) return result;
  const auto& [node, connection] = calls_.connection(call);
  try {
    if (auto reply = servers_.at(node).connect(connection).try_receive()) {
      calls_.complete_oldest({node, connection}, std::move(*reply));
    }
  } catch (const ConnectionError&) {
    disconnect(node, connection);
  }
  return calls_.poll(call);
}

void LiveCluster::disconnect(const std::string& node, std::uint32_t connection) {
  servers_.at(node).disconnect(connection);
  calls_.complete_all({node, connection}, std::nullopt);
}

properties::NodeSnapshot LiveCluster::snapshot_node(const std::string& node,
                                                    const std::vector<protocol::Slot>& key_slots) {
  const auto query = [&](const std::string& name, const protocol::Args& args) {
    const bool is_up = servers_.at(name).status() == sim::Status::up;
    return is_up ? send(name, args, ServerProcess::kInternalConnection) : std::nullopt;
  };
  const auto read_nodes_conf = [&](const std::string& name) {
    return scenario::read_file((servers_.at(name).directory() / "nodes.conf").string());
  };
  const ServerInspector inspector{endpoints_, query, read_nodes_conf};
  return inspector.snapshot_node(node, servers_.at(node).status(), key_slots);
}

void LiveCluster::inject(const sim::Fault& fault) {
  ServerProcess& server = servers_.at(endpoints_[find_fault_target(fault.actor)].name);
  reject_fault_options(fault);
  check_process_fault(fault, server.status());
  if (fault.kind == sim::FaultKind::crash) calls_.fail_node(fault.actor);
  if (fault.kind == sim::FaultKind::crash) return fault.recovery ? server.start() : server.kill();
  return fault.recovery ? server.resume() : server.pause();
}

bool LiveCluster::advance(sim::Duration time, const std::function<bool()>& until) {
  const std::uint64_t deadline = os::monotonic_us() + time.us;
  while (!until || !until()) {
    const std::uint64_t now = os::monotonic_us();
    if (now >= deadline) return false;
    const std::uint64_t wait_ms = std::min(kPollIntervalMs, (deadline - now + 999) / 1000);
    os::sleep_interruptibly(options_.interrupt, static_cast<os::Milliseconds>(wait_ms));
  }
  return true;
}

bool LiveCluster::wait_until_stable(sim::Duration limit) {
  return poll_until_stable(*this, limit, sim::milliseconds(kPollIntervalMs));
}

}  // namespace slotlab::backend
