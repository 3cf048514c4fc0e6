// After each event, update() reads the new log lines and the nodes.conf (the view) of each server
// that has run. The view shows what has changed, and the log shows why. So a line such as "Failover
// election won" is kept as evidence until the view changes.
//
// Two clusters merge when a node of one learns of a node of the other. To tell an accident from a
// deliberate merge, `merges_` records each request to meet: a CLUSTER MEET, or a run of a tool.
#include "tools/analysis/fuzz/server/timeline.h"

#include <utility>

#include "models/scenario/involvement.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::fuzz::server {
namespace {

// Returns the numbers of the databases other than 0 in which the node has keys.
std::vector<std::string> list_other_databases(cluster::Cluster& cluster, const std::string& node) {
  const std::optional<protocol::Reply> reply = cluster.query(node, {"INFO", "keyspace"});
  if (!reply) return {};
  std::vector<std::string> databases;
  for (const std::string_view line : split(reply->text, '\n')) {  // "db1:keys=2,..."
    if (!line.starts_with("db") || line.starts_with("db0:")) continue;
    databases.emplace_back(line.substr(2, line.find(':') - 2));
  }
  return databases;
}

}  // namespace

Timeline::Timeline(cluster::ProcessCluster& cluster, const scenario::Scenario& scenario,
                   const std::vector<std::string>& keys)
    : cluster_(cluster),
      keys_(keys),
      // A handshake gets the node timeout, but at least 1 s. SOURCE: Redis 8.8.0, clusterCron.
      merges_(nodes_, sim::milliseconds(std::max(scenario.servers.node_timeout_ms, 1000U))) {
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    const std::string& name = spec.name.value;
    Node& node = nodes_.emplace_back(Node{.name = name, .shard = make_group_id()});
    merges_.place_node(name, spec.joined);
    servers_.push_back({.host = cluster.host(name),
                        .log = cluster.follow_log(name),
                        .address = cluster.endpoint(name).address()});
    if (const cause::SharedView view = read_view(node)) History::set_view(node, view);
    names_by_id_[cluster.initial_id(name)] = name;
  }
  for (Node& node : nodes_) {  // A replica shares the shard and the keys of its master.
    const std::string master = scenario::find_initial_shard(scenario, node.name);
    node.shard = find_node(master)->shard;
    for (const std::string& key : scenario.node(master)->key_names()) node.keys.insert(key);
  }
}

Timeline::Server& Timeline::get_server(const Node& node) {
  return servers_[static_cast<std::size_t>(&node - nodes_.data())];
}

bool Timeline::is_running(const Node& node) const {
  return cluster_.status(node.name) == sim::Status::up;
}

bool Timeline::has_address(const Node& node, const protocol::NodeLine& line) const {
  return line.address() == cluster_.endpoint(node.name).address();
}

bool Timeline::has_met(const std::string& node, const protocol::Args& meet,
                       sim::Instant since) const {
  const std::string address = meet[2] + ":" + meet[3];
  const cause::SharedView& view = find_node(node)->view;  // nodes.conf omits pending handshakes
  if (view && contains(view->nodes, address, &protocol::NodeLine::address)) return true;
  if (cluster_.find_name(address) == node) return true;  // a MEET with itself
  return find_or_default(known_until_, std::pair(node, address)) > since;
}

void Timeline::update() {
  // `redis-cli --cluster fix` assigns uncovered slots one by one in random order, which makes
  // nodes.conf long and changes it each time. Such a file is therefore parsed only at intervals.
  constexpr std::size_t kLongConfigBytes = 4096;
  constexpr sim::Duration kLongConfigInterval = sim::milliseconds(50);
  for (Node& node : nodes_) {
    const Server& server = get_server(node);
    const bool is_throttled = running_fixes_ > 0 && server.config.size() > kLongConfigBytes;
    if (!is_throttled || cluster_.now() >= server.update_time + kLongConfigInterval) update(node);
  }
}

void Timeline::catch_up(Node& node) {
  if (running_fixes_ > 0) update(node);  // during `fix`, update() may have skipped this node
}

void Timeline::update(Node& node) {
  Server& server = get_server(node);
  const std::uint64_t activations = cluster_.simulation().activation_count(server.host);
  if (activations == server.activations) return;  // the process has not run since the last update
  server.activations = activations;
  server.update_time = cluster_.now();
  // Handling a log line can query the server, which may then log more. Read until no line is left,
  // so that the log is not behind the nodes.conf that is read next.
  for (auto lines = server.log.take_messages(); !lines.empty();
       lines = server.log.take_messages()) {
    for (const std::string& line : lines) read_log_line(node, line);
  }
  record_view_changes(node);
}

