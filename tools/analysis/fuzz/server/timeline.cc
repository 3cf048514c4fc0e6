// After each event, update() reads the new log lines and the nodes.conf (the view) of each server
// that has run. The view shows what has changed, and the log shows why. For example, "Failover
// election won" sets Server::evidence, which compare_views() uses once the view shows a master.
#include "tools/analysis/fuzz/server/timeline.h"

#include <algorithm>
#include <utility>

#include "sim/base/text.h"

namespace slotlab::fuzz::server {
namespace {

std::string format_line_address(const protocol::NodeLine& line) {
  return line.ip + ":" + std::to_string(line.port);
}

}  // namespace

Timeline::Timeline(cluster::ProcessCluster& cluster, const scenario::Scenario& scenario,
                   const std::vector<std::string>& keys)
    : cluster_(cluster),
      keys_(keys),
      // A handshake gets the node timeout, but at least 1 s. SOURCE: Redis 8.8.0, clusterCron.
      handshake_timeout_(sim::milliseconds(std::max(scenario.servers.node_timeout_ms, 1000U))) {
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    const std::string& name = spec.name.value;
    // The nodes that start joined are cluster 0.
    Node& node = nodes_.emplace_back(
        Node{.name = name, .shard = make_group_id(), .cluster = spec.joined ? 0 : make_group_id()});
    servers_.push_back({.host = cluster.host(name),
                        .log_offset = cluster.log(name).size(),
                        .component = node.cluster});
    update_address(node);
    if (const cause::SharedView view = read_view(node)) set_view(node, view);
    names_by_id_[cluster.initial_id(name)] = name;
  }
  for (const scenario::NodeSpec& spec : scenario.nodes) {
    const scenario::NodeSpec& master =
        spec.replica_of ? *scenario.node(spec.replica_of->value) : spec;
    Node& node = *find_mutable_node(spec.name.value);
    node.shard = find_node(master.name.value)->shard;  // a replica shares its shard and keys
    for (const scenario::KeysInSlot& slot : master.keys) {
      for (const auto& key : slot.names) node.keys.insert(key.value);
    }
  }
}

Timeline::Server& Timeline::get_server(const Node& node) {
  return servers_[static_cast<std::size_t>(&node - nodes_.data())];
}

bool Timeline::is_running(const Node& node) const {
  return cluster_.status(node.name) == sim::Status::up;
}

bool Timeline::has_address(const Node& node, const protocol::NodeLine& line) const {
  const cluster::Endpoint& endpoint = cluster_.endpoint(node.name);
  return line.ip == endpoint.ip && line.port == endpoint.port;
}

bool Timeline::has_met(const std::string& node, const protocol::Args& meet,
                       sim::Instant since) const {
  const std::string address = meet[2] + ":" + meet[3];
  const cause::SharedView& view = find_node(node)->view;  // nodes.conf omits pending handshakes
  if (view && std::ranges::count(view->nodes, address, format_line_address) > 0) return true;
  if (cluster_.find_name(address) == node) return true;  // a MEET with itself
  const auto listed = last_listed_.find({node, address});
  return listed != last_listed_.end() && listed->second > since;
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
  while (read_log(node)) {
  }
  compare_views(node);
}

void Timeline::record_file_change(const std::string& name, bool is_power_loss) {
  Node& node = *find_mutable_node(name);
  if (is_power_loss) {
    get_server(node).evidence.reason =
        Change::Reason::power_loss;  // for the changes that compare_views() finds
  } else {
    get_server(node).is_being_edited = true;  // a peer that the edit adds is no accidental merge
    add(node, {.kind = Change::Kind::edit});
  }
  compare_views(node);
  get_server(node).evidence.reason.reset();
  get_server(node).is_being_edited = false;
}

void Timeline::record_other_databases(const std::string& key) {
  for (const Node& node : nodes_) {
    if (!node.view || !node.view->myself().master) continue;
    const auto reply = cluster_.query(node.name, {"INFO", "keyspace"});
    if (!reply) continue;
    for (const std::string_view line : split(reply->text, '\n')) {  // "db1:keys=2,..."
      if (!line.starts_with("db") || line.starts_with("db0:")) continue;
      const std::string database(line.substr(2, line.find(':') - 2));
      cluster_.query(node.name, {"SELECT", database});
      const auto value = cluster_.query(node.name, {"GET", key});
      cluster_.query(node.name, {"SELECT", "0"});
      if (!value || value->type != protocol::Reply::Type::bulk) continue;
      add(node, {.kind = Change::Kind::other_database,
                 .lost_keys = {key},
                 .database = database,
                 .value = value->text});
    }
  }
}

void Timeline::record_request(const std::string& name, const protocol::Args& args) {
  History::record_request(name, args);
  if (!is_call_of(args, "CLUSTER MEET", 2)) return;
  if (const Node* const peer = find_node(cluster_.find_name(args[2] + ":" + args[3]))) {
    meetings_.insert({name + " " + join_with_spaces(args), {name, peer->name}});
  }
}

void Timeline::record_reply(const std::string& name, const protocol::Args& args, bool is_error) {
  if (args.size() > 3 && equals_ignore_case(args[0], "MIGRATE")) {
    record_moved_keys(*find_mutable_node(name), args);
  }
  History::record_reply(name, args);
  if (!meetings_.empty()) end_meeting(name + " " + join_with_spaces(args), is_error);
}

void Timeline::record_tool_start(const std::string& tool, const std::string& subcommand,
                                 const std::vector<std::string>& nodes) {
  if (subcommand == "fix") ++running_fixes_;
  meetings_.emplace(tool, nodes);
}

