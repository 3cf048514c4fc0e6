// Commands, tools and saved states of a ProcessCluster. See also startup.cc and faults.cc.
#include "tools/servers/process/process_cluster.h"

#include <fmt/format.h>

#include <csignal>
#include <utility>

#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "sim/random/random.h"
#include "tools/servers/process/cluster_state.h"

namespace slotlab::cluster {

ProcessCluster::~ProcessCluster() = default;

const std::vector<Endpoint>& ProcessCluster::endpoints() const { return state_->endpoints; }

ProcessCluster::Member& ProcessCluster::find_member(const std::string& name) const {
  if (Member* const member = find_or_null(state_->members, name)) return *member;
  throw FaultError("unknown node " + quote_input(name));
}

const ServerSetup& ProcessCluster::find_setup(const std::string& node) const {
  const Member& member = find_member(node);
  if (member.setup == nullptr) throw FaultError(quote_input(node) + " is a tool, not a node");
  return *member.setup;
}

sim::process::HostId ProcessCluster::host(const std::string& node_or_tool) const {
  return find_member(node_or_tool).host;
}

sim::Status ProcessCluster::status(const std::string& node_or_tool) const {
  return simulation_.status(host(node_or_tool));
}

const ServerBinary& ProcessCluster::binary(const std::string& node) const {
  return find_binary(options_.binaries, find_member(node).binary);
}

const std::string& ProcessCluster::log(const std::string& node) const {
  return simulation_.output(host(node));
}

std::string ProcessCluster::read_nodes_conf(const std::string& node, bool is_synced) const {
  return simulation_.read_file(host(node), "nodes.conf", is_synced).value_or("");
}

std::vector<DebugTarget> ProcessCluster::list_debug_targets() const {
  std::vector<DebugTarget> targets;
  for (const Endpoint& node : endpoints()) {
    if (status(node.name) == sim::Status::down) continue;
    targets.push_back({node.name, simulation_.debugger_command(host(node.name))});
  }
  return targets;
}

sim::process::StreamId ProcessCluster::connect(const std::string& node, bool immediate) {
  return simulation_.connect(endpoint(node).port, immediate, find_member(node).ip);
}

void ProcessCluster::open_connection(const std::string& node, ClientConnection& connection,
                                     bool immediate) {
  connection.stream = connect(node, immediate);
  connection.authenticating = !options_.password.empty();
  if (connection.authenticating) write_command(connection, {"AUTH", options_.password});
}

void ProcessCluster::write_command(ClientConnection& connection, const protocol::Args& args,
                                   sim::Duration work) {
  std::string bytes;
  protocol::append_request(bytes, args);
  ++connection.pending_replies;
  simulation_.write(connection.stream, bytes, work);
}

// Discards messages that no command is waiting for, such as those of Pub/Sub.
std::optional<protocol::Reply> ProcessCluster::read_reply(const std::string& node,
                                                          ClientConnection& connection) {
  connection.reader.feed(simulation_.read(connection.stream));
  try {
    while (std::optional<protocol::Reply> reply = connection.reader.next()) {
      if (connection.pending_replies == 0) continue;
      --connection.pending_replies;
      const bool is_auth_reply = std::exchange(connection.authenticating, false);
      if (!is_auth_reply) return reply;
    }
  } catch (const protocol::ProtocolError& error) {
    throw sim::process::SimulationError(
        fmt::format("cannot read a reply of {} as RESP2: {}", node, printable(error.what())));
  }
  return std::nullopt;
}

void ProcessCluster::collect_replies() {
  end_inspection();
  if (state_->seen_external_events == network().external_events()) return;  // no new input
  state_->seen_external_events = network().external_events();
  std::vector<ConnectionKey> closed;
  for (auto& [key, connection] : state_->connections) {
    const std::string& node = key.first;
    while (auto reply = read_reply(node, connection))
      state_->calls.complete_oldest(key, std::move(*reply));
    if (!simulation_.is_open(connection.stream)) closed.push_back(key);
  }
  for (const auto& [node, connection] : closed) disconnect(node, connection);
}

// Like a connection pool, this function replaces an idle connection that the server has closed.
CallId ProcessCluster::send_async(const std::string& node, protocol::Args args,
                                  std::uint32_t connection, sim::Duration work) {
  SIM_ASSERT(work.us == 0 || state_->is_timed_run);
  find_setup(node);  // throws unless `node` names a node
  collect_replies();
  const ConnectionKey key{node, connection};
  const ClientConnection* const old = find_or_null(state_->connections, key);
  if (old && old->pending_replies == 0 && network().find_stream(old->stream)->receiver_closed)
    disconnect(node, connection);
  ClientConnection& client = state_->connections[key];
  if (client.stream == 0) open_connection(node, client, /*immediate=*/false);
  write_command(client, args, work);
  return state_->calls.add(key);
}

CallResult ProcessCluster::poll(CallId call) {
  collect_replies();
  return state_->calls.poll(call);
}

std::uint64_t ProcessCluster::count_completed_calls() {
  collect_replies();
  return state_->calls.count_completed();
}

void ProcessCluster::disconnect(const std::string& node, std::uint32_t connection) {
  collect_replies();  // a call whose reply has already arrived must not fail
  const auto entry = state_->connections.extract({node, connection});
  if (entry.empty()) return;
  simulation_.close(entry.mapped().stream);
  state_->calls.complete_all(entry.key(), std::nullopt);
}

void ProcessCluster::begin_timed_run(const scenario::TimingSpec& timing, std::uint64_t seed) {
  using scenario::Delay;
  using sim::process::CallTimes;
  state_->is_timed_run = true;
  const auto [min, max] = timing.get(Delay::latency);
  simulation_.reseed(seed, {.min = min, .max = max, .spares_caller = true});
  const auto convert = [](scenario::TimeRange range) {
    return CallTimes::Range{static_cast<std::int64_t>(range.min.us),
                            static_cast<std::int64_t>(range.max.us)};
  };
  // A server writes a temporary file with this prefix, and then renames it.
  CallTimes times{.path_prefix = "nodes.conf",
                  .file_write = convert(timing.get(Delay::config_write)),
                  .file_sync = convert(timing.get(Delay::config_fsync)),
                  .socket_write = convert(timing.get(Delay::socket_write)),
                  .fork = convert({scenario::kForkTime, scenario::kForkTime})};
  sim::Random random = sim::Random(seed).stream("call times");
  for (const Endpoint& node : endpoints()) {
    times.port = node.bus_port();
    times.random = random.bits();
    simulation_.set_call_times(host(node.name), times);
  }
}

properties::NodeSnapshot ProcessCluster::peek_node(const std::string& node) {
  is_peeking_ = true;
  properties::NodeSnapshot result = snapshot_node(node);
  is_peeking_ = false;
  end_inspection();
  return result;
}

bool ProcessCluster::is_busy(const std::string& node) {
  end_inspection();
  return simulation_.is_busy(host(node));
}

void ProcessCluster::end_inspection() {
  if (!state_->inspected) return;
  auto [node, queries] = *std::exchange(state_->inspected, std::nullopt);
  find_member(node).queries = std::move(queries);
  simulation_.end_inspection();
}

// Consecutive queries of one node reach the same copy, so that they can share state such as ASKING.
std::optional<protocol::Reply> ProcessCluster::query(const std::string& node,
                                                     const protocol::Args& args) {
  if (status(node) != sim::Status::up) return std::nullopt;
  ClientConnection& connection = find_member(node).queries;
  if (state_->inspected && state_->inspected->first != node) end_inspection();
  if (!state_->inspected && (is_peeking_ || simulation_.is_disturbed_by_inspection(host(node)))) {
    state_->inspected.emplace(node, connection);
    simulation_.begin_inspection(host(node));
  }
  if (connection.stream != 0) {                // it has been opened
    simulation_.write(connection.stream, {});  // runs the server, which may reply late or close
    read_reply(node, connection);              // discards a late reply to an earlier query
    if (!simulation_.is_open(connection.stream)) {
      simulation_.close(connection.stream);
      connection = {};
    }
  }
  if (connection.pending_replies > 0) return std::nullopt;  // still blocked since an earlier query
  if (connection.stream == 0) open_connection(node, connection, /*immediate=*/true);
  write_command(connection, args);
  return read_reply(node, connection);
}

// SOURCE: Redis 8.8.0, debugCommand in src/debug.c: DIGEST-VALUE never redirects to another node.
std::optional<StoredKeys> ProcessCluster::read_stored_keys(const std::string& node,
                                                           const std::vector<std::string>& keys) {
  if (keys.empty()) return StoredKeys{};
  protocol::Args args = {"DEBUG", "DIGEST-VALUE"};
  append_range(args, keys);
  const std::optional<protocol::Reply> reply = query(node, args);
  if (!reply || reply->items.size() != keys.size()) return std::nullopt;
  StoredKeys result(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const std::string& digest = reply->items[i].text;
    const bool exists = digest.find_first_not_of('0') != std::string::npos;  // all zeros: no key
    if (exists) result[i] = StoredKey{digest};
  }
  return result;
}

bool ProcessCluster::is_partitioned(const std::string& node) const {
  return std::ranges::any_of(endpoints(), [&](const Endpoint& peer) {
    return peer.name != node && status(peer.name) < sim::Status::down &&
           (simulation_.network().link(host(node), host(peer.name)).blocked ||
            simulation_.network().link(host(peer.name), host(node)).blocked);
  });
}

bool ProcessCluster::advance(sim::Duration time, const std::function<bool()>& until) {
  return simulation_.advance(time, [&] {
    report_log_events();
    const bool is_met = until && until();
    end_inspection();
    return is_met;
  });
}

void ProcessCluster::start_tool(const std::string& name, const std::vector<std::string>& args,
                                const std::string& input) {
  const ServerBinary& server = find_binary(options_.binaries, /*name=*/"");
  if (server.cli_path.empty()) {
    throw InputError(fmt::format("there is no {}-cli next to {}; build or install it there",
                                 server.product, printable(server.path)));
  }
  if (state_->members.contains(name)) {
    const bool is_ended_tool = !find_member(name).setup && status(name) == sim::Status::down;
    if (!is_ended_tool) throw InputError("the name " + quote_input(name) + " is in use");
  }
  sim::process::Program program{.path = server.cli_path, .args = args, .input = input};
  program.args.insert(program.args.begin(), server.product + "-cli");
  state_->members[name] = {.host = simulation_.add_host()};
  simulation_.start(host(name), program);
}

std::optional<int> ProcessCluster::exit_status(const std::string& name) const {
  using Kind = sim::process::Termination::Kind;
  if (status(name) != sim::Status::down) return std::nullopt;
  int result = 128 + SIGKILL;  // unless the tool has ended by itself
  for (const sim::process::Termination& end : simulation_.terminations()) {
    if (end.host != host(name) || end.is_child || end.kind == Kind::hang) continue;
    result = end.kind == Kind::exit ? end.code : 128 + end.code;
  }
  return result;
}

std::shared_ptr<const ProcessCluster::SavedState> ProcessCluster::save() {
  end_inspection();
  return std::make_shared<const SavedState>(SavedState{simulation_.save(), *state_});
}

void ProcessCluster::restore(const SavedState& saved) {
  simulation_.restore(*saved.simulation);
  // Boost 1.83 corrupts a small unordered_flat_map to which an unused one is copy-assigned.
  *state_ = State(saved.state);
  set_listener(listener_);  // it continues at the end of the restored logs
}

}  // namespace slotlab::cluster
