#include "models/backend/live/live_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "models/node/node.h"
#include "models/scenario/build.h"
#include "models/scenario/tree.h"
#include "sim/base/text.h"
#include "sim/os/clock.h"

namespace slotlab::backend {
namespace {

using InfoFields = std::map<std::string, std::string>;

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

// ERRORS: throws ConnectionError if the reply is missing or an error.
protocol::Reply query_checked(ServerProcess& server, const protocol::Args& args) {
  protocol::Reply reply = server.query(args);
  if (reply.is_error()) throw ConnectionError(join_with_spaces(args) + ": " + reply.text);
  return reply;
}

// Returns the "key:value" lines of an INFO or CLUSTER INFO reply.
InfoFields query_info(ServerProcess& server, const protocol::Args& args) {
  const protocol::Reply reply = query_checked(server, args);
  InfoFields fields;
  for (const std::string_view line : split_whitespace(reply.text)) {
    const std::size_t colon = line.find(':');
    if (colon != std::string::npos) fields.emplace(line.substr(0, colon), line.substr(colon + 1));
  }
  return fields;
}

std::uint64_t parse_info_number(const InfoFields& fields, const std::string& key) {
  const auto it = fields.find(key);
  const auto number = it == fields.end() ? std::nullopt : read_number<std::uint64_t>(it->second);
  if (!number) throw ConnectionError("the reply has no numeric field " + key);
  return *number;
}

properties::LocalView parse_local_view(const std::string& text, const std::string& source) {
  node::NodesText table = node::parse_nodes_text(text, source);
  if (std::ranges::count(table.nodes, true, &node::NodeLine::myself) != 1) {
    throw InputError(source + ": expected exactly one 'myself' entry");
  }
  std::ranges::sort(table.nodes, {}, &node::NodeLine::id);
  return {.nodes = std::move(table.nodes), .current_epoch = table.current_epoch.value_or(0)};
}

properties::LocalView read_persisted_view(const ServerProcess& server) {
  const std::string path = (server.directory() / "nodes.conf").string();
  properties::LocalView view = parse_local_view(scenario::read_file(path), path);
  view.config_epoch = view.compute_config_epoch();
  return view;
}

properties::LocalView query_view(ServerProcess& server) {
  properties::LocalView view =
      parse_local_view(query_checked(server, {"CLUSTER", "NODES"}).text, "CLUSTER NODES");
  InfoFields info = query_info(server, {"CLUSTER", "INFO"});
  view.current_epoch = parse_info_number(info, "cluster_current_epoch");
  view.config_epoch = parse_info_number(info, "cluster_my_epoch");
  view.state_ok = info["cluster_state"] == "ok";
  return view;
}

std::vector<std::string> query_keys(ServerProcess& server, protocol::Slot slot) {
  const std::string number = std::to_string(slot);
  const std::int64_t count = query_checked(server, {"CLUSTER", "COUNTKEYSINSLOT", number}).number;
  const protocol::Reply reply =
      query_checked(server, {"CLUSTER", "GETKEYSINSLOT", number, std::to_string(count)});
  std::vector<std::string> keys;
  for (const protocol::Reply& key : reply.items) keys.push_back(key.text);
  std::ranges::sort(keys);
  return keys;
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

ServerProcess* LiveCluster::find_server(const node::NodeLine* line) {
  if (line == nullptr) return nullptr;
  const auto it = std::ranges::find(endpoints_, line->port, &Endpoint::port);
  return it == endpoints_.end() ? nullptr : &servers_.at(it->name);
}

std::optional<bool> LiveCluster::query_in_sync(ServerProcess& server,
                                               const properties::LocalView& view) {
  if (!view.myself().replica) return false;
  ServerProcess* const master = find_server(view.find_node(view.myself().master_id));
  if (master == nullptr || master->status() != sim::Status::up) return std::nullopt;
  try {
    // Read the master's offset first, so that a synchronized replica is never behind.
    InfoFields source = query_info(*master, {"INFO", "replication"});
    InfoFields replica = query_info(server, {"INFO", "replication"});
    return source["role"] == "master" && replica["master_link_status"] == "up" &&
           replica["master_sync_in_progress"] == "0" &&
           parse_info_number(replica, "slave_repl_offset") >=
               parse_info_number(source, "master_repl_offset");
  } catch (const ConnectionError&) {
    return std::nullopt;
  }
}

properties::NodeSnapshot LiveCluster::snapshot_node(const std::string& node,
                                                    const std::vector<protocol::Slot>& key_slots) {
  ServerProcess& server = servers_.at(node);
  properties::NodeSnapshot result{.name = node, .status = server.status()};
  try {
    if (result.status == sim::Status::paused) {
      result.error = "the server is paused";
    } else if (result.status == sim::Status::down) {
      result.in_sync = false;
      result.view = read_persisted_view(server);
    } else {
      for (const protocol::Slot slot : key_slots) result.keys[slot] = query_keys(server, slot);
      result.view = query_view(server);
      result.in_sync = query_in_sync(server, *result.view);
    }
  } catch (const ConnectionError& error) {
    result.error = error.what();
  } catch (const InputError& error) {
    result.error = error.what();
  }
  return result;
}

void LiveCluster::inject(const sim::Fault& fault) {
  ServerProcess& server = servers_.at(endpoints_[find_fault_target(fault.actor)].name);
  check_process_fault(fault, server.status());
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

bool LiveCluster::is_unavailable(const node::NodeLine* line) {
  ServerProcess* const server = find_server(line);
  return server != nullptr && server->status() != sim::Status::up;
}

// Returns true if no failure detection, handshake or synchronization is visibly in progress.
// REQUIRES: the views of all running nodes are known.
bool LiveCluster::is_settled(const properties::ClusterSnapshot& state) {
  std::map<std::string, bool> fail_flags;  // of unavailable nodes, in the first view
  for (const properties::NodeSnapshot& observer : state.nodes) {
    if (observer.status != sim::Status::up) continue;
    for (const node::NodeLine& line : observer.view->nodes) {
      if (line.myself) continue;
      const bool failing = line.fail || line.pfail;
      if (is_unavailable(&line)) {
        if (!failing || fail_flags.emplace(line.id, line.fail).first->second != line.fail)
          return false;
      } else if (failing || !line.connected || line.handshake || line.no_addr) {
        return false;
      } else if (line.id == observer.view->myself().master_id && observer.in_sync != true) {
        return false;
      }
    }
  }
  return true;
}

// Encodes the views of all running nodes for change detection. Returns nullopt if one is unknown.
std::optional<std::string> LiveCluster::encode_views(const properties::ClusterSnapshot& state) {
  std::string out;
  for (const properties::NodeSnapshot& observer : state.nodes) {
    if (observer.status != sim::Status::up) continue;
    if (!observer.view) return std::nullopt;
    out += fmt::format("\n{} {}", observer.view->state_ok, observer.view->current_epoch);
    for (const node::NodeLine& line : observer.view->nodes) {
      // The link to an unavailable node changes with every attempt to reconnect.
      out += fmt::format("\n{} {} {} {}{}{}{}{}{}{}", line.id, line.epoch, line.master_id,
                         line.connected || is_unavailable(&line), line.master, line.replica,
                         line.pfail, line.fail, line.handshake, line.no_addr);
      for (const auto& range : line.slots) out += fmt::format(" {}-{}", range.first, range.last);
      for (const auto& open : line.migrating) out += fmt::format(" {}>{}", open.slot, open.id);
      for (const auto& open : line.importing) out += fmt::format(" {}<{}", open.slot, open.id);
    }
  }
  return out;
}

bool LiveCluster::wait_until_stable(sim::Duration limit) {
  std::optional<std::string> previous;
  std::uint64_t last_change = 0;
  return advance(limit, [&] {
    const properties::ClusterSnapshot state = snapshot();
    const std::optional<std::string> views = encode_views(state);
    const std::uint64_t now = os::monotonic_us();
    if (views != previous) last_change = now;
    previous = views;
    return views &&
           now - last_change >= (is_settled(state) ? kStablePeriod : kFallbackStablePeriod).us;
  });
}

}  // namespace slotlab::backend
