#include "tools/check/explanation/run_history.h"

#include <fmt/format.h>

#include <deque>
#include <map>
#include <set>

#include "models/client/client.h"
#include "models/properties/clients.h"
#include "models/properties/view.h"
#include "models/protocol/packet.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/violation.h"

namespace slotlab {
namespace {

using KeyStatuses = std::vector<properties::KeyStatus>;

// How much a slot class has to do with the outcome of a run. Earlier members matter more.
struct SlotRelevance {
  bool has_lost_key = false;
  bool is_not_anchor = false;  // An anchor is a slot that exists only so that its master owns one.
  bool has_no_owner = false;
  bool is_disputed_forever = false;  // `is_disputed`, in a run whose damage is differing views
  bool precedes_demotion = false;    // A promoted replica gives it up, in an undone failover.
  bool is_open = false;
  bool was_migrated = false;
  bool has_keys = false;
  bool is_disputed = false;  // The live nodes list different owners.
  auto operator<=>(const SlotRelevance&) const = default;
};

// Whether `node` ever opens the slot, or a command or an atomic import changes the owner it lists.
bool sees_migration(const RunHistory& history, std::size_t node, protocol::SlotClass slot) {
  for (std::size_t at = 1; at <= history.size(); ++at) {
    const auto &before = history.state(at - 1, node), &after = history.state(at, node);
    if (after.is_open(slot)) return true;
    if (after.config.owner[slot] == before.config.owner[slot]) continue;
    if (history.is_promoted(at, node)) continue;  // A failover is no migration.
    if (history.event(at).abandoned_at > 0) return true;
    if (history.find_operator(at) || (before.has_atomic_job && after.claims(slot))) return true;
  }
  return history.state(0, node).is_open(slot);
}

SlotRelevance rate_slot_relevance(const RunHistory& history, protocol::SlotClass slot,
                                  const KeyStatuses& final_keys) {
  const std::size_t position = history.outcome_position();
  SlotRelevance result{.is_not_anchor = history.roles().anchor_owner[slot] == sim::kNoActor,
                       .has_no_owner = !history.has_owner(position, slot),
                       .is_disputed = history.is_disputed(position, slot)};
  result.is_disputed_forever = result.is_disputed && history.result().damage >= Damage::Kind::views;
  const Outcome& outcome = history.result().outcome;
  const bool keys_decide =
      history.loses_data() || result.has_no_owner || outcome.unowned_slots.empty();
  for (const properties::KeyStatus& key : final_keys) {
    if (key.slot == slot) result.has_keys = true;
    if (key.slot == slot && is_shown_by(outcome, {.key = key.key}) && keys_decide)
      result.has_lost_key = true;
  }
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    if (history.state(position, node).is_open(slot)) result.is_open = true;
    if (sees_migration(history, node, slot)) result.was_migrated = true;
  }
  if (history.result().damage == Damage::Kind::undone_failover && result.was_migrated) {
    const auto node = history.find_node(history.result().violation.nodes[1]);
    result.precedes_demotion = node && RunHistory::find_last(position, [&](auto p) {
                                 return history.state(p, *node).claims(slot);
                               });
  }
  return result;
}

protocol::SlotClass select_slot(const RunHistory& history, const KeyStatuses& at_end) {
  std::vector<SlotRelevance> ratings;
  for (protocol::SlotClass slot = 0; slot < history.roles().slots.count(); ++slot)
    ratings.push_back(rate_slot_relevance(history, slot, at_end));
  return static_cast<protocol::SlotClass>(std::ranges::max_element(ratings) - ratings.begin());
}

// Returns the commands of a client's event. Its identity is {"refresh", session}, or {"send",
// session} and the commands, with ";" between them.
std::vector<protocol::Args> list_client_commands(const sim::EventId& id) {
  if (id.args[0] == "refresh") return {{"CLUSTER", "SLOTS"}};
  std::vector<protocol::Args> commands;
  for (std::size_t i = 2; i < id.args.size(); ++i) {
    if (id.args[i] == ";") continue;
    if (commands.empty() || id.args[i - 1] == ";") commands.emplace_back();
    commands.back().push_back(id.args[i]);
  }
  return commands;
}

// Whether the replies that the clients have got for `key` in the whole run are not linearizable.
bool is_misread(const std::string& key, const RunHistory& history, const sim::World& end) {
  if (history.roles().clients == sim::kNoActor) return false;
  const auto& clients = static_cast<const client::Clients&>(end.actor(history.roles().clients));
  return clients.state().registers.at(key).is_violated();
}

struct SelectedKey {
  std::string name = {};  // empty if the slot has no keys
  bool is_misread = false;
};

// Selects the key of history.slot() that shows the violation best. If a rule applies to several
// keys, any of them will do. `at_violation` has the keys when the property first fails.
SelectedKey select_key(const RunHistory& history, const KeyStatuses& at_violation,
                       const sim::World& end) {
  const auto is_in_slot = [&](const auto& key) { return key.slot == history.slot(); };
  const auto is_unreadable = [&](const auto& key) { return is_in_slot(key) && key.problem; };
  for (const properties::KeyStatus& key : at_violation) {
    if (is_in_slot(key) && is_misread(key.key, history, end))
      return {.name = key.key, .is_misread = true};
  }
  if (!history.result().damage) {  // The cluster recovers, so the end shows no problem.
    if (const auto* key = find_last_if(at_violation, is_unreadable)) return {.name = key->key};
  }
  const KeyStatuses at_end = properties::inspect_keys(history.roles(), end);
  if (const auto* key =
          find_by(at_end, &properties::KeyStatus::key, history.result().violation.key);
      key && is_unreadable(*key))
    return {.name = key->key};
  if (const auto* key = find_first_if(at_end, is_unreadable)) return {.name = key->key};
  if (const auto* key = find_first_if(at_end, is_in_slot)) return {.name = key->key};
  return {};
}

}  // namespace

