#include "tools/analysis/diagnose/evidence/node_queries.h"

#include <algorithm>

#include "models/protocol/key_slot.h"
#include "models/protocol/server_text.h"
#include "sim/base/text.h"
#include "tools/analysis/diagnose/evidence/info_text.h"
#include "tools/cluster/cluster.h"

namespace slotlab::repair {
namespace {

using cluster::ConnectionError;
using cluster::find_map_value;
using protocol::Args;
using protocol::find_info_field;
using protocol::Reply;
using protocol::Slot;

// Returns an empty string if CONFIG is denied or renamed, or if there is no such parameter.
std::string query_parameter(Session& session, const std::string& name) {
  const Reply reply = session.call({"CONFIG", "GET", name});
  return reply.items.size() == 2 ? reply.items[1].text : "";
}

// Returns the entries of CLUSTER SHARDS for the nodes in the shard of `id`, by node id. Returns
// none if the command fails or does not list that node.
std::map<std::string, Reply> query_shard(Session& session, const std::string& id) {
  const Reply shards = session.call({"CLUSTER", "SHARDS"});
  for (const Reply& shard : shards.items) {
    std::map<std::string, Reply> nodes;
    for (const Reply& node : find_map_value(shard, "nodes").items)
      nodes[find_map_value(node, "id").text] = node;
    if (nodes.contains(id)) return nodes;
  }
  return {};
}

// Returns the port in CLUSTER SHARDS from which the bus port derives, or 0 if it is `self.port` or
// unknown. Unlike CLUSTER NODES, that command lists both the TLS and the plain port.
std::uint16_t infer_peer_port(Session& session, const protocol::NodeLine& self) {
  if (self.bus_port == self.port + kBusPortOffset) return 0;
  const Reply node = query_shard(session, self.id)[self.id];
  for (const char* field : {"port", "tls-port"}) {
    const std::int64_t port = find_map_value(node, field).number;
    if (port > 0 && port == self.bus_port - kBusPortOffset) return static_cast<std::uint16_t>(port);
  }
  return 0;
}

// Parses the field names and values of one job. Returns nullopt if an essential one is missing.
// SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.
std::optional<MigrationJob> parse_job(const Reply& reply) {
  MigrationJob job;
  for (std::size_t i = 0; i + 1 < reply.items.size(); i += 2) {
    const std::string &field = reply.items[i].text, &value = reply.items[i + 1].text;
    if (field == "name" || field == "id") job.id = value;
    if (field == "source_node" || field == "source") job.source = value;
    if (field == "target_node" || field == "dest") job.target = value;
    if (field == "state") job.state = value;
    if (field == "message" || field == "last_error") job.error = value;
    if (field != "slot_ranges" && field != "slots") continue;
    for (const std::string_view token : split_whitespace(value)) {
      if (const auto range = protocol::parse_slot_range(token)) job.slots.push_back(*range);
    }
  }
  if (job.id.empty() || job.slots.empty() || job.state.empty()) return std::nullopt;
  return job;
}

bool is_active(const MigrationJob& job, bool retries_failed_jobs) {
  // A former replica lists the jobs of its master, without node ids.
  if (job.source.empty() || job.target.empty()) return false;
  if (job.state == "failed") return retries_failed_jobs;
  return job.state != "success" && job.state != "completed" && job.state != "canceled" &&
         job.state != "cancelled";
}

void read_info_reply(Session& session, NodeFacts& facts) {
  const std::string info = query(session, {"INFO"}, Reply::Type::bulk).text;
  if (!read_info_text(info, facts)) throw ConnectionError("INFO: unexpected reply");
}

}  // namespace

void require_type(const Reply& reply, Reply::Type type, const std::string& command) {
  if (reply.type == type) return;
  if (reply.is_error()) throw QueryRefused(command + ": " + reply.text);
  throw ConnectionError(command + ": unexpected reply");
}

Reply query(Session& session, const Args& args, Reply::Type type) {
  Reply reply = session.call(args);
  require_type(reply, type, join_with_spaces(args));
  return reply;
}

View query_view(Session& session, const Address& address) {
  const std::string text = query(session, {"CLUSTER", "NODES"}, Reply::Type::bulk).text;
  View view{.source = address.text(),
            .table = protocol::parse_nodes_text(text, address.text()),
            .reached_at = address};
  const std::vector<protocol::NodeLine>& lines = view.table.nodes;
  if (std::ranges::count_if(lines, &protocol::NodeLine::myself) != 1 || view.self()->handshake) {
    throw ConnectionError("CLUSTER NODES: expected one line flagged myself");
  }
  std::set<std::string> ids;
  for (const protocol::NodeLine& line : lines) ids.insert(line.id);
  if (ids.size() != lines.size()) throw ConnectionError("CLUSTER NODES: an id appears twice");
  if (ids.size() > kMaxClusterNodes) throw ConnectionError("CLUSTER NODES: too many nodes");
  return view;
}

void query_cluster_state(Session& session, View& view, NodeFacts& facts) {
  const std::string status = query(session, {"CLUSTER", "INFO"}, Reply::Type::bulk).text;
  // The server omits the counters that are 0.
  facts.has_received_votes =
      !find_info_field(status, "cluster_stats_messages_auth-ack_received").empty();
  const auto epoch = read_number<std::uint32_t>(find_info_field(status, "cluster_current_epoch"));
  const std::string state = find_info_field(status, "cluster_state");
  facts.cluster_down = state == "fail";
  if (!epoch || (!facts.cluster_down && state != "ok"))
    throw ConnectionError("CLUSTER INFO: unexpected reply");
  view.table.current_epoch = *epoch;
}

void query_status(Session& session, const View& view, NodeFacts& facts) {
  read_info_reply(session, facts);
  if (!facts.other_product.empty())
    throw ConnectionError("it runs " + facts.other_product + ", not Redis or Valkey");
  if (facts.version.empty()) throw ConnectionError("INFO: no server version in the reply");
  if (facts.loading) throw ConnectionError("it is loading its data set");
  const bool lists_failing_master = std::ranges::any_of(view.table.nodes, [](const auto& line) {
    return line.master && (line.fail || line.pfail || line.no_addr);
  });
  const ServerRelease release = parse_release(facts.version);
  const bool reports_shards = release.product == "valkey" || release.is_at_least(8, 0);
  if (lists_failing_master && view.self()->master && reports_shards) {
    for (const auto& [id, node] : query_shard(session, view.self()->id)) facts.shard.insert(id);
  }
  if (facts.good_replicas) {  // INFO has this field only if min-replicas-to-write is set
    facts.required_replicas =
        read_number<std::uint64_t>(query_parameter(session, "min-replicas-to-write"));
  }
  // Whether a failed save blocks writes depends on settings. If so, the server also refuses PING.
  if (facts.cannot_persist) facts.cannot_persist = session.call({"PING"}).is_error();
}

void query_statistics(Session& session, NodeFacts& facts) {
  if (!read_info_text(session.call({"INFO", "commandstats"}).text, facts))
    throw ConnectionError("INFO commandstats: unexpected reply");
}

ReplicationState query_replication(Session& session) {
  NodeFacts facts;
  read_info_reply(session, facts);
  return facts.replication;
}

void query_write_pause(Session& session, const protocol::NodeLine& self, NodeFacts& facts) {
  const ServerRelease release = parse_release(facts.version);
  const bool info_reports_pause = release.product == "valkey" && release.is_at_least(9, 0);
  if (self.slots.empty() || info_reports_pause) return;
  const protocol::SlotRange widest = std::ranges::max(
      self.slots, {}, [](const protocol::SlotRange& range) { return range.last - range.first; });
  const std::string tag = protocol::find_hash_tag(widest);  // so that the node does not redirect
  try {
    session.call({"PFCOUNT", "slotlab-pause-probe{" + tag + "}"});
  } catch (const ConnectionError&) {
    facts.paused = true;
  }
}

bool query_prefers_hostnames(Session& session) {
  return query_parameter(session, "cluster-preferred-endpoint-type") == "hostname";
}

std::uint16_t query_peer_port(Session& session, const protocol::NodeLine& self,
                              bool session_uses_tls) {
  const std::string tls_cluster = query_parameter(session, "tls-cluster");
  if (tls_cluster.empty()) return infer_peer_port(session, self);
  if ((tls_cluster == "yes") == session_uses_tls) return 0;
  const Args by_precedence =
      tls_cluster == "yes" ? Args{"cluster-announce-tls-port", "cluster-announce-port", "tls-port"}
                           : Args{"cluster-announce-port", "port"};
  for (const std::string& name : by_precedence) {
    const auto port = read_number<std::uint16_t>(query_parameter(session, name));
    if (port && *port != 0) return *port;
  }
  return 0;
}

void query_key_names(Session& session, Slot slot, SlotKeys& keys) {
  const Args command = {"CLUSTER", "GETKEYSINSLOT", std::to_string(slot),
                        std::to_string(keys.count + 1)};  // + 1 reveals keys added since the count
  keys.names = map_to_vector(query(session, command, Reply::Type::array).items, &Reply::text);
}

std::vector<MigrationJob> query_jobs(Session& session, const std::string& version) {
  const ServerRelease release = parse_release(version);
  const bool redis = release.product == "redis";
  const bool has_atomic_migration = redis ? release.is_at_least(8, 4) : release.is_at_least(9, 0);
  if (!has_atomic_migration) return {};
  const Args command =
      redis ? Args{"CLUSTER", "MIGRATION", "STATUS", "ALL"} : Args{"CLUSTER", "GETSLOTMIGRATIONS"};
  const Reply reply = query(session, command, Reply::Type::array);
  std::vector<MigrationJob> jobs;
  for (const Reply& item : reply.items) {
    const std::optional<MigrationJob> job = parse_job(item);
    if (!job) throw ConnectionError(join_with_spaces(command) + ": unexpected reply");
    if (is_active(*job, /*retries_failed_jobs=*/redis)) jobs.push_back(*job);
  }
  return jobs;
}

}  // namespace slotlab::repair
