#include "sim/bounded/delay_scheduler.h"

#include <numeric>
#include <utility>

#include "sim/base/ranges.h"
#include "sim/search/fingerprint.h"

namespace slotlab::sim {
namespace {

// A timer that is at most this long belongs to the message exchange that started it.
constexpr Duration kMaxImmediateTimer = milliseconds(10);
// The number of replies that find_effect() follows, as in PING, PONG, UPDATE.
constexpr int kMaxReplyDepth = 3;

// Copying a choice that has just been written member by member would stall the processor.
Choice& append_choice(std::vector<Choice>& out, Choice::Kind kind, std::uint32_t delays) {
  Choice& choice = out.emplace_back();
  choice.kind = kind;
  choice.delays = delays;
  return choice;
}

}  // namespace

LinkId find_parallel_link(const std::vector<LinkSpec>& links, LinkId link) {
  if (links[link].is_parallel) return link - 1;
  return link + 1 < links.size() && links[link + 1].is_parallel ? link + 1 : kNoLink;
}

Fingerprint ScheduledState::compute_key() const {
  const std::uint32_t flags = 2u * inputs + (is_gossiping ? 1 : 0);
  Fingerprint key = fingerprint ^ history ^ component_fingerprint(flags, unmet);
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
      is_server_(space.system().actor_count()),
      is_held_(links_.size()) {
  for (const ActorId server : servers_) is_server_[index(server)] = true;
  initial_.components = space.initial().front();
  initial_.fingerprint = space.fingerprint(initial_.components);
}

void DelayScheduler::shuffle(Random& random) {
  // The result must not depend on earlier calls.
  std::vector<LinkId> order(links_.size());
  std::iota(order.begin(), order.end(), LinkId{0});
  std::ranges::sort(servers_);
  shuffle_items(order, random);
  shuffle_items(servers_, random);
  link_ranks_.resize(order.size());
  for (LinkId rank = 0; rank < order.size(); ++rank) link_ranks_[order[rank]] = rank;
}

[[gnu::noinline]] void DelayScheduler::hold_links(const std::vector<Suspension>& suspended) {
  using enum Suspension::Kind;
  held_for_ = suspended;
  is_held_.assign(links_.size(), 0);
  for (const Suspension each : suspended) {
    if (each.kind() == link || each.kind() == parallel_links) is_held_[each.target()] = 1;
    if (each.kind() == parallel_links) is_held_[each.target() + 1] = 1;
    if (each.kind() != input && each.kind() != output) continue;
    const SystemTables& tables = stepper_.tables();
    for (const LinkId id :
         (each.kind() == input ? tables.links_into : tables.links_from)[each.target()])
      is_held_[id] = 1;
  }
}

bool DelayScheduler::is_flowing(const ScheduledState& state, LinkId link) const {
  return is_held_[link] == 0 && stepper_.can_receive(state, link);
}

// Whether sending the message now, or a reply to it, would change an actor. A reply may wait on an
// empty suspended link. Sending more of them would only fill that link.
[[gnu::flatten]] DelayScheduler::Effect DelayScheduler::find_effect(const ScheduledState& state,
                                                                    LinkId link, Id message,
                                                                    int depth) {
  if (depth > kMaxReplyDepth || !stepper_.environment(state).can_enqueue[link]) return Effect::none;
  if (!is_flowing(state, link) && (depth == 0 || stepper_.has_message(state, link))) {
    return Effect::none_now;
  }
  const ActorId receiver = links_[link].to;
  const CompactTransition transition = stepper_.compute_delivery(state, link, message);
  if (transition.state != stepper_.local_id(state, receiver)) return Effect::some;
  if (transition.outputs == kUnknown) return Effect::none;
  Effect effect = Effect::none;
  const std::span<const InternedOutput> outputs =
      stepper_.tables().actors[index(receiver)].outputs[transition.outputs];
  for (const InternedOutput& output : outputs) {
    if (output.kind != Output::Kind::send) return Effect::some;
    effect = std::max(effect, find_effect(state, output.link, output.input, depth + 1));
    if (effect == Effect::some) break;
    if (output.to != links_[link].from) effect = Effect::none_now;
  }
  return effect;
}

bool DelayScheduler::changes_state(const GlobalState& state, Action action) {
  lookahead_ = state;
  stepper_.take(lookahead_, action);
  return lookahead_.fingerprint != state.fingerprint;
}

// Replaces `best` if the timer can fire and has an effect.
[[gnu::noinline]] void DelayScheduler::consider_timer(const ScheduledState& state, ActorId server,
                                                      ScheduledTimer& timer, DefaultAction& best) {
  const InputWatch watch;
  Id heartbeat = timer.heartbeat;
  if (timer.link != kNoLink && (heartbeat == kUnknown || stepper_.has_message(state, timer.link))) {
    const EnabledAction& step = stepper_.find_step(state, server, timer.code);
    if (!stepper_.has_capacity(state, step)) {
      timer.full_channel = state.components[stepper_.tables().link_component(timer.link)];
      return;
    }
    heartbeat = stepper_.find_heartbeat(state, server, step, timer);
  }
  const bool is_heartbeat = heartbeat != kUnknown;
  if (is_heartbeat) {
    const Effect effect = find_effect(state, timer.link, heartbeat, 0);
    if (effect == Effect::none && watch.inputs() == 0)
      timer.ignored_by = stepper_.local_id(state, timer.receiver);
    if (effect != Effect::some) return;
  }
  if (state.is_suspended({Suspension::Kind::timer, index(server), timer.code})) return;
  const Action action = make_step_action(server, timer.code);
  // A call that the peer refuses would otherwise be retried forever, ahead of all gossip.
  if (timer.is_call && !changes_state(state, action)) return;
  best = {action, is_heartbeat ? timer.link : kNoLink, timer.wait_us};
}

// Returns the first timer in [first, last) that is shorter than `wait_us`, apart from those that
// consider_timer() is known to reject. It writes nothing, which keeps the loop in registers.
ScheduledTimer* DelayScheduler::find_candidate(const ScheduledState& state, ScheduledTimer* first,
                                               ScheduledTimer* last, std::uint64_t wait_us) const {
  const Id* const channels = state.components.data() + stepper_.tables().first_link;
  for (; first != last; ++first) {
    const ScheduledTimer& timer = *first;
    if (timer.wait_us >= wait_us) continue;
    if (timer.link == kNoLink) break;
    if (channels[timer.link] != 0) {
      if (channels[timer.link] != timer.full_channel) break;
      continue;
    }
    if (timer.heartbeat == kUnknown) break;
    if (stepper_.local_id(state, timer.receiver) != timer.ignored_by && is_held_[timer.link] == 0 &&
        !stepper_.is_known_no_op(state, timer, timer.heartbeat)) {
      break;
    }
  }
  return first;
}

// Returns the first link that can deliver a message, or kNoLink.
LinkId DelayScheduler::find_delivery(const ScheduledState& state) const {
  LinkId first = kNoLink;
  for (LinkId link = 0; (link = stepper_.find_message(state, link)) != kNoLink; ++link) {
    if (!is_flowing(state, link)) continue;
    if (link_ranks_.empty()) return link;
    if (first == kNoLink || link_ranks_[link] < link_ranks_[first]) first = link;
  }
  return first;
}

[[gnu::flatten]] DelayScheduler::DefaultAction DelayScheduler::find_default(
    const ScheduledState& state) {
  if (state.suspended != held_for_) hold_links(state.suspended);
  if (const LinkId link = find_delivery(state); link != kNoLink) {
    return {.action = Action::make(ActionKind::deliver, link), .wait_us = 0};
  }
  DefaultAction best;
  for (const ActorId server : servers_) {
    StepList& list = stepper_.find_step_list(state, server);
    if (list.min_wait_us >= best.wait_us) continue;
    std::vector<ScheduledTimer>& timers = list.timers;
    ScheduledTimer* const last = timers.data() + timers.size();
    ScheduledTimer* timer = timers.data();
    while ((timer = find_candidate(state, timer, last, best.wait_us)) != last) {
      consider_timer(state, server, *timer++, best);
    }
  }
  return best;
}

[[gnu::flatten]] void DelayScheduler::add_external_events(const ScheduledState& state,
                                                          std::uint32_t delays,
                                                          std::vector<Choice>& out) {
  const auto add = [&](Action action, std::uint16_t fairness) {
    Choice& choice = append_choice(out, Choice::Kind::external, delays);
    choice.is_fair = fairness != kUnfair;
    choice.action = action;
  };
  for (std::size_t i = 0; i < is_server_.size(); ++i) {
    const auto actor = static_cast<ActorId>(i);
    const StepList& list = stepper_.find_step_list(state, actor);
    if (!list.has_unfair_action && is_server_[i]) continue;
    for (const EnabledAction& step : list.steps) {
      const bool is_timer = is_server_[i] && step.fairness != kUnfair;
      if (!is_timer && stepper_.has_capacity(state, step)) {
        add(make_step_action(actor, step.code), step.fairness);
      }
      if (stepper_.can_drop_reply(state, step)) {
        add(make_step_action(actor, step.code, ActionKind::drop_reply), kUnfair);
      }
    }
  }
  for (const EnabledFault& fault : stepper_.list_faults(state)) add(fault.action, fault.fairness);
  for (const Suspension suspension : state.suspended) {
    Choice& choice = append_choice(out, Choice::Kind::resume, delays);
    choice.is_fair = true;
    choice.suspension = suspension;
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
      reserved = find_by(steps, &EnabledAction::code, choice.action->b())->required_link;
    }
    for (const EnabledAction& step : steps) {
      if (step.required_link == reserved || !stepper_.has_capacity(state, step) ||
          !stepper_.is_heartbeat(state, server, step)) {
        continue;
      }
      const EnabledAction* later = find_by(later_steps, &EnabledAction::code, step.code);
      if (later && stepper_.is_heartbeat(lookahead_, server, *later) &&
          later->message == step.message) {
        continue;
      }
      choice.stale_heartbeat = make_step_action(server, step.code);
      choice.suspension = Suspension(Suspension::Kind::link, step.send);
      out.push_back(choice);
      // If both links are suspended, it does not matter which of them has the heartbeat.
      const LinkId other = find_parallel_link(links_, step.send);
      if (other == kNoLink || other < step.send) continue;
      out.emplace_back(choice).suspension = Suspension(Suspension::Kind::parallel_links, step.send);
    }
  }
}

void DelayScheduler::add_suspensions(Action action, std::vector<Choice>& out) const {
  const auto add = [&](Suspension suspension) {
    append_choice(out, Choice::Kind::suspend, /*delays=*/1).suspension = suspension;
  };
  if (action.kind() == ActionKind::step) {
    add({Suspension::Kind::timer, action.a(), action.b()});
    return;
  }
  add({Suspension::Kind::link, action.a()});
  if (const LinkId other = find_parallel_link(links_, action.a()); other != kNoLink)
    add({Suspension::Kind::parallel_links, std::min<LinkId>(other, action.a())});
  add({Suspension::Kind::input, index(links_[action.a()].to)});
  add({Suspension::Kind::output, index(links_[action.a()].from)});
}

void DelayScheduler::list_choices(const ScheduledState& state, std::uint32_t max_delays,
                                  std::vector<Choice>& out) {
  out.clear();
  DefaultAction next = find_default(state);
  const bool is_heartbeat = next.heartbeat_link != kNoLink;
  if (max_suspension_ && !state.suspended.empty() && !is_heartbeat &&
      next.wait_us > max_suspension_->us)
    next = {};
  if (next.action) {
    Choice& choice = append_choice(
        out, is_heartbeat ? Choice::Kind::heartbeat : Choice::Kind::standard, /*delays=*/0);
    choice.is_fair = true;
    if (is_heartbeat) choice.link = static_cast<std::uint16_t>(next.heartbeat_link);
    choice.action = *next.action;
  }
  const bool is_busy =
      next.wait_us <= kMaxImmediateTimer.us || (is_heartbeat && state.is_gossiping);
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
  if (next.action && !is_heartbeat) add_suspensions(*next.action, out);
}

void DelayScheduler::take(ScheduledState& state, const Choice& choice, std::vector<Action>& path) {
  for (const std::optional<Action>* action : {&choice.stale_heartbeat, &choice.action}) {
    if (!*action) continue;
    stepper_.take(state, **action);
    path.push_back(**action);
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