protocol::Reply get_reply_value(const sim::World::Event::Reply& reply) {
  const auto* message = dynamic_cast<const protocol::ReplyMessage*>(reply.message.get());
  return message ? message->reply : protocol::Reply::nil();
}

bool RunHistory::NodeState::is_open(protocol::SlotClass slot) const {
  return config.migrating_to[slot] != protocol::kNoNode ||
         config.importing_from[slot] != protocol::kNoNode;
}

RunHistory::RunHistory(const CheckTarget& target, Classifier& classifier, const Classification& run)
    : target_(target), run_(run) {
  sim::World world(classifier.continuation().system());  // has the extra retries that `run` may use
  record(world, {});                                     // position 0
  KeyStatuses at_violation;
  std::map<sim::LinkId, std::deque<std::size_t>> abandoned;  // where each queued command was sent
  for (std::size_t position = 1; position <= run.actions.size(); ++position) {
    record(world, {world.take(run.actions[position - 1])});
    Event& event = events_[position];
    const bool has_receiver = !event.label.to.empty();
    if (has_receiver && find_operator(position)) event.commands = {event.label.id.args};
    if (has_receiver && is_client(position)) event.commands = list_client_commands(event.label.id);
    for (const sim::LinkId link : event.sent_on) {
      if (world.system().spec().links[link].stream == protocol::kAbandoned)
        abandoned[link].push_back(position);
    }
    for (auto& [link, positions] : abandoned) {
      if (event.action == sim::Action::make(sim::ActionKind::deliver, link))
        event.abandoned_at = positions.front();
      while (positions.size() > world.link(link).size()) positions.pop_front();
    }
    if (position == run.first_violation) at_violation = properties::inspect_keys(roles(), world);
  }
  slot_ = select_slot(*this, properties::inspect_keys(roles(), world));
  const SelectedKey selected = select_key(*this, at_violation, world);
  key_ = selected.name;
  has_wrong_reply_ = selected.is_misread;
}

// Appends `event`, with the states that the nodes and operators have in `world`.
void RunHistory::record(const sim::World& world, Event event) {
  for (std::size_t index = 0; index < roles().nodes.size(); ++index) {
    const sim::ActorId id = roles().nodes[index];
    const node::NodeState& now = properties::node_state(world, id);
    NodeState next{.status = properties::status(world, id),
                   .config = now.config,
                   .keys = now.keys,
                   .has_atomic_job = !now.jobs.list.empty()};
    if (now.memory.migration) next.blocked_on = now.memory.migration->target;
    const auto old = events_.empty() ? nullptr : events_.back().nodes[index];
    const bool is_unchanged = old && *old == next;
    event.nodes.push_back(is_unchanged ? old : std::make_shared<const NodeState>(std::move(next)));
  }
  for (const sim::ActorId id : roles().operators) {
    const oper::Operator& op = properties::get_operator(world, id);
    OperatorState& state = event.operators.emplace_back();
    state.step_index = op.phase();
    if (op.phase() < op.plan().size()) {
      state.next_step = op.plan()[op.phase()].label.value;
      state.step_name = op.plan()[op.phase()].base_label();
    }
    if (op.is_refused()) state.error = op.format_error();
  }
  for (sim::LinkId link = 0; link < world.system().link_count(); ++link) {
    if (!world.link(link).empty()) event.queued_on.push_back(link);
  }
  events_.push_back(std::move(event));
}

