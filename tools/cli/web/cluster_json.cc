// The model stores its state by SlotClass: the index of a range of slots that behave alike. A probe
// is a GET on a copy of a node, with which the page shows where a client would be redirected.
#include "tools/cli/web/cluster_json.h"

#include "models/node/migration/jobs.h"
#include "models/properties/predicates.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"
#include "models/protocol/reason_text.h"
#include "models/protocol/server_text.h"
#include "sim/base/ranges.h"
#include "sim/trace/event_text.h"
#include "tools/cluster/cluster.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/learn/session/narration.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kMaxPageKeys = 50;  // per node
constexpr std::size_t kMaxProbedKeys = 2;
constexpr std::uint32_t kProbeConnection = 1;  // a console uses 0, and may have sent ASKING on it

// The nodes of a session or of a timed run.
struct PageNodes {
  const properties::ActorRoles& roles;
  const sim::World& world;
  sim::ActorId client;  // that sends the probes

  const node::Node& get_node(sim::ActorId id) const { return cluster::get_node(world, id); }
  bool is_up(sim::ActorId id) const { return world.system().is_up(world.environment(), id); }
};

Json node_name_to_json(const properties::ActorRoles& roles, protocol::NodeId id) {
  return id == protocol::kNoNode ? Json() : Json(roles.directory[id].name);
}

// Returns [first, last, node] for each maximal range of assigned slots. Omits anchor slots, which
// the model assigns to masters in addition to the slots that the scenario names.
Json slot_map_to_json(const properties::ActorRoles& roles, const protocol::SlotMap& map) {
  constexpr std::size_t kLast = 1, kNode = 2;  // positions in [first, last, node]
  Json json = Json::array();
  for (protocol::SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
    if (map[slot] == protocol::kNoNode || roles.anchor_owner[slot] != sim::kNoActor) continue;
    const protocol::SlotRange range = roles.slots.range(slot);
    const Json name = roles.directory[map[slot]].name;
    const bool is_adjacent = !json.empty() && json.back()[kLast].get<int>() + 1 == range.first;
    if (is_adjacent && json.back()[kNode] == name) {
      json.back()[kLast] = range.last;
    } else {
      json.push_back(Json::array({range.first, range.last, name}));
    }
  }
  return json;
}

Json node_card_to_json(const PageNodes& nodes, sim::ActorId id,
                       std::optional<protocol::Slot> slot) {
  const properties::ActorRoles& roles = nodes.roles;
  const node::Node& actor = nodes.get_node(id);
  const node::NodeState& state = actor.state();
  const node::NodeRecord& mine = state.config.nodes.at(state.config.me);
  Json json;
  json["name"] = nodes.world.system().name(id);
  json["id"] = roles.directory[state.config.me].id;
  json["status"] = cluster::format_status(nodes.world.environment().status[index(id)]);
  json["master"] = node_name_to_json(roles, mine.replica ? mine.master : protocol::kNoNode);
  json["epoch"] = mine.config_epoch;
  const auto slot_class = slot ? roles.slots.find_class(*slot) : std::nullopt;
  if (state.config.handover && slot_class) {  // the proposal of docs/handover.md
    json["slot_version"] = state.config.handover->slots[*slot_class].record.version;
  }
  json["ok"] = state.memory.state_ok;  // cluster_state:ok
  json["owners"] = slot_map_to_json(roles, state.config.owner);
  json["migrating"] = slot_map_to_json(roles, state.config.migrating_to);
  json["importing"] = slot_map_to_json(roles, state.config.importing_from);
  // The votes that a replica has received, or -1 if it has not asked for any.
  json["votes"] = mine.replica && state.memory.election.sent ? state.memory.election.votes : -1;
  json["voted"] = state.config.last_vote_epoch;
  json["epochs"] = Json::object();  // the config epoch of each master, in this node's view
  for (const char* key : {"suspects", "failed", "keys", "jobs"}) json[key] = Json::array();
  for (const auto& [peer, record] : state.config.nodes) {
    const std::string& name = roles.directory[peer].name;
    if (!record.replica) json["epochs"][name] = record.config_epoch;
    if (record.fail || record.pfail) json[record.fail ? "failed" : "suspects"].push_back(name);
  }
  std::size_t key_count = 0;
  for (const node::Keys& keys : state.keys.by_slot()) {
    for (const auto& [key, value] : keys) {
      if (++key_count > kMaxPageKeys) continue;
      json["keys"].push_back(Json::array({key, value, protocol::key_slot(key)}));
    }
  }
  json["key_count"] = key_count;
  for (const node::Job& job : state.jobs.list) {
    if (node::is_finished(job.phase)) continue;
    Json& entry = json["jobs"].emplace_back();
    entry["import"] = job.is_import;
    entry["peer"] = node_name_to_json(roles, job.peer());
    entry["state"] = node::state_name(actor.settings().migrations, job);
  }
  json["writes_paused"] = node::pauses_writes(state.jobs);
  return json;
}

