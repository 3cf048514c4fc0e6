#include "tools/analysis/fuzz/server/key_reads.h"

#include <algorithm>

#include "sim/base/text.h"

namespace slotlab::fuzz::server {

cluster::Exchange read_on_node(cluster::Cluster& cluster, const std::string& node,
                               const protocol::Args& args) {
  cluster.query(node, {"ASKING"});
  return {node, args, cluster.query(node, args)};
}

std::vector<cluster::Exchange> read_on_serving_nodes(cluster::Cluster& cluster,
                                                     const protocol::Args& args) {
  const bool has_migrated = std::ranges::any_of(cluster.endpoints(), [&](const auto& node) {
    const cluster::Exchange read{node.name, args, cluster.query(node.name, args)};
    return read.redirection() && read.redirection()->is_ask;
  });
  std::vector<cluster::Exchange> reads;
  for (const cluster::Endpoint& node : cluster.endpoints()) {
    if (has_migrated) cluster.query(node.name, {"ASKING"});
    const cluster::Exchange read{node.name, args, cluster.query(node.name, args)};
    if (read.succeeded()) reads.push_back(read);
  }
  return reads;
}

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

}  // namespace slotlab::fuzz::server
