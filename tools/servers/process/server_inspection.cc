// The snapshots and the stability of a ProcessCluster, obtained through the servers' commands.
#include <fmt/format.h>

#include <map>

#include "models/protocol/server_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/servers/process/process_cluster.h"

namespace slotlab::cluster {
namespace {

using protocol::find_info_field;

// ERRORS: throws InputError if the reply is missing or an error.
protocol::Reply query_checked(Cluster& cluster, const std::string& node,
                              const protocol::Args& args) {
  std::optional<protocol::Reply> reply = cluster.query(node, args);
  if (!reply) throw InputError(join_with_spaces(args) + ": no reply");
  if (reply->is_error()) throw InputError(join_with_spaces(args) + ": " + reply->text);
  return std::move(*reply);
}

std::uint64_t parse_info_number(std::string_view info, const std::string& key) {
  const auto number = read_number<std::uint64_t>(find_info_field(info, key));
  if (!number) throw InputError("the reply has no numeric field " + key);
  return *number;
}

properties::LocalView query_local_view(Cluster& cluster, const std::string& node) {
  const std::string nodes = query_checked(cluster, node, {"CLUSTER", "NODES"}).text;
  const std::string info = query_checked(cluster, node, {"CLUSTER", "INFO"}).text;
  properties::LocalView view = parse_local_view(nodes, "CLUSTER NODES");
  view.current_epoch = parse_info_number(info, "cluster_current_epoch");
  view.config_epoch = parse_info_number(info, "cluster_my_epoch");
  view.state_ok = find_info_field(info, "cluster_state") == "ok";
  protocol::NodeLine& myself = *find_first_if(view.nodes, &protocol::NodeLine::myself);
  const auto shard = myself.master ? cluster.query(node, {"CLUSTER", "MYSHARDID"}) : std::nullopt;
  if (shard && !shard->is_error()) myself.shard_id = shard->text;  // an error before Redis 7.2
  return view;
}

std::vector<std::string> query_keys(Cluster& cluster, const std::string& node,
                                    protocol::Slot slot) {
  const std::string number = std::to_string(slot);
  const auto count = query_checked(cluster, node, {"CLUSTER", "COUNTKEYSINSLOT", number}).number;
  if (count == 0) return {};
  const protocol::Reply reply =
      query_checked(cluster, node, {"CLUSTER", "GETKEYSINSLOT", number, std::to_string(count)});
  std::vector<std::string> keys = map_to_vector(reply.items, &protocol::Reply::text);
  std::ranges::sort(keys);
  return keys;
}

// Whether the node is a replica that has caught up with its master. Returns nullopt if unknown.
std::optional<bool> query_in_sync(Cluster& cluster, const std::string& node,
                                  const properties::LocalView& view) {
  if (!view.myself().replica) return false;
  const protocol::NodeLine* const line = view.find_node(view.myself().master_id);
  if (line == nullptr) return std::nullopt;
  const std::string master = cluster.find_name(line->address());
  if (master.empty()) return std::nullopt;
  try {
    // Read the master's offset first, so that a synchronized replica is never behind.
    const protocol::Args info = {"INFO", "replication"};
    const std::string source = query_checked(cluster, master, info).text;
    const std::string replica = query_checked(cluster, node, info).text;
    return find_info_field(source, "role") == "master" &&
           find_info_field(replica, "master_link_status") == "up" &&
           find_info_field(replica, "master_sync_in_progress") == "0" &&
           parse_info_number(replica, "slave_repl_offset") >=
               parse_info_number(source, "master_repl_offset");
  } catch (const InputError&) {
    return std::nullopt;
  }
}

// Returns true if no failure detection, handshake or synchronization is visibly in progress.
// REQUIRES: the views of all running nodes are known.
bool is_settled(const Cluster& cluster, const properties::ClusterSnapshot& state) {
  std::map<std::string, bool> fail_flags;  // by unavailable node; all views must agree on FAIL
  for (const properties::NodeSnapshot& observer : state.nodes) {
    if (observer.status != sim::Status::up) continue;
    for (const protocol::NodeLine& line : observer.view->nodes) {
      if (line.myself) continue;
      const bool failing = line.fail || line.pfail;
      if (is_unavailable_peer(cluster, line)) {
        fail_flags.try_emplace(line.id, line.fail);
        if (!failing || fail_flags.at(line.id) != line.fail) return false;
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
std::optional<std::string> encode_views(const Cluster& cluster,
                                        const properties::ClusterSnapshot& state) {
  std::string out;
  for (const properties::NodeSnapshot& observer : state.nodes) {
    if (observer.status != sim::Status::up) continue;
    if (!observer.view) return std::nullopt;
    out += fmt::format("\n{} {}", observer.view->state_ok, observer.view->current_epoch);
    for (const protocol::NodeLine& line : observer.view->nodes) {
      // A link to an unavailable node counts as connected, since each reconnection flips it.
      out += fmt::format("\n{} {} {} {}{}{}{}{}{}{}", line.id, line.epoch, line.master_id,
                         line.connected || is_unavailable_peer(cluster, line), line.master,
                         line.replica, line.pfail, line.fail, line.handshake, line.no_addr);
      for (const auto& range : line.slots) out += fmt::format(" {}-{}", range.first, range.last);
      for (const auto& open : line.migrating) out += fmt::format(" {}>{}", open.slot, open.id);
      for (const auto& open : line.importing) out += fmt::format(" {}<{}", open.slot, open.id);
    }
  }
  return out;
}

}  // namespace

properties::LocalView parse_local_view(const std::string& text, const std::string& source) {
  protocol::NodesText table = protocol::parse_nodes_text(text, source);
  if (std::ranges::count(table.nodes, true, &protocol::NodeLine::myself) != 1) {
    throw InputError(source + ": expected exactly one 'myself' entry");
  }
  return {.nodes = std::move(table.nodes), .current_epoch = table.current_epoch.value_or(0)};
}

properties::NodeSnapshot ProcessCluster::snapshot_node(
    const std::string& node, const std::vector<protocol::Slot>& key_slots) {
  properties::NodeSnapshot result{.name = node, .status = status(node)};
  try {
    if (result.status == sim::Status::paused) {
      result.error = "the server is paused";
    } else if (result.status == sim::Status::down) {
      result.in_sync = false;
      result.view = parse_local_view(read_nodes_conf(node), "nodes.conf");
      result.view->config_epoch = result.view->compute_config_epoch();  // there is no CLUSTER INFO
    } else {
      for (const protocol::Slot slot : key_slots) result.keys[slot] = query_keys(*this, node, slot);
      result.view = query_local_view(*this, node);
      result.in_sync = query_in_sync(*this, node, *result.view);
    }
  } catch (const InputError& error) {
    result.error = error.what();
  }
  if (result.view) std::ranges::sort(result.view->nodes, {}, &protocol::NodeLine::id);
  return result;
}

bool ProcessCluster::wait_until_stable(sim::Duration limit) {
  constexpr sim::Duration kInterval = {kStablePeriod.us / 4};
  const sim::Instant deadline = now() + limit;
  std::optional<std::string> previous;
  sim::Instant last_change;
  const sim::Duration fallback_period = select_fallback_period(*this, node_timeout_);
  while (true) {
    const properties::ClusterSnapshot state = snapshot();
    const std::optional<std::string> views = encode_views(*this, state);
    if (views != previous) last_change = now();
    previous = views;
    const bool has_settled = views && is_settled(*this, state);
    const sim::Duration period = has_settled ? kStablePeriod : fallback_period;
    if (views && now() - last_change >= period) return true;
    if (now() >= deadline) return false;
    advance(std::min(kInterval, deadline - now()));
  }
}

}  // namespace slotlab::cluster
