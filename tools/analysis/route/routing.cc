// An operator sends each query to each model node. A node's reply depends on the keys that it
// stores, so this is done three times: with none, the first and all of the keys of each query.
#include "tools/analysis/route/routing.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"
#include "models/protocol/server_text.h"
#include "models/scenario/build.h"
#include "sim/system/world.h"
#include "tools/analysis/diagnose/findings/diagnosis.h"

namespace slotlab::repair {

namespace {

std::vector<protocol::Slot> list_distinct_slots(const RouteQuery& query) {
  std::vector<protocol::Slot> slots;
  for (const std::string& key : query) append_if_absent(slots, protocol::key_slot(key));
  return slots;
}

// Returns the reasons why real nodes may not reply to a read of `slots` as the model does.
std::vector<std::string> list_unconfirmed(const Evidence& evidence, const Diagnosis& diagnosis,
                                          const std::vector<protocol::SlotRange>& slots) {
  std::vector<std::string> reasons = diagnosis.list_unknown();
  // An unhealthy node matters if it claims slots, or if it is listed with some.
  for (const UnmetCondition& unmet : diagnosis.unhealthy) {
    if (get_spec(unmet.condition).status != Status::failed) continue;  // inconclusive: listed above
    const Member& member = diagnosis.topology.at(unmet.node);
    if (member.is_owner() || !member.line.slots.empty()) reasons.push_back(unmet.fact);
  }
  if (const Names& refusing = diagnosis.impact.refusing; !refusing.empty())
    reasons.push_back("the cluster is down according to " + format_names(refusing));
  // The model omits unassigned slots, and saved node tables do not report cluster_state:fail.
  const auto lists_unserved_slots = [](const auto& each) { return each.second.unserved > 0; };
  if (!evidence.live && std::ranges::any_of(diagnosis.topology.members, lists_unserved_slots))
    reasons.emplace_back("some slots are not served, which by default takes the cluster down");
  for (const Finding& finding : diagnosis.findings) {
    if (finding.status.can_clients_reach_all_keys()) continue;
    for (const protocol::SlotRange& range : slots) {
      if (std::ranges::binary_search(finding.slots, range.first))
        reasons.push_back(fmt::format("slot {}: {}", range.first, finding.problem));
    }
  }
  return reasons;
}

scenario::OperatorSpec make_query_operator(const scenario::Scenario& setup,
                                           const std::vector<RouteQuery>& queries) {
  scenario::OperatorSpec op;
  op.name.value = "client";
  for (const RouteQuery& query : queries) {
    std::vector<oper::CommandArg> args = {query.size() > 1 ? "MGET" : "GET"};
    for (const std::string& key : query) args.push_back(oper::key_arg(key));
    for (const scenario::NodeSpec& node : setup.nodes) {
      op.steps.push_back(oper::make_command_step(node.name.value, args));
      op.steps.back().error_policy = oper::kContinueOnFailure;
    }
  }
  oper::number_steps(op.steps);
  return op;
}

struct QueryReply {
  std::string error = {}, redirects_to = {};  // "MOVED 7 B" and "B"; empty if the keys are served
};

QueryReply read_query_reply(const protocol::Directory& directory, const sim::World::Event& event) {
  if (event.replies.empty()) return {"no reply"};
  const auto* message = dynamic_cast<const protocol::ReplyMessage*>(event.replies[0].message.get());
  if (message == nullptr || !message->reply.is_error()) return {};
  const auto redirection = protocol::parse_redirection(message->reply.text);
  if (!redirection) return {message->reply.text};
  return {protocol::replace_addresses(message->reply.text, directory.identities),
          protocol::replace_addresses(redirection->address, directory.identities)};
}

// Returns the replies ordered by query, then by node. Every node stores up to `stored_keys` keys
// of each query.
std::vector<QueryReply> simulate_queries(scenario::Scenario setup, const std::string& dialect,
                                         const std::vector<RouteQuery>& queries,
                                         std::size_t stored_keys) {
  setup.clients = {};
  setup.faults.clear();
  setup.checks.clear();
  setup.expects.clear();
  setup.operators = {make_query_operator(setup, queries)};
  for (scenario::NodeSpec& node : setup.nodes) {
    node.keys.clear();
    for (const RouteQuery& query : queries) {
      for (std::size_t i = 0; i < std::min(stored_keys, query.size()); ++i) {
        const protocol::Slot slot = protocol::key_slot(query[i]);
        node.keys.push_back({.slot = {slot, {}}, .names = {{query[i], {}}}});
      }
    }
  }
  const scenario::CompiledScenario compiled = scenario::build(setup, {.dialect = dialect});
  const sim::ActorId client = compiled.roles->operators.front();
  sim::World world(compiled.system);
  std::vector<QueryReply> out;
  while (out.size() < setup.operators.front().steps.size()) {  // a step gets its reply at once
    const std::vector<sim::Action> enabled = world.enabled_actions();
    const sim::Action* next = find_first_if(enabled, [&](sim::Action action) {
      return action.kind() == sim::ActionKind::step && action.actor() == client;
    });
    out.push_back(read_query_reply(compiled.roles->directory, world.take(*next)));
  }
  return out;
}

}  // namespace

Status RoutingResult::status() const {
  for (const Route& route : routes) {
    if (std::ranges::none_of(route.replies, &NodeReplies::serves)) return Status::failed;
  }
  return unknown.empty() ? Status::passed : Status::inconclusive;
}

RoutingResult route_keys(const scenario::Scenario& scenario, const std::string& dialect,
                         const std::vector<RouteQuery>& queries) {
  const auto none = simulate_queries(scenario, dialect, queries, /*stored_keys=*/0);
  const auto first = simulate_queries(scenario, dialect, queries, /*stored_keys=*/1);
  const auto all = simulate_queries(scenario, dialect, queries, /*stored_keys=*/SIZE_MAX);
  RoutingResult result;
  std::size_t reply = 0;
  for (const RouteQuery& query : queries) {
    Route& route = result.routes.emplace_back(Route{query, list_distinct_slots(query), {}});
    for (const scenario::NodeSpec& node : scenario.nodes) {
      route.replies.push_back({node.name.value, none[reply].error, first[reply].error,
                               all[reply].error, all[reply].redirects_to});
      ++reply;
    }
  }
  return result;
}

RoutingResult route_keys(const Evidence& evidence, const std::vector<RouteQuery>& queries) {
  const Diagnosis diagnosis = diagnose(evidence);
  std::vector<protocol::SlotRange> queried;
  for (const RouteQuery& query : queries) {
    for (const protocol::Slot slot : list_distinct_slots(query)) queried.push_back({slot, slot});
  }
  const auto imported = import_topology(diagnosis.topology, evidence.dialect, queried);
  RoutingResult result = route_keys(imported.scenario, evidence.dialect, queries);
  result.unknown = list_unconfirmed(evidence, diagnosis, queried);
  // A real node that reports cluster_state:fail refuses every key, whatever the model replies.
  for (Route& route : result.routes) {
    for (NodeReplies& replies : route.replies) {
      if (!diagnosis.impact.refusing.contains(replies.node)) continue;
      replies.none = replies.first = replies.all = "CLUSTERDOWN The cluster is down";
      replies.redirects_to.clear();
    }
  }
  return result;
}

}  // namespace slotlab::repair
