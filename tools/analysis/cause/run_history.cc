#include "tools/analysis/cause/run_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "models/client/client.h"
#include "models/properties/clients.h"
#include "models/properties/view.h"
#include "models/protocol/node_names.h"
#include "sim/base/text.h"
#include "tools/analysis/check/continuation.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab {

bool RunHistory::NodeState::is_open(protocol::SlotClass slot) const {
  return config.migrating_to[slot] != protocol::kNoNode ||
         config.importing_from[slot] != protocol::kNoNode;
}

RunHistory::RunHistory(const CheckTarget& target, Classifier& classifier, const Classification& run)
    : target_(target), run_(run) {
  sim::World world(classifier.continuation().system());
  record(world, {});
  std::vector<properties::KeyStatus> at_violation;
  for (const sim::Action action : run.actions) {
    TimelineEvent taken = make_timeline_event(world.system(), world.take(action));
    for (TimelineEvent::Reply& reply : taken.replies) {
      reply.text = protocol::replace_addresses(reply.text, target.roles->directory.identities);
    }
    record(world, {action, std::move(taken.label), std::move(taken.replies), {}, {}});
    if (size() == run.first_violation)
      at_violation = properties::inspect_keys(*target.roles, world);
  }
  select_subject(world);
  // select_subject() sees only the final state. Prefer a key for which a client got a wrong reply
  // or, if no damage remains, a key that was lost or unreadable at the first violation.
  for (const properties::KeyStatus& key : at_violation) {
    if (key.slot != slot_ || has_wrong_reply_) continue;
    if (target.roles->clients != sim::kNoActor) {
      const auto& clients = static_cast<const client::Clients&>(world.actor(target.roles->clients));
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
    if (now.memory.migration) {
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

// Sets slot_ to the slot class that is most involved in the outcome, and key_ to one of its keys.
void RunHistory::select_subject(const sim::World& end) {
  const properties::ActorRoles& roles = *target_.roles;
  const std::size_t position = outcome_position();
  const auto on_any_node = [&](std::size_t at, const std::function<bool(const NodeState&)>& test) {
    return std::ranges::any_of(events_[at].nodes, [&](const auto& node) { return test(*node); });
  };
  const std::vector<properties::KeyStatus> keys = properties::inspect_keys(roles, end);
  const auto rank = [&](protocol::SlotClass slot) {
    const bool has_lost_key =
        std::ranges::any_of(keys, [&](const auto& key) { return key.slot == slot && key.problem; });
    bool was_open = false, has_moved = false;
    for (std::size_t at = 0; at <= size(); ++at) {
      was_open = was_open || on_any_node(at, [&](const auto& node) { return node.is_open(slot); });
      for (std::size_t node = 0; at > 0 && node < node_count(); ++node) {
        const NodeState &before = state(at - 1, node), &after = state(at, node);
        has_moved = has_moved || (after.config.owner[slot] != before.config.owner[slot] &&
                                  !find_replaced_master(at, node) &&
                                  (find_operator(at) || (before.has_job && after.claims(slot))));
      }
    }
    const bool is_disputed = on_any_node(position, [&](const NodeState& one) {
      return one.is_live() && on_any_node(position, [&](const NodeState& other) {
               return other.is_live() && other.config.owner[slot] != one.config.owner[slot];
             });
    });
    using Kind = properties::Damage::Kind;
    const bool loses_data = run_.damage == Kind::data || run_.damage == Kind::documented_data;
    // The criteria, most important first: the slot has lost a key; is not an anchor (a slot that
    // exists only so that its master owns one); has no owner; shows the differing views; is open;
    // was open or was migrated; has keys; has different owners in the views of live nodes.
    return std::tuple(loses_data && has_lost_key, roles.anchor_owner[slot] == sim::kNoActor,
                      !has_owner(position, slot), run_.damage == Kind::views && is_disputed,
                      on_any_node(position, [&](const auto& node) { return node.is_open(slot); }),
                      was_open || has_moved,
                      std::ranges::count(keys, slot, &properties::KeyStatus::slot) > 0,
                      is_disputed);
  };
  if (roles.slots.count() == 0) return;
  auto best = rank(0);
  for (std::size_t i = 1; i < roles.slots.count(); ++i) {
    const auto candidate = rank(static_cast<protocol::SlotClass>(i));
    if (candidate <= best) continue;
    best = candidate;
    slot_ = static_cast<protocol::SlotClass>(i);
  }
  for (const properties::KeyStatus& key : keys) {
    if (key.slot != slot_) continue;
    if (key_.empty() || key.problem) key_ = key.key;
    if (key.problem) break;
  }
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
    return std::nullopt;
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

bool RunHistory::is_fix(std::size_t position) const {
  const auto op = find_operator(position);
  if (!op) return false;
  const auto& tool = target_.scenario->operators[*op].tool;
  return tool && tool->kind == oper::ToolKind::fix;
}

std::string RunHistory::format_step(std::size_t op, const std::string& label) const {
  const bool is_numbered = !label.empty() && label[0] >= '0' && label[0] <= '9';
  const std::string step = is_numbered ? "step " + label : "step '" + label + "'";
  const auto& operators = target_.scenario->operators;
  return operators.size() == 1 ? step : fmt::format("{}'s {}", operators[op].name.value, step);
}

std::string RunHistory::format_step(std::size_t position) const {
  const std::size_t op = *find_operator(position);
  return format_step(op, events_[position - 1].operators[op].next_step);
}

std::optional<std::size_t> RunHistory::find_replaced_master(std::size_t position,
                                                            std::size_t node) const {
  const node::NodeRecord& before = state(position - 1, node).self();
  const NodeState& after = state(position, node);
  // CLUSTER RESET also makes a replica a master, but one that has forgotten its master.
  if (!before.replica || !after.is_master() || before.master == protocol::kNoNode ||
      !after.config.nodes.contains(before.master)) {
    return std::nullopt;
  }
  return to_node(before.master);
}

bool RunHistory::resolves_collision(std::size_t position, std::size_t node) const {
  const NodeState& before = state(position - 1, node);
  const NodeState& after = state(position, node);
  if (events_[position].action.kind() != sim::ActionKind::deliver || !before.is_master() ||
      after.self().config_epoch <= before.self().config_epoch) {
    return false;
  }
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

bool RunHistory::is_restart(std::size_t position) const {
  const sim::ActionKind kind = events_[position].action.kind();
  return kind == sim::ActionKind::fault || kind == sim::ActionKind::recovery;
}

std::string RunHistory::command_name(std::size_t position) const {
  return abbreviate_command(events_[position].label.description);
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

std::size_t RunHistory::find_new_claim(std::size_t end, std::size_t node) const {
  return find_last(end, [&](std::size_t p) {
    return state(p, node).claims(slot_) && !state(p - 1, node).claims(slot_);
  });
}

std::size_t RunHistory::find_lost_claim(std::size_t end, std::size_t node) const {
  return find_last(end, [&](std::size_t p) {
    return state(p - 1, node).claims(slot_) && !state(p, node).claims(slot_);
  });
}

}  // namespace slotlab