void Timeline::record_tool_end(const std::string& tool, const std::string& subcommand,
                               bool has_sent_meet) {
  end_meeting(tool, /*is_refused=*/!has_sent_meet);
  if (subcommand != "fix") return;
  for (Node& node : nodes_) update(node);  // during `fix`, update() may have skipped some
  --running_fixes_;
}

bool Timeline::read_log(Node& node) {
  Server& server = get_server(node);
  const std::string_view log = cluster_.simulation().output(server.host);
  // A query can append to the log, so the lines are copied first.
  const std::size_t start = std::min(server.log_offset, log.size());  // a long log is truncated
  const std::size_t end = log.rfind('\n') + 1;
  server.log_offset = std::max(start, end);
  if (end <= start) return false;
  const std::string lines(log.substr(start, end - start));
  for (const std::string_view line : split(lines, '\n')) {
    // The message follows the log level, as in "1:M 01 Jan 2026 00:00:00.000 * Ready to accept".
    const std::size_t level = std::min(line.find(" * "), line.find(" # "));
    if (level != std::string_view::npos) read_log_line(node, line.substr(level + 3));
  }
  return true;
}

// This is the only place where a log line becomes a change, or the reason for the next one.
// SOURCE: the messages of Redis 6.2.6 to 8.8.0, and of Valkey 9.0.3 and 9.1.0.
void Timeline::read_log_line(Node& node, std::string_view line) {
  using enum Change::Reason;
  Server& server = get_server(node);
  const auto has = [&](std::string_view text) { return line.find(text) != line.npos; };
  const auto add_line = [&](Change::Kind kind, protocol::Epoch epoch = 0) {
    add(node, {.kind = kind, .election_epoch = epoch, .log_line = std::string(line)});
  };
  if (has("Ready to accept connections")) {
    server.failover = election;  // the default: an automatic failover
    server.has_candidacy = false;
    update_address(node);
    record_start(node);
  } else if (has("sync: Finished with success") || has("Successful partial resync")) {
    node.sync = cause::Sync::done;
    add(node, {.kind = has("partial") ? Change::Kind::partial_sync : Change::Kind::full_sync});
    observe_keys(node, protocol::kEverySlot);  // a sync may change any key
  } else if (has("failover") && has(" request accepted")) {
    server.failover = has("Forced") ? forced : manual;
  } else if (has("Manual failover timed out")) {
    server.failover = election;
    add_line(Change::Kind::logged_error);
  } else if (has("Currently unable to failover: Disconnected")) {
    add(node, {.kind = Change::Kind::stale_data});
  } else if (has("Starting a failover election")) {
    server.has_candidacy = true;
    add_line(Change::Kind::candidacy);
  } else if (has("Failover election won")) {
    server.evidence.failover = server.has_candidacy ? server.failover : old_votes;
  } else if (has("Taking over the ")) {
    server.evidence.failover = takeover;
  } else if (has("configEpoch collision")) {
    server.evidence.has_collision = true;
  } else if (has("is ready to takeover slots") || has("completed successfully. This node")) {
    server.evidence.has_atomic_import = true;
  } else if (has("New slot import job created")) {
    add(node, {.kind = Change::Kind::atomic_import});
  } else if (has("successfully received slot snapshot")) {
    add(node, {.kind = Change::Kind::snapshot_end});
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
    add_line(Change::Kind::claim_by_heartbeat);
  } else if (has("as failing (quorum") || has("Sending MEET") || has("Ignore stale message") ||
             has("Address updated for node") || has("User requested shutdown")) {
    add_line(Change::Kind::log_line);  // shown in the trace
  }
}

cause::SharedView Timeline::read_view(Node& node) {
  Server& server = get_server(node);
  std::optional<std::string> config = cluster_.simulation().read_file(server.host, "nodes.conf");
  if (!config || *config == server.config) return nullptr;
  server.config = std::move(*config);
  try {
    protocol::NodesText table = protocol::parse_nodes_text(server.config, "nodes.conf");
    if (std::ranges::count(table.nodes, true, &protocol::NodeLine::myself) != 1) return nullptr;
    return std::make_shared<const properties::LocalView>(properties::LocalView{
        .nodes = std::move(table.nodes), .current_epoch = table.current_epoch.value_or(0)});
  } catch (const InputError&) {
    return nullptr;  // a fork of Redis may use another format; no causes are found then
  }
}

void Timeline::compare_views(Node& node) {
  const cause::SharedView view = read_view(node);
  if (!view) return;
  const cause::SharedView before = set_view(node, view);
  if (!before) return;  // this is the node's first view
  for (const auto& line : before->nodes)
    last_listed_[{node.name, format_line_address(line)}] = now();
  Server& server = get_server(node);
  const protocol::NodeLine &old = before->myself(), &myself = view->myself();
  if (old.id != myself.id) {
    if (view->nodes.size() == 1) node.cluster = server.component = make_group_id();  // it is alone
    server.has_new_id = true;
    return record_new_id(node, before, cluster::name_old_identity(node.name));
  }
  // A promotion ends the failover. After a takeover, the node keeps the votes of its last election.
  if (old.replica && myself.master) {
    server.failover = Change::Reason::election;
    if (server.evidence.failover != Change::Reason::takeover) server.has_candidacy = false;
  }
  if (old.master && !myself.master_id.empty()) server.has_candidacy = false;  // demoted
  add_merges(node, before);
  const cause::Evidence evidence = std::exchange(server.evidence, {});
  const bool shows_failover = myself.master && (old.replica || old.epoch != myself.epoch);
  if (!shows_failover) server.evidence.failover = evidence.failover;  // for a later view
  record_differences(node, before, evidence);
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