// "text" is the reply as the console prints it. The other keys depend on its type.
Json reply_to_page_json(const protocol::Reply& reply, const protocol::Directory& directory) {
  using Type = protocol::Reply::Type;
  Json json{{"text", steps::format_reply(reply, directory)},
            {"is_ok", reply == protocol::Reply::ok()},
            {"is_nil", reply.type == Type::nil},
            {"is_string", reply.type == Type::bulk}};
  if (reply.type == Type::integer) json["integer"] = reply.number;
  if (!reply.is_error()) return json;
  json["error"] = {
      {"code", reply.text.substr(0, reply.text.find(' '))},
      {"message", steps::format_reply(protocol::Reply::status(reply.text), directory)}};
  if (const auto redirection = protocol::parse_redirection(reply.text)) {
    const auto target = protocol::replace_addresses(redirection->address, directory.identities);
    json["redirection"] = {{"slot", redirection->slot}, {"target", target}};
  }
  return json;
}

// Returns nullopt if the node is down or does not reply at once.
std::optional<protocol::Reply> send_probe(const PageNodes& nodes, sim::ActorId id,
                                          const std::string& key, bool is_asking) {
  std::optional<protocol::Reply> reply;
  if (!nodes.is_up(id)) return reply;
  node::Node copy = nodes.get_node(id);
  protocol::Command command;
  command.connection = kProbeConnection;
  command.args = {"ASKING"};
  sim::Effects ignored(/*record_notes=*/false), effects(/*record_notes=*/false);
  if (is_asking) copy.receive(nodes.client, /*stream=*/0, command, ignored);
  command.args = {"GET", key};
  copy.receive(nodes.client, /*stream=*/0, command, effects);
  for (const sim::Output& output : effects.outputs) {
    const auto* answer = dynamic_cast<const protocol::ReplyMessage*>(output.message.get());
    if (answer != nullptr) reply = answer->reply;
  }
  return reply;
}

// Sends GET to the node `first`, and follows redirections as a cluster client does.
Json probe_to_json(const PageNodes& nodes, sim::ActorId first, const std::string& key) {
  Json json{{"key", key}, {"hops", Json::array()}, {"loops", false}};
  std::set<std::pair<sim::ActorId, bool>> visited;  // each node, and whether ASKING was sent
  const protocol::Directory& directory = nodes.roles.directory;
  bool is_asking = false;
  for (sim::ActorId id = first; id != sim::kNoActor;) {
    if (!visited.emplace(id, is_asking).second) {
      json["loops"] = true;
      break;
    }
    const std::optional<protocol::Reply> reply = send_probe(nodes, id, key, is_asking);
    const Json shown = reply ? reply_to_page_json(*reply, directory) : Json{{"text", "no reply"}};
    json["hops"].push_back({{"node", nodes.world.system().name(id)}, {"reply", shown}});
    if (!reply || !reply->is_error()) break;
    const auto redirection = protocol::parse_redirection(reply->text);
    if (!redirection) break;
    is_asking = redirection->is_ask;
    const auto node_name = protocol::replace_addresses(redirection->address, directory.identities);
    const sim::ActorId* const next = find_first_if(nodes.roles.nodes, [&](sim::ActorId each) {
      return nodes.world.system().name(each) == node_name;
    });
    id = next ? *next : sim::kNoActor;
  }
  return json;
}

// Returns what a client gets for the first keys of `slot`. The client first asks the slot's initial
// owner, or another running node if that owner is down.
Json probes_to_json(const PageNodes& nodes, protocol::Slot slot,
                    const std::set<std::string>& expected) {
  const properties::ActorRoles& roles = nodes.roles;
  const std::optional<protocol::SlotClass> slot_class = roles.slots.find_class(slot);
  Json json = Json::array();
  if (!slot_class) return json;
  std::vector<sim::ActorId> entries = roles.nodes;  // the nodes to ask first, in that order
  if (const protocol::NodeId owner = roles.initial_owner[*slot_class]; owner != protocol::kNoNode) {
    entries.insert(entries.begin(), roles.directory[owner].actor);
  }
  const sim::ActorId* first =
      find_first_if(entries, [&](sim::ActorId id) { return nodes.is_up(id); });
  std::set<std::string> keys;  // includes those that are lost
  for (const std::string& key : expected) {
    if (roles.slots.find_class(protocol::key_slot(key)) == slot_class) keys.insert(key);
  }
  for (const sim::ActorId id : roles.nodes) {
    for (const auto& [key, value] : nodes.get_node(id).state().keys[*slot_class]) keys.insert(key);
  }
  for (const std::string& key : keys) {
    if (first == nullptr || json.size() == kMaxProbedKeys) break;
    json.push_back(probe_to_json(nodes, *first, key));
  }
  return json;
}

