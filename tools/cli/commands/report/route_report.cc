// The reply of a migrating node depends on which of the keys it still stores, which is unknown. So
// NodeReplies has one for each case: `all`, only the `first`, or `none`. Empty means "served".
#include "tools/cli/commands/report/route_report.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

using route::NodeReplies;

std::string format_route_keys(const route::Route& route) {
  return printable(join_with_spaces(route.keys));
}

std::string format_unconfirmed(const route::RoutingResult& result) {
  std::string text;
  for (const std::string& reason : result.unknown) text += "Unconfirmed: " + reason + "\n";
  return text;
}

std::string format_node_replies(const NodeReplies& node_replies) {
  const auto format_reply = [](const std::string& reply) {
    return reply.empty() ? "served" : reply;
  };
  if (node_replies.is_uniform()) return format_reply(node_replies.all);
  if (node_replies.first == node_replies.all) {
    return fmt::format("{} if it has the key, else {}", format_reply(node_replies.all),
                       format_reply(node_replies.none));
  }
  return fmt::format("{} if it has all keys; {} if some; {} if none",
                     format_reply(node_replies.all), format_reply(node_replies.first),
                     format_reply(node_replies.none));
}

std::string format_serving_nodes(const std::vector<NodeReplies>& replies) {
  const auto serving = filter_to_vector(replies, &NodeReplies::serves);
  const std::vector<std::string> nodes = map_to_vector(serving, &NodeReplies::node);
  return nodes.empty() ? "no node" : join(nodes, " or ");
}

}  // namespace

std::string format_key_groups(const route::RoutingResult& result, bool by_slot) {
  std::vector<std::string> headings;  // in the order of their first keys
  std::map<std::string, std::string> keys_by_heading;
  for (const route::Route& route : result.routes) {
    std::string heading = format_serving_nodes(route.replies);
    // Keys that no node serves are grouped by slot: a multi-key command needs a single slot.
    if (by_slot || std::ranges::none_of(route.replies, &NodeReplies::serves))
      heading += fmt::format("  slot {}", route.slots.front());
    if (!keys_by_heading.contains(heading)) headings.push_back(heading);
    keys_by_heading[heading] += " " + format_route_keys(route);
  }
  std::string text;
  for (const auto& heading : headings) text += heading + " " + keys_by_heading[heading] + "\n";
  return format_unconfirmed(result) + text;
}

std::string format_routes(const route::RoutingResult& result) {
  std::string text;
  for (const route::Route& route : result.routes) {
    text += fmt::format("{}  slot{} {}  {}\n", format_route_keys(route),
                        route.slots.size() > 1 ? "s" : "", fmt::join(route.slots, " and "),
                        format_serving_nodes(route.replies));
    // Omit the replies if each node either serves the keys or redirects to the serving node.
    const auto serving = filter_to_vector(route.replies, &NodeReplies::serves);
    const auto serves_or_redirects = [&](const NodeReplies& each) {
      const bool redirects = serving.size() == 1 && each.redirects_to == serving.front().node;
      return each.is_uniform() && (each.serves() || redirects);
    };
    if (std::ranges::all_of(route.replies, serves_or_redirects)) continue;
    for (const NodeReplies& node_replies : route.replies) {
      text += fmt::format("  {}  {}\n", node_replies.node, format_node_replies(node_replies));
    }
  }
  return format_unconfirmed(result) + text;
}

Json routes_to_json(const route::RoutingResult& result) {
  Json json = {{"format", "slotlab-route/2"}, {"routes", Json::array()}};
  for (const route::Route& route : result.routes) {
    Json entry = {{"keys", route.keys}, {"slots", route.slots}, {"replies", Json::array()}};
    for (const NodeReplies& node_replies : route.replies) {
      entry["replies"].push_back({{"node", node_replies.node},
                                  {"serves", node_replies.serves()},
                                  {"has_all", node_replies.all},
                                  {"has_some", node_replies.first},
                                  {"has_none", node_replies.none}});
    }
    json["routes"].push_back(std::move(entry));
  }
  json["unknown"] = result.unknown;
  return json;
}

}  // namespace slotlab::cli
