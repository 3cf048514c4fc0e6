#include "tools/check/counterexample/run_clock.h"

#include <algorithm>

#include "models/node/step_codes.h"
#include "sim/base/ranges.h"

namespace slotlab {
namespace {

// Each program has its own. This is the timeout of the clients in a timed run.
constexpr sim::Duration kClientTimeout = sim::seconds(2);

sim::Duration compute_command_time(const scenario::TimingSpec& timing) {
  const scenario::TimeRange latency = timing.get(scenario::Delay::latency);
  return latency.min + latency.max + timing.get(scenario::Delay::command).min;
}

bool is_step(sim::Action action) {
  return action.kind() == sim::ActionKind::step || action.kind() == sim::ActionKind::drop_reply;
}

}  // namespace

bool is_false_suspicion(sim::StepCode code) {
  return node::step_kind(code) == node::StepKind::suspect && node::step_b(code) == node::kReachable;
}

RunClock::RunClock(const CheckTarget& target, Continuation& run, Timers timers)
    : nodes_(target.roles->nodes),
      stepper_(run.scheduler().stepper()),
      lengths_(timers),
      command_time_(compute_command_time(target.scenario->timing)),
      state_(run.scheduler().initial()) {
  for (const sim::ActorId node : nodes_) update_timers(node, /*is_start=*/true);
}

const RunClock::Timer* RunClock::find_timer(sim::Action action) const {
  const auto* const timers = is_step(action) ? find_or_null(timers_, action.actor()) : nullptr;
  return timers ? find_or_null(*timers, action.step_code()) : nullptr;
}

const sim::EnabledStep* RunClock::find_step(sim::Action action) const {
  if (!is_step(action)) return nullptr;
  return find_by(stepper_.local_state(state_, action.actor()).steps, &sim::EnabledStep::code,
                 action.step_code());
}

bool RunClock::is_heartbeat(sim::Action action) const {
  const sim::EnabledStep* const step = find_step(action);
  return step && step->guard == sim::Guard::can_send;
}

// Whether a client gives up on a node that is silent. One that has crashed refuses the connection.
bool RunClock::is_timeout(sim::Action action) const {
  using enum sim::Guard;
  const sim::EnabledStep* const step = find_step(action);
  return step && contains(std::array{unreachable, unresponsive, partitioned}, step->guard) &&
         stepper_.environment(state_).environment.status[sim::index(step->peer)] <
             sim::Status::down;
}

sim::Duration RunClock::find_time(sim::Action action) const {
  if (is_step(action) && !contains(nodes_, action.actor()))
    return now_ + (is_timeout(action) ? kClientTimeout : command_time_);
  const Timer* const timer = find_timer(action);
  return timer ? std::max(now_, timer->earliest) : now_;
}

std::optional<sim::Duration> RunClock::find_deadline(sim::Action action) const {
  const Timer* const timer = find_timer(action);
  return timer ? std::optional(timer->deadline) : std::nullopt;
}

void RunClock::take(sim::Action action) {
  now_ = find_time(action);
  if (find_timer(action)) timers_[action.actor()].erase(action.step_code());
  const auto identify = [&](sim::ActorId node) {
    return std::pair(state_.components.front(), stepper_.local_id(state_, node));
  };
  const auto before = map_to_vector(nodes_, identify);
  stepper_.take(state_, action);
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (before[i] != identify(nodes_[i]) || (is_step(action) && action.actor() == nodes_[i]))
      update_timers(nodes_[i], /*is_start=*/false);
  }
}

// A heartbeat is periodic, and so can be due at any instant. So can a timer that runs at the start,
// except for a false suspicion: that is always enabled, although the peer is not yet silent.
void RunClock::update_timers(sim::ActorId node, bool is_start) {
  const sim::LocalState& local = stepper_.local_state(state_, node);
  const sim::Status status = stepper_.environment(state_).environment.status[sim::index(node)];
  std::map<sim::StepCode, Timer>& armed = timers_[node];
  std::map<sim::StepCode, Timer> next;
  // The clock of a paused or blocked process keeps running.
  if (status == sim::Status::paused || (status == sim::Status::up && local.blocked)) next = armed;
  for (const sim::EnabledAction& enabled : stepper_.list_steps(state_, node)) {
    sim::EnabledStep step = *find_by(local.steps, &sim::EnabledStep::code, enabled.code);
    if (step.guard == sim::Guard::can_send) continue;
    // In a search, this step includes the equally long wait until the next election.
    // SOURCE: Redis 7.0.15, auth_retry_time in clusterHandleSlaveFailover.
    if (node::step_kind(step.code) == node::StepKind::election_timeout)
      step.delay_min = step.delay_max = step.delay_min + step.delay_min;
    const Timer* const old = find_or_null(armed, step.code);
    const sim::Duration length = lengths_ == Timers::longest && step.fair ? step.delay_max  //
                                                                          : step.delay_min;
    const bool may_be_due = is_start && !is_false_suspicion(step.code);
    next[step.code] = old && old->min == step.delay_min && old->max == step.delay_max
                          ? *old
                          : Timer{may_be_due ? now_ : now_ + length, now_ + step.delay_max,
                                  step.delay_min, step.delay_max};
  }
  armed = std::move(next);
}

std::vector<sim::Duration> list_times(const CheckTarget& target, Continuation& run,
                                      std::span<const sim::Action> actions,
                                      RunClock::Timers timers) {
  RunClock clock(target, run, timers);
  std::vector<sim::Duration> times(1);
  for (const sim::Action action : actions) {
    clock.take(action);
    times.push_back(clock.now());
  }
  return times;
}

}  // namespace slotlab
