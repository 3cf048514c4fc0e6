#include "tools/analysis/check/run_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "models/properties/clients.h"
#include "models/properties/view.h"
#include "models/protocol/node_names.h"
#include "sim/base/text.h"
#include "tools/analysis/check/continuation.h"

namespace slotlab {

bool RunHistory::NodeState::is_open(protocol::SlotClass slot) const {
  return config.migrating_to[slot] != protocol::kNoNode ||
         config.importing_from[slot] != protocol::kNoNode;
}

RunHistory::RunHistory(const CheckTarget& target, Classifier& classifier, const Classification& run)
    : target_(target), run_(run) {
  sim::World world(classifier.continuation().system());
  record(world, {});
  for (const sim::Action action : run.actions) {
    TimelineEvent taken = make_timeline_event(world.system(), world.take(action));
    for (TimelineEvent::Reply& reply : taken.replies) {
      reply.text = protocol::replace_addresses(reply.text, target.roles->directory.identities);
    }
    record(world, {action, std::move(taken.label), std::move(taken.replies), {}, {}});
  }
  select_subject(world);
}

void RunHistory::record(const sim::World& world, Event event) {
  for (const sim::ActorId id : target_.roles->nodes) {
    const node::NodeState& now = properties::node_state(world, id);
    const sim::Status status = properties::status(world, id);
    std::shared_ptr<const NodeState> state;
    if (!events_.empty()) state = events_.back().nodes[event.nodes.size()];
    if (!state || state->status != status || state->config != now.config ||
        state->keys != now.keys) {
      state = std::make_shared<const NodeState>(NodeState{status, now.config, now.keys});
    }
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

void RunHistory::select_subject(const sim::World& end) {
  const properties::ActorRoles& roles = *target_.roles;
  const std::size_t position = outcome_position();
  const auto on_any_node = [&](std::size_t at, const std::function<bool(const NodeState&)>& test) {
    return std::ranges::any_of(events_[at].nodes, [&](const auto& node) { return test(*node); });
  };
  const std::vector<properties::KeyStatus> keys = properties::inspect_keys(roles, end);
  const auto rank = [&](protocol::SlotClass slot) {
    const bool has_lost_key = std::ranges::any_of(
        keys, [&](const auto& key) { return key.slot == slot && !key.problem.empty(); });
    bool was_open = false, has_moved = false;
    for (std::size_t at = 0; at <= size(); ++at) {
      was_open = was_open || on_any_node(at, [&](const auto& node) { return node.is_open(slot); });
      for (std::size_t node = 0; at > 0 && find_operator(at) && node < node_count(); ++node) {
        has_moved = has_moved ||
                    state(at, node).config.owner[slot] != state(at - 1, node).config.owner[slot];
      }
    }
    const bool is_disputed = on_any_node(position, [&](const NodeState& one) {
      return one.is_live() && on_any_node(position, [&](const NodeState& other) {
               return other.is_live() && other.config.owner[slot] != one.config.owner[slot];
             });
    });
    using Kind = properties::Damage::Kind;
    const bool loses_data = run_.damage == Kind::data || run_.damage == Kind::documented_data;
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
    if (key_.empty() || !key.problem.empty()) key_ = key.key;
    if (!key.problem.empty()) break;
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
  return sim::index(target_.roles->directory[before.master].actor);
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

}  // namespace slotlab