bool RunHistory::loses_data() const { return run_.damage == Damage::Kind::data; }

bool RunHistory::is_disputed(std::size_t position, protocol::SlotClass slot) const {
  std::set<protocol::NodeId> owners;
  for (const auto& node : events_[position].nodes) {
    if (node->is_live()) owners.insert(node->config.owner[slot]);
  }
  return owners.size() > 1;
}

std::size_t RunHistory::outcome_position() const {
  // The property last becomes false at `onset`, and true again at `recovery`, if ever.
  return run_.is_violation && run_.recovery && !run_.damage ? run_.onset : size();
}

const std::string& RunHistory::name(std::size_t node) const {
  return target_.system->name(roles().nodes[node]);
}

std::string RunHistory::name(protocol::NodeId id) const {
  return id == protocol::kNoNode ? "none" : roles().directory[id].name;
}

std::optional<std::size_t> RunHistory::find_operator(std::size_t position) const {
  const auto acts = [&](sim::ActorId actor) { return is_step_of(position, actor); };
  return find_index(roles().operators, /*value=*/true, acts);
}

bool RunHistory::is_operator_command(std::size_t position) const {
  return find_operator(position) && !events_[position].commands.empty();
}

std::optional<std::size_t> RunHistory::find_unfinished_operator(std::size_t position) const {
  const std::vector<OperatorState>& operators = events_[position].operators;
  for (std::size_t op = 0; op < operators.size(); ++op) {
    if (!operators[op].next_step.empty() && operators[op].error.empty()) return op;
  }
  return std::nullopt;
}

std::string RunHistory::format_step(std::size_t op, const std::string& label) const {
  const std::string step = "step " + oper::quote_label(label);
  const auto& operators = scenario().operators;
  return operators.size() == 1 || label.starts_with(operators[op].name.value)
             ? step
             : fmt::format("{}'s {}", operators[op].name.value, step);
}

bool RunHistory::is_promoted(std::size_t position, std::size_t node) const {
  return std::ranges::any_of(events_[position].notes, [&](const sim::Note& note) {
    const auto* const reason = std::any_cast<protocol::Reason>(&note.value);
    return reason && reason->effect == protocol::Effect::promote && note.actor == name(node);
  });
}

bool RunHistory::has_owner(std::size_t position, protocol::SlotClass slot) const {
  return std::ranges::any_of(events_[position].nodes, [&](const auto& node) {
    return node->status != sim::Status::permanently_down && node->claims(slot);
  });
}

bool RunHistory::is_step_of(std::size_t position, sim::ActorId actor) const {
  using enum sim::ActionKind;  // A drop_reply is a step whose reply is lost.
  const sim::Action action = events_[position].action;
  return (action.kind() == step || action.kind() == drop_reply) && action.actor() == actor;
}

const sim::FaultRule* RunHistory::find_fault(std::size_t position) const {
  const sim::Action action = events_[position].action;
  if (action.kind() != sim::ActionKind::fault) return nullptr;
  return &target_.system->spec().faults[action.rule()];
}

const sim::LinkSpec* RunHistory::find_link(std::size_t position) const {
  const sim::Action action = events_[position].action;
  if (action.kind() != sim::ActionKind::deliver) return nullptr;
  return &target_.system->spec().links[action.a()];  // For a delivery, a() is the link.
}

bool RunHistory::is_fault_or_recovery(std::size_t position) const {
  const sim::ActionKind kind = events_[position].action.kind();
  return kind == sim::ActionKind::fault || kind == sim::ActionKind::recovery;
}

std::string RunHistory::command_name(std::size_t position) const {
  const std::vector<protocol::Args>& commands = events_[position].commands;
  return commands.empty() ? "" : abbreviate_command(commands.front());
}

std::optional<std::size_t> RunHistory::find_node(const std::string& node_name) const {
  return find_index(scenario().nodes, node_name, [](const auto& node) { return node.name.value; });
}

}  // namespace slotlab
