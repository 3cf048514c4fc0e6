#include "tools/cluster/monitor/monitor.h"

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::cluster {
namespace {

bool hides_log_notices(std::string_view option, std::string_view value) {
  return equals_ignore_case(option, "loglevel") &&
         (equals_ignore_case(value, "warning") || equals_ignore_case(value, "nothing"));
}

// Returns nullopt for a node that does not reply to queries, such as one of the model.
std::optional<ServerReplies> query_server(Cluster& cluster, const NodeSnapshot& node) {
  if (node.status != sim::Status::up || !node.view || !cluster.query(node.name, {"PING"}))
    return std::nullopt;
  return ServerReplies{.slots = cluster.query(node.name, {"CLUSTER", "SLOTS"}),
                       .shards = cluster.query(node.name, {"CLUSTER", "SHARDS"}),
                       .digest = cluster.query(node.name, {"DEBUG", "DIGEST"}),
                       .ip = cluster.endpoint(node.name).ip,
                       .announced_ip = query_setting(cluster, node.name, "cluster-announce-ip"),
                       .key_count = query_key_count(cluster, node.name).value_or(0)};
}

}  // namespace

Monitor::Monitor(Cluster& cluster, const scenario::Scenario& scenario, Subcommand subcommand,
                 std::vector<scenario::CheckSpec> named)
    : cluster_(cluster),
      membership_(scenario),
      history_(cluster, scenario, subcommand, std::move(named)) {
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (const auto* options : {&scenario.servers.options, &node.options}) {
      for (const scenario::ServerOption& option : *options) {
        if (hides_log_notices(option.name.value, option.value))
          incomplete_logs_.insert(node.name.value);
      }
    }
  }
}

std::optional<Violation> Monitor::record_reply(const Exchange& exchange) {
  history_.record_reply(exchange);
  return check_redirection(cluster_, exchange);
}

void Monitor::record_command(const std::string& node, const protocol::Args& args) {
  if (is_call_of(args, "CLUSTER FORGET")) has_forgotten_node_ = true;
  if (is_call_of(args, "CONFIG SET")) {
    for (std::size_t i = 3; i < args.size(); i += 2) {
      if (hides_log_notices(args[i - 1], args[i])) incomplete_logs_.insert(node);
    }
  }
  history_.record_command(node, args);
}

bool Monitor::has_incomplete_log(const std::string& node) {
  return incomplete_logs_.contains(node) ||
         hides_log_notices("loglevel", query_setting(cluster_, node, "loglevel").value_or(""));
}

void Monitor::record_removal(const std::string& node) {
  has_forgotten_node_ = true;
  membership_.record_removal(node);
}

void Monitor::record_new_identity(const std::string& node) {
  NodeSnapshot old = cluster_.snapshot_node(node);
  membership_.record_removal(node);  // with its new ID, it starts outside the cluster
  if (!old.view) return;
  old.name = name_old_identity(node);
  old.status = sim::Status::permanently_down;
  old_identities_.push_back(std::move(old));
}

Quiescence Monitor::await_quiescence(const QuiescenceOptions& options) {
  const scenario::Scenario& scenario = history_.scenario;
  // A scenario's script can dissolve the initial cluster and create another one.
  if (scenario.script) membership_.adopt_new_cluster(cluster_, scenario);
  membership_.mark_promised_nodes_joined();  // so that the checks notice a failed join
  const PrecedingRun run{.node_timeout = sim::milliseconds(scenario.servers.node_timeout_ms),
                         .was_disrupted = history_.was_disrupted(),
                         .has_forgotten_node = has_forgotten_node_,
                         .membership = membership_};
  const Quiescence result = cluster::await_quiescence(cluster_, run, options);
  if (history_.was_disrupted()) history_.observe_all();  // to learn which keys have survived
  return result;
}

ClusterSnapshot Monitor::take_members(const std::vector<protocol::Slot>& key_slots) {
  return membership_.select_members(take_snapshot(key_slots));
}

