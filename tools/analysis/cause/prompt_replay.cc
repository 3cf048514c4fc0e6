#include "tools/analysis/cause/prompt_replay.h"

#include "models/protocol/packet.h"
#include "sim/base/ranges.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxPromptEvents = 2000;  // The limit for one call of run_pending().

// What the cluster does next by itself. Sending a heartbeat counts as a message.
enum class PendingEvent { none, message, timer };

// The scheduler lists that event first, before choices such as commands and faults.
PendingEvent classify_first_choice(const std::vector<sim::Choice>& choices) {
  if (choices.empty()) return PendingEvent::none;
  const sim::Choice& first = choices.front();
  if (first.kind == sim::Choice::Kind::heartbeat) return PendingEvent::message;
  if (first.kind != sim::Choice::Kind::standard) return PendingEvent::none;
  const bool is_delivery = first.action->kind() == sim::ActionKind::deliver;
  return is_delivery ? PendingEvent::message : PendingEvent::timer;
}

}  // namespace

Delay::Kind classify_link(const sim::LinkSpec& link) {
  if (link.stream == protocol::kOutbound || link.stream == protocol::kReplies)
    return Delay::Kind::bus;  // A node sends on its own bus connection, and replies on its peer's.
  if (link.stream == protocol::kAbandoned) return Delay::Kind::command;
  return link.stream == protocol::kReplication ? Delay::Kind::replication : Delay::Kind::connection;
}

bool covers_link(const Delay& delay, const sim::LinkSpec& link) {
  return delay.from == link.from && delay.to == link.to && delay.kind == classify_link(link);
}

PromptReplay::PromptReplay(Continuation& continuation)
    : space_(continuation.space()),
      scheduler_(continuation.scheduler()),
      state_(scheduler_.initial()) {}

bool PromptReplay::is_enabled(sim::Action action) {
  if (action.kind() != sim::ActionKind::drop_reply)
    return scheduler_.stepper().is_enabled(state_, action);
  // A lost reply is a variant of a command that only the scheduler's list of choices offers.
  scheduler_.list_choices(state_, /*max_delays=*/0, choices_);
  return contains(choices_, action, &sim::Choice::action);
}

bool PromptReplay::try_take(sim::Action action) {
  if (!is_enabled(action)) return false;
  take(action);
  return true;
}

// The scheduler skips what is suspended: the delayed links, and the timers that come after `next`.
void PromptReplay::run_pending(const std::vector<Delay>& delays, std::size_t position,
                               sim::Action next) {
  const std::vector<Delay> active = filter_to_vector(
      delays, [&](const Delay& delay) { return delay.first < position && position <= delay.end; });
  suspend_links(active);
  for (std::size_t i = 0; i < kMaxPromptEvents; ++i) {
    scheduler_.list_choices(state_, /*max_delays=*/0, choices_);
    const PendingEvent pending = classify_first_choice(choices_);
    if (pending == PendingEvent::none) return;
    const sim::Action action = *choices_.front().action;
    if (pending == PendingEvent::message || fires_first(action, next, active)) {
      take(action);
    } else {
      suspend({sim::Suspension::Kind::timer, sim::index(action.actor()), action.step_code()});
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

// Whether `timer` expires before `next` and is not delayed. Commands, faults and heartbeats can
// occur at once, so this is only possible if `next` is a longer timer.
bool PromptReplay::fires_first(sim::Action timer, sim::Action next,
                               const std::vector<Delay>& active) const {
  const sim::EnabledStep* const later = find_step(next);
  if (later == nullptr) return false;
  const bool is_heartbeat = later->guard == sim::Guard::can_send;
  if (is_heartbeat) return false;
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
  return find_by(steps, &sim::EnabledStep::code, action.step_code());
}

void PromptReplay::take(sim::Action action) {
  scheduler_.stepper().take(state_, action);
  run_.actions.push_back(action);
}

}  // namespace slotlab