void Timeline::record_power_loss(const std::string& name) {
  Node& node = *find_mutable_node(name);
  get_server(node).evidence.reason = Change::Reason::power_loss;
  record_view_changes(node);
  get_server(node).evidence.reason.reset();
}

void Timeline::record_edit(const std::string& name) {
  Node& node = *find_mutable_node(name);
  History::add(node, {.kind = Change::Kind::edit});
  record_view_changes(node, /*is_edit=*/true);
}

void Timeline::record_other_databases(const std::string& key) {
  for (const Node& node : nodes_) {
    if (!node.view || !node.view->myself().master) continue;
    for (const std::string& database : list_other_databases(cluster_, node.name)) {
      cluster_.query(node.name, {"SELECT", database});
      const auto value = cluster_.query(node.name, {"GET", key});
      cluster_.query(node.name, {"SELECT", "0"});
      if (!value || value->type != protocol::Reply::Type::bulk) continue;
      History::add(node, {.kind = Change::Kind::other_database,
                          .lost_keys = {key},
                          .database = database,
                          .value = value->text});
    }
  }
}

void Timeline::record_request(const std::string& name, const protocol::Args& args) {
  History::record_request(name, args);
  if (const cluster::Endpoint* peer = find_meet_peer(cluster_, args))
    merges_.begin_request(name + " " + join_with_spaces(args), {name, peer->name});
}

void Timeline::record_reply(const std::string& name, const protocol::Args& args, bool is_error) {
  if (is_call_of(args, "MIGRATE", /*min_operands=*/3)) {
    record_moved_keys(*find_mutable_node(name), args);
  }
  History::record_reply(name, args);
  if (is_call_of(args, "CLUSTER MEET"))
    merges_.end_request(name + " " + join_with_spaces(args), is_error, now());
}

void Timeline::record_tool_start(const std::string& tool, const std::string& subcommand,
                                 const std::vector<std::string>& nodes) {
  if (subcommand == "fix") ++running_fixes_;
  merges_.begin_request(tool, nodes);
}

void Timeline::record_tool_end(const std::string& tool, const std::string& subcommand,
                               bool has_sent_meet) {
  merges_.end_request(tool, /*is_refused=*/!has_sent_meet, now());
  if (subcommand != "fix") return;
  for (Node& node : nodes_) update(node);  // during `fix`, update() may have skipped some
  --running_fixes_;
}

// This is the only place where a log line becomes a change, or the reason for the next one.
// SOURCE: the messages of Redis 6.2.6 to 8.8.0, and of Valkey 9.0.3 and 9.1.0.
void Timeline::read_log_line(Node& node, std::string_view line) {
  Server& server = get_server(node);
  const auto has = [&](std::string_view text) { return line.find(text) != line.npos; };
  const auto add_line = [&](Change::Kind kind, protocol::Epoch epoch = 0) {
    History::add(node, {.kind = kind, .election_epoch = epoch, .log_line = std::string(line)});
  };
  if (has("Ready to accept connections")) {
    record_restart(node);
  } else if (has("sync: Finished with success") || has("Successful partial resync")) {
    node.sync = cause::Sync::done;
    History::add(node,
                 {.kind = has("partial") ? Change::Kind::partial_sync : Change::Kind::full_sync});
    History::observe_keys(node, protocol::kEverySlot);  // a sync may change any key
  } else if (has("failover") && has(" request accepted")) {
    server.failover.record_request(has("Forced"));
  } else if (has("Manual failover timed out")) {
    server.failover.record_request_timeout();
    add_line(Change::Kind::logged_error);
  } else if (has("Currently unable to failover: Disconnected")) {
    History::add(node, {.kind = Change::Kind::stale_data});
  } else if (has("Starting a failover election")) {
    server.failover.record_election_start();
    add_line(Change::Kind::candidacy);
  } else if (has("Failover election won")) {
    server.failover.record_victory();
  } else if (has("Taking over the ")) {
    server.failover.record_takeover();
  } else if (has("configEpoch collision")) {
    server.evidence.has_collision = true;
  } else if (has("is ready to takeover slots") || has("completed successfully. This node")) {
    server.evidence.has_atomic_import = true;
  } else if (has("New slot import job created")) {
    History::add(node, {.kind = Change::Kind::atomic_import});
  } else if (has("successfully received slot snapshot")) {
    History::add(node, {.kind = Change::Kind::snapshot_end});
  } else if (has("Write pause timeout") || has("Write loss risk")) {
    add_line(Change::Kind::pause_timeout);
  } else if (has("payload version or checksum are wrong")) {
    add_line(Change::Kind::rejected_payload);
  } else if (has("== CRITICAL ==")) {
    add_line(Change::Kind::logged_error);
  } else if (has("Failover auth granted")) {  // "... to ID for epoch 5"
    add_line(Change::Kind::vote,
             read_number<protocol::Epoch>(line.substr(line.rfind(' ') + 1)).value_or(0));
  } else if (has("Clear my importing source")) {
    // Valkey ends an import without SETSLOT NODE if the source no longer claims the slot.
    add_line(Change::Kind::claim_by_heartbeat);
  } else if (has("as failing (quorum") || has("Sending MEET") || has("Ignore stale message") ||
             has("Address updated for node") || has("User requested shutdown")) {
    add_line(Change::Kind::log_line);  // shown in the trace
  }
}

