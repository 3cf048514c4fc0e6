// Determines which delays a counterexample needs. At first, a replay delays all links and timers.
// The set of delays is then reduced until any further reduction changes the outcome.
#include <bit>
#include <map>

#include "models/node/config.h"
#include "models/node/step_codes.h"
#include "sim/base/ranges.h"
#include "tools/check/explanation/prompt_replay.h"

namespace slotlab {
namespace {

class DelayReducer {
 public:
  DelayReducer(const CheckTarget& target, Continuation& continuation,
               const std::vector<sim::Action>& actions,
               const std::function<bool(const sim::Run&)>& has_same_outcome)
      : target_(target),
        continuation_(continuation),
        actions_(actions),
        has_same_outcome_(has_same_outcome) {}

  NeededDelays reduce(bool moves_faults) && {
    if (try_delays({})) return {actions_, {}};
    delay_everything();
    // A late timer is the last explanation, since a node that runs cannot have one.
    try_delays(filter_to_vector(delays_, [&](const RequiredDelay& each) {
      return each.kind != RequiredDelay::Kind::timers || !contains(target_.roles->nodes, each.from);
    }));
    if (!try_single_actor(&RequiredDelay::from)) try_single_actor(&RequiredDelay::to);
    // Removing one delay can make another unnecessary.
    for (std::size_t before = 0; before != delays_.size();) {
      before = delays_.size();
      for (std::size_t count = (before + 1) / 2; count > 0; count /= 2) remove_chunks(count);
    }
    for (std::size_t i = 0; i < delays_.size(); ++i) shorten(i);
    for (std::size_t i = 0; moves_faults && i < delays_.size(); ++i) move_fault_forward(i);
    remove_chunks(1);  // Shortening one can have the same effect.
    return {actions_, delays_};
  }

 private:
  void delay_everything() {
    for (const sim::LinkSpec& link : continuation_.space().system().spec().links) {
      if (!delays_.empty() && covers_link(delays_.back(), link)) continue;  // no duplicates
      delays_.push_back({classify_link(link), link.from, link.to, 0, actions_.size()});
    }
    for (std::size_t i = 0; i < continuation_.space().system().actor_count(); ++i) {
      const auto actor = static_cast<sim::ActorId>(i);
      delays_.push_back({RequiredDelay::Kind::timers, actor, actor, 0, actions_.size()});
    }
    std::ranges::stable_sort(delays_, {}, &RequiredDelay::to);  // A chunk then has few receivers.
  }

  // Tries to keep only the delays whose `side` (sender or receiver) is one actor. That is the
  // simplest explanation, and remove_chunks() can miss it.
  bool try_single_actor(sim::ActorId RequiredDelay::* side) {
    for (std::size_t i = 0; i < continuation_.space().system().actor_count(); ++i) {
      const auto is_of_actor = [&](const RequiredDelay& delay) {
        return sim::index(delay.*side) == i;
      };
      if (try_delays(filter_to_vector(delays_, is_of_actor))) return true;
    }
    return false;
  }

  // Removes each block of `count` consecutive delays that the outcome does not need.
  void remove_chunks(std::size_t count) {
    for (std::size_t first = 0; first + count <= delays_.size();) {
      std::vector<RequiredDelay> fewer = delays_;
      const auto begin = fewer.begin() + static_cast<std::ptrdiff_t>(first);
      fewer.erase(begin, begin + static_cast<std::ptrdiff_t>(count));
      if (!try_delays(fewer)) first += count;
    }
  }

  // Moves both ends of a delay inwards by binary search.
  void shorten(std::size_t index) {
    const std::size_t longest_step = std::bit_floor(actions_.size());
    for (std::size_t step = longest_step; step > 0; step /= 2) {
      std::vector<RequiredDelay> shorter = delays_;
      shorter[index].end -= std::min(step, shorter[index].end);
      if (shorter[index].first < shorter[index].end) try_delays(shorter);
    }
    for (std::size_t step = longest_step; step > 0; step /= 2) {
      std::vector<RequiredDelay> shorter = delays_;
      shorter[index].first += step;
      if (shorter[index].first < shorter[index].end) try_delays(shorter);
    }
  }

  // If a delay lasts until a fault or a recovery, tries to let that occur when the delay begins.
  void move_fault_forward(std::size_t index) {
    const RequiredDelay delay = delays_[index];
    const std::vector<sim::Action> original = actions_;
    if (original[delay.end - 1].kind() < sim::ActionKind::fault) return;
    const auto at = [&](std::size_t i) {
      return actions_.begin() + static_cast<std::ptrdiff_t>(i);
    };
    std::rotate(at(delay.first), at(delay.end - 1), at(delay.end));
    if (actions_ == original || !try_delays(std::vector(delays_))) {
      actions_ = original;
      return;
    }
    for (std::size_t i = 0; i < delays_.size(); ++i) shorten(i);
  }

