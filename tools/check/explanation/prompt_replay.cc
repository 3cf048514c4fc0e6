#include "tools/check/explanation/prompt_replay.h"

#include <algorithm>
#include <set>

#include "models/operator/operator.h"
#include "models/protocol/packet.h"
#include "sim/base/ranges.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxPromptEvents = 2000;  // between two events of the original run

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

bool holds_timers(const std::vector<RequiredDelay>& active, sim::ActorId actor) {
  return std::ranges::any_of(active, [&](const RequiredDelay& delay) {
    return delay.kind == RequiredDelay::Kind::timers && delay.to == actor;
  });
}

class PromptReplay {
 public:
  PromptReplay(const CheckTarget& target, Continuation& continuation)
      : operators_(target.roles->operators),
        links_(continuation.system()->spec().links),
        scheduler_(continuation.scheduler()),
        stepper_(scheduler_.stepper()),
        clock_(target, continuation) {}

  PromptRun run(const std::vector<sim::Action>& actions,
                const std::vector<RequiredDelay>& delays) && {
    result_.sizes = {0};
    for (std::size_t i = 0; i < actions.size(); ++i) {
      const sim::Action next = actions[i];
      if (next.kind() == sim::ActionKind::step && early_steps_[next.actor()] > 0) {
        --early_steps_[next.actor()];
      } else {
        const auto is_active = [&](const RequiredDelay& each) {
          return each.first <= i && i < each.end;
        };
        run_pending(filter_to_vector(delays, is_active), next);
        if (is_enabled(next)) take(next);
      }
      result_.sizes.push_back(result_.run.actions.size());
    }
    return std::move(result_);
  }

 private:
  bool is_enabled(sim::Action action) {
    if (action.kind() != sim::ActionKind::drop_reply) return stepper_.is_enabled(state(), action);
    // A lost reply is a variant of a command that only the scheduler's list of choices offers.
    scheduler_.list_choices(state(), /*max_delays=*/0, choices_);
    return contains(choices_, action, &sim::Choice::action);
  }

  // Takes what precedes `next`. The scheduler skips what is suspended: the delayed links, and the
  // timers that come after `next`.
  void run_pending(const std::vector<RequiredDelay>& active, sim::Action next) {
    suspend_links(active);
    std::set<sim::Fingerprint> commanded;  // An operator can repeat a command that fails.
    for (std::size_t i = 0; i < kMaxPromptEvents; ++i) {
      scheduler_.list_choices(state(), /*max_delays=*/0, choices_);
      const PendingEvent pending = classify_first_choice(choices_);
      const sim::Action first = pending == PendingEvent::none ? next : *choices_.front().action;
      if (pending == PendingEvent::timer && !fires_first(first, next, active)) {
        suspend({sim::Suspension::Kind::timer, sim::index(first.actor()), first.step_code()});
        continue;
      }
      const bool is_wait = pending != PendingEvent::message && clock_.find_deadline(first) &&
                           clock_.find_time(first) >= clock_.now() + kMaxRaceTime;
      if (is_wait && commanded.insert(state().fingerprint).second && take_command(active)) continue;
      if (pending == PendingEvent::none) return;
      take(first);
    }
  }

  void suspend_links(const std::vector<RequiredDelay>& active) {
    state().suspended.clear();
    for (const RequiredDelay& delay : active) {
      // Links are sorted by sender and receiver. A scan would be quadratic while all are delayed.
      const auto get_ends = [](const sim::LinkSpec& link) { return std::pair(link.from, link.to); };
      for (const auto& link :
           std::ranges::equal_range(links_, std::pair(delay.from, delay.to), {}, get_ends)) {
        const auto index = static_cast<std::size_t>(&link - links_.data());
        if (covers_link(delay, link)) suspend({sim::Suspension::Kind::link, index});
      }
    }
  }

  void suspend(sim::Suspension suspension) {  // The scheduler needs a sorted list.
    std::vector<sim::Suspension>& all = state().suspended;
    all.insert(std::ranges::lower_bound(all, suspension), suspension);
  }

  // Whether `timer` expires before `next` and is not delayed. Commands, faults and heartbeats can
  // occur at once, so this is only possible if `next` is a timer too.
  bool fires_first(sim::Action timer, sim::Action next,
                   const std::vector<RequiredDelay>& active) const {
    const std::optional<sim::Duration> deadline = clock_.find_deadline(timer);
    return deadline && clock_.find_deadline(next) && timer != next &&
           !holds_timers(active, timer.actor()) && *deadline < clock_.find_time(next);
  }

  const oper::Operator& get_operator(const sim::GlobalState& state, sim::ActorId id) const {
    return static_cast<const oper::Operator&>(*stepper_.local_state(state, id).actor);
  }

  // An operator can start at any time, and then sends each command as soon as it has a reply. It
  // waits for a node that is silent, and between the attempts of a step.
  bool take_command(const std::vector<RequiredDelay>& active) {
    for (const sim::ActorId id : operators_) {
      const oper::Operator& op = get_operator(state(), id);
      if (op.phase() == 0 || holds_timers(active, id)) continue;
      for (const sim::EnabledAction& step : stepper_.list_steps(state(), id)) {
        if (!is_due(id, step.code)) continue;
        const sim::Action action = sim::make_step_action(id, step.code);
        sim::GlobalState after = state();
        stepper_.take(after, action);
        const oper::OperatorState& later = get_operator(after, id).state();
        if (later == op.state() || later.failed_attempts > op.state().failed_attempts) break;
        take(action);
        ++early_steps_[id];
        result_.has_earlier_commands = true;
        return true;
      }
    }
    return false;
  }

  bool is_due(sim::ActorId id, sim::StepCode code) {
    if (code != oper::Operator::kGiveUpWaiting)
      return code == oper::Operator::kNextCommand || code == oper::Operator::kReceiveReply;
    const sim::ActorId peer =
        find_by(stepper_.local_state(state(), id).steps, &sim::EnabledStep::code, code)->peer;
    return stepper_.environment(state()).environment.status[sim::index(peer)] >= sim::Status::down;
  }

  void take(sim::Action action) {
    clock_.take(action);
    result_.run.actions.push_back(action);
  }

  sim::ScheduledState& state() { return clock_.state(); }

  const std::vector<sim::ActorId>& operators_;
  const std::vector<sim::LinkSpec>& links_;
  sim::DelayScheduler& scheduler_;
  sim::Stepper& stepper_;
  RunClock clock_;
  PromptRun result_;
  std::map<sim::ActorId, std::size_t> early_steps_;  // that the original run has yet to take
  std::vector<sim::Choice> choices_;                 // a buffer, reused between calls
};

}  // namespace

RequiredDelay::Kind classify_link(const sim::LinkSpec& link) {
  if (link.stream == protocol::kOutbound || link.stream == protocol::kReplies)
    return RequiredDelay::Kind::bus;  // A node sends on its own bus connection, and replies on its
                                      // peer's.
  if (link.stream == protocol::kAbandoned) return RequiredDelay::Kind::command;
  return link.stream == protocol::kReplication ? RequiredDelay::Kind::replication
                                               : RequiredDelay::Kind::connection;
}

bool covers_link(const RequiredDelay& delay, const sim::LinkSpec& link) {
  return delay.from == link.from && delay.to == link.to && delay.kind == classify_link(link);
}

PromptRun replay_promptly(const CheckTarget& target, Continuation& continuation,
                          const std::vector<sim::Action>& actions,
                          const std::vector<RequiredDelay>& delays) {
  return PromptReplay(target, continuation).run(actions, delays);
}

}  // namespace slotlab
