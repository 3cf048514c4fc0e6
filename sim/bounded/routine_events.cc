#include "sim/bounded/routine_events.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::sim {

RoutineEvents::RoutineEvents(const BoundedModel& model, DelayScheduler& scheduler)
    : model_(model),
      scheduler_(scheduler),
      stepper_(scheduler.stepper()),
      links_(model.system->spec().links),
      is_server_(model.system->actor_count()),
      is_bystander_(is_server_.size()),
      is_duplicate_(is_server_.size()),
      features_(is_server_.size()),
      bystander_faults_(list_bystander_faults(model)) {
  SIM_ASSERT(model.bystanders.empty() || model.encode_feature);
  for (const ActorId server : model.servers) is_server_[index(server)] = true;
  for (const ActorId server : model.bystanders) is_bystander_[index(server)] = true;
  for (const ActorId server : model.duplicates) is_duplicate_[index(server)] = true;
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
  const LinkSpec& link = links_[delivery.action->a()];
  return has_duplicate(link) || (has_bystander(link) && is_routine(state, delivery));
}

bool RoutineEvents::has_bystander_fault(const GlobalState& state) const {
  const auto& used = stepper_.environment(state).environment.faults_used;
  return std::ranges::any_of(bystander_faults_, [&](std::size_t rule) { return used[rule] > 0; });
}

// Whether `choice` would combine the fault of a bystander with another fault.
bool RoutineEvents::is_second_fault(const GlobalState& state, const Choice& choice) const {
  if (!choice.action || choice.action->kind() != ActionKind::fault) return false;
  const auto& used = stepper_.environment(state).environment.faults_used;
  return has_bystander_fault(state) ||
         (contains(bystander_faults_, choice.action->rule()) && std::ranges::max(used) > 0);
}

bool RoutineEvents::concerns(Suspension suspension, ActorId actor) const {
  if (suspension.kind() != Suspension::Kind::link) return suspension.target() == index(actor);
  return links_[suspension.target()].from == actor || links_[suspension.target()].to == actor;
}

bool RoutineEvents::is_command(const Choice& choice) const {
  return choice.kind == Choice::Kind::external && choice.action->kind() == ActionKind::step &&
         !is_server_[choice.action->a()];
}

// Whether the command only advances its sender, and opens or closes no window of a fault.
bool RoutineEvents::is_idle_command(const GlobalState& state, Action command) {
  if (!stepper_.is_enabled(state, command)) return false;
  lookahead_ = state;
  stepper_.take(lookahead_, command);
  const ActorId sender = command.actor();
  if (stepper_.phase(lookahead_, sender) <= stepper_.phase(state, sender) ||
      !std::ranges::equal(stepper_.list_faults(state), stepper_.list_faults(lookahead_), {},
                          &EnabledFault::action, &EnabledFault::action))
    return false;
  lookahead_.components[stepper_.tables().state_component(sender)] =
      stepper_.local_id(state, sender);
  return lookahead_.components == state.components;
}

// Returns null unless `choice` is a default action that fires a timer, other than for a heartbeat.
const ScheduledTimer* RoutineEvents::find_timer(const GlobalState& state, const Choice& choice) {
  if (choice.kind != Choice::Kind::standard || !choice.action ||
      choice.action->kind() != ActionKind::step)
    return nullptr;
  return find_by(stepper_.find_step_list(state, choice.action->actor()).timers,
                 &ScheduledTimer::code, choice.action->b());
}

// Returns the length, in us, of the timer of failure detection that `choice` fires, if any.
std::optional<std::uint64_t> RoutineEvents::find_detection_wait(const GlobalState& state,
                                                                const Choice& choice) {
  const ScheduledTimer* const timer = find_timer(state, choice);
  if (timer == nullptr || !model_.is_detection_timer(timer->code)) return std::nullopt;
  return timer->wait_us;
}

