#include "sim/drive/fault_timers.h"

#include <bit>

#include "sim/base/ranges.h"

namespace slotlab::sim {
namespace {

// Samples from 1 us to `span`, with equal probability for each binary order of magnitude.
Duration random_log_uniform(Random& random, Duration span) {
  const auto bits = static_cast<unsigned>(std::bit_width(span.us));
  const std::uint64_t length = random.between(1, bits);
  const std::uint64_t low = std::uint64_t{1} << (length - 1);
  const std::uint64_t high = length == bits ? span.us : (low << 1) - 1;
  return Duration{random.between(low, high)};
}

}  // namespace

FaultTimers::FaultTimers(const World& world, const TimedOptions& options, const Random& faults,
                         const Random& recoveries, EventSchedule& event_schedule)
    : world_(world),
      options_(options),
      recovery_random_(recoveries),
      schedule_(event_schedule),
      rules_(world.system().spec().faults.size()),
      drop_next_reply_(world.system().actor_count(), false) {
  for (std::size_t r = 0; r < rules_.size(); ++r) {
    // Each rule has its own stream, so appending a rule does not change the samples of the others.
    rules_[r].random = faults.stream(std::to_string(r));
    if (!options_.random_faults) continue;
    const std::uint64_t limit = world_.system().spec().faults[r].max_count;
    const std::uint64_t remaining = limit - world_.environment().faults_used[r];
    rules_[r].uses_left = static_cast<std::uint32_t>(rules_[r].random.between(0, remaining));
  }
}

void FaultTimers::arm(std::size_t rule, Instant now) {
  Rule& r = rules_[rule];
  if (!r.open || r.uses_left == 0 || schedule_.contains(r.due)) return;
  r.due = schedule(
      schedule_, saturating_add(now, random_log_uniform(r.random, options_.max_fault_delay)),
      {.kind = ScheduledEvent::Kind::fault, .target = static_cast<std::uint32_t>(rule)});
}

void FaultTimers::refresh_window(std::size_t rule, Instant now) {
  const auto& window = world_.system().spec().faults[rule].window;
  const bool open = !window || window->contains(world_.process(window->actor).phase());
  Rule& r = rules_[rule];
  if (r.open == open) return;
  r.open = open;
  if (open) {
    arm(rule, now);
  } else {
    schedule_.cancel(r.due);
  }
}

void FaultTimers::refresh_all(Instant now) {
  for (std::size_t r = 0; r < rules_.size(); ++r) {
    refresh_window(r, now);
    arm(r, now);
  }
  refresh_recoveries(now);
}

void FaultTimers::refresh_windows(const std::vector<ActorId>& touched, Instant now) {
  for (std::size_t r = 0; r < rules_.size(); ++r) {
    const auto& window = world_.system().spec().faults[r].window;
    if (rules_[r].uses_left == 0 || !window) continue;
    if (contains(touched, window->actor)) refresh_window(r, now);
  }
}

std::optional<Action> FaultTimers::on_fault_due(std::uint32_t rule) {
  Rule& r = rules_[rule];
  const FaultRule& spec = world_.system().spec().faults[rule];
  if (spec.kind == FaultKind::drop_reply) {
    --r.uses_left;
    const ActorId caller = spec.actors[r.random.below(spec.actors.size())];
    drop_next_reply_[index(caller)] = true;
    return std::nullopt;
  }
  const std::vector<Action> targets = filter_to_vector(world_.enabled_faults(), [&](Action action) {
    return action.kind() == ActionKind::fault && action.rule() == rule;
  });
  if (targets.empty()) return std::nullopt;
  --r.uses_left;
  return targets[r.random.below(targets.size())];
}

bool FaultTimers::consume_reply_drop(Action step) {
  if (!drop_next_reply_[step.a()]) return false;
  if (!world_.is_enabled(Action::make(ActionKind::drop_reply, step.a(), step.b()))) return false;
  drop_next_reply_[step.a()] = false;
  return true;
}

std::optional<Action> FaultTimers::on_recovery_due(Action recovery) {
  recoveries_.erase(recovery);
  return world_.is_enabled(recovery) ? std::optional(recovery) : std::nullopt;
}

void FaultTimers::refresh_recoveries(Instant now) {
  if (!options_.auto_recover) return;
  std::map<Action, TimerHandle> scheduled;
  for (const Action action : world_.enabled_faults()) {
    if (action.kind() != ActionKind::recovery) continue;
    if (recoveries_.contains(action)) {
      scheduled.insert(recoveries_.extract(action));
      continue;
    }
    const Duration delay =
        random_duration(recovery_random_, options_.recovery_delay_min, options_.recovery_delay_max);
    scheduled[action] = schedule(schedule_, saturating_add(now, delay),
                                 {.kind = ScheduledEvent::Kind::recovery, .recovery = action});
  }
  for (const auto& [action, due] : recoveries_) schedule_.cancel(due);
  recoveries_ = std::move(scheduled);
}

bool FaultTimers::has_pending() const {
  return !recoveries_.empty() ||
         std::ranges::any_of(rules_, [this](const Rule& r) { return schedule_.contains(r.due); });
}

}  // namespace slotlab::sim
