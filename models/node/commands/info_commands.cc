// CLUSTER NODES, SLOTS, SHARDS, INFO, REPLICAS, MYID and MYSHARDID.
// SOURCE: Redis 7.0.15, clusterCommand, clusterReplyMultiBulkSlots, addNodeDetailsToShardReply and
// genClusterInfoString in src/cluster.c.
//
// The model does not count packets, so INFO reports 0.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "models/node/commands/cluster_commands.h"
#include "models/node/commands/command_table.h"
#include "models/node/failover/peer_state.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/persistence/nodes_format.h"
#include "models/node/replication.h"
#include "models/node/replies.h"
#include "models/node/served_settings.h"
#include "models/protocol/rules.h"

namespace slotlab::node {

namespace {

std::vector<SlotRange> owned_ranges(const Context& context, NodeId node) {
  return to_slot_ranges(context.settings.slots, context.state.config.owner.slots_of(node));
}

std::int64_t reported_offset(const Context& context, NodeId node) {
  const bool mine = node == context.state.config.me;
  return static_cast<std::int64_t>(mine ? context.state.memory.offset
                                        : peer_state(context.state, node).offset);
}

// Since 7.0, the release of CLUSTER SHARDS, a replica at offset 0 counts as loading. Without
// writes, the master's first PING on the replication link ends that. Only served nodes know the
// time. SOURCE: Redis 7.0.15, isReplicaAvailable in src/cluster.c.
bool awaits_first_write(const Context& context, NodeId replica) {
  constexpr std::uint64_t kReplicaPingPeriodMs = 10'000;
  const auto& served = context.settings.served;
  return served && served->elapsed_ms() < kReplicaPingPeriodMs &&
         reported_offset(context, replica) == 0 &&
         find_subcommand(context, {"cluster", "shards"}) != nullptr;
}

// Lists the node's address that is not the preferred one.
Reply make_endpoint_metadata(const NodeSettings& settings, const protocol::Identity& identity) {
  std::vector<Reply> items;
  if (prefers_hostnames(settings)) {
    items = {Reply::bulk("ip"), Reply::bulk(identity.ip)};
  } else if (!identity.hostname.empty()) {
    items = {Reply::bulk("hostname"), Reply::bulk(identity.hostname)};
  }
  return Reply::array(std::move(items)).as(Reply::WireType::map);
}

Reply slots_node_entry(const Context& context, NodeId node) {
  const protocol::Identity& identity = context.settings.directory[node];
  std::vector<Reply> entry = {Reply::bulk(preferred_endpoint(context.settings, node)),
                              Reply::integer(identity.port)};
  if (context.rule(Rule::slots_listed_in_order)) {
    entry.push_back(Reply::bulk(identity.id));
    entry.push_back(make_endpoint_metadata(context.settings, identity));
  }
  return Reply::array(std::move(entry));
}

Reply slots_range_entry(const Context& context, SlotRange range, NodeId owner) {
  std::vector<Reply> entry = {Reply::integer(range.first), Reply::integer(range.last),
                              slots_node_entry(context, owner)};
  for (const NodeId replica : find_replicas(context.state, owner)) {
    if (context.state.config.nodes.at(replica).fail || awaits_first_write(context, replica))
      continue;
    entry.push_back(slots_node_entry(context, replica));
  }
  return Reply::array(std::move(entry));
}

std::string_view health(const Context& context, NodeId node, const NodeRecord& record) {
  if (record.fail) return "fail";
  const bool syncing = node == context.state.config.me && needs_full_sync(context.state);
  return syncing || (record.replica && awaits_first_write(context, node)) ? "loading" : "online";
}

Reply shard_node(const Context& context, NodeId node) {
  const protocol::Identity& identity = context.settings.directory[node];
  const NodeRecord& record = context.state.config.nodes.at(node);
  std::vector<Reply> out;
  add_field(out, "id", Reply::bulk(identity.id));
  add_field(out, "port", Reply::integer(identity.port));
  add_field(out, "ip", Reply::bulk(identity.ip));
  add_field(out, "endpoint", Reply::bulk(preferred_endpoint(context.settings, node)));
  if (!identity.hostname.empty()) add_field(out, "hostname", Reply::bulk(identity.hostname));
  add_field(out, "role", Reply::bulk(record.replica ? "replica" : "master"));
  add_field(out, "replication-offset", Reply::integer(reported_offset(context, node)));
  add_field(out, "health", Reply::bulk(std::string(health(context, node, record))));
  return Reply::array(std::move(out)).as(Reply::WireType::map);
}

Reply shard_entry(const Context& context, const std::vector<NodeId>& members) {
  std::vector<Reply> slots;
  for (const SlotRange range : owned_ranges(context, members.front())) {
    slots.push_back(Reply::integer(range.first));
    slots.push_back(Reply::integer(range.last));
  }
  std::vector<Reply> nodes;
  for (const NodeId node : members) nodes.push_back(shard_node(context, node));
  return Reply::array({Reply::bulk("slots"), Reply::array(std::move(slots)), Reply::bulk("nodes"),
                       Reply::array(std::move(nodes))})
      .as(Reply::WireType::map);
}

// Returns the nodes of each shard, master first. Groups by shard ID since 7.2, by master before.
std::vector<std::vector<NodeId>> shards(const Context& context) {
  const auto& nodes = context.state.config.nodes;
  std::vector<std::vector<NodeId>> out;
  if (!context.rule(Rule::shard_ids)) {
    for (const auto& [node, record] : nodes) {
      if (record.replica || record.handshake) continue;
      out.push_back({node});
      append_range(out.back(), find_replicas(context.state, node));
    }
    return out;
  }
  std::map<NodeId, std::vector<NodeId>> by_shard;
  for (const auto& [node, record] : nodes) {
    if (record.handshake) continue;
    auto& members = by_shard[find_shard(context.state, node)];
    members.insert(record.replica ? members.end() : members.begin(), node);
  }
  for (auto& [shard, members] : by_shard) out.push_back(std::move(members));
  return out;
}

struct SlotCounts {
  std::uint32_t assigned = 0, ok = 0, pfail = 0, fail = 0;
};

SlotCounts count_slots(Context& context) {
  SlotCounts counts;
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    const NodeRecord* owner = context.find(context.config().owner[slot]);
    if (owner == nullptr) continue;
    const std::uint32_t size = context.settings.slots.size(slot);
    counts.assigned += size;
    (owner->fail ? counts.fail : owner->pfail ? counts.pfail : counts.ok) += size;
  }
  return counts;
}

Reply cluster_nodes(Context& context, const Args&) {
  return Reply::bulk(format_nodes(context.config(), context.settings))
      .as(Reply::WireType::verbatim);
}

Reply cluster_slots(Context& context, const Args&) {
  // Without the rule, ranges are grouped by node, and only nodes flagged as masters are listed.
  const bool is_ordered = context.rule(Rule::slots_listed_in_order);
  std::vector<std::pair<SlotRange, NodeId>> all;
  for (const auto& [node, record] : context.config().nodes) {
    if (!is_ordered && record.replica) continue;
    for (const SlotRange range : owned_ranges(context, node)) all.emplace_back(range, node);
  }
  if (is_ordered) std::ranges::sort(all);
  std::vector<Reply> entries;
  for (const auto& [range, node] : all) entries.push_back(slots_range_entry(context, range, node));
  return Reply::array(std::move(entries));
}

Reply cluster_shards(Context& context, const Args&) {
  std::vector<Reply> entries;
  for (const auto& members : shards(context)) entries.push_back(shard_entry(context, members));
  return Reply::array(std::move(entries));
}

Reply cluster_info(Context& context, const Args&) {
  const SlotCounts slots = count_slots(context);
  std::string text = fmt::format(
      "cluster_state:{}\r\ncluster_slots_assigned:{}\r\ncluster_slots_ok:{}\r\n"
      "cluster_slots_pfail:{}\r\ncluster_slots_fail:{}\r\ncluster_known_nodes:{}\r\n"
      "cluster_size:{}\r\ncluster_current_epoch:{}\r\ncluster_my_epoch:{}\r\n"
      "cluster_stats_messages_sent:0\r\ncluster_stats_messages_received:0\r\n",
      context.memory().state_ok ? "ok" : "fail", slots.assigned, slots.ok, slots.pfail, slots.fail,
      context.config().nodes.size(), context.memory().size, context.config().current_epoch,
      find_shard_epoch(context.config(), context.my_record()));
  text += context.settings.dialect.text(ServerString::end_of_info);
  return Reply::bulk(std::move(text)).as(Reply::WireType::verbatim);
}

Reply cluster_replicas(Context& context, const Args& args) {
  const NodeId node = find_known_node(context.state, context.settings, args[2]);
  if (node == kNoNode) return unknown_node(args[2]);
  if (context.find(node)->replica) return err("The specified node is not a master");
  return Reply::array(map_to_vector(find_replicas(context.state, node), [&](NodeId replica) {
    return Reply::bulk(format_node_line(context.config(), context.settings, replica));
  }));
}

Reply my_id(Context& context, const Args&) {
  return Reply::bulk(context.settings.directory[context.me()].id);
}

Reply my_shard_id(Context& context, const Args&) {
  const NodeId shard = context.my_record().shard;
  return Reply::bulk(context.settings.directory[shard == kNoNode ? context.me() : shard].id);
}

}  // namespace

std::vector<CommandSpec> info_commands() {
  constexpr auto k70 = Release::redis_7_0;
  return {
      {"cluster|info", 2, "", cluster_info},
      {"cluster|myid", 2, "", my_id},
      since(Release::redis_7_2, {"cluster|myshardid", 2, "", my_shard_id}),
      {"cluster|nodes", 2, "", cluster_nodes},
      since(k70, with_args({"cluster|replicas", 3, "", cluster_replicas}, ArgKind::nodes, 2, 2)),
      since(k70, {"cluster|shards", 2, "", cluster_shards}),
      with_args({"cluster|slaves", 3, "", cluster_replicas}, ArgKind::nodes, 2, 2),
      {"cluster|slots", 2, "", cluster_slots}};
}

}  // namespace slotlab::node
