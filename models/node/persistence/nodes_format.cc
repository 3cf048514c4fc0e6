#include "models/node/persistence/nodes_format.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/ownership/slot_table.h"
#include "models/node/served_settings.h"
#include "models/protocol/rules.h"
#include "sim/random/random.h"

namespace slotlab::node {

namespace {

enum class Form : std::uint8_t { reply, file };

std::string format_node_address(const NodeSettings& settings, NodeId node, const NodeRecord& record,
                                Form form) {
  const protocol::Identity& identity = settings.directory[node];
  const std::string ip = record.no_addr ? "" : identity.ip;
  const unsigned port = record.no_addr ? 0 : identity.port;
  const unsigned bus_port = record.no_addr ? 0 : port + 10000;
  std::string text = fmt::format(fmt::runtime(settings.dialect.text(ServerString::node_address)),
                                 ip, port, bus_port);
  const bool has_aux_fields = form == Form::file && settings.dialect.has(Rule::shard_ids);
  if (has_aux_fields || !identity.hostname.empty()) text += "," + identity.hostname;
  if (has_aux_fields) {
    const NodeId shard = record.shard == kNoNode ? node : record.shard;
    text += fmt::format(",tls-port=0,shard-id={}", settings.directory[shard].id);
  }
  return text;
}

std::string format_node_flags(const NodeRecord& record, bool myself) {
  std::string text;
  const auto add = [&](bool set, std::string_view name) {
    if (!set) return;
    if (!text.empty()) text += ',';
    text += name;
  };
  add(myself, "myself");
  add(!record.replica && !record.handshake, "master");
  add(record.replica && !record.handshake, "slave");
  add(record.pfail, "fail?");
  add(record.fail, "fail");
  add(record.handshake, "handshake");
  add(record.no_addr, "noaddr");
  add(record.no_failover, "nofailover");
  return text.empty() ? "noflags" : text;
}

// Formats the slots of `node` as " 0-5 9", merging adjacent classes.
std::string format_node_slots(const DurableState& config, const NodeSettings& settings,
                              NodeId node) {
  std::string text;
  for (const auto [first, last] : to_slot_ranges(settings.slots, config.owner.slots_of(node))) {
    text += first == last ? fmt::format(" {}", first) : fmt::format(" {}-{}", first, last);
  }
  return text;
}

// A slot that is both migrating and importing is printed as migrating only.
std::string format_open_slots(const DurableState& config, const NodeSettings& settings) {
  std::string text;
  if (config.migrating_to.is_all(kNoNode) && config.importing_from.is_all(kNoNode)) return text;
  for (std::size_t c = 0; c < config.owner.size(); ++c) {
    const bool migrating = config.migrating_to[c] != kNoNode;
    const NodeId other = migrating ? config.migrating_to[c] : config.importing_from[c];
    if (other == kNoNode) continue;
    const SlotRange range = settings.slots.range(static_cast<SlotClass>(c));
    for (unsigned slot = range.first; slot <= range.last; ++slot) {
      text +=
          fmt::format(" [{}{}{}]", slot, migrating ? "->-" : "-<-", settings.directory[other].id);
    }
  }
  return text;
}

std::string format_line(const DurableState& config, const NodeSettings& settings, NodeId node,
                        Form form) {
  const NodeRecord& record = config.nodes.at(node);
  const bool myself = node == config.me;
  const bool shows_masters_epoch = settings.dialect.has(Rule::replica_epoch_is_masters);
  const Epoch epoch = shows_masters_epoch ? find_shard_epoch(config, record) : record.config_epoch;
  const bool linked = myself || !(record.pfail || record.fail || record.no_addr);
  return fmt::format(
      "{} {} {} {} 0 0 {} {}{}{}", settings.directory[node].id,
      format_node_address(settings, node, record, form), format_node_flags(record, myself),
      record.master == kNoNode ? "-" : settings.directory[record.master].id, epoch,
      linked ? "connected" : "disconnected", format_node_slots(config, settings, node),
      myself ? format_open_slots(config, settings) : "");
}

// A server lists the nodes in the order of a hash table with a random key, so the order differs
// between nodes and between clusters. A served node imitates that.
std::uint64_t compute_sort_key(const NodeSettings& settings, NodeId observer, NodeId node) {
  if (!settings.served) return index(node);
  std::uint64_t state = settings.served->seed;
  state = sim::splitmix64(state) + (index(observer) << 8 | index(node));
  return sim::splitmix64(state);
}

}  // namespace

std::string format_node_line(const DurableState& config, const NodeSettings& settings,
                             NodeId node) {
  return format_line(config, settings, node, Form::reply);
}

std::string format_nodes(const DurableState& config, const NodeSettings& settings) {
  std::vector<NodeId> nodes;
  for (const auto& [node, record] : config.nodes) nodes.push_back(node);
  std::ranges::sort(nodes, {},
                    [&](NodeId node) { return compute_sort_key(settings, config.me, node); });
  std::string text;
  for (const NodeId node : nodes) text += format_node_line(config, settings, node) + "\n";
  return text;
}

std::string format_nodes_conf(const DurableState& config, const NodeSettings& settings) {
  std::string text;
  for (const auto& [node, record] : config.nodes) {
    if (record.handshake) continue;
    text += format_line(config, settings, node, Form::file) + "\n";
  }
  return text + fmt::format("vars currentEpoch {} lastVoteEpoch {}\n", config.current_epoch,
                            config.last_vote_epoch);
}

}  // namespace slotlab::node