// Returns their "count", and the first "names".
Json lost_keys_to_json(const PageNodes& nodes, const std::set<std::string>& expected) {
  const properties::ActorRoles& roles = nodes.roles;
  std::vector<std::string> lost = filter_to_vector(expected, [&](const std::string& key) {
    const auto slot = roles.slots.find_class(protocol::key_slot(key));
    return slot && !properties::key_exists(roles, nodes.world, *slot, key);
  });
  const std::size_t count = lost.size();
  lost.resize(std::min(count, kMaxProbedKeys));
  return {{"count", count}, {"names", lost}};
}

}  // namespace

Json nodes_to_json(const properties::ActorRoles& roles, const sim::World& world,
                   sim::ActorId client, sim::Duration now, std::optional<protocol::Slot> slot,
                   const std::set<std::string>& keys) {
  const PageNodes nodes{roles, world, client};
  const sim::System& system = world.system();
  Json json;
  json["ms"] = now.us / 1000;
  json["slot"] = value_or_null(slot);
  json["probes"] = slot ? probes_to_json(nodes, *slot, keys) : Json::array();
  json["lost_keys"] = lost_keys_to_json(nodes, keys);
  for (const char* key : {"nodes", "messages", "partitions", "held", "violations"}) {
    json[key] = Json::array();
  }
  for (const sim::ActorId id : roles.nodes) {
    json["nodes"].push_back(node_card_to_json(nodes, id, slot));
    for (const sim::ActorId peer : roles.nodes) {
      if (!system.is_open(world.environment(), id, peer))
        json["partitions"].push_back(Json::array({system.name(id), system.name(peer)}));
    }
  }
  return json;
}

Json cluster_to_json(steps::EventExecutor& executor, std::optional<protocol::Slot> slot,
                     const std::set<std::string>& keys) {
  const sim::System& system = executor.world().system();
  Json json = nodes_to_json(*executor.model().roles, executor.world(),
                            executor.model().consoles.front(), {executor.now().us}, slot, keys);
  for (const auto& [from, to] : executor.held())  // the user's `hold`
    json["held"].push_back(Json::array({system.name(from), system.name(to)}));
  for (const steps::PendingMessage& pending : executor.list_messages()) {
    const sim::LinkSpec& link = system.spec().links[pending.link];
    const node::Node& receiver = executor.get_node(link.to);
    Json& message = json["messages"].emplace_back();
    message["from"] = system.name(link.from);
    message["to"] = system.name(link.to);
    message["connection"] = steps::connection_name(link.stream);
    message["args"] = receiver.identify_message(*pending.message);
    message["text"] = receiver.describe_message(*pending.message);
  }
  for (const sim::Property& property : executor.model().properties) {
    if (property.modality != sim::Modality::always || property.holds(executor.world())) continue;
    const std::string text = property.explain(executor.world());
    json["violations"].push_back({{"property", property.name}, {"text", text}});
  }
  return json;
}

Json session_event_to_json(const steps::EventRecord& record, const properties::ActorRoles& roles,
                           bool shows_epochs) {
  const protocol::Directory& directory = roles.directory;
  const sim::EventLabel& label = record.event.label;
  Json json;
  json["kind"] = sim::format_event_id({.kind = label.id.kind});  // such as "deliver"
  json["from"] = label.id.actor;
  json["to"] = label.id.peer;
  json["args"] = label.id.args;
  json["text"] = label.text();
  json["description"] = label.description;
  json["narration"] = Json::array();
  const protocol::Wording markdown{
      .node = [](const std::string& name) { return "**" + name + "**"; },
      .key = [](const std::string& name) { return "`" + name + "`"; },
      .shows_epochs = shows_epochs};
  for (const auto& [rank, reasons] : learn::narrate_event(record.event, roles, shows_epochs)) {
    json["narration"].push_back({{"rank", static_cast<int>(rank)},
                                 {"reasons", map_to_vector(reasons, protocol::name_reason)},
                                 {"text", describe_reasons(reasons, markdown)}});
  }
  json["scenario_replies"] = json["console_answers"] = Json::array();
  for (const sim::World::Event::Reply& each : record.event.replies) {  // to operators and clients
    const auto* message = dynamic_cast<const protocol::ReplyMessage*>(each.message.get());
    json["scenario_replies"].push_back(message ? reply_to_page_json(message->reply, directory)
                                               : Json{{"text", each.text}});
  }
  for (const steps::TypedReply& answer : record.answers) {
    json["console_answers"].push_back(
        {{"line", answer.line}, {"reply", reply_to_page_json(answer.value, directory)}});
  }
  return json;
}

}  // namespace slotlab::cli
