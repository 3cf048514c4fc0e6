#include "sim/bounded/delay_scheduler.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "sim/search/fingerprint.h"

namespace slotlab::sim {
namespace {

// A timer that is at most this long belongs to the message exchange that started it.
constexpr Duration kMaxImmediateTimer = milliseconds(10);
// The number of replies that has_effect() follows, as in PING, PONG, UPDATE.
constexpr int kMaxReplyDepth = 3;

Action make_step_action(ActorId actor, StepCode code, ActionKind kind = ActionKind::step) {
  return Action::make(kind, static_cast<std::uint32_t>(actor), code);
}

bool changes_state(Stepper& stepper, const GlobalState& state, Action action) {
  GlobalState next = state;
  stepper.take(next, action);
  return next.fingerprint != state.fingerprint;
}

// std::shuffle gives different results in different standard libraries.
template <class T>
void shuffle_portably(std::vector<T>& values, Random& random) {
  for (std::size_t n = values.size(); n > 1; --n) {
    std::swap(values[n - 1], values[static_cast<std::size_t>(random.below(n))]);
  }
}

}  // namespace

Fingerprint ScheduledState::compute_key() const {
  Fingerprint key = fingerprint ^ component_fingerprint(is_gossiping ? 1 : 0, unmet);
  for (const Suspension suspension : suspended) {
    key ^= suspension.bits;
    key = splitmix64(key);
  }
  return key;
}

DelayScheduler::DelayScheduler(SystemSpace& space, std::vector<ActorId> servers, WorkMeter& meter)
    : stepper_(*space.tables_, meter),
      links_(space.system().spec().links),
      servers_(std::move(servers)),
      link_order_(links_.size()),
      is_server_(space.system().actor_count()) {
  std::iota(link_order_.begin(), link_order_.end(), LinkId{0});
  for (const ActorId server : servers_) is_server_[index(server)] = true;
  initial_.components = space.initial().front();
  initial_.fingerprint = space.fingerprint(initial_.components);
}

void DelayScheduler::shuffle(Random& random) {
  // The result must not depend on earlier calls.
  std::iota(link_order_.begin(), link_order_.end(), LinkId{0});
  std::ranges::sort(servers_);
  shuffle_portably(link_order_, random);
  shuffle_portably(servers_, random);
}

bool DelayScheduler::is_flowing(const ScheduledState& state, LinkId link) const {
  if (!stepper_.can_receive(state, link)) return false;
  return state.suspended.empty() ||
         !(state.is_suspended({Suspension::Kind::link, link}) ||
           state.is_suspended({Suspension::Kind::input, index(links_[link].to)}) ||
           state.is_suspended({Suspension::Kind::output, index(links_[link].from)}));
}

// Whether sending the message now, or a reply to it, would change an actor. A reply may wait on an
// empty suspended link. Sending more of them would only fill that link.
bool DelayScheduler::has_effect(const ScheduledState& state, LinkId link, Id message, int depth) {
  if (depth > kMaxReplyDepth || !stepper_.environment(state).can_enqueue[link]) return false;
  if (!is_flowing(state, link) && (depth == 0 || stepper_.has_message(state, link))) return false;
  const ActorId receiver = links_[link].to;
  const CompactTransition transition = stepper_.compute_transition(state, receiver, message);
  if (transition.state != stepper_.local_id(state, receiver)) return true;
  if (transition.outputs == kUnknown) return false;
  const std::span<const InternedOutput> outputs =
      stepper_.tables().actors[index(receiver)].outputs[transition.outputs];
  return std::ranges::any_of(outputs, [&](const InternedOutput& output) {
    return output.kind != Output::Kind::send ||
           has_effect(state, output.link, output.input, depth + 1);
  });
}

DelayScheduler::DefaultAction DelayScheduler::find_default(const ScheduledState& state) {
  for (const LinkId link : link_order_) {
    if (stepper_.has_message(state, link) && is_flowing(state, link)) {
      return {.action = Action::make(ActionKind::deliver, link), .wait_us = 0};
    }
  }
  DefaultAction best;
  for (const ActorId server : servers_) {
    // list_steps() is a subsequence of these.
    const EnabledStep* timer = stepper_.local_state(state, server).steps.data();
    for (const EnabledAction& step : stepper_.list_steps(state, server)) {
      while (timer->code != step.code) ++timer;
      if (!timer->fair || timer->delay_max.us >= best.wait_us ||
          !stepper_.has_capacity(state, step))
        continue;
      const bool is_heartbeat = stepper_.is_heartbeat(state, server, step);
      if (is_heartbeat && !has_effect(state, step.send, step.message, 0)) continue;
      if (state.is_suspended({Suspension::Kind::timer, index(server), step.code})) continue;
      const Action action = make_step_action(server, step.code);
      // A call that the peer refuses would otherwise be retried forever, ahead of all gossip.
      if (timer->guard == Guard::reachable && !changes_state(stepper_, state, action)) continue;
      best = {action, is_heartbeat, timer->delay_max.us};
    }
  }
  return best;
}

void DelayScheduler::add_external_events(const ScheduledState& state, std::uint32_t delays,
                                         std::vector<Choice>& out) {
  const auto add = [&](Action action, std::uint16_t fairness) {
    out.push_back({.kind = Choice::Kind::external,
                   .is_fair = fairness != kUnfair,
                   .delays = delays,
                   .action = action});
  };
  for (std::size_t i = 0; i < is_server_.size(); ++i) {
    const auto actor = static_cast<ActorId>(i);
    for (const EnabledAction& step : stepper_.list_steps(state, actor)) {
      const bool is_timer = is_server_[i] && step.fairness != kUnfair;
      if (!is_timer && stepper_.has_capacity(state, step)) {
        add(make_step_action(actor, step.code), step.fairness);
      }
      if (!step.dropped_replies.empty() &&
          stepper_.tables().find_dropped_reply_env(step, state.components) != kUnknown) {
        add(make_step_action(actor, step.code, ActionKind::drop_reply), kUnfair);
      }
    }
  }
  for (const EnabledFault& fault : stepper_.list_faults(state)) add(fault.action, fault.fairness);
  for (const Suspension suspension : state.suspended) {
    out.push_back({.kind = Choice::Kind::resume,
                   .is_fair = true,
                   .delays = delays,
                   .suspension = suspension});
  }
}

// The default scheduler sends no heartbeat that has no effect now, but it may have one if it
// arrives after its sender has changed.
void DelayScheduler::add_stale_heartbeats(const ScheduledState& state, Choice choice,
                                          std::vector<Choice>& out) {
  lookahead_ = state;
  stepper_.take(lookahead_, *choice.action);
  ++choice.delays;
  choice.is_fair = false;
  for (const ActorId server : servers_) {
    if (stepper_.local_id(lookahead_, server) == stepper_.local_id(state, server)) continue;
    const auto steps = stepper_.list_steps(state, server);
    const auto later_steps = stepper_.list_steps(lookahead_, server);
    // The heartbeat must not use link capacity that the external step needs.
    LinkId reserved = kNoLink;
    if (choice.action->a() == index(server)) {
      reserved = std::ranges::find(steps, choice.action->b(), &EnabledAction::code)->required_link;
    }
    for (const EnabledAction& step : steps) {
      if (step.required_link == reserved || !stepper_.has_capacity(state, step) ||
          !stepper_.is_heartbeat(state, server, step)) {
        continue;
      }
      const auto later = std::ranges::find(later_steps, step.code, &EnabledAction::code);
      if (later != later_steps.end() && stepper_.is_heartbeat(lookahead_, server, *later) &&
          later->message == step.message) {
        continue;
      }
      choice.stale_heartbeat = make_step_action(server, step.code);
      choice.suspension = Suspension(Suspension::Kind::link, step.send);
      out.push_back(choice);
    }
  }
}

void DelayScheduler::add_suspensions(Action action, std::vector<Choice>& out) const {
  const auto add = [&](Suspension suspension) {
    out.push_back({.kind = Choice::Kind::suspend, .delays = 1, .suspension = suspension});
  };
  if (action.kind() == ActionKind::step) {
    add({Suspension::Kind::timer, action.a(), action.b()});
    return;
  }
  add({Suspension::Kind::link, action.a()});
  add({Suspension::Kind::input, index(links_[action.a()].to)});
  add({Suspension::Kind::output, index(links_[action.a()].from)});
}

void DelayScheduler::list_choices(const ScheduledState& state, std::uint32_t max_delays,
                                  std::vector<Choice>& out) {
  out.clear();
  const DefaultAction next = find_default(state);
  if (next.action) {
    out.push_back({.kind = next.is_heartbeat ? Choice::Kind::heartbeat : Choice::Kind::standard,
                   .is_fair = true,
                   .action = next.action});
  }
  const bool is_busy =
      next.wait_us <= kMaxImmediateTimer.us || (next.is_heartbeat && state.is_gossiping);
  const std::uint32_t cost = is_busy && !has_free_interruptions_ ? 1 : 0;
  if (cost <= max_delays) add_external_events(state, cost, out);
  if (max_delays == 0) return;
  for (std::size_t i = 0, end = out.size(); i < end; ++i) {
    if (out[i].kind == Choice::Kind::external && out[i].action->kind() == ActionKind::step &&
        out[i].delays < max_delays) {
      add_stale_heartbeats(state, out[i], out);
    }
  }
  // A heartbeat is delayed at its delivery.
  if (next.action && !next.is_heartbeat) add_suspensions(*next.action, out);
}

void DelayScheduler::take(ScheduledState& state, const Choice& choice, std::vector<Action>& path) {
  for (const std::optional<Action>& action : {choice.stale_heartbeat, choice.action}) {
    if (!action) continue;
    stepper_.take(state, *action);
    path.push_back(*action);
  }
  if (choice.kind == Choice::Kind::resume) {
    std::erase(state.suspended, *choice.suspension);
  } else if (choice.suspension && !state.is_suspended(*choice.suspension)) {
    state.suspended.insert(std::ranges::lower_bound(state.suspended, *choice.suspension),
                           *choice.suspension);
  }
  if (choice.kind == Choice::Kind::heartbeat) state.is_gossiping = !has_free_interruptions_;
  if (choice.kind == Choice::Kind::external || choice.kind == Choice::Kind::resume) {
    state.is_gossiping = false;
  }
}

}  // namespace slotlab::sim
