#include "sim/system/fault_kinds.h"

#include <algorithm>
#include <array>

namespace slotlab::sim {
namespace {

using CanAbort = std::function<bool(ActorId)>;
using FaultEffect = System::FaultEffect;

const char* permanent_suffix(const FaultRule& rule) { return rule.recovers ? "" : " permanently"; }

Status& target_status(const FaultTarget& target, Environment& environment) {
  return environment.status[index(target.actor())];
}

void inject_crash(const FaultTarget& target, Environment& environment, FaultEffect& effect) {
  effect.crashed = target.actor();
  effect.crash = target.rule.crash;
  target_status(target, environment) =
      target.rule.recovers ? Status::down : Status::permanently_down;
  const auto& links = target.system.spec().links;
  for (LinkId id = 0; id < links.size(); ++id) {
    const bool lost_with_sender =
        links[id].from == effect.crashed && !links[id].survives_sender_crash;
    if (lost_with_sender || links[id].to == effect.crashed) {
      effect.cleared_links.push_back(id);
    }
  }
}

void set_link_status(const FaultTarget& target, Environment& environment, LinkStatus status,
                     FaultEffect& effect) {
  const System& system = target.system;
  const auto set_direction = [&](ActorId x, ActorId y) {
    LinkStatus& current = environment.link_status[index(x) * system.actor_count() + index(y)];
    if (current == LinkStatus::permanently_partitioned || current == status) return;
    current = status;
    for (LinkId id = 0; id < system.link_count(); ++id) {
      const LinkSpec& link = system.spec().links[id];
      if (link.from != x || link.to != y ||
          (link.survives_partition && status != LinkStatus::permanently_partitioned))
        continue;
      effect.cleared_links.push_back(id);
    }
  };
  for (const auto& [x, y] : target.pairs()) {
    set_direction(x, y);
    if (target.rule.symmetric) set_direction(y, x);
  }
}

// Formats the actors on one side of a partition: "A", "A+A1". Also used in event identities.
std::string format_partition_side(const FaultTarget& target,
                                  ActorId std::pair<ActorId, ActorId>::* side) {
  std::vector<ActorId> actors;
  std::string text;
  for (const auto& pair : target.pairs()) {
    if (std::ranges::find(actors, pair.*side) != actors.end()) continue;
    text += (actors.empty() ? "" : "+") + target.system.name(pair.*side);
    actors.push_back(pair.*side);
  }
  return text;
}

std::string format_partition_event(const FaultTarget& target, const char* symmetric_suffix,
                                   const char* one_way_suffix) {
  const std::string a = format_partition_side(target, &std::pair<ActorId, ActorId>::first);
  const std::string b = format_partition_side(target, &std::pair<ActorId, ActorId>::second);
  return target.rule.symmetric ? "the links between " + a + " and " + b + symmetric_suffix
                               : "the link from " + a + " to " + b + one_way_suffix;
}

constexpr std::array<FaultHandler, kRuleFaultKindCount> kFaultHandlers = {{
    {.kind = FaultKind::crash,
     .event = EventKind::crash,
     .recovery_event = EventKind::restart,
     .can_inject =
         [](const FaultTarget& target, const Environment& environment, const CanAbort&) {
           return target.system.is_alive(environment, target.actor());
         },
     .inject = inject_crash,
     .describe =
         [](const FaultTarget& target) {
           const bool power = target.rule.crash == CrashKind::power_loss;
           return target.name() + (power ? " loses power" : " crashes") +
                  permanent_suffix(target.rule);
         },
     .resulting_status = Status::down,
     .recovery_text = "restarts"},
    {.kind = FaultKind::partition,
     .event = EventKind::partition,
     .recovery_event = EventKind::heal,
     .can_inject =
         [](const FaultTarget& target, const Environment& environment, const CanAbort&) {
           return std::ranges::any_of(target.pairs(), [&](const auto& pair) {
             const auto& [x, y] = pair;
             return target.system.is_open(environment, x, y) ||
                    (target.rule.symmetric && target.system.is_open(environment, y, x));
           });
         },
     .inject =
         [](const FaultTarget& target, Environment& environment, FaultEffect& effect) {
           set_link_status(
               target, environment,
               target.rule.recovers ? LinkStatus::partitioned : LinkStatus::permanently_partitioned,
               effect);
         },
     .describe =
         [](const FaultTarget& target) {
           return format_partition_event(target, " are partitioned", " is partitioned") +
                  permanent_suffix(target.rule);
         },
     .targets_links = true},
    {.kind = FaultKind::pause,
     .event = EventKind::pause,
     .recovery_event = EventKind::resume,
     .can_inject = [](const FaultTarget& target, const Environment& environment,
                      const CanAbort&) { return target.system.is_up(environment, target.actor()); },
     .inject = [](const FaultTarget& target, Environment& environment,
                  FaultEffect&) { target_status(target, environment) = Status::paused; },
     .describe = [](const FaultTarget& target) { return target.name() + " pauses"; },
     .resulting_status = Status::paused,
     .recovery_text = "resumes"},
    {.kind = FaultKind::abort,
     .event = EventKind::abort,
     .can_inject =
         [](const FaultTarget& target, const Environment& environment, const CanAbort& can_abort) {
           return target.system.is_up(environment, target.actor()) && can_abort(target.actor());
         },
     .inject = [](const FaultTarget& target, Environment&,
                  FaultEffect& effect) { effect.aborted = target.actor(); },
     .describe = [](const FaultTarget& target) { return target.name() + " aborts"; }},
    // A variant of the caller's step (ActionKind::drop_reply), never a separate event.
    {.kind = FaultKind::drop_reply,
     .event = EventKind::drop_reply,
     .can_inject = [](const FaultTarget&, const Environment&, const CanAbort&) { return false; },
     .inject = [](const FaultTarget&, Environment&, FaultEffect&) {},
     .describe = [](const FaultTarget&) { return std::string(); }},
}};

constexpr bool are_fault_handlers_ordered() {
  for (std::size_t i = 0; i < kRuleFaultKindCount; ++i) {
    if (static_cast<std::size_t>(kFaultHandlers[i].kind) != i ||
        kFaultHandlers[i].inject == nullptr)
      return false;
  }
  return true;
}
static_assert(are_fault_handlers_ordered(), "expected one handler per FaultKind, in enum order");

}  // namespace

const FaultHandler& find_fault_handler(FaultKind kind) {
  return kFaultHandlers[static_cast<std::size_t>(kind)];
}

EventId identify_fault_target(const FaultTarget& target, bool recovery) {
  const FaultRule& rule = target.rule;
  const FaultHandler& handler = find_fault_handler(rule.kind);
  EventId id{.kind = recovery ? *handler.recovery_event : handler.event};
  if (handler.targets_links) {
    id.actor = format_partition_side(target, &std::pair<ActorId, ActorId>::first);
    id.peer = format_partition_side(target, &std::pair<ActorId, ActorId>::second);
    if (!rule.symmetric) id.args.emplace_back("one-way");
  } else {
    id.actor = target.name();
  }
  if (rule.kind == FaultKind::crash && rule.crash == CrashKind::power_loss) {
    id.args.emplace_back("power-loss");
  }
  if (handler.recovery_event && !rule.recovers) id.args.emplace_back("permanent");
  return id;
}

bool can_heal_partition(const FaultTarget& target, const Environment& environment) {
  if (target.rule.pairs.empty() || !target.rule.recovers) return false;
  const std::size_t actors = target.system.actor_count();
  return std::ranges::any_of(target.pairs(), [&](const auto& pair) {
    const auto& [x, y] = pair;
    const bool forward =
        environment.link_status[index(x) * actors + index(y)] == LinkStatus::partitioned;
    const bool backward =
        environment.link_status[index(y) * actors + index(x)] == LinkStatus::partitioned;
    return forward || (target.rule.symmetric && backward);
  });
}

void heal_partition(const FaultTarget& target, Environment& environment, FaultEffect& effect) {
  set_link_status(target, environment, LinkStatus::open, effect);
}

std::string format_partition_healed(const FaultTarget& target) {
  return format_partition_event(target, " heal", " heals");
}

}  // namespace slotlab::sim