void RoutineEvents::finish_detection(ScheduledState& state, std::uint64_t wait_us,
                                     std::vector<Action>& path) {
  // The limit returns a cycle of such events to the caller, which can detect it.
  for (std::size_t events = 0; events < 2 * links_.size(); ++events) {
    scheduler_.list_choices(state, /*max_delays=*/0, choices_);
    if (choices_.empty()) return;
    const Choice& next = choices_.front();
    if (!is_routine(state, next) && find_detection_wait(state, next).value_or(UINT64_MAX) > wait_us)
      return;
    scheduler_.take(state, next, path);
  }
}

void RoutineEvents::take(ScheduledState& state, const Choice& choice, std::uint32_t level,
                         std::vector<Action>& path) {
  if (!model_.is_detection_timer) return scheduler_.take(state, choice, path);
  const std::optional<std::uint64_t> wait_us = find_detection_wait(state, choice);
  const bool is_gossip = wait_us && find_timer(state, choice)->link != kNoLink;
  const bool is_idle = level > 0 && is_command(choice) && is_idle_command(state, *choice.action);
  const bool is_recovery = choice.kind == Choice::Kind::resume ||
                           (choice.action && choice.action->kind() == ActionKind::recovery);
  scheduler_.take(state, choice, path);
  if (is_gossip || (level > 0 && is_recovery && has_bystander_fault(state)))
    state.is_gossiping = !scheduler_.has_free_interruptions();
  if (wait_us && !is_gossip) finish_detection(state, *wait_us, path);
  while (is_idle && is_idle_command(state, *choice.action)) scheduler_.take(state, choice, path);
}

// Whether the events that `suspension` holds back belong to another actor than `receiver`. They
// then commute with a delivery to `receiver`, so the suspension may as well end after it.
bool RoutineEvents::can_wait(Suspension suspension, ActorId receiver) const {
  if (suspension.kind() == Suspension::Kind::output) return false;
  if (suspension.kind() == Suspension::Kind::link)
    return links_[suspension.target()].to != receiver;
  return suspension.target() != index(receiver);
}

void RoutineEvents::reduce_at_timer(const ScheduledState& state, std::uint32_t level,
                                    std::vector<Choice>& choices) {
  const Choice next = choices.front();
  // A heartbeat that opens a link changes its sender, but belongs to a round of gossip like others.
  const bool is_gossip =
      find_detection_wait(state, next) && find_timer(state, next)->link != kNoLink;
  if (is_gossip && state.is_gossiping) return choices.resize(1);
  if (level == 0 || !has_bystander_fault(state)) return;
  std::erase_if(choices, [&](const Choice& choice) {
    return choice.kind == Choice::Kind::resume ? !concerns(*choice.suspension, next.action->actor())
                                               : is_command(choice);
  });
}

void RoutineEvents::reduce_choices(const ScheduledState& state, std::uint32_t level,
                                   std::vector<Choice>& choices) {
  if (model_.bystanders.empty()) return;
  std::erase_if(choices, [&](const Choice& choice) {
    if (choice.stale_heartbeat) return has_duplicate(links_[choice.suspension->target()]);
    return level == 1 && is_second_fault(state, choice);
  });
  if (choices.size() < 2) return;
  const Choice next = choices.front();
  if (model_.is_detection_timer && find_timer(state, next))
    return reduce_at_timer(state, level, choices);
  const bool is_heartbeat = next.kind == Choice::Kind::heartbeat;
  const bool is_delivery =
      next.kind == Choice::Kind::standard && next.action->kind() == ActionKind::deliver;
  if (!is_heartbeat && !is_delivery) return;
  // Before a round of gossip, an external event needs no delay, whereas it does within the round.
  if (is_heartbeat && !state.is_gossiping && !scheduler_.has_free_interruptions()) return;
  const LinkSpec& link = links_[is_heartbeat ? next.link : next.action->a()];
  if (has_duplicate(link) || (has_bystander(link) && is_routine(state, next))) {
    choices.resize(1);
    return;
  }
  std::erase_if(choices, [&](const Choice& choice) {
    return choice.kind == Choice::Kind::resume && can_wait(*choice.suspension, link.to);
  });
}

}  // namespace slotlab::sim
