#include "sim/system/fault_kinds.h"

#include <algorithm>
#include <array>

namespace slotlab::sim {
namespace {

using CanStop = std::function<bool(ActorId)>;
using FaultEffect = System::FaultEffect;

const char* for_good(const FaultRule& rule) { return rule.mends ? "" : " permanently"; }

Status& status_of(const Strike& strike, Environment& environment) {
  return environment.status[index(strike.actor())];
}

void crash(const Strike& strike, Environment& environment, FaultEffect& effect) {
  effect.crashed = strike.actor();
  effect.crash = strike.rule.crash;
  status_of(strike, environment) = strike.rule.mends ? Status::down : Status::gone;
  const auto& links = strike.system.spec().links;
  for (LinkId id = 0; id < links.size(); ++id) {
    const bool sends = links[id].from == effect.crashed && !links[id].outlasts_sender;
    if (sends || links[id].to == effect.crashed) {
      effect.emptied.push_back(id);
    }
  }
}

void cut_links(const Strike& strike, Environment& environment, Cut to, FaultEffect& effect) {
  const System& system = strike.system;
  const auto one = [&](ActorId x, ActorId y) {
    Cut& now = environment.cut[index(x) * system.actor_count() + index(y)];
    if (now == Cut::severed || now == to) return;
    now = to;
    for (LinkId id = 0; id < system.link_count(); ++id) {
      const LinkSpec& link = system.spec().links[id];
      if (link.from != x || link.to != y || (link.outlasts_cuts && to != Cut::severed)) continue;
      effect.emptied.push_back(id);
    }
  };
  for (const auto& [x, y] : strike.pairs()) {
    one(x, y);
    if (strike.rule.both_ways) one(y, x);
  }
}

// Formats the actors on one side of a partition: "A", "A+A1".
std::string side_text(const Strike& strike, ActorId std::pair<ActorId, ActorId>::*side) {
  std::vector<ActorId> actors;
  std::string text;
  for (const auto& pair : strike.pairs()) {
    if (std::ranges::find(actors, pair.*side) != actors.end()) continue;
    text += (actors.empty() ? "" : "+") + strike.system.name(pair.*side);
    actors.push_back(pair.*side);
  }
  return text;
}

std::string link_text(const Strike& strike, const char* both, const char* one) {
  const std::string a = side_text(strike, &std::pair<ActorId, ActorId>::first);
  const std::string b = side_text(strike, &std::pair<ActorId, ActorId>::second);
  return strike.rule.both_ways ? "the links between " + a + " and " + b + both
                               : "the link from " + a + " to " + b + one;
}

constexpr std::array<FaultRow, kFaultKinds> kRows = {{
    {.kind = FaultKind::crash,
     .possible = [](const Strike& strike, const Environment& environment,
                    const CanStop&) { return strike.system.alive(environment, strike.actor()); },
     .strike = crash,
     .sentence =
         [](const Strike& strike) {
           const bool power = strike.rule.crash == CrashKind::power_loss;
           return strike.name() + (power ? " loses power" : " crashes") + for_good(strike.rule);
         },
     .empties_links = true,
     .leaves = Status::down,
     .mends = "restarts"},
    {.kind = FaultKind::cut,
     .possible =
         [](const Strike& strike, const Environment& environment, const CanStop&) {
           return std::ranges::any_of(strike.pairs(), [&](const auto& pair) {
             const auto& [x, y] = pair;
             return strike.system.open(environment, x, y) ||
                    (strike.rule.both_ways && strike.system.open(environment, y, x));
           });
         },
     .strike =
         [](const Strike& strike, Environment& environment, FaultEffect& effect) {
           cut_links(strike, environment, strike.rule.mends ? Cut::cut : Cut::severed, effect);
         },
     .sentence =
         [](const Strike& strike) {
           return link_text(strike, " are partitioned", " is partitioned") + for_good(strike.rule);
         },
     .of_links = true,
     .empties_links = true},
    {.kind = FaultKind::pause,
     .possible = [](const Strike& strike, const Environment& environment,
                    const CanStop&) { return strike.system.up(environment, strike.actor()); },
     .strike = [](const Strike& strike, Environment& environment,
                  FaultEffect&) { status_of(strike, environment) = Status::paused; },
     .sentence = [](const Strike& strike) { return strike.name() + " pauses"; },
     .leaves = Status::paused,
     .mends = "resumes"},
    {.kind = FaultKind::stop,
     .possible =
         [](const Strike& strike, const Environment& environment, const CanStop& can_stop) {
           return strike.system.up(environment, strike.actor()) && can_stop(strike.actor());
         },
     .strike = [](const Strike& strike, Environment&,
                  FaultEffect& effect) { effect.stopped = strike.actor(); },
     .sentence = [](const Strike& strike) { return strike.name() + " aborts"; }},
    // A variant of the caller's step (ActionKind::drop_reply), never a separate event.
    {.kind = FaultKind::lose_reply,
     .possible = [](const Strike&, const Environment&, const CanStop&) { return false; },
     .strike = [](const Strike&, Environment&, FaultEffect&) {},
     .sentence = [](const Strike&) { return std::string(); }},
}};

constexpr bool fault_rows_in_order() {
  for (std::size_t i = 0; i < kFaultKinds; ++i) {
    if (static_cast<std::size_t>(kRows[i].kind) != i || kRows[i].strike == nullptr) return false;
  }
  return true;
}
static_assert(fault_rows_in_order(), "expected one handler per FaultKind, in enum order");

}  // namespace

const FaultRow& row_of(FaultKind kind) { return kRows[static_cast<std::size_t>(kind)]; }

bool links_broken(const Strike& strike, const Environment& environment) {
  if (strike.rule.pairs.empty() || !strike.rule.mends) return false;
  const std::size_t actors = strike.system.actor_count();
  return std::ranges::any_of(strike.pairs(), [&](const auto& pair) {
    const auto& [x, y] = pair;
    const bool forward = environment.cut[index(x) * actors + index(y)] == Cut::cut;
    const bool backward = environment.cut[index(y) * actors + index(x)] == Cut::cut;
    return forward || (strike.rule.both_ways && backward);
  });
}

void mend_links(const Strike& strike, Environment& environment, FaultEffect& effect) {
  cut_links(strike, environment, Cut::open, effect);
}

std::string links_mended(const Strike& strike) { return link_text(strike, " heal", " heals"); }

}  // namespace slotlab::sim
