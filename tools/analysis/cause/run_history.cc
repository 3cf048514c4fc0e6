#include "tools/analysis/cause/run_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "models/client/client.h"
#include "models/properties/clients.h"
#include "models/properties/view.h"
#include "models/protocol/node_names.h"
#include "tools/analysis/check/continuation.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab {
namespace {

// How much a slot class has to do with the outcome of a run. Earlier members matter more.
struct SlotRelevance {
  bool has_lost_key = false;
  bool is_not_anchor = false;  // An anchor is a slot that exists only so that its master owns one.
  bool has_no_owner = false;
  bool shows_damaged_views = false;
  bool is_open = false;
  bool was_migrated = false;
  bool has_keys = false;
  bool is_disputed = false;
  auto operator<=>(const SlotRelevance&) const = default;
};

// Whether `node` ever opens the slot, or a command or an atomic import changes the owner it lists.
bool sees_migration(const RunHistory& history, std::size_t node, protocol::SlotClass slot) {
  for (std::size_t at = 1; at <= history.size(); ++at) {
    const auto &before = history.state(at - 1, node), &after = history.state(at, node);
    if (after.is_open(slot)) return true;
    if (after.config.owner[slot] == before.config.owner[slot]) continue;
    if (history.find_replaced_master(at, node)) continue;  // A failover is no migration.
    if (history.find_operator(at) || (before.has_job && after.claims(slot))) return true;
  }
  return history.state(0, node).is_open(slot);
}

SlotRelevance rate_slot_relevance(const RunHistory& history, protocol::SlotClass slot,
                                  const std::vector<properties::KeyStatus>& final_keys) {
  const std::size_t position = history.outcome_position();
  SlotRelevance result{.is_not_anchor = history.roles().anchor_owner[slot] == sim::kNoActor,
                       .has_no_owner = !history.has_owner(position, slot),
                       .is_disputed = history.is_disputed(position, slot)};
  result.shows_damaged_views =
      result.is_disputed && history.run().damage == properties::Damage::Kind::views;
  for (const properties::KeyStatus& key : final_keys) {
    if (key.slot == slot) result.has_keys = true;
    if (key.slot == slot && key.problem && history.loses_data()) result.has_lost_key = true;
  }
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    if (history.state(position, node).is_open(slot)) result.is_open = true;
    if (sees_migration(history, node, slot)) result.was_migrated = true;
  }
  return result;
}

// Returns the commands of a client's event. Its identity is {"refresh", session}, or {"send",
// session} and the commands, with ";" between them.
std::vector<protocol::Args> list_client_commands(const sim::EventId& id) {
  if (id.args[0] == "refresh") return {{"CLUSTER", "SLOTS"}};
  std::vector<protocol::Args> commands(1);
  for (std::size_t i = 2; i < id.args.size(); ++i) {
    if (id.args[i] == ";") {
      commands.emplace_back();
    } else {
      commands.back().push_back(id.args[i]);
    }
  }
  std::erase(commands, protocol::Args());
  return commands;
}

RunHistory::Reply convert_reply(const sim::World::Event::Reply& reply,
                                const std::vector<protocol::Identity>& nodes) {
  const auto* message = dynamic_cast<const protocol::ReplyMessage*>(reply.message.get());
  const protocol::Reply value = message ? message->reply : protocol::Reply::nil();
  const bool is_simple = value.is_error() || value.type == protocol::Reply::Type::status;
  const std::string text = is_simple ? protocol::replace_ids(value.text, nodes) : reply.text;
  return {reply.caller, value, protocol::replace_addresses(text, nodes)};
}

}  // namespace

bool RunHistory::NodeState::is_open(protocol::SlotClass slot) const {
  return config.migrating_to[slot] != protocol::kNoNode ||
         config.importing_from[slot] != protocol::kNoNode;
}

