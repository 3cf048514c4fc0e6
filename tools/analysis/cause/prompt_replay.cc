#include "tools/analysis/cause/prompt_replay.h"

#include <algorithm>

#include "models/protocol/packet.h"

namespace slotlab {

constexpr std::size_t kMaxPromptEvents = 2000;  // The limit for one call of run_pending().

Delay::Kind classify_link(const sim::LinkSpec& link) {
  if (link.stream == protocol::kOutbound || link.stream == protocol::kReplies)
    return Delay::Kind::bus;  // A node sends on its own bus connection, and replies on its peer's.
  return link.stream == protocol::kReplication ? Delay::Kind::replication : Delay::Kind::connection;
}

bool covers_link(const Delay& delay, const sim::LinkSpec& link) {
  return delay.from == link.from && delay.to == link.to && delay.kind == classify_link(link);
}

PromptReplay::PromptReplay(Continuation& continuation)
    : space_(continuation.space()),
      scheduler_(continuation.scheduler()),
      state_(scheduler_.initial()) {}

bool PromptReplay::try_take(sim::Action action) {
  if (action.kind() == sim::ActionKind::drop_reply) {  // The stepper cannot test a drop_reply.
    scheduler_.list_choices(state_, /*max_delays=*/0, choices_);
    if (std::ranges::count(choices_, action, &sim::Choice::action) == 0) return false;
  } else if (!scheduler_.stepper().is_enabled(state_, action)) {
    return false;
  }
  take(action);
  return true;
}

std::uint32_t PromptReplay::step_index(sim::ActorId actor) const {
  return scheduler_.stepper().local_state(state_, actor).phase;
}

// Takes the scheduler's default action, which is its first choice, until it has none. The scheduler
// skips whatever is suspended: the delayed links, and each timer that must not fire before `next`.
void PromptReplay::run_pending(std::vector<Delay> active, std::size_t index, sim::Action next) {
  std::erase_if(active,
                [&](const Delay& delay) { return index < delay.first || index >= delay.end; });
  suspend_links(active);
  for (std::size_t i = 0; i < kMaxPromptEvents; ++i) {
    scheduler_.list_choices(state_, /*max_delays=*/0, choices_);
    if (choices_.empty()) return;
    const sim::Choice& first = choices_.front();
    const bool is_heartbeat = first.kind == sim::Choice::Kind::heartbeat;
    if (!is_heartbeat && first.kind != sim::Choice::Kind::standard) return;  // Not a default.
    const sim::Action action = *first.action;
    const bool is_timer = !is_heartbeat && action.kind() != sim::ActionKind::deliver;
    if (!is_timer || fires_first(action, next, active)) {
      take(action);
    } else {
      suspend({sim::Suspension::Kind::timer, sim::index(action.actor()), /*code=*/action.b()});
    }
  }
}

void PromptReplay::suspend_links(const std::vector<Delay>& active) {
  state_.suspended.clear();
  const std::vector<sim::LinkSpec>& links = space_.system().spec().links;
  for (const Delay& delay : active) {
    // Links are sorted by sender and receiver. A scan would be quadratic while all are delayed.
    const auto get_ends = [](const sim::LinkSpec& link) { return std::pair(link.from, link.to); };
    for (const auto& link :
         std::ranges::equal_range(links, std::pair(delay.from, delay.to), {}, get_ends)) {
      const auto index = static_cast<std::size_t>(&link - links.data());
      if (covers_link(delay, link)) suspend({sim::Suspension::Kind::link, index});
    }
  }
}

void PromptReplay::suspend(sim::Suspension suspension) {  // The scheduler needs a sorted list.
  state_.suspended.insert(std::ranges::lower_bound(state_.suspended, suspension), suspension);
}

// Whether `timer` expires before `next` and is not delayed. Commands (Guard::can_send) and faults
// take no time, so this is only possible if `next` is a longer timer.
bool PromptReplay::fires_first(sim::Action timer, sim::Action next,
                               const std::vector<Delay>& active) const {
  const sim::EnabledStep* const later = find_step(next);
  if (later == nullptr || later->guard == sim::Guard::can_send) return false;
  const auto holds_timer = [&](const Delay& delay) {
    return delay.kind == Delay::Kind::timers && delay.to == timer.actor();
  };
  if (std::ranges::any_of(active, holds_timer)) return false;
  return find_step(timer)->delay_max < later->delay_min;  // Each timer has a range of durations.
}

// Returns the enabled timer or command that `action` stands for, or null if there is none.
const sim::EnabledStep* PromptReplay::find_step(sim::Action action) const {
  if (action.kind() != sim::ActionKind::step) return nullptr;
  const auto& steps = scheduler_.stepper().local_state(state_, action.actor()).steps;
  const auto step = std::ranges::find(steps, action.b(), &sim::EnabledStep::code);
  return step == steps.end() ? nullptr : &*step;
}

void PromptReplay::take(sim::Action action) {
  scheduler_.stepper().take(state_, action);
  run_.actions.push_back(action);
}

}  // namespace slotlab