void Timeline::record_restart(Node& node) {
  Server& server = get_server(node);
  server.failover.record_restart();
  // At a new address, the node may be mistaken for a member of another cluster and join it. That is
  // an accident even if an old MEET once asked for it in vain, so such requests expire now.
  const std::string address = cluster_.endpoint(node.name).address();
  if (std::exchange(server.address, address) != address) merges_.expire_requests(now());
  History::record_start(node);
}

cause::SharedView Timeline::read_view(Node& node) {
  Server& server = get_server(node);
  std::optional<std::string> config = cluster_.simulation().read_file(server.host, "nodes.conf");
  if (!config || *config == server.config) return nullptr;
  server.config = std::move(*config);
  try {
    return std::make_shared<properties::LocalView>(
        cluster::parse_local_view(server.config, "nodes.conf"));
  } catch (const InputError&) {
    return nullptr;  // a fork of Redis may use another format; no causes are found then
  }
}

void Timeline::record_view_changes(Node& node, bool is_edit) {
  const cause::SharedView view = read_view(node);
  if (!view) return;
  const cause::SharedView before = History::set_view(node, view);
  if (!before) return;  // this is the node's first view
  for (const auto& line : before->nodes) known_until_[{node.name, line.address()}] = now();
  if (before->myself().id != view->myself().id) {
    merges_.record_reset(node);
    return History::record_new_id(node, before, cluster::name_old_identity(node.name));
  }
  record_merges(node, before, is_edit);
  Server& server = get_server(node);
  cause::Evidence evidence = std::exchange(server.evidence, {});
  evidence.failover = server.failover.result();
  server.failover.record_view(before->myself(), view->myself());
  History::record_differences(node, before, evidence);
}

// Tests each peer that is new in the node's view for a merge of two clusters.
void Timeline::record_merges(const Node& node, const cause::SharedView& before, bool is_edit) {
  for (const protocol::NodeLine& line : node.view->nodes) {
    if (before->find_node(line.id) != nullptr) continue;
    const Node* const peer = find_node(find_name(line.id));
    if (peer == nullptr || peer == &node || !peer->view) continue;
    if (auto merge = merges_.record_new_peer(node, *before, *peer, is_edit))
      History::add(node, *merge, before);
  }
}

std::optional<std::set<std::string>> Timeline::read_keys(const Node& node,
                                                         const std::vector<std::string>& keys) {
  const std::optional<cluster::StoredKeys> stored = cluster_.read_stored_keys(node.name, keys);
  if (!stored) return std::nullopt;
  std::set<std::string> names;
  for (const auto& entry : *stored) names.insert(entry.first);
  return names;
}

// Keys that a MIGRATE has moved are not lost when the source gives up the slot.
void Timeline::record_moved_keys(Node& source, const protocol::Args& migrate) {
  Node* const target = find_mutable_node(cluster_.find_name(migrate[1] + ":" + migrate[2]));
  for (const std::string& key : migrate) {  // any argument that names a key of the source
    if (target == nullptr || !source.keys.contains(key)) continue;
    const auto stored = read_keys(source, {key});
    if (!stored || stored->contains(key)) continue;
    source.keys.erase(key);
    target->keys.insert(key);
  }
}

}  // namespace slotlab::fuzz::server
