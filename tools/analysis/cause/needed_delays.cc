#include "tools/analysis/cause/needed_delays.h"

#include <algorithm>
#include <bit>

#include "models/protocol/packet.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxPromptEvents = 2000;  // The limit for one call of catch_up().

Delay::Kind classify_link(const sim::LinkSpec& link) {
  if (link.stream == protocol::kOutbound || link.stream == protocol::kReplies)
    return Delay::Kind::bus;
  return link.stream == protocol::kReplication ? Delay::Kind::replication : Delay::Kind::connection;
}

bool covers_link(const Delay& delay, const sim::LinkSpec& link) {
  return delay.from == link.from && delay.to == link.to && delay.kind == classify_link(link);
}

// Starts with everything delayed, and keeps each smaller set of delays that has the same outcome.
class DelayReducer {
 public:
  DelayReducer(Continuation& continuation, const std::vector<sim::Action>& actions,
               const std::function<bool(const sim::Run&)>& has_same_outcome)
      : continuation_(continuation), actions_(actions), has_same_outcome_(has_same_outcome) {}

  std::vector<Delay> reduce() {
    if (try_delays({})) return {};
    delay_everything();
    if (!try_single_actor(&Delay::from)) try_single_actor(&Delay::to);
    // Removing one delay can make another unnecessary.
    for (std::size_t before = 0; before != delays_.size();) {
      before = delays_.size();
      for (std::size_t count = (before + 1) / 2; count > 0; count /= 2) remove_chunks(count);
    }
    for (std::size_t i = 0; i < delays_.size(); ++i) shorten(i);
    remove_chunks(1);
    return delays_;
  }

 private:
  void delay_everything() {
    for (const sim::LinkSpec& link : space_.system().spec().links) {
      if (!delays_.empty() && covers_link(delays_.back(), link)) continue;
      delays_.push_back({classify_link(link), link.from, link.to, 0, actions_.size()});
    }
    for (std::size_t i = 0; i < space_.system().actor_count(); ++i) {
      const auto actor = static_cast<sim::ActorId>(i);
      delays_.push_back({Delay::Kind::timers, actor, actor, 0, actions_.size()});
    }
    std::ranges::stable_sort(delays_, {}, &Delay::to);
  }

  // Tries to keep only the delays whose `end` (sender or receiver) is one actor. That is the
  // simplest explanation, and remove_chunks() can miss it.
  bool try_single_actor(sim::ActorId Delay::* end) {
    for (std::size_t i = 0; i < space_.system().actor_count(); ++i) {
      std::vector<Delay> fewer = delays_;
      std::erase_if(fewer, [&](const Delay& delay) { return sim::index(delay.*end) != i; });
      if (try_delays(fewer)) return true;
    }
    return false;
  }

  // Removes each block of `count` consecutive delays that the outcome does not need.
  void remove_chunks(std::size_t count) {
    for (std::size_t first = 0; first + count <= delays_.size();) {
      std::vector<Delay> fewer = delays_;
      const auto begin = fewer.begin() + static_cast<std::ptrdiff_t>(first);
      fewer.erase(begin, begin + static_cast<std::ptrdiff_t>(count));
      if (!try_delays(fewer)) first += count;
    }
  }

  // Moves both ends of a delay inwards by binary search.
  void shorten(std::size_t index) {
    const std::size_t longest_step = std::bit_floor(actions_.size());
    for (std::size_t step = longest_step; step > 0; step /= 2) {
      std::vector<Delay> shorter = delays_;
      shorter[index].end -= std::min(step, shorter[index].end);
      if (shorter[index].first < shorter[index].end) try_delays(shorter);
    }
    for (std::size_t step = longest_step; step > 0; step /= 2) {
      std::vector<Delay> shorter = delays_;
      shorter[index].first += step;
      if (shorter[index].first < shorter[index].end) try_delays(shorter);
    }
  }

  // Keeps `delays` if they suffice for the outcome.
  bool try_delays(const std::vector<Delay>& delays) {
    PromptReplay replay(continuation_);
    for (std::size_t i = 0; i < actions_.size(); ++i) {
      replay.catch_up(delays, i, actions_[i]);
      replay.try_take(actions_[i]);
    }
    if (!has_same_outcome_(replay.run())) return false;
    delays_ = delays;
    return true;
  }

  Continuation& continuation_;
  const sim::SystemSpace& space_ = continuation_.space();
  const std::vector<sim::Action>& actions_;
  const std::function<bool(const sim::Run&)>& has_same_outcome_;
  std::vector<Delay> delays_;
};

}  // namespace

PromptReplay::PromptReplay(Continuation& continuation)
    : space_(continuation.space()),
      scheduler_(continuation.scheduler()),
      state_(scheduler_.initial()) {}

bool PromptReplay::try_take(sim::Action action) {
  if (!is_enabled(action)) return false;
  take(action);
  return true;
}

std::uint32_t PromptReplay::phase(sim::ActorId actor) const {
  return scheduler_.stepper().local_state(state_, actor).phase;
}

// Takes the scheduler's default action, which is its first choice, until it has none. The scheduler
// skips whatever is suspended: the delayed links, and each timer that must not fire before `next`.
void PromptReplay::catch_up(std::vector<Delay> active, std::size_t index, sim::Action next) {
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
    // Links are sorted by sender and receiver.
    auto link = std::ranges::partition_point(links, [&](const sim::LinkSpec& other) {
      return std::pair(other.from, other.to) < std::pair(delay.from, delay.to);
    });
    for (; link != links.end() && link->from == delay.from && link->to == delay.to; ++link) {
      if (!covers_link(delay, *link)) continue;
      suspend({sim::Suspension::Kind::link, static_cast<std::size_t>(link - links.begin())});
    }
  }
}

void PromptReplay::suspend(sim::Suspension suspension) {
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
  return find_step(timer)->delay_max < later->delay_min;
}

// Returns the enabled timer or command that `action` stands for, or null if there is none.
const sim::EnabledStep* PromptReplay::find_step(sim::Action action) const {
  if (action.kind() != sim::ActionKind::step) return nullptr;
  const auto& steps = scheduler_.stepper().local_state(state_, action.actor()).steps;
  const auto step = std::ranges::find(steps, action.b(), &sim::EnabledStep::code);
  return step == steps.end() ? nullptr : &*step;
}

bool PromptReplay::is_enabled(sim::Action action) {
  if (action.kind() != sim::ActionKind::drop_reply) {  // The stepper cannot test a drop_reply.
    return scheduler_.stepper().is_enabled(state_, action);
  }
  scheduler_.list_choices(state_, /*max_delays=*/0, choices_);
  return std::ranges::any_of(choices_, [&](const auto& choice) { return choice.action == action; });
}

void PromptReplay::take(sim::Action action) {
  scheduler_.stepper().take(state_, action);
  run_.actions.push_back(action);
}

std::vector<Delay> find_needed_delays(
    Continuation& continuation, const std::vector<sim::Action>& actions,
    const std::function<bool(const sim::Run&)>& has_same_outcome) {
  return DelayReducer(continuation, actions, has_same_outcome).reduce();
}

}  // namespace slotlab