std::set<std::string> Monitor::list_lost_nodes() const {
  std::set<std::string> nodes;
  for (const Endpoint& node : cluster_.endpoints()) {
    if (!history_.is_tool_test() && cluster_.status(node.name) >= sim::Status::down)
      nodes.insert(node.name);
  }
  return nodes;
}

Evidence Monitor::observe() {
  return {history_, take_members(history_.values.list_slots()), list_lost_nodes()};
}

Evidence Monitor::observe_end() {
  Evidence end{.history = history_, .lost_nodes = list_lost_nodes()};
  const std::vector<protocol::Slot> checked = history_.values.list_slots();
  std::set<protocol::Slot> slots(checked.begin(), checked.end());
  for (const std::string& key : history_.keys())
    slots.insert(protocol::key_slot(key));  // workloads
  ClusterSnapshot snapshot = take_snapshot({slots.begin(), slots.end()});
  for (NodeSnapshot& node : snapshot.nodes) {
    if (end.lost_nodes.contains(node.name)) node.status = sim::Status::permanently_down;
  }
  end.members = membership_.select_members(std::move(snapshot));
  end.foreign_nodes = membership_.find_foreign_nodes(cluster_, end.members);
  for (const Endpoint& node : cluster_.endpoints()) {
    if (cluster_.is_partitioned(node.name)) end.partitioned_nodes.insert(node.name);
    end.hides_votes = end.hides_votes || has_incomplete_log(node.name);
  }
  end.requires_full_coverage = history_.scenario.servers.require_full_coverage;
  for (const NodeSnapshot& node : end.members.nodes) {
    const std::optional<ServerReplies> replies = query_server(cluster_, node);
    if (!replies) continue;
    if (end.servers.empty()) {
      const auto setting = query_setting(cluster_, node.name, "cluster-require-full-coverage");
      if (setting) end.requires_full_coverage = *setting == "yes";
    }
    end.servers.emplace(node.name, *replies);
  }
  return end;
}

Evidence Monitor::read_keys(Evidence end, RoutingClient& reader, bool stops_at_damage) {
  const Values& values = history_.values;
  const bool needs_values = needs_final_values(end);
  for (const auto& [key, key_register] : values.registers) {
    if (!needs_values || values.is_unchecked(key)) continue;
    const auto& reply = end.values[key] = reader.read_even_if_down({"GET", key});
    if (reply) history_.record_read(key, *reply);
    if (stops_at_damage && contains(check_final_value(end, key).violations,
                                    sim::Severity::permanent, &Violation::severity))
      break;
  }
  for (const std::string& key : values.ttl_suspects) {
    if (history_.is_checked(properties::kNoKeyLoss) && !values.is_unchecked(key))
      end.ttls[key] = reader.read_even_if_down({"PTTL", key});
  }
  return end;
}

// Where a node lists no keys in a slot, it may be hiding them, so this looks up the known keys.
// SOURCE: Redis 8.8.0, clusterCommand, which counts no keys in a slot that the node does not serve.
ClusterSnapshot Monitor::take_snapshot(const std::vector<protocol::Slot>& key_slots) {
  ClusterSnapshot snapshot = cluster_.snapshot(key_slots);
  for (NodeSnapshot& node : snapshot.nodes) {
    if (!node.view || node.keys.empty()) continue;  // it has not answered for any slot
    if (node.in_sync.value_or(false)) continue;     // such a replica is judged by its master's keys
    const auto candidates = filter_to_vector(history_.keys(), [&](const std::string& key) {
      const auto* const listed = find_or_null(node.keys, protocol::key_slot(key));
      return listed && listed->empty();
    });
    const std::optional<StoredKeys> hidden = cluster_.read_stored_keys(node.name, candidates);
    if (!hidden) node.error = kUnknownKeys;
    for (const auto& entry : hidden.value_or(StoredKeys{})) {
      node.keys[protocol::key_slot(entry.first)].push_back(entry.first);
    }
  }
  append_range(snapshot.nodes, old_identities_);
  return snapshot;
}

}  // namespace slotlab::cluster
