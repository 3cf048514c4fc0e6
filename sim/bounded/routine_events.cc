#include "sim/bounded/routine_events.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "sim/base/assert.h"

namespace slotlab::sim {

RoutineEvents::RoutineEvents(const BoundedModel& model, DelayScheduler& scheduler)
    : model_(model),
      scheduler_(scheduler),
      stepper_(scheduler.stepper()),
      links_(model.system->spec().links),
      is_server_(model.system->actor_count()),
      is_bystander_(is_server_.size()),
      features_(is_server_.size()) {
  SIM_ASSERT(model.bystanders.empty() || model.encode_feature);
  for (const ActorId server : model.servers) is_server_[index(server)] = true;
  for (const ActorId server : model.bystanders) is_bystander_[index(server)] = true;
}

Fingerprint RoutineEvents::hash_feature(ActorId server, Id local) {
  std::vector<Fingerprint>& known = features_[index(server)];
  if (known.size() <= local) known.resize(local + 1);
  if (known[local] != 0) return known[local];
  const std::string feature =
      model_.encode_feature(*stepper_.tables().cache.state(server, local).actor);
  return known[local] = XXH3_64bits_withSeed(feature.data(), feature.size(), index(server));
}

bool RoutineEvents::is_routine(const GlobalState& state, const Choice& choice) {
  if (choice.kind == Choice::Kind::heartbeat) return true;
  if (choice.kind != Choice::Kind::standard || choice.action->kind() != ActionKind::deliver) {
    return false;
  }
  const LinkId link = choice.action->a();
  const ActorId receiver = links_[link].to;
  if (!is_server_[index(receiver)]) return false;
  const SystemTables& tables = stepper_.tables();
  const Id channel = state.components[tables.link_component(link)];
  const Id message = tables.links[link].channel_states[channel].head;
  return is_routine(state, receiver, stepper_.compute_transition(state, receiver, message));
}

bool RoutineEvents::is_routine(const GlobalState& state, ActorId receiver,
                               const CompactTransition& transition) {
  return transition.outputs == kUnknown &&
         hash_feature(receiver, transition.state) == hash_feature(state, receiver);
}

bool RoutineEvents::is_forced(const GlobalState& state, const Choice& delivery) {
  return has_bystander(links_[delivery.action->a()]) && is_routine(state, delivery);
}

// Whether the events that `suspension` holds back belong to another actor than `receiver`. They
// then commute with a delivery to `receiver`, so the suspension may as well end after it.
bool RoutineEvents::can_wait(Suspension suspension, ActorId receiver) const {
  if (suspension.kind() == Suspension::Kind::output) return false;
  if (suspension.kind() == Suspension::Kind::link)
    return links_[suspension.target()].to != receiver;
  return suspension.target() != index(receiver);
}

void RoutineEvents::reduce_choices(const ScheduledState& state, std::vector<Choice>& choices) {
  if (model_.bystanders.empty() || choices.size() < 2) return;
  const Choice next = choices.front();
  const bool is_heartbeat = next.kind == Choice::Kind::heartbeat;
  const bool is_delivery =
      next.kind == Choice::Kind::standard && next.action->kind() == ActionKind::deliver;
  if (!is_heartbeat && !is_delivery) return;
  // Before a round of gossip, an external event needs no delay, whereas it does within the round.
  if (is_heartbeat && !state.is_gossiping && !scheduler_.has_free_interruptions()) return;
  const LinkSpec& link = links_[is_heartbeat ? next.link : next.action->a()];
  if (has_bystander(link) && is_routine(state, next)) {
    choices.resize(1);
    return;
  }
  std::erase_if(choices, [&](const Choice& choice) {
    return choice.kind == Choice::Kind::resume && can_wait(*choice.suspension, link.to);
  });
}

}  // namespace slotlab::sim
