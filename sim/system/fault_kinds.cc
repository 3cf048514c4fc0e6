#include "sim/system/fault_kinds.h"

#include <array>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::sim {
namespace {

using FaultEffect = System::FaultEffect;
using Links = std::vector<std::pair<ActorId, ActorId>>;

const char* permanent_suffix(const FaultRule& rule) { return rule.recovers ? "" : " permanently"; }

void inject_crash(const FaultTarget& target, Environment& environment, FaultEffect& effect) {
  effect.crash = target.rule.crash;
  for (const ActorId actor : target.actors()) {
    if (!target.system.is_alive(environment, actor)) continue;
    effect.crashed.push_back(actor);
    environment.status[index(actor)] =
        target.rule.recovers ? Status::down : Status::permanently_down;
  }
  const auto& links = target.system.spec().links;
  for (LinkId id = 0; id < links.size(); ++id) {
    const bool lost_with_sender =
        contains(effect.crashed, links[id].from) && !links[id].survives_sender_crash;
    if (lost_with_sender || contains(effect.crashed, links[id].to)) {
      effect.cleared_links.push_back(id);
    }
  }
}

void inject_pause(const FaultTarget& target, Environment& environment, FaultEffect&) {
  for (const ActorId actor : target.actors()) {
    if (target.system.is_up(environment, actor)) environment.status[index(actor)] = Status::paused;
  }
}

// Returns the directed links of a partition.
Links list_partitioned_links(const FaultTarget& target) {
  Links links;
  for (const auto& [x, y] : target.pairs()) {
    links.emplace_back(x, y);
    if (target.rule.symmetric) links.emplace_back(y, x);
  }
  return links;
}

void set_link_status(const FaultTarget& target, LinkStatus status, Environment& environment,
                     FaultEffect& effect) {
  const System& system = target.system;
  for (const auto& [x, y] : list_partitioned_links(target)) {
    LinkStatus& current = environment.link_status[index(x) * system.actor_count() + index(y)];
    if (current == LinkStatus::permanently_partitioned || current == status) continue;
    current = status;
    for (LinkId id = 0; id < system.link_count(); ++id) {
      const LinkSpec& link = system.spec().links[id];
      const bool survives =
          link.survives_partition && status != LinkStatus::permanently_partitioned;
      if (link.from == x && link.to == y && !survives) effect.cleared_links.push_back(id);
    }
  }
}

// Whether some link of a partition has this status. Allocates nothing, for the timed driver.
bool has_link_status(const FaultTarget& target, const Environment& environment, LinkStatus status) {
  const auto has_status = [&](ActorId x, ActorId y) {
    return environment.link_status[index(x) * target.system.actor_count() + index(y)] == status;
  };
  return std::ranges::any_of(target.pairs(), [&](const auto& pair) {
    return has_status(pair.first, pair.second) ||
           (target.rule.symmetric && has_status(pair.second, pair.first));
  });
}

// Formats the actors on one side of a partition: "A", "A+A1". Also used in event identities.
std::string format_partition_side(const FaultTarget& target,
                                  ActorId std::pair<ActorId, ActorId>::* side) {
  std::vector<ActorId> actors;
  std::string text;
  for (const auto& pair : target.pairs()) {
    if (contains(actors, pair.*side)) continue;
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

bool is_target_up(const FaultTarget& target, const Environment& environment, const CanAbort&) {
  return std::ranges::any_of(
      target.actors(), [&](ActorId actor) { return target.system.is_up(environment, actor); });
}

void inject_request(const FaultTarget& target, Environment&, FaultEffect& effect) {
  SIM_ASSERT(target.rule.request != nullptr);
  effect.called = target.actor();
}

constexpr std::array<FaultHandler, kRuleFaultKindCount> kFaultHandlers = {{
    {.kind = FaultKind::crash,
     .name = "crash",
     .recovery_name = "restart",
     .can_inject =
         [](const FaultTarget& target, const Environment& environment, const CanAbort&) {
           return std::ranges::any_of(target.actors(), [&](ActorId actor) {
             return target.system.is_alive(environment, actor);
           });
         },
     .inject = inject_crash,
     .describe =
         [](const FaultTarget& target) {
           const bool power = target.rule.crash == CrashKind::power_loss;
           return target.name() + (power ? " loses power" : " crashes") +
                  permanent_suffix(target.rule);
         },
     .resulting_status = Status::down},
    {.kind = FaultKind::partition,
     .name = "partition",
     .recovery_name = "heal",
     .targets_links = true,
     .can_inject =
         [](const FaultTarget& target, const Environment& environment, const CanAbort&) {
           return has_link_status(target, environment, LinkStatus::open);
         },
     .inject =
         [](const FaultTarget& target, Environment& environment, FaultEffect& effect) {
           const LinkStatus status =
               target.rule.recovers ? LinkStatus::partitioned : LinkStatus::permanently_partitioned;
           set_link_status(target, status, environment, effect);
         },
     .describe =
         [](const FaultTarget& target) {
           return format_partition_event(target, " are partitioned", " is partitioned") +
                  permanent_suffix(target.rule);
         },
     .can_recover =
         [](const FaultTarget& target, const Environment& environment) {
           return has_link_status(target, environment, LinkStatus::partitioned);
         },
     .recover =
         [](const FaultTarget& target, Environment& environment, FaultEffect& effect) {
           set_link_status(target, LinkStatus::open, environment, effect);
         },
     .describe_recovery =
         [](const FaultTarget& target) {
           return format_partition_event(target, " heal", " heals");
         }},
    {.kind = FaultKind::pause,
     .name = "pause",
     .recovery_name = "resume",
     .can_inject = is_target_up,
     .inject = inject_pause,
     .describe = [](const FaultTarget& target) { return target.name() + " pauses"; },
     .resulting_status = Status::paused},
    {.kind = FaultKind::abort,
     .name = "abort",
     .can_inject =
         [](const FaultTarget& target, const Environment& environment, const CanAbort& can_abort) {
           return target.system.is_up(environment, target.actor()) && can_abort(target.actor());
         },
     .inject = [](const FaultTarget& target, Environment&,
                  FaultEffect& effect) { effect.aborted = target.actor(); },
     .describe = [](const FaultTarget& target) { return target.name() + " aborts"; }},
    // A variant of the caller's step (ActionKind::drop_reply), never a separate event.
    {.kind = FaultKind::drop_reply,
     .name = "drop-reply",
     .can_inject = [](const FaultTarget&, const Environment&, const CanAbort&) { return false; },
     .inject = [](const FaultTarget&, Environment&, FaultEffect&) {},
     .describe = [](const FaultTarget&) { return std::string(); }},
    {.kind = FaultKind::failover,
     .name = "failover",
     .can_inject = is_target_up,
     .inject = inject_request,
     .describe =
         [](const FaultTarget& target) { return target.name() + " gets CLUSTER FAILOVER"; }},
    {.kind = FaultKind::out_of_memory,
     .name = "out-of-memory",
     .can_inject = is_target_up,
     .inject = inject_request,
     .describe = [](const FaultTarget& target) { return target.name() + " runs out of memory"; }},
}};

constexpr bool are_fault_handlers_ordered() {
  for (std::size_t i = 0; i < kRuleFaultKindCount; ++i) {
    if (static_cast<std::size_t>(kFaultHandlers[i].kind) != i) return false;
  }
  return true;
}
static_assert(are_fault_handlers_ordered(), "expected one handler per FaultKind, in enum order");

}  // namespace

std::string FaultTarget::name() const {
  std::string text = system.name(actor());
  for (const ActorId other : actors().subspan(1)) text += "+" + system.name(other);
  return text;
}

const FaultHandler& find_fault_handler(FaultKind kind) {
  SIM_ASSERT(is_modelled(kind));
  return kFaultHandlers[static_cast<std::size_t>(kind)];
}

EventId identify_fault_target(const FaultTarget& target, bool recovery) {
  const FaultRule& rule = target.rule;
  const FaultHandler& handler = find_fault_handler(rule.kind);
  EventId id{.kind = to_event_kind(rule.kind, recovery)};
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
  if (!handler.recovery_name.empty() && !rule.recovers) id.args.emplace_back("permanent");
  return id;
}

}  // namespace slotlab::sim
