#include "tools/cluster/monitor/server_checks.h"

#include <fmt/format.h>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::cluster {
namespace {

using protocol::Reply;

// Removes the line number from "cluster.c:123", so that a known failure matches after source edits.
std::string remove_line_number(std::string text) {
  const std::size_t suffix = text.find(".c:");
  if (suffix == std::string::npos) return text;
  const std::size_t colon = text.find(':', suffix);
  return text.erase(colon, text.find_first_not_of("0123456789", colon + 1) - colon);
}

// Returns true if the node serves some of the keys and redirects others with ASK.
bool has_only_some_keys(Cluster& cluster, const std::string& node, const std::vector<Reply>& keys) {
  bool has_key = false, lacks_key = false;
  for (const Reply& key : keys) {
    const auto reply = cluster.query(node, {"EXISTS", key.text});
    if (!reply) return false;
    has_key = has_key || reply->number == 1;
    const auto redirection = protocol::parse_redirection(reply->text);
    lacks_key = lacks_key || (redirection && redirection->is_ask);
  }
  return has_key && lacks_key;
}

// Inclusive ranges. The bounds come from a server's reply, so they may be invalid slot numbers.
using ReportedRanges = std::set<std::pair<std::int64_t, std::int64_t>>;

ReportedRanges to_reported_ranges(const protocol::NodeLine& line) {
  ReportedRanges ranges;
  for (const protocol::SlotRange range : line.slots) ranges.emplace(range.first, range.last);
  return ranges;
}

// Joins adjacent ranges, so that equal sets of slots have equal texts.
std::string format_reported_ranges(const ReportedRanges& ranges) {
  std::string text;
  for (auto range = ranges.begin(); range != ranges.end();) {
    auto [first, last] = *range;
    for (++range; range != ranges.end(); ++range) {
      const bool is_adjacent = range->first > last && range->first - 1 == last;  // cannot overflow
      if (!is_adjacent) break;
      last = range->second;
    }
    text += fmt::format("{}{}-{}", text.empty() ? "" : ",", first, last);
  }
  return text.empty() ? "no slots" : text;
}

// Redis 7.0.0 returns the slots of CLUSTER SHARDS as strings.
std::int64_t to_slot_number(const Reply& reply) {
  return read_number<std::int64_t>(reply.text).value_or(reply.number);
}

// Records the first difference between a node's reply to CLUSTER `command` and its CLUSTER NODES.
struct TopologyComparison {
  const properties::NodeSnapshot& node;
  const char* command;
  std::optional<Violation> violation = {};

  void expect_equal(const char* aspect, const std::string& id, const std::string& actual,
                    const std::string& expected) {
    if (violation || actual == expected) return;
    violation = Violation{.property = properties::kTopologyRepliesAgree,
                          .kind = Violation::Kind::topology_mismatch,
                          .nodes = {node.name},
                          .values = {command, aspect, id, actual, expected}};
  }
  const protocol::NodeLine* expect_node(const std::string& id) {
    const protocol::NodeLine* line = node.view->find_node(id);
    if (line == nullptr) expect_equal("unknown node", id, "an entry", "none");
    return line;
  }
  void expect_slots(const std::string& id, const ReportedRanges& actual,
                    const ReportedRanges& expected) {
    expect_equal("slots", id, format_reported_ranges(actual), format_reported_ranges(expected));
  }
};

// Compares one entry of CLUSTER SHARDS, and adds the IDs of its nodes to `listed`.
void compare_shard(TopologyComparison& comparison, const Reply& shard,
                   std::set<std::string>& listed) {
  ReportedRanges actual, expected;
  const std::vector<Reply>& bounds = find_map_value(shard, "slots").items;
  for (std::size_t i = 0; i + 1 < bounds.size(); i += 2) {
    actual.emplace(to_slot_number(bounds[i]), to_slot_number(bounds[i + 1]));
  }
  std::vector<std::string> members;
  bool have_all_failed = true;
  for (const Reply& member : find_map_value(shard, "nodes").items) {
    const protocol::NodeLine* line = comparison.expect_node(find_map_value(member, "id").text);
    if (line == nullptr) return;
    members.push_back(line->id);
    listed.insert(line->id);
    have_all_failed = have_all_failed && line->fail;
    expected.merge(to_reported_ranges(*line));
    comparison.expect_equal("role", line->id, "role " + find_map_value(member, "role").text,
                            line->replica ? "role replica" : "role master");
    const bool is_failed = find_map_value(member, "health").text.starts_with("fail");
    comparison.expect_equal("health", line->id, is_failed ? "a failure" : "no failure",
                            line->fail ? "a failure" : "no failure");
  }
  // A server may list no slots for a shard whose nodes have all failed, since no client can use
  // them. SOURCE: Redis 8.8.0, clusterGetMasterFromShard.
  if (have_all_failed && actual.empty()) return;
  comparison.expect_slots("the shard [" + join_with_spaces(members) + "]", actual, expected);
}

using NodesById = std::map<std::string, const properties::NodeSnapshot*>;

// Whether a majority of the masters with slots is up and knows `failed_id`, and so can report it.
bool has_failure_quorum(const properties::LocalView& view, const NodesById& nodes,
                        const std::string& failed_id) {
  std::size_t voters = 0, reports = 0;
  for (const protocol::NodeLine& line : view.nodes) {
    if (!line.master || line.slots.empty()) continue;
    ++voters;
    const properties::NodeSnapshot* const voter = find_or_default(nodes, line.id);
    if (voter && voter->status == sim::Status::up && voter->view->find_node(failed_id)) ++reports;
  }
  return 2 * reports > voters;
}

}  // namespace

