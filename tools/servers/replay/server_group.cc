#include "tools/servers/replay/server_group.h"

#include <fmt/format.h>

#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/servers/process/process_cluster.h"
#include "tools/servers/replay/comparison.h"

namespace slotlab::replay {

// Starting servers is slow, so start_all() saves a snapshot of them here. The next replay with the
// same setup finds this object in ReplayOptions::cache, and restores the snapshot instead.
struct StartedServers {
  explicit StartedServers(const sim::process::SimulationOptions& options) : simulation(options) {}

  sim::process::Simulation simulation;
  std::string key;  // the cache key: seed, programs, files and commands; empty if not cached
  std::shared_ptr<const sim::process::Simulation::Snapshot> snapshot;  // null until they run
  std::vector<ReplayedServer> servers;                                 // as of the snapshot
};

namespace {

// Keeps periodic work and timeouts from happening between the model's events.
cluster::ServerConfig make_replay_config() {
  const std::string never = "1000000";  // seconds
  return {{"cluster-node-timeout", std::to_string(kUsualNodeTimeout)},
          // With this, a server starts in cluster state FAIL, and so evaluates its state again
          // after TimerDriver::configure_full_coverage() has set the real value.
          {"cluster-require-full-coverage", "yes"},
          {"hz", "10"},
          {"repl-diskless-sync", "yes"},
          {"repl-diskless-sync-delay", "0"},
          {"repl-ping-replica-period", never},
          {"repl-timeout", never}};
}

std::string describe_termination(const sim::process::Termination& end) {
  using Kind = sim::process::Termination::Kind;
  if (end.kind == Kind::hang) return "hangs";
  return end.kind == Kind::signal ? fmt::format("crashed with signal {}", end.code)
                                  : fmt::format("exited with status {}", end.code);
}

cluster::ServerBinaries add_default_binary(const cluster::ServerBinary& binary,
                                           cluster::ServerBinaries named) {
  named[""] = binary;  // the default binary has the empty name
  return named;
}

std::vector<ReplayedServer> list_replayed_servers(const scenario::Scenario& scenario,
                                                  const cluster::ServerBinaries& binaries) {
  return map_to_vector(cluster::make_server_setups(scenario, binaries, make_replay_config()),
                       [](auto& setup) { return ReplayedServer{.setup = std::move(setup)}; });
}

// Returns the cached simulation if its servers have the same setup, and otherwise an empty one.
std::shared_ptr<StartedServers> find_started_servers(const std::vector<ReplayedServer>& servers,
                                                     const cluster::ServerBinaries& binaries,
                                                     const ReplayOptions& options) {
  const sim::process::SimulationOptions settings{.seed = options.seed,
                                                 .debuggable = options.stop_at.has_value()};
  if (options.cache == nullptr || settings.debuggable) {
    return std::make_shared<StartedServers>(settings);
  }
  std::string key = std::to_string(options.seed);
  for (const ReplayedServer& server : servers) {
    const cluster::ServerSetup& setup = server.setup;
    const sim::process::Program program = cluster::make_server_program(
        cluster::find_binary(binaries, setup.binary), setup.endpoint, setup.config);
    key += fmt::format("\n{} {} {}", program.path, program.input, setup.upgrade);
    for (const auto& [path, contents] : setup.files) key += path + contents;
    for (const Args& command : setup.commands) key += protocol::format_quoted(command);
  }
  std::shared_ptr<StartedServers>& cached = (*options.cache)[binaries.at("").path];
  if (!cached || !cached->snapshot || cached->key != key) {
    cached = std::make_shared<StartedServers>(settings);
    cached->key = std::move(key);
  }
  return cached;
}

}  // namespace

ServerGroup::ServerGroup(const scenario::Scenario& scenario, const ModelExecutor& model,
                         const cluster::ServerBinary& binary, const ReplayOptions& options)
    : model_(model),
      continues_after_divergence_(options.observes),
      binaries_(add_default_binary(binary, options.named_binaries)),
      servers_(list_replayed_servers(scenario, binaries_)),
      started_(find_started_servers(servers_, binaries_, options)),
      simulation_(started_->simulation) {
  if (options.stop_at) simulation_.set_hang_cpu_time(sim::seconds(3600));  // for single-stepping
}

void ServerGroup::start_all() {
  for (const ActorId node : model_.nodes()) {  // not in start(), which a snapshot skips
    for (const Args& command : at(node).setup.commands) {
      interventions_.push_back({.node = model_.name(node), .command = join_with_spaces(command)});
    }
  }
  if (started_->snapshot) {
    simulation_.restore(*started_->snapshot);
    servers_ = started_->servers;
    return;
  }
  simulation_.network().set_intercepting(true);  // connections that servers open go to the replay
  for (const ActorId node : model_.nodes()) {
    ReplayedServer& server = at(node);
    server.host = simulation_.add_host(
        {port_number(node, PortKind::client), port_number(node, PortKind::bus)});
    for (const auto& [path, contents] : server.setup.files) {
      simulation_.write_file(server.host, path, contents);
    }
  }
  for (const ActorId node : model_.nodes()) start(node);
  divergences_.clear();               // a start from the snapshot would not have them
  if (started_->key.empty()) return;  // no cache
  started_->snapshot = simulation_.save();
  started_->servers = servers_;
}

std::uint16_t ServerGroup::port_number(ActorId node, PortKind port) const {
  const cluster::Endpoint& endpoint = at(node).setup.endpoint;
  return port == PortKind::bus ? endpoint.bus_port() : endpoint.port;
}

void ServerGroup::start(ActorId node) {
  ReplayedServer& server = at(node);
  server.node_timeout = kUsualNodeTimeout;
  const bool is_first_start = !std::exchange(server.has_started, true);
  const bool keeps_files = model_.settings().persist_keys || model_.settings().has_save_points;
  if (!is_first_start && !keeps_files) remove_data_files(node);
  // An upgraded node restarts on the default binary, whose name is "".
  if (!is_first_start && server.setup.upgrade) server.setup.binary.clear();
  const cluster::ServerBinary& binary = cluster::find_binary(binaries_, server.setup.binary);
  simulation_.start(server.host, cluster::make_server_program(binary, server.setup.endpoint,
                                                              server.setup.config));
  if (is_first_start && simulation_.status(server.host) != sim::Status::up) {
    throw InputError(fmt::format("{} does not start as node {}; check the scenario's options:\n{}",
                                 binary.path, model_.name(node),
                                 printable_lines(open_log(node).unread())));
  }
  tick_until(node, [&] {  // some versions sleep before they listen
    close(server.control);
    server.control = connect(node, PortKind::client);
    return is_open(server.control);
  });
  execute(node, {"DEBUG", "SET-ACTIVE-EXPIRE", "0"});  // the model decides when keys are deleted
  // A full sync must use one connection. Versions without these options reply with an error.
  query(node, {"CONFIG", "SET", "repl-rdb-channel", "no"});
  query(node, {"CONFIG", "SET", "dual-channel-replication-enabled", "no"});
  if (!is_first_start) return;
  // If one of these commands fails, the comparison of the initial state shows it.
  for (const Args& command : server.setup.commands) query(node, command);
  execute(node, {"CLUSTER", "SAVECONFIG"});  // a restart must find a file that the server wrote
}

void ServerGroup::remove_data_files(ActorId node) {
  if (model_.state(node).dump.id.is_set()) return;  // keep the snapshot saved by a full sync
  for (const std::string& path : simulation_.list_files(at(node).host)) {
    if (path != "nodes.conf") simulation_.remove_file(at(node).host, path);
  }
}

void ServerGroup::crash(ActorId node, sim::CrashKind kind) {
  simulation_.crash(at(node).host, kind);
  close(at(node).control);
}

std::string ServerGroup::read_nodes_conf(ActorId node, bool is_synced) const {
  return simulation_.read_file(at(node).host, "nodes.conf", is_synced).value_or("");
}

std::vector<DebugTarget> ServerGroup::list_debug_targets() const {
  std::vector<DebugTarget> targets;
  for (const ActorId node : model_.nodes()) {
    if (!model_.is_alive(node)) continue;
    targets.push_back({model_.name(node), simulation_.debugger_command(at(node).host)});
  }
  return targets;
}

std::unique_ptr<cluster::ProcessCluster> ServerGroup::release(const scenario::Scenario& scenario) {
  sim::process::Network& network = simulation_.network();
  network.set_intercepting(false);
  std::vector<cluster::ServerSetup> setups = cluster::make_server_setups(scenario, binaries_);
  for (const ActorId node : model_.nodes()) {
    setups[index(node)].binary = at(node).setup.binary;  // It may have been upgraded.
    const auto streams = network.streams(sim::process::kExternalHost, at(node).host);
    for (const auto id : map_to_vector(streams, &sim::process::Stream::id)) network.reset(id);
  }
  settle();
  auto servers = std::make_unique<cluster::ProcessCluster>(simulation_, setups, binaries_);
  // The settings that a replay changes, with their defaults.
  const cluster::ServerConfig changed = {{"cluster-migration-barrier", "1"},
                                         {"cluster-node-timeout", ""},
                                         {"cluster-require-full-coverage", ""},
                                         {"repl-ping-replica-period", "10"},
                                         {"repl-timeout", "60"}};
  for (const ActorId node : model_.nodes()) {
    const auto set = [&](const std::string& option, const std::string& value) {
      servers->query(model_.name(node), {"CONFIG", "SET", option, value});
    };
    for (const auto& [option, value] : changed)
      set(option, find_or_default(setups[index(node)].config, option, value));
    set("cluster-replica-no-failover",
        find_own_record(model_.state(node)).no_failover ? "yes" : "no");
    servers->query(model_.name(node), {"DEBUG", "SET-ACTIVE-EXPIRE", "1"});
  }
  return servers;
}

void ServerGroup::settle() {
  simulation_.settle();
  if (simulation_.terminations().empty()) return;
  const sim::process::Termination& end = simulation_.terminations().front();
  for (const ActorId node : model_.nodes()) {
    if (at(node).host != end.host) continue;
    const Field field{FieldKind::crash, end.is_child ? "child process" : "process"};
    throw Divergence{node, field, "runs", describe_termination(end)};
  }
}

void ServerGroup::advance(ActorId node, sim::Duration time) {
  simulation_.advance_clock(at(node).host, time);
  simulation_.step_wall_clock(at(node).host, -static_cast<std::int64_t>(time.us));  // moves it back
  settle();
}

void ServerGroup::set_wall_clock(ActorId node, WallTime time) {
  const WallTime step = time - std::exchange(at(node).wall_clock, time);
  simulation_.step_wall_clock(at(node).host, step * 1000);  // in microseconds
}

bool ServerGroup::tick_until(ActorId node, const std::function<bool()>& done) {
  constexpr int kMaxTicks = 50;  // five seconds of serverCron
  for (int ticks = 0; !done(); ++ticks) {
    if (ticks == kMaxTicks) return false;
    tick(node);
  }
  return true;
}

// A server can be blocked although its model node is not, as in MIGRATE. This lets that time out.
Reply ServerGroup::await_reply(ActorId node, const Args& command, protocol::ReplyReader& reader) {
  constexpr int kMaxSeconds = 70;
  const std::string name = format_command_name(command);
  report({node,
          {FieldKind::other, "blocking"},
          "none",
          "the server does not reply to " + name + " at once"});
  for (int second = 0; second < kMaxSeconds; ++second) {
    set_wall_clock(node, wall_clock(node) + 1000);
    advance(node, sim::seconds(1));
    reader.feed(take_input(at(node).control));
    if (std::optional<Reply> reply = reader.next()) return *std::move(reply);
  }
  throw Divergence{node, {FieldKind::crash, "process"}, "runs", "never replies to " + name};
}

std::vector<Reply> ServerGroup::query_all(ActorId node, const std::vector<Args>& commands) {
  send_commands(at(node).control, commands);
  protocol::ReplyReader reader;
  reader.feed(take_input(at(node).control));
  std::vector<Reply> replies;
  for (const Args& command : commands) {
    std::optional<Reply> reply = reader.next();
    replies.push_back(reply ? *std::move(reply) : await_reply(node, command, reader));
  }
  return replies;
}

Reply ServerGroup::query(ActorId node, const Args& args) {
  return std::move(query_all(node, {args}).front());
}

Reply ServerGroup::execute(ActorId node, const Args& args) {
  Reply reply = query(node, args);
  if (!reply.is_error()) return reply;
  throw UnsupportedEvent{fmt::format("{} rejects {}, which the replay needs: {}", model_.name(node),
                                     protocol::format_quoted(args), reply.text)};
}

void ServerGroup::configure(ActorId node, const std::string& name, const std::string& value) {
  const Args command = {"CONFIG", "SET", name, value};
  interventions_.push_back(
      {.node = model_.name(node), .command = join_with_spaces(command), .is_setting = true});
  execute(node, command);
}

void ServerGroup::set_node_timeout(ActorId node, Milliseconds timeout) {
  if (std::exchange(at(node).node_timeout, timeout) == timeout) return;
  configure(node, "cluster-node-timeout", std::to_string(timeout));
}

Reply ServerGroup::intervene(ActorId node, const Args& args) {
  interventions_.push_back({.node = model_.name(node), .command = join_with_spaces(args)});
  return query(node, args);
}

void ServerGroup::report(const Divergence& divergence) {
  if (divergence.field.kind == FieldKind::crash || !continues_after_divergence_) throw divergence;
  divergences_.push_back(divergence);
}

void ServerGroup::catch_and_report(const std::function<void()>& step) try {
  step();
} catch (const Divergence& divergence) {
  report(divergence);
}

Socket ServerGroup::connect(ActorId node, PortKind port) {
  Socket socket{.node = node, .stream = simulation_.connect(port_number(node, port))};
  settle();
  return socket;
}

std::vector<InterceptedConnection> ServerGroup::accept(PortKind port) {
  while (const auto accepted = simulation_.network().accept()) {
    InterceptedConnection connection{{.stream = accepted->connection}, sim::kNoActor};
    PortKind kind = PortKind::client;
    for (const ActorId node : model_.nodes()) {
      if (at(node).host == accepted->initiator) connection.socket.node = node;
      if (accepted->port == port_number(node, PortKind::bus)) kind = PortKind::bus;
      if (accepted->port == port_number(node, kind)) connection.destination = node;
    }
    intercepted_[kind].push_back(std::move(connection));
  }
  return std::exchange(intercepted_[port], {});
}

void ServerGroup::send(const Socket& socket, std::string_view bytes) {
  if (bytes.empty() || !is_open(socket)) return;
  simulation_.write(*socket.stream, bytes);
  settle();
}

void ServerGroup::send_commands(const Socket& socket, const std::vector<Args>& commands) {
  std::string request;
  for (const Args& args : commands) protocol::append_request(request, args);
  send(socket, request);
}

std::string& ServerGroup::peek_input(Socket& socket) {
  if (socket.stream) socket.input += simulation_.read(*socket.stream);
  return socket.input;
}

bool ServerGroup::is_open(const Socket& socket) const {
  return socket.stream && simulation_.is_open(*socket.stream);
}

void ServerGroup::close(Socket& socket) {
  if (!socket.stream) return;
  simulation_.close(*std::exchange(socket.stream, std::nullopt));
  socket.input.clear();
  settle();
}

// IDs are replaced inside RESP strings, whose lengths must not change.
void ServerGroup::bind_id(const std::string& model_id, const std::string& server_id) {
  if (!model_id.empty() && model_id.size() == server_id.size()) server_ids_[model_id] = server_id;
}

std::string ServerGroup::to_server_ids(std::string text) const {
  for (const auto& [model_id, server_id] : server_ids_) replace_all(text, model_id, server_id);
  return text;
}

std::string ServerGroup::to_model_ids(std::string text) const {
  for (const auto& [model_id, server_id] : server_ids_) replace_all(text, server_id, model_id);
  return text;
}

std::string ServerGroup::id_of(protocol::NodeId node) const {
  return to_server_ids(model_.settings().directory[node].id);
}

std::string ServerGroup::name_of(const std::string& id) const {
  const protocol::Directory& directory = model_.settings().directory;
  const protocol::NodeId known = directory.by_id(to_model_ids(id));
  return known == protocol::kNoNode ? id : directory[known].name;
}

}  // namespace slotlab::replay
