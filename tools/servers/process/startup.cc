// Brings the servers of a ProcessCluster into the scenario's initial state.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "models/protocol/server_text.h"
#include "models/scenario/server_options.h"
#include "sim/base/assert.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/random/random.h"
#include "tools/servers/process/cluster_state.h"

namespace slotlab::cluster {
namespace {

constexpr sim::Duration kCronPeriod = sim::milliseconds(100);
// A master rejects commands for 2 s after it starts.
// SOURCE: Redis 7.0.15, CLUSTER_WRITABLE_DELAY in src/cluster.c.
constexpr sim::Duration kWritableDelay = sim::milliseconds(2200);  // 2 s plus two cron periods
constexpr sim::Duration kInitialSyncTimeout = sim::seconds(30);

// Returns true if the nodes would change their views on hearing from each other.
bool is_changed_by_gossip(const scenario::Scenario& scenario) {
  std::set<protocol::Epoch> epochs;
  for (const scenario::NodeSpec& node : scenario.nodes) {
    // Only stated epochs can be equal. Resolving their collision changes one.
    if (!node.replica_of && node.epoch && !epochs.insert(node.epoch->value).second) return true;
  }
  // `views` lists how nodes deviate from the common view. Gossip corrects all but open slots.
  return std::ranges::any_of(scenario.views, [](const scenario::ViewSpec& view) {
    scenario::ViewSpec open_slots;
    open_slots.node = view.node;
    open_slots.migrating = view.migrating;
    open_slots.importing = view.importing;
    return view != open_slots;
  });
}

// REQUIRES: `text` is a valid IPv4 address.
sim::process::IpAddress parse_ip_address(const std::string& text) {
  sim::process::IpAddress ip = 0;
  for (const std::string_view part : split(text, '.'))
    ip = ip << 8 | read_number<std::uint32_t>(part).value_or(0);
  return ip;
}

bool has_unsynced_replica(ProcessCluster& cluster) {
  return std::ranges::any_of(cluster.endpoints(), [&](const Endpoint& node) {
    const auto info = cluster.query(node.name, {"INFO", "replication"});
    return !info || protocol::find_info_field(info->text, "master_link_status") == "down";
  });
}

bool await_initial_sync(ProcessCluster& cluster, sim::Duration limit) {
  const sim::Instant deadline = cluster.now() + limit;
  while (cluster.failures().empty() && has_unsynced_replica(cluster)) {
    if (cluster.now() >= deadline) return false;
    cluster.advance(kCronPeriod);
  }
  return true;
}

void run_setup_command(ProcessCluster& cluster, const std::string& node, const protocol::Args& args,
                       const protocol::Reply& expected = protocol::Reply::ok()) {
  const std::optional<protocol::Reply> reply = cluster.query(node, args);
  if (reply == expected || !cluster.failures().empty()) return;
  throw InputError(
      printable(fmt::format("cannot set up {} on {}: {} returned {} instead of {}", node,
                            cluster.binary(node).description(), join_with_spaces(args),
                            reply ? to_text(*reply) : "nothing", to_text(expected))));
}

}  // namespace

ProcessCluster::ProcessCluster(const scenario::Scenario& scenario, ProcessClusterOptions options)
    : options_(std::move(options)),
      own_simulation_(std::make_unique<sim::process::Simulation>(options_.simulation)),
      simulation_(*own_simulation_),
      state_(std::make_unique<State>()),
      node_timeout_(sim::milliseconds(scenario.servers.node_timeout_ms)) {
  SIM_ASSERT(!options_.starts_without_files || starts_empty(scenario));
  if (!options_.password.empty()) {
    options_.config["requirepass"] = options_.config["masterauth"] =
        protocol::format_quoted({options_.password});
  }
  for (ServerSetup& setup : make_server_setups(scenario, options_.binaries, options_.config)) {
    if (options_.starts_without_files) setup.files.clear();
    register_node(setup);
  }
  // If gossip would change the initial state, bus traffic is held back until finish_setup(). A long
  // node timeout keeps the nodes from suspecting each other meanwhile.
  const bool blocks_gossip = !options_.starts_without_files && is_changed_by_gossip(scenario);
  for (const Endpoint& node : endpoints()) network().hold_port(node.bus_port(), blocks_gossip);
  sim::Random random = sim::Random(options_.simulation.seed).stream("startup");
  // Start masters first: a replica that cannot reach its master waits a second before retrying.
  // Random gaps give the servers' timers different phases.
  for (const bool replicas : {false, true}) {
    for (const scenario::NodeSpec& node : scenario.nodes) {
      if (node.replica_of.has_value() != replicas) continue;
      start_new_node(node.name.value);
      if (blocks_gossip)
        run_setup_command(*this, node.name.value,
                          {"CONFIG", "SET", "cluster-node-timeout", "60000"});
      advance({random.below(2 * kCronPeriod.us / scenario.nodes.size())});
    }
  }
  finish_setup(blocks_gossip);
}

ProcessCluster::ProcessCluster(sim::process::Simulation& simulation,
                               const std::vector<ServerSetup>& setups, ServerBinaries binaries)
    : options_{std::move(binaries)}, simulation_(simulation), state_(std::make_unique<State>()) {
  for (const ServerSetup& setup : setups) {
    const auto host = static_cast<sim::process::HostId>(state_->endpoints.size() + 1);
    state_->endpoints.push_back(setup.endpoint);
    state_->members[setup.endpoint.name] = {host, std::make_shared<ServerSetup>(setup),
                                            setup.binary};
  }
}

void ProcessCluster::finish_setup(bool blocks_gossip) {
  // If a node may restart with another binary, let the first binary rewrite the key file that
  // Slotlab generated, so that the second one loads what a real upgrade would load.
  for (const Endpoint& node : endpoints()) {
    const ServerSetup& setup = find_setup(node.name);
    if (options_.binaries.size() == 1 || setup.key_count == 0) continue;
    const std::string command = setup.files.contains("dump.rdb") ? "SAVE" : "BGREWRITEAOF";
    const std::optional<protocol::Reply> reply = query(node.name, {command});
    if (failures().empty() && (!reply || reply->is_error())) {
      throw InputError(printable(fmt::format("cannot set up {}: {} returned {}", node.name, command,
                                             reply ? to_text(*reply) : "nothing")));
    }
  }
  advance(kWritableDelay);
  sim::Duration sync_delay;  // A master waits this long for further replicas.
  for (const Endpoint& node : endpoints()) {
    const std::string seconds =
        find_or_default(find_setup(node.name).config, scenario::kSyncDelayOption);
    sync_delay =
        std::max(sync_delay, sim::seconds(read_number<std::uint32_t>(seconds).value_or(0)));
  }
  const sim::Duration least_wait = std::min(sync_delay + kWritableDelay, kInitialSyncTimeout);
  const bool in_sync = await_initial_sync(*this, blocks_gossip ? least_wait : kInitialSyncTimeout);
  if (!in_sync && !blocks_gossip) {  // differing views can make a sync impossible
    throw InputError(
        "the replicas did not synchronize within 30 s; check the server options, and that no "
        "replica is too old to load its master's snapshot");
  }
  for (const Endpoint& node : endpoints()) {
    const ServerConfig& config = find_setup(node.name).config;
    // Without persistence, the initial keys must not reappear after a restart.
    if (config.at("save").empty()) simulation_.remove_file(host(node.name), "dump.rdb");
    if (!blocks_gossip) continue;
    const std::string option = "cluster-node-timeout";
    run_setup_command(*this, node.name, {"CONFIG", "SET", option, config.at(option)});
    network().hold_port(node.bus_port(), false);
  }
}

void ProcessCluster::register_node(const ServerSetup& setup) {
  const Endpoint& endpoint = setup.endpoint;
  const sim::process::IpAddress ip = parse_ip_address(endpoint.ip);
  const sim::process::HostId added = simulation_.add_host({endpoint.port, endpoint.bus_port()}, ip);
  for (const auto& [path, contents] : setup.files) simulation_.write_file(added, path, contents);
  state_->endpoints.push_back(endpoint);
  state_->members[endpoint.name] = {added, std::make_shared<ServerSetup>(setup), setup.binary};
  find_member(endpoint.name).ip = ip;
}

void ProcessCluster::set_address(const std::string& node, const std::string& ip,
                                 std::uint16_t port) {
  Member& member = find_member(node);
  Endpoint& moved = state_->endpoints[node_index(node)];
  moved.ip = ip;
  moved.port = port;
  member.ip = parse_ip_address(ip);
  simulation_.set_address(member.host, {port, moved.bus_port()}, member.ip);
}

void ProcessCluster::move_node(const std::string& node, const std::string& former_holder) {
  const std::uint16_t port = endpoint(node).port;
  if (status(node) != sim::Status::down) throw FaultError(node + " is running");
  if (former_holder.empty()) {  // take the next unused address, starting at 127.1.0.1
    const unsigned number = state_->new_addresses++;
    return set_address(node, fmt::format("127.1.{}.{}", number / 250, number % 250 + 1), port);
  }
  const Endpoint& target = find_setup(former_holder).endpoint;
  const std::string holder = find_name(target.address());
  if (!holder.empty() && holder != node) move_node(holder, "");  // frees the address
  set_address(node, target.ip, target.port);
}

void ProcessCluster::start_node(const std::string& node) {
  failures();  // classifies the previous exit now, before `log_start` moves past its messages
  Member& member = find_member(node);
  member.log_start = simulation_.output_bytes(member.host);
  simulation_.start(member.host,
                    make_server_program(binary(node), endpoint(node), find_setup(node).config));
}

void ProcessCluster::await_start(const std::string& node, sim::Duration limit) {
  advance(limit, [&] { return status(node) != sim::Status::up || query(node, {"PING"}); });
}

void ProcessCluster::start_new_node(const std::string& node) {
  start_node(node);
  await_start(node, kWritableDelay);
  for (const ServerFailure& failure : failures()) {
    if (failure.node != node || failure.kind != ServerFailure::Kind::exit) continue;
    throw InputError(fmt::format("{} does not start as node {}: {}; check the server options",
                                 binary(node).description(), node, failure.summary));
  }
  const ServerSetup& setup = find_setup(node);
  for (const protocol::Args& command : setup.commands) run_setup_command(*this, node, command);
  run_setup_command(*this, node, {"DBSIZE"},  // checks that it has loaded its keys
                    protocol::Reply::integer(static_cast<std::int64_t>(setup.key_count)));
  // A server that started without a nodes.conf has chosen its own ID, which must be recorded.
  if (setup.files.contains("nodes.conf")) return;
  if (const auto reply = query(node, {"CLUSTER", "MYID"}))
    state_->endpoints[node_index(node)].id = printable(reply->text);
}

}  // namespace slotlab::cluster
