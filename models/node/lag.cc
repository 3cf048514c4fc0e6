#include "models/node/lag.h"

#include <algorithm>
#include <utility>

namespace slotlab::node {
namespace {

// Whether the node waits for the message after which it calls defer_work_to_next_iteration().
bool may_defer_work(const NodeState& state) {
  const auto awaits_grant = [](const Job& job) {
    return job.is_import && job.phase == JobPhase::paused;
  };
  return !state.memory.pending.empty() || std::ranges::any_of(state.jobs.list, awaits_grant);
}

void enable_lags(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (settings.timed_guards) return;
  const Lag& lag = state.memory.lag;
  if (settings.may_save_late && !lag.defers_work && !lag.save && may_defer_work(state))
    out.push_back({.code = make_step(StepKind::lag, 0u, kSaveLate), .fair = false});
  if (lag.skipped_delay != RejoinDelay::none && state.memory.state_ok &&
      !state.config.nodes.at(state.config.me).replica)
    out.push_back({.code = make_step(StepKind::lag, 0u, kRejoinLate), .fair = false});
}

void begin_lag(Context& context, sim::StepCode code) {
  VolatileState& memory = context.memory();
  if (step_b(code) == kSaveLate) {
    memory.lag.defers_work = true;
    return;
  }
  memory.rejoin_delay = std::exchange(memory.lag.skipped_delay, RejoinDelay::none);
  memory.state_ok = false;
  context.record(Effect::stop_serving, Trigger::timeout);
}

std::string format_lag(const NodeState&, const NodeSettings&, sim::StepCode code) {
  return step_b(code) == kSaveLate ? "puts off its next save of nodes.conf"
                                   : "is still in its rejoin delay";
}

void enable_late_work(const NodeState& state, const NodeSettings&, EnabledSteps& out) {
  constexpr sim::Duration kMeanTimeToTick = sim::milliseconds(50);
  if (!state.memory.lag.save) return;
  out.push_back({.code = make_step(StepKind::late_work),
                 .delay_min = kMeanTimeToTick,
                 .delay_max = kMeanTimeToTick});
}

void request_late_work(Context& context, sim::StepCode) {
  Lag& lag = context.memory().lag;
  context.todo.save |= std::exchange(lag.save, false);
  context.todo.fsync |= std::exchange(lag.fsync, false);
  context.todo.broadcast |= std::exchange(lag.broadcast, false);
}

std::string format_late_work(const NodeState&, const NodeSettings&, sim::StepCode) {
  return "saves nodes.conf";
}

}  // namespace

void require_rejoin_delay(NodeState& state, const NodeSettings& settings, RejoinDelay delay) {
  VolatileState& memory = state.memory;
  if (memory.rejoin_delay != RejoinDelay::none) return;
  if (settings.timed_guards) {
    memory.rejoin_delay = delay;
  } else if (settings.may_rejoin_late && memory.lag.skipped_delay == RejoinDelay::none) {
    memory.lag.skipped_delay = delay;
  }
}

void defer_work_if_lagging(Context& context) {
  Lag& lag = context.memory().lag;
  if (!std::exchange(lag.defers_work, false) || !context.todo.save) return;
  lag.save = std::exchange(context.todo.save, false);
  lag.fsync = std::exchange(context.todo.fsync, false);
  lag.broadcast = std::exchange(context.todo.broadcast, false);
  context.has_deferred_work = true;
}

void end_skipped_rejoin_delay(Context& context) {
  if (context.memory().state_ok && !context.effects.outputs.empty())
    context.memory().lag.skipped_delay = RejoinDelay::none;
}

bool end_late_work(Context& context) {
  const bool is_due =
      context.memory().lag.save && !context.has_deferred_work && !context.effects.outputs.empty();
  if (is_due) request_late_work(context, {});
  return is_due;
}

std::vector<TimerHandler> lag_steps() {
  return {{StepKind::lag, enable_lags, begin_lag, format_lag},
          {StepKind::late_work, enable_late_work, request_late_work, format_late_work}};
}

}  // namespace slotlab::node
