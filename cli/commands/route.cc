// `slotlab route`: shows which node serves each key and how the other nodes reply. The commands are
// sent to model nodes that are initialized from the real cluster's state.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "cli/commands/cluster_source.h"
#include "cli/commands/command.h"
#include "cli/commands/options.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "models/protocol/key_slot.h"
#include "models/repair/health.h"
#include "models/repair/plan.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/system/world.h"

namespace slotlab::cli {
namespace {

struct RouteOptions {
  std::vector<std::string> keys;
  ClusterSource source;
  bool multi_key = false;
  std::string group_by;  // "slot" or "node"; empty for no grouping
  bool json = false;
};

struct RoutedCluster {
  scenario::Scenario scenario;
  std::string dialect;
  std::map<std::string, std::string> addresses;  // by node name; empty for a scenario file
  std::vector<std::string> cluster_down = {};  // addresses of nodes that report cluster_state:fail
  std::vector<std::string> unknown = {};  // reasons why real nodes may not reply as the model does
  const std::string& display_name(const std::string& node) const {
    const auto known = addresses.find(node);
    return known == addresses.end() ? node : known->second;
  }
};

// The keys of one GET or MGET, and their distinct slots.
struct RouteQuery {
  std::vector<std::string> keys;
  std::vector<protocol::SlotRange> slots;
  std::string format_keys() const { return printable(fmt::format("{}", fmt::join(keys, " "))); }
};

// Which keys of a query every node is assumed to store. The topology does not show this.
enum class KeysPresent : std::uint8_t { none, first, all };

struct NodeReplies {
  std::string node;
  std::string none, first, all;  // the error for each value of KeysPresent; empty if served
  bool serves() const { return none.empty() || all.empty(); }
  bool is_uniform() const { return none == first && first == all; }
};

bool is_scenario(const std::string& file) {
  return file.ends_with(".yaml") || file.ends_with(".yml");
}

// Whether redirections lead to every key: one agreed owner, and a migration open at both ends.
bool redirections_terminate(SlotStatus status) {
  if (status.claimants.size() != 1) return false;
  const auto open = status.migrating.find(*status.claimants.begin());
  if (open != status.migrating.end() && status.importing.erase(open->second) > 0) {
    status.migrating.erase(open);
  }
  return status.is_healthy();
}

RoutedCluster load_routed_cluster(const ClusterSource& source,
                                  const std::vector<RouteQuery>& queries) {
  validate_source(source);
  if (!source.files.empty() && is_scenario(source.files.front())) {
    if (source.files.size() > 1) throw InputError("--nodes: a scenario must be the only file");
    RoutedCluster cluster;
    cluster.scenario = scenario::load_file(source.files.front());
    cluster.dialect = source.dialect.value_or(cluster.scenario.dialects.front().value);
    return cluster;
  }
  const Evidence evidence = collect_evidence(source, ProbeScope::topology);
  if (evidence.dumps.empty()) throw InputError("--nodes: the input has no CLUSTER NODES output");
  const Health health = check_health(evidence);
  scenario::ImportOptions choices{.dialect = evidence.dialect};
  for (const RouteQuery& query : queries) {
    choices.slots.insert(choices.slots.end(), query.slots.begin(), query.slots.end());
  }
  const scenario::ImportResult imported = scenario::import_dumps(evidence.dumps, choices);
  RoutedCluster cluster{.scenario = imported.scenario,
                        .dialect = evidence.dialect,
                        .addresses = imported.addresses,
                        .cluster_down = health.cluster_down,
                        .unknown = health.anomalies};
  std::vector<std::string>& unknown = cluster.unknown;
  unknown.insert(unknown.end(), health.unknown.begin(), health.unknown.end());
  for (const NodeProblem& problem : health.problems) unknown.push_back(problem.description);
  for (const std::string& node : health.cluster_down) {
    unknown.push_back("the cluster is down according to " + node);
  }
  // The model omits unassigned slots, and only a live node reports their effect.
  if (!health.covered && !evidence.live) {
    unknown.emplace_back("some slots are unassigned, which by default takes the cluster down");
  }
  for (const auto& [status, slots] : group_slots_by_status(imported, {})) {
    for (const protocol::SlotRange& range : choices.slots) {
      if (redirections_terminate(status) || !std::ranges::binary_search(slots.slots, range.first))
        continue;
      unknown.push_back(fmt::format("slot {}: {}", range.first,
                                    substitute_addresses(imported, describe(status))));
    }
  }
  return cluster;
}

// Returns an operator that sends every query to every node and continues after errors.
scenario::OperatorSpec make_query_operator(const RoutedCluster& cluster,
                                           const std::vector<RouteQuery>& queries) {
  scenario::OperatorSpec op;
  op.name.value = "client";
  for (const RouteQuery& query : queries) {
    for (const scenario::NodeSpec& node : cluster.scenario.nodes) {
      scenario::StepSpec step;
      step.label.value = fmt::format("{}", op.steps.size() + 1);
      step.to = node.name;
      step.send.emplace();
      step.send->command_text.value = "MGET " + query.format_keys();
      step.send->slots = query.slots;
      step.send->args.push_back(query.keys.size() > 1 ? "MGET" : "GET");
      for (const std::string& key : query.keys) step.send->args.push_back(key);
      step.error_policy = {.on_error = oper::OnError::proceed,
                           .on_no_reply = oper::OnNoReply::skip};
      op.steps.push_back(std::move(step));
    }
  }
  return op;
}

// Returns an error reply with the node's display name ("MOVED 7 10.0.0.1:7001"), or an empty string
// if the reply is not an error.
std::string format_route_error(const RoutedCluster& cluster, const protocol::Directory& directory,
                               std::string reply) {
  if (!reply.starts_with('-')) return {};
  reply.erase(0, 1);
  for (const protocol::Identity& node : directory.identities) {
    const std::string address = fmt::format("{}:{}", node.ip, node.port);
    const std::size_t pos = reply.find(address);
    if (pos == std::string::npos || pos + address.size() != reply.size()) continue;
    return reply.replace(pos, address.size(), cluster.display_name(node.name));
  }
  return reply;
}

// Returns the replies ordered by query, then by node.
std::vector<std::string> simulate_queries(const RoutedCluster& cluster,
                                          const std::vector<RouteQuery>& queries,
                                          KeysPresent present) {
  scenario::Scenario setup = cluster.scenario;
  setup.clients = {};
  setup.faults.clear();
  setup.checks.clear();
  setup.expects.clear();
  setup.operators = {make_query_operator(cluster, queries)};
  for (scenario::NodeSpec& node : setup.nodes) {
    node.keys.clear();
    for (const RouteQuery& query : queries) {
      const std::size_t keys = present == KeysPresent::none  ? 0
                               : present == KeysPresent::all ? query.keys.size()
                                                             : 1;
      for (std::size_t i = 0; i < keys; ++i) {
        const protocol::Slot slot = protocol::key_slot(query.keys[i]);
        node.keys.push_back({.slot = {slot, {}}, .names = {{query.keys[i], {}}}});
      }
    }
  }
  const scenario::CompiledScenario compiled = scenario::build(setup, {.dialect = cluster.dialect});
  const sim::ActorId client = compiled.roles->operators.front();
  sim::World world(compiled.system);
  std::vector<std::string> out;
  while (out.size() < setup.operators.front().steps.size()) {
    const std::vector<sim::Action> enabled = world.enabled_actions();
    const auto next = std::ranges::find_if(enabled, [&](sim::Action action) {
      return action.kind() == sim::ActionKind::step && action.a() == index(client);
    });
    const sim::World::Event event = world.take(*next);
    out.push_back(event.replies.empty() ? "no reply"
                                        : format_route_error(cluster, compiled.roles->directory,
                                                             event.replies.front().second));
  }
  return out;
}

std::vector<std::vector<NodeReplies>> collect_replies(const RoutedCluster& cluster,
                                                      const std::vector<RouteQuery>& queries) {
  const std::vector<std::string> none = simulate_queries(cluster, queries, KeysPresent::none);
  const std::vector<std::string> first = simulate_queries(cluster, queries, KeysPresent::first);
  const std::vector<std::string> all = simulate_queries(cluster, queries, KeysPresent::all);
  std::vector<std::vector<NodeReplies>> replies(queries.size());
  const std::size_t nodes = cluster.scenario.nodes.size();
  for (std::size_t i = 0; i < none.size(); ++i) {
    const std::string& node = cluster.scenario.nodes[i % nodes].name.value;
    NodeReplies node_replies{cluster.display_name(node), none[i], first[i], all[i]};
    if (std::ranges::count(cluster.cluster_down, node_replies.node) > 0) {
      node_replies.none = node_replies.first = node_replies.all = "CLUSTERDOWN The cluster is down";
    }
    replies[i / nodes].push_back(std::move(node_replies));
  }
  return replies;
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
  std::vector<std::string> nodes;
  for (const NodeReplies& node_replies : replies) {
    if (node_replies.serves()) nodes.push_back(node_replies.node);
  }
  return nodes.empty() ? "no node" : fmt::format("{}", fmt::join(nodes, " or "));
}

// Groups the keys by slot or by node, in command-line order.
std::string format_key_groups(const RouteOptions& options, const std::vector<RouteQuery>& queries,
                              const std::vector<std::vector<NodeReplies>>& replies) {
  std::vector<std::pair<std::string, std::string>> groups;
  for (std::size_t i = 0; i < queries.size(); ++i) {
    std::string heading = format_serving_nodes(replies[i]);
    if (options.group_by == "slot")
      heading += fmt::format("  slot {}", queries[i].slots.front().first);
    const auto it = std::ranges::find(groups, heading, &std::pair<std::string, std::string>::first);
    if (it == groups.end()) {
      groups.emplace_back(heading, queries[i].format_keys());
    } else {
      it->second += " " + queries[i].format_keys();
    }
  }
  std::string text;
  for (const auto& [heading, keys] : groups) text += fmt::format("{}  {}\n", heading, keys);
  return text;
}

std::string format_routes(const std::vector<RouteQuery>& queries,
                          const std::vector<std::vector<NodeReplies>>& replies) {
  std::string text;
  for (std::size_t i = 0; i < queries.size(); ++i) {
    std::vector<std::string> slots;
    for (const auto& slot : queries[i].slots) slots.push_back(std::to_string(slot.first));
    const std::string serving_nodes = format_serving_nodes(replies[i]);
    text += fmt::format("{}  slot{} {}  {}\n", queries[i].format_keys(),
                        slots.size() > 1 ? "s" : "", fmt::join(slots, " and "), serving_nodes);
    const bool consistent = std::ranges::all_of(replies[i], [&](const NodeReplies& node_replies) {
      return node_replies.is_uniform() &&
             (node_replies.serves() || node_replies.all.ends_with(" " + serving_nodes));
    });
    for (const NodeReplies& node_replies : replies[i]) {
      if (!consistent)
        text += fmt::format("  {}  {}\n", node_replies.node, format_node_replies(node_replies));
    }
  }
  return text;
}

Json routes_to_json(const std::vector<RouteQuery>& queries,
                    const std::vector<std::vector<NodeReplies>>& replies) {
  Json json = {{"format", "slotlab-route/2"}, {"routes", Json::array()}};
  for (std::size_t i = 0; i < queries.size(); ++i) {
    Json route = {{"keys", queries[i].keys}, {"slots", Json::array()}, {"replies", Json::array()}};
    for (const auto& slot : queries[i].slots) route["slots"].push_back(slot.first);
    for (const NodeReplies& node_replies : replies[i]) {
      route["replies"].push_back({{"node", node_replies.node},
                                  {"serves", node_replies.serves()},
                                  {"has_all", node_replies.all},
                                  {"has_some", node_replies.first},
                                  {"has_none", node_replies.none}});
    }
    json["routes"].push_back(std::move(route));
  }
  return json;
}

ExitStatus route(const RouteOptions& options) try {
  std::vector<RouteQuery> queries;
  for (const std::string& key : options.keys) {
    if (queries.empty() || !options.multi_key) queries.emplace_back();
    const protocol::Slot slot = protocol::key_slot(key);
    queries.back().keys.push_back(key);
    std::vector<protocol::SlotRange>& slots = queries.back().slots;
    const protocol::SlotRange range{slot, slot};
    if (std::ranges::find(slots, range) == slots.end()) slots.push_back(range);
  }
  const RoutedCluster cluster = load_routed_cluster(options.source, queries);
  const std::vector<std::vector<NodeReplies>> replies = collect_replies(cluster, queries);
  if (options.json) {
    Json json = routes_to_json(queries, replies);
    json["unknown"] = cluster.unknown;
    write_out(format_json(json));
  } else {
    write_out(options.group_by.empty() ? format_routes(queries, replies)
                                       : format_key_groups(options, queries, replies));
    for (const std::string& reason : cluster.unknown) write_out("Unconfirmed: " + reason + "\n");
  }
  const bool served = std::ranges::all_of(replies, [](const std::vector<NodeReplies>& each) {
    return std::ranges::any_of(each, &NodeReplies::serves);
  });
  if (!served) return ExitStatus::failure;
  return cluster.unknown.empty() ? ExitStatus::success : ExitStatus::inconclusive;
} catch (const InputError& error) {
  throw InputError(printable(error.what()));
}

void declare(CLI::App& command, RouteOptions& options) {
  command.add_option("KEY", options.keys, "Key names")->required();
  add_source_options(
      command, options.source, "--nodes",
      "Files with CLUSTER NODES output (- for standard input), or one scenario file");
  auto* multi_key =
      command.add_flag("--multi-key", options.multi_key, "Route all keys as one multi-key command");
  command.add_option("--by", options.group_by, "Group the keys by slot or by node")
      ->check(CLI::IsMember({"slot", "node"}))
      ->excludes(multi_key);
  add_json(command, options.json);
}

}  // namespace

void add_route(Program& program) {
  program.add({.name = "route",
               .group = kAnalysisGroup,
               .description = "Show which node serves a key and how the other nodes reply",
               .examples = "  slotlab route user:1 user:2 --from 10.0.0.1:6379\n"
                           "  slotlab route user:1 user:2 --nodes nodes.txt --by node"},
              declare, route);
}

}  // namespace slotlab::cli