RunHistory::RunHistory(const CheckTarget& target, Classifier& classifier, const Classification& run)
    : target_(target), run_(run) {
  sim::World world(classifier.continuation().system());  // has the extra retries that `run` may use
  record(world, {});                                     // position 0
  std::vector<properties::KeyStatus> at_violation;
  for (const sim::Action action : run.actions) {
    const sim::World::Event taken = world.take(action);
    record(world, {action, taken.label, {}, {}, {}, {}});
    Event& event = events_.back();
    const bool has_receiver = !event.label.to.empty();
    if (has_receiver && find_operator(size())) event.commands = {event.label.id.args};
    if (has_receiver && is_client(size())) event.commands = list_client_commands(event.label.id);
    for (const auto& reply : taken.replies)
      event.replies.push_back(convert_reply(reply, roles().directory.identities));
    if (size() == run.first_violation)
      at_violation = properties::inspect_keys(*target.roles, world);
  }
  select_slot_and_key(world);
  // That choice is based on the final state. Prefer a key for which a client got a wrong reply
  // or, if no damage remains, a key that was lost or unreadable at the first violation.
  for (const properties::KeyStatus& key : at_violation) {
    if (key.slot != slot_ || has_wrong_reply_) continue;
    if (target.roles->clients != sim::kNoActor) {
      const auto& clients = static_cast<const client::Clients&>(world.actor(target.roles->clients));
      // A register checks the clients' replies for one key for linearizability.
      has_wrong_reply_ = clients.state().registers.at(key.key).is_violated();
    }
    if (has_wrong_reply_ || (!run.damage && key.problem)) key_ = key.key;
  }
}

void RunHistory::record(const sim::World& world, Event event) {
  for (const sim::ActorId id : target_.roles->nodes) {
    const node::NodeState& now = properties::node_state(world, id);
    NodeState next{
        .status = properties::status(world, id),
        .config = now.config,
        .keys = now.keys,
        .is_synced = now.memory.replicating_from != protocol::kNoNode,
        .has_manual_failover = now.memory.manual.running,
        .rdb_version =
            static_cast<const node::Node&>(world.actor(id)).settings().dialect.rdb_version,
        .has_job = !now.jobs.list.empty(),
        .pauses_writes = node::pauses_writes(now.jobs),
        .unclaimed = now.memory.not_claiming};
    if (now.memory.migration) {  // a MIGRATE in progress
      next.blocked_on = now.memory.migration->target;
      next.blocked_slot = now.memory.migration->slot;
    }
    std::shared_ptr<const NodeState> state;
    if (!events_.empty()) state = events_.back().nodes[event.nodes.size()];  // of the same node
    if (!state || *state != next) state = std::make_shared<const NodeState>(std::move(next));
    event.nodes.push_back(std::move(state));
  }
  for (const sim::ActorId id : target_.roles->operators) {
    const oper::Operator& op = properties::get_operator(world, id);
    const auto label = [&](std::size_t step) {
      return step < op.plan().size() ? op.plan()[step].label.value : std::string();
    };
    event.operators.push_back({op.phase(), op.phase() == 0 ? "" : label(op.phase() - 1),
                               label(op.phase()), op.is_refused() ? op.format_error() : ""});
  }
  events_.push_back(std::move(event));
}

void RunHistory::select_slot_and_key(const sim::World& end) {
  const std::vector<properties::KeyStatus> keys = properties::inspect_keys(roles(), end);
  SlotRelevance best;
  for (protocol::SlotClass slot = 0; slot < roles().slots.count(); ++slot) {
    const SlotRelevance relevance = rate_slot_relevance(*this, slot, keys);
    if (relevance <= best) continue;
    best = relevance;
    slot_ = slot;
  }
  for (const properties::KeyStatus& key : keys) {
    if (key.slot != slot_) continue;
    if (key_.empty() || key.problem) key_ = key.key;  // `problem`: it is lost or unreadable
    if (key.problem) break;
  }
}

bool RunHistory::loses_data() const {
  using Kind = properties::Damage::Kind;
  return run_.damage == Kind::data || run_.damage == Kind::documented_data;
}

bool RunHistory::is_disputed(std::size_t position, protocol::SlotClass slot) const {
  std::set<protocol::NodeId> owners;
  for (const auto& node : events_[position].nodes) {
    if (node->is_live()) owners.insert(node->config.owner[slot]);
  }
  return owners.size() > 1;
}

std::size_t RunHistory::outcome_position() const {
  return run_.is_violation && run_.recovery && !run_.damage ? run_.onset : size();
}

const std::string& RunHistory::name(std::size_t node) const {
  return target_.system->name(target_.roles->nodes[node]);
}

std::string RunHistory::name(protocol::NodeId id) const {
  return id == protocol::kNoNode ? "none" : target_.roles->directory[id].name;
}

std::string RunHistory::slot_name() const {
  return properties::format_slot_class(*target_.roles, slot_);
}