Violation describe_server_failure(const ServerFailure& failure) {
  if (failure.kind == ServerFailure::Kind::hang) {
    return {.property = properties::kNoServerHang,
            .nodes = {failure.node},
            .values = {failure.summary}};
  }
  return {.property = properties::kNoServerCrash,
          .kind = Violation::Kind::server_crash,
          .nodes = {failure.node},
          .values = {failure.summary, remove_line_number(failure.summary)}};
}

std::optional<Violation> check_redirection(Cluster& cluster, const Exchange& exchange) {
  const auto redirection = exchange.redirection();
  if (!redirection) return std::nullopt;
  using enum Violation::Kind;
  const auto make_violation = [&](Violation::Kind kind) {
    return Violation{.property = properties::kValidRedirections,
                     .kind = kind,
                     .nodes = {exchange.node},
                     .values = {exchange.reply->text, join_with_spaces(exchange.args)}};
  };
  const Endpoint& sender = cluster.endpoint(exchange.node);
  if (redirection->address == sender.address()) return make_violation(redirection_to_itself);
  protocol::Args query = {"COMMAND", "GETKEYS"};
  append_range(query, exchange.args);
  const auto keys = cluster.query(exchange.node, query);
  if (!keys || keys->items.empty()) return std::nullopt;
  if (protocol::key_slot(keys->items.front().text) != redirection->slot) {
    return make_violation(redirection_for_other_slot);
  }
  if (!redirection->is_ask || keys->items.size() == 1) return std::nullopt;
  if (!has_only_some_keys(cluster, exchange.node, keys->items)) return std::nullopt;
  return make_violation(ask_for_some_keys);
}

std::optional<Violation> check_slots_reply(const properties::NodeSnapshot& node,
                                           const Reply& reply) {
  TopologyComparison comparison{node, "SLOTS"};
  std::map<std::string, ReportedRanges> slots;
  // An entry is [first, last, master, replica...], and a node is [host, port, ID, ...].
  const auto get_id = [](const Reply& item) {
    return item.items.size() > 2 ? item.items[2].text : "";
  };
  for (const Reply& entry : reply.items) {
    if (entry.items.size() < 3) continue;
    const std::string master = get_id(entry.items[2]);
    comparison.expect_node(master);
    slots[master].emplace(entry.items[0].number, entry.items[1].number);
    for (std::size_t i = 3; i < entry.items.size(); ++i) {
      const protocol::NodeLine* replica = comparison.expect_node(get_id(entry.items[i]));
      if (replica == nullptr) continue;
      comparison.expect_equal("replicas", replica->id, "master " + master,
                              replica->master_id.empty() ? "none" : "master " + replica->master_id);
      if (replica->fail) comparison.expect_equal("health", replica->id, "no failure", "a failure");
    }
  }
  for (const protocol::NodeLine& line : node.view->nodes) {
    comparison.expect_slots(line.id, slots[line.id], to_reported_ranges(line));
  }
  return comparison.violation;
}

std::optional<Violation> check_shards_reply(const properties::NodeSnapshot& node,
                                            const Reply& reply) {
  TopologyComparison comparison{node, "SHARDS"};
  std::set<std::string> listed;
  for (const Reply& shard : reply.items) compare_shard(comparison, shard, listed);
  for (const protocol::NodeLine& line : node.view->nodes) {
    if (!listed.contains(line.id)) comparison.expect_slots(line.id, {}, to_reported_ranges(line));
  }
  return comparison.violation;
}

std::optional<Violation> check_own_address(const properties::NodeSnapshot& node,
                                           const std::string& actual_ip,
                                           const std::optional<std::string>& announced_ip) {
  const std::string& listed = node.view->myself().ip;
  if (listed.empty() || listed == actual_ip || listed == announced_ip) return std::nullopt;
  Violation violation{.property = properties::kTopologyRepliesAgree,
                      .kind = Violation::Kind::old_address,
                      .nodes = {node.name},
                      .values = {actual_ip, listed}};
  violation.set_rating(properties::classify({.has_new_address = true}));  // documented behaviour
  return violation;
}

std::optional<Violation> check_failure_flags(const properties::ClusterSnapshot& snapshot) {
  NodesById nodes;
  for (const properties::NodeSnapshot& node : snapshot.nodes) {
    if (node.view) nodes[node.view->myself().id] = &node;
  }
  for (const auto& [id, observer] : nodes) {
    if (observer->status != sim::Status::up) continue;
    for (const protocol::NodeLine& line : observer->view->nodes) {
      if (!nodes.contains(line.id)) continue;
      const properties::NodeSnapshot& peer = *nodes.at(line.id);
      const bool is_up = peer.status == sim::Status::up;
      if (is_up && (line.no_addr || line.fail || line.pfail)) {
        const char* const failure = line.fail ? "fail" : "fail?";
        return Violation{.property = properties::kFailuresDetected,
                         .kind = Violation::Kind::false_failure,
                         .nodes = {peer.name, observer->name},
                         .values = {line.no_addr ? "noaddr" : failure}};
      }
      // A NOADDR node is not pinged, so it never times out and need not be flagged as FAIL.
      if (!is_up && !line.no_addr && !line.fail &&
          has_failure_quorum(*observer->view, nodes, line.id)) {
        return Violation{.property = properties::kFailuresDetected,
                         .kind = Violation::Kind::undetected_failure,
                         .nodes = {peer.name, observer->name}};
      }
    }
  }
  return std::nullopt;
}

}  // namespace slotlab::cluster