  // Keeps `delays` if they suffice for the outcome.
  bool try_delays(const std::vector<RequiredDelay>& delays) {
    const sim::Run run = replay_promptly(target_, continuation_, actions_, delays).run;
    const auto [known, is_new] = verdicts_.try_emplace(run.actions);
    if (is_new) known->second = has_same_outcome_(run);
    if (known->second) delays_ = delays;
    return known->second;
  }

  const CheckTarget& target_;
  Continuation& continuation_;  // executes the runs
  std::vector<sim::Action> actions_;
  const std::function<bool(const sim::Run&)>& has_same_outcome_;
  std::vector<RequiredDelay> delays_;
  std::map<std::vector<sim::Action>, bool> verdicts_;  // Most sets of delays give a known run.
};

// What one delay holds back in a prompt run.
struct HeldEvent {
  std::size_t first = 0, end = 0;  // The events of that run with an index in [first, end) pass it.
  std::optional<sim::Action> action;  // The first that would occur without the delay, if known.
};

// The first difference from the run without the delay shows what that holds back, and since when.
HeldEvent find_held_event(const CheckTarget& target, Continuation& continuation,
                          const NeededDelays& needed, std::size_t index, const PromptRun& prompt) {
  std::vector<RequiredDelay> others = needed.delays;
  others.erase(others.begin() + static_cast<std::ptrdiff_t>(index));
  const sim::Run other = replay_promptly(target, continuation, needed.actions, others).run;
  const auto [own, held] = std::ranges::mismatch(prompt.run.actions, other.actions);
  const std::size_t end = prompt.sizes[needed.delays[index].end];
  return {std::min(static_cast<std::size_t>(own - prompt.run.actions.begin()), end), end,
          held == other.actions.end() ? std::nullopt : std::optional(*held)};
}

struct Lateness {
  sim::Duration time = {};
  bool passes_command = false;  // A message is on its way during a whole command or timer.
  bool has_run = false;         // The node whose timer is late does something else meanwhile.
  bool is_lost = false;         // The sender has crashed in the end.
};

sim::Duration subtract_time(sim::Duration time, sim::Duration part) {
  return {time.us - std::min(time, part).us};
}

Lateness measure_lateness(const CheckTarget& target, Continuation& continuation,
                          const RequiredDelay& delay, const sim::Run& run, const HeldEvent& held,
                          RunClock::Timers timers) {
  const sim::System& system = *continuation.system();
  const sim::Stepper& stepper = continuation.scheduler().stepper();
  RunClock clock(target, continuation, timers);
  for (std::size_t i = 0; i < held.first; ++i) clock.take(run.actions[i]);
  const bool is_timer = delay.kind == RequiredDelay::Kind::timers;
  sim::Duration due = clock.now();
  if (is_timer && held.action) due = clock.find_deadline(*held.action).value_or(due);
  // A node pings each other at least twice in a node timeout. SOURCE: Redis 7.0.15, clusterCron.
  if (!is_timer && timers == RunClock::Timers::shortest)
    due.us += target.node_settings->node_timeout.us / 2;
  Lateness late;
  std::optional<sim::Duration> sent;
  for (std::size_t i = held.first; i < held.end; ++i) {
    for (sim::LinkId link = 0; !sent && link < system.link_count(); ++link) {
      if (covers_link(delay, system.spec().links[link]) && stepper.has_message(clock.state(), link))
        sent = clock.now();
    }
    const sim::Action action = run.actions[i];
    clock.take(action);
    if (clock.now() >= due + kMaxRaceTime && action.kind() <= sim::ActionKind::drop_reply) {
      const bool is_delivery = action.kind() == sim::ActionKind::deliver;
      late.has_run |=
          (is_delivery ? system.spec().links[action.a()].to : action.actor()) == delay.to;
    }
  }
  late.time = subtract_time(clock.now(), std::min(due, sent.value_or(due)));
  late.passes_command = sent && *sent < clock.now();
  late.is_lost =
      !is_timer && !system.is_alive(stepper.environment(clock.state()).environment, delay.from);
  return late;
}

// Returns the number of events after which a message that the delay holds to its end is on its way.
std::size_t locate_late_message(Continuation& continuation, const std::vector<sim::Action>& actions,
                                const RequiredDelay& delay) {
  const std::vector<sim::LinkSpec>& links = continuation.system()->spec().links;
  std::map<sim::LinkId, std::size_t> busy_since;
  continuation.restart();
  for (std::size_t i = 0; i + 1 < delay.end; ++i) {
    continuation.take(actions[i]);
    for (sim::LinkId link = 0; link < links.size(); ++link) {
      if (!covers_link(delay, links[link])) continue;
      busy_since.emplace(link, i + 1);
      if (!continuation.scheduler().stepper().has_message(continuation.state(), link))
        busy_since.erase(link);
    }
  }
  return busy_since.empty()
             ? delay.first
             : std::max(delay.first, std::ranges::min(std::views::values(busy_since)));
}

// Whether the delay has to last until a periodic heartbeat, which can be a whole period away.
bool awaits_heartbeat(const CheckTarget& target, Continuation& continuation,
                      const std::vector<sim::Action>& actions, const RequiredDelay& delay) {
  RunClock clock(target, continuation);
  bool is_heartbeat = false;
  for (const sim::Action action : std::span(actions).first(delay.end)) {
    if (action.kind() != sim::ActionKind::deliver) is_heartbeat = clock.is_heartbeat(action);
    clock.take(action);
  }
  return is_heartbeat;
}

Need::Kind classify_need(const CheckTarget& target, const RequiredDelay& delay,
                         const Lateness& late) {
  using enum Need::Kind;
  if (late.time < kMaxRaceTime) return late.is_lost && late.passes_command ? lost_packets : race;
  if (delay.kind != RequiredDelay::Kind::timers) return late_message;
  if (!contains(target.roles->nodes, delay.from)) return slow_operator;
  return late.has_run ? no_times : stalled_node;
}

Need::Subject select_subject(const CheckTarget& target, const RequiredDelay& delay) {
  using enum Need::Subject;
  if (!contains(target.roles->nodes, delay.from)) return command;
  return std::array{gossip, replication, keys, command, timer}.at(
      static_cast<std::size_t>(delay.kind));
}

// The search suspects a reachable node without delaying a message. A server does so only once it
// has heard nothing of that node for a node timeout.
std::vector<Need> list_silences(const CheckTarget& target,
                                const std::vector<sim::Action>& actions) {
  const sim::Duration timeout = target.node_settings->node_timeout;
  std::vector<Need> needs;
  for (std::size_t i = 0; i < actions.size(); ++i) {
    const sim::Action action = actions[i];
    if (action.kind() != sim::ActionKind::step || !contains(target.roles->nodes, action.actor()) ||
        !is_false_suspicion(action.step_code()))
      continue;
    const std::string& peer = target.roles->directory[node::step_node(action.step_code())].name;
    if (!contains(needs, peer, &Need::from))
      needs.push_back(
          {.kind = Need::Kind::late_message, .from = peer, .least = timeout, .enough = timeout});
    Need& need = *find_by(needs, &Need::from, peer);
    append_if_absent(need.to, target.system->name(action.actor()));
    need.end = i + 1;
  }
  return needs;
}

}  // namespace

NeededDelays find_needed_delays(const CheckTarget& target, Continuation& continuation,
                                const std::vector<sim::Action>& actions,
                                const std::function<bool(const sim::Run&)>& has_same_outcome,
                                bool moves_faults) {
  return DelayReducer(target, continuation, actions, has_same_outcome).reduce(moves_faults);
}

std::vector<Need> measure_needs(const CheckTarget& target, Continuation& continuation,
                                const NeededDelays& needed) {
  const sim::System& system = *continuation.system();
  const PromptRun prompt = replay_promptly(target, continuation, needed.actions, needed.delays);
  std::vector<Need> needs = list_silences(target, needed.actions);
  for (std::size_t i = 0; i < needed.delays.size(); ++i) {
    const RequiredDelay& delay = needed.delays[i];
    const HeldEvent held = find_held_event(target, continuation, needed, i, prompt);
    const auto measure = [&](RunClock::Timers timers) {
      return measure_lateness(target, continuation, delay, prompt.run, held, timers);
    };
    const Lateness least = measure(RunClock::Timers::shortest);
    const Need own{.kind = classify_need(target, delay, least),
                   .subject = select_subject(target, delay),
                   .from = system.name(delay.from),
                   .first = locate_late_message(continuation, needed.actions, delay),
                   .is_lost = least.is_lost};
    Need* need = find_first_if(needs, [&](const Need& each) {
      return std::tie(each.kind, each.subject, each.from) ==
             std::tie(own.kind, own.subject, own.from);
    });
    if (need == nullptr) need = &needs.emplace_back(own);
    if (delay.kind != RequiredDelay::Kind::timers)
      append_if_absent(need->to, system.name(delay.to));
    need->first = std::min(need->first, own.first);
    need->end = std::max(need->end, delay.end);
    need->least = std::max(need->least, least.time);
    sim::Duration enough = std::max(least.time, measure(RunClock::Timers::longest).time);
    if (own.kind > Need::Kind::lost_packets &&
        awaits_heartbeat(target, continuation, needed.actions, delay))
      enough.us += target.node_settings->node_timeout.us / 2;
    need->enough = std::max(need->enough, enough);
  }
  std::ranges::stable_sort(needs, std::greater(), &Need::rank);
  return needs;
}

}  // namespace slotlab