std::optional<std::size_t> RunHistory::find_operator(std::size_t position) const {
  const sim::Action action = events_[position].action;
  if (action.kind() != sim::ActionKind::step && action.kind() != sim::ActionKind::drop_reply) {
    return std::nullopt;  // For these two kinds, a() is the actor; drop_reply loses a step's reply.
  }
  const std::vector<sim::ActorId>& operators = target_.roles->operators;
  const auto found = std::ranges::find(operators, static_cast<sim::ActorId>(action.a()));
  if (found == operators.end()) return std::nullopt;
  return static_cast<std::size_t>(found - operators.begin());
}

std::optional<std::size_t> RunHistory::find_unfinished_operator(std::size_t position) const {
  const std::vector<OperatorState>& operators = events_[position].operators;
  for (std::size_t op = 0; op < operators.size(); ++op) {
    if (!operators[op].next_step.empty() && operators[op].error.empty()) return op;
  }
  return std::nullopt;
}

bool RunHistory::is_fix(std::size_t op) const {
  const auto& tool = target_.scenario->operators[op].tool;
  return tool && tool->kind == oper::ToolKind::fix;
}

std::string RunHistory::format_step(std::size_t op, const std::string& label) const {
  const bool is_numbered = !label.empty() && label[0] >= '0' && label[0] <= '9';
  const std::string step = is_numbered ? "step " + label : "step '" + label + "'";
  const auto& operators = target_.scenario->operators;
  return operators.size() == 1 ? step : fmt::format("{}'s {}", operators[op].name.value, step);
}

std::optional<std::size_t> RunHistory::find_replaced_master(std::size_t position,
                                                            std::size_t node) const {
  const node::NodeRecord& before = state(position - 1, node).self();
  const NodeState& after = state(position, node);
  if (!before.replica || before.master == protocol::kNoNode || !after.is_master()) return {};
  // CLUSTER RESET also makes a replica a master, but one that has forgotten its master.
  if (!after.config.nodes.contains(before.master)) return {};
  return to_node(before.master);
}

bool RunHistory::resolves_collision(std::size_t position, std::size_t node) const {
  const NodeState& before = state(position - 1, node);
  const NodeState& after = state(position, node);
  if (events_[position].action.kind() != sim::ActionKind::deliver) return false;
  if (!before.is_master() || after.self().config_epoch <= before.self().config_epoch) return false;
  const auto sender =
      after.config.nodes.find(target_.roles->directory.by_name(events_[position].label.from));
  return sender != after.config.nodes.end() && !sender->second.replica &&
         sender->second.config_epoch == before.self().config_epoch;
}

bool RunHistory::has_owner(std::size_t position, protocol::SlotClass slot) const {
  return std::ranges::any_of(events_[position].nodes, [&](const auto& node) {
    return node->status != sim::Status::permanently_down && node->claims(slot);
  });
}

bool RunHistory::is_client(std::size_t position) const {
  const sim::Action action = events_[position].action;
  return (action.kind() == sim::ActionKind::step || action.kind() == sim::ActionKind::drop_reply) &&
         action.a() == sim::index(target_.roles->clients);
}

std::optional<std::string> RunHistory::find_value(std::size_t position, std::size_t node) const {
  const node::Keys& stored = state(position, node).keys[slot()];
  const auto found = stored.find(key());
  return found == stored.end() ? std::nullopt : std::optional(found->second);
}

bool RunHistory::replies_to(std::size_t position, sim::ActorId caller) const {
  return std::ranges::count(events_[position].replies, caller, &Reply::caller) > 0;
}

bool RunHistory::is_fault_or_recovery(std::size_t position) const {
  const sim::ActionKind kind = events_[position].action.kind();
  return kind == sim::ActionKind::fault || kind == sim::ActionKind::recovery;
}

std::string RunHistory::command_name(std::size_t position) const {
  const std::vector<protocol::Args>& commands = events_[position].commands;
  return commands.empty() ? "" : abbreviate_command(commands.front());
}

std::size_t RunHistory::to_node(protocol::NodeId id) const {
  return sim::index(target_.roles->directory[id].actor);
}

std::optional<std::size_t> RunHistory::find_node(const std::string& node_name) const {
  for (std::size_t node = 0; node < node_count(); ++node) {
    if (name(node) == node_name) return node;
  }
  return std::nullopt;
}

}  // namespace slotlab
