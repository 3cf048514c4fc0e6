// An operator sends a query to each model node. A node's reply depends on the keys that it stores,
// so this is done three times: with none, the first and all of the keys. Each query gets a cluster
// of its own.
#include "tools/learn/route/routing.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"
#include "models/protocol/server_text.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "sim/system/world.h"
#include "tools/servers/serve/cluster_server.h"

namespace slotlab::route {

namespace {

std::vector<protocol::Slot> list_distinct_slots(const Query& query) {
  std::vector<protocol::Slot> slots;
  for (const std::string& key : query) append_if_absent(slots, protocol::key_slot(key));
  return slots;
}

scenario::OperatorSpec make_query_operator(const scenario::Scenario& setup, const Query& query) {
  scenario::OperatorSpec op;
  op.name.value = "client";
  std::vector<oper::CommandArg> args = {query.size() > 1 ? "MGET" : "GET"};
  for (const std::string& key : query) args.push_back(oper::key_arg(key));
  for (const scenario::NodeSpec& node : setup.nodes) {
    op.steps.push_back(oper::make_command_step(node.name.value, args));
    op.steps.back().error_policy = oper::kContinueOnFailure;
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

// Returns the reply of each node, if every node stores the first `stored_keys` keys of the query.
std::vector<QueryReply> simulate_query(scenario::Scenario setup, const std::string& dialect,
                                       const Query& query, std::size_t stored_keys) {
  setup.operators = {make_query_operator(setup, query)};
  for (scenario::NodeSpec& node : setup.nodes) {
    node.keys.clear();
    node.key_ranges.clear();
    for (const std::string& key : query | std::views::take(stored_keys))
      node.keys.push_back({.slot = {protocol::key_slot(key), {}}, .names = {{key, {}}}});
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

Route route_query(const scenario::Scenario& setup, const std::string& dialect, const Query& query) {
  const auto none = simulate_query(setup, dialect, query, /*stored_keys=*/0);
  const auto first = simulate_query(setup, dialect, query, /*stored_keys=*/1);
  const auto all = query.size() == 1 ? first : simulate_query(setup, dialect, query, query.size());
  Route route{query, list_distinct_slots(query), {}};
  for (std::size_t i = 0; i < setup.nodes.size(); ++i) {
    route.replies.push_back({setup.nodes[i].name.value, none[i].error, first[i].error, all[i].error,
                             all[i].redirects_to});
  }
  return route;
}

// Names each node by its address, or by its ID if it has no address of its own.
std::map<std::string, std::string> name_nodes(const std::vector<protocol::NodeLine>& lines) {
  std::map<std::string, std::size_t> users;
  for (const protocol::NodeLine& line : lines) ++users[line.address()];
  std::map<std::string, std::string> names;
  for (const protocol::NodeLine& line : lines)
    names[line.id] = !line.ip.empty() && users.at(line.address()) == 1 ? line.address() : line.id;
  return names;
}

// Returns the IDs of the healthy masters that own slots, but have nothing to do with `slots`. They
// and their replicas all reply alike. It omits one for each master that may be down, so that the
// majority remains the same without the others.
std::vector<std::string> list_alike_masters(const std::vector<protocol::NodeLine>& lines,
                                            const std::vector<protocol::Slot>& slots) {
  std::set<std::string> masters, distinct;
  for (const protocol::NodeLine& line : lines) {
    if (line.master) masters.insert(line.id);
  }
  std::size_t doubtful = 0;
  for (const protocol::NodeLine& line : lines) {
    const bool is_healthy = !line.fail && !line.pfail && !line.no_addr && !line.handshake;
    const auto is_owned = [&](protocol::Slot slot) { return contains_slot(line.slots, slot); };
    if (line.replica && !masters.contains(line.master_id)) return {};  // The roles are changing.
    if (line.myself || !is_healthy || std::ranges::any_of(slots, is_owned))
      distinct.insert({line.id, line.master_id});
    for (const protocol::OpenSlot& open : line.open_slots()) distinct.insert(open.id);
    doubtful += !is_healthy && line.master;
  }
  std::vector<std::string> alike;
  for (const protocol::NodeLine& line : lines) {
    if (line.master && !line.slots.empty() && !distinct.contains(line.id)) alike.push_back(line.id);
  }
  alike.resize(alike.size() - std::min(doubtful, alike.size()));
  return alike;
}

// Simulates only the first of the shards that reply alike, which gets the slots of the others.
Route route_in_view(scenario::NodesTable view, const scenario::ImportOptions& options,
                    const Query& query) {
  std::vector<protocol::NodeLine>& lines = view.text.nodes;
  const std::vector<std::string> alike = list_alike_masters(lines, list_distinct_slots(query));
  const std::set<std::string> merged(alike.begin() + (alike.empty() ? 0 : 1), alike.end());
  const auto is_merged = [&](const protocol::NodeLine& line) {
    return merged.contains(line.replica ? line.master_id : line.id);
  };
  const std::vector<protocol::NodeLine> omitted = filter_to_vector(lines, is_merged);
  std::erase_if(lines, is_merged);
  for (const protocol::NodeLine& line : omitted)
    append_range(find_by(lines, &protocol::NodeLine::id, alike.front())->slots, line.slots);
  Route route = route_query(scenario::import_tables({view}, options), options.dialect, query);
  std::map<std::string, NodeReplies> replies;  // by ID
  for (const protocol::NodeLine& line : lines) {
    const auto* const own = find_by(route.replies, &NodeReplies::node, options.names.at(line.id));
    if (own && !line.fail) replies[line.id] = *own;  // A failed node does not reply.
  }
  for (const protocol::NodeLine& line : omitted)
    (replies[line.id] = replies.at(alike.front())).node = options.names.at(line.id);
  route.replies = map_to_vector(replies, [](const auto& each) { return each.second; });
  return route;
}

// Returns the signs in one node's view that other nodes reply differently to a read of `slots`.
std::vector<std::string> list_unconfirmed(const std::vector<protocol::NodeLine>& lines,
                                          const std::map<std::string, std::string>& names,
                                          const std::vector<protocol::Slot>& slots) {
  std::vector<std::string> reasons;
  std::size_t assigned = 0;
  for (const protocol::NodeLine& line : lines) {
    for (const protocol::SlotRange range : line.slots) assigned += range.last + 1U - range.first;
    if (!line.slots.empty() && (line.fail || line.pfail || line.no_addr))
      reasons.push_back(fmt::format("{} owns slots, but may be down", names.at(line.id)));
    for (const protocol::OpenSlot& open : line.open_slots()) {
      if (!contains(slots, open.slot)) continue;
      reasons.push_back(fmt::format("slot {} is being migrated, and only {} shows its own state",
                                    open.slot, names.at(line.id)));
    }
  }
  if (assigned < protocol::kSlots)
    reasons.emplace_back("some slots have no owner, which by default takes the cluster down");
  return reasons;
}

}  // namespace

AnalysisStatus RoutingResult::status() const {
  if (!unknown.empty()) return AnalysisStatus::inconclusive;
  for (const Route& route : routes) {
    if (std::ranges::none_of(route.replies, &NodeReplies::serves)) return AnalysisStatus::failed;
  }
  return AnalysisStatus::passed;
}

RoutingResult route_keys(const scenario::Scenario& scenario, const std::string& dialect,
                         const std::vector<Query>& queries) {
  const scenario::Scenario served = serve::prepare_for_serving(scenario);
  RoutingResult result;
  for (const Query& query : queries) result.routes.push_back(route_query(served, dialect, query));
  return result;
}

RoutingResult route_keys(const scenario::NodesTable& view, const std::string& dialect,
                         const std::vector<Query>& queries) {
  scenario::ImportOptions options{
      .dialect = dialect, .names = name_nodes(view.text.nodes), .keep_unassigned = true};
  RoutingResult result;
  std::vector<protocol::Slot> queried;
  for (const Query& query : queries) {
    const std::vector<protocol::Slot> slots = list_distinct_slots(query);
    options.slots = map_to_vector(slots, [](auto slot) { return protocol::SlotRange{slot, slot}; });
    result.routes.push_back(route_in_view(view, options, query));
    append_range(queried, slots);
  }
  result.unknown = list_unconfirmed(view.text.nodes, options.names, queried);
  return result;
}

}  // namespace slotlab::route
