// Fault rules. A rule specifies a fault's kind, its targets, the maximum number of injections, an
// optional window, and whether the target can recover. Each injection is an ordinary action.
// Recovery (restart, heal, resume) has no budget and is enabled at any later time unless the rule
// forbids it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sim/system/actor.h"
#include "sim/system/event.h"
#include "sim/time/instant.h"

namespace slotlab::sim {

// The kinds before `delay` can be used in a FaultRule, and have a row in fault_kinds.cc.
// CONTRIBUTING.md lists the tables that describe a kind.
enum class FaultKind : std::uint8_t {
  crash,       // the process terminates; messages to and from it are lost
  partition,   // disconnects two actors in one or both directions; in-flight messages are lost
  pause,       // suspends the process; messages to it stay queued
  abort,       // the actor permanently abandons its work but keeps its state
  drop_reply,  // a call is executed, but its reply is dropped
  // These two deliver FaultRule::request to their target, and have no recovery.
  failover,       // a replica is asked to replace its master
  out_of_memory,  // the actor refuses to store more data
  // The remaining kinds apply only to real programs (sim/process).
  delay,  // adds latency between two actors in one or both directions
  reset,  // resets the open connections between two actors; has no recovery
};
inline constexpr std::size_t kRuleFaultKindCount = static_cast<std::size_t>(FaultKind::delay);
inline constexpr std::size_t kFaultKindCount = static_cast<std::size_t>(FaultKind::reset) + 1;

// Returns false for the kinds that can be injected only into real programs.
constexpr bool is_modelled(FaultKind kind) {
  return static_cast<std::size_t>(kind) < kRuleFaultKindCount;
}

constexpr EventKind to_event_kind(FaultKind kind, bool recovery) {
  const int offset = 2 * static_cast<int>(kind) + (recovery ? 1 : 0);
  return static_cast<EventKind>(static_cast<int>(EventKind::crash) + offset);
}
static_assert(to_event_kind(FaultKind::drop_reply, false) == EventKind::drop_reply,
              "add new kinds after drop_reply");

// One fault to inject, or the recovery from it. Actors are identified by name, so the same value
// applies to a simulated system and to real servers.
struct Fault {
  FaultKind kind = FaultKind::crash;
  std::string actor = {};
  std::string peer = {};    // The other end of a network fault; otherwise empty.
  bool recovery = false;    // Restart, heal or resume instead.
  bool one_way = false;     // A partition or delay affects only the direction from actor to peer.
  bool power_loss = false;  // A crash also drops unsynced writes.
  Duration delay = {};      // The latency that a delay adds.
  std::string binary = {};  // A restart switches to the binary with this name, unless it is empty.
  bool is_permanent = false;  // No restart can follow this crash.
  bool operator==(const Fault&) const = default;
};

// Restricts a rule to states in which the Process::phase() of `actor` is in [first, last].
struct Window {
  ActorId actor = kNoActor;
  std::uint32_t first = 0;
  std::uint32_t last = UINT32_MAX;
  std::vector<Window> others = {};  // further ranges of the same actor
  bool contains(std::uint32_t phase) const {
    for (const Window& other : others) {
      if (other.contains(phase)) return true;
    }
    return first <= phase && phase <= last;
  }
};

struct FaultRule {
  FaultKind kind = FaultKind::crash;
  std::string name;                                     // shown in the list of bounds: "crash of B"
  std::vector<ActorId> actors;                          // the targets, unless they are links
  std::vector<std::pair<ActorId, ActorId>> pairs = {};  // the targets, if they are links
  bool single_target = false;                           // one injection affects all pairs
  bool symmetric = true;                                // it affects both directions
  bool recovers = true;                                 // the target may restart, heal or resume
  CrashKind crash = CrashKind::process_kill;
  std::uint8_t max_count = 1;  // total injections over all targets, 0..254
  std::optional<Window> window = {};
  MessagePtr request = {};  // arrives as a call from kNoActor, whose reply is discarded
  // For a crash or pause, these can replace `actors` as the targets. One injection affects each
  // actor of a group to which it applies. They recover separately.
  std::vector<std::vector<ActorId>> groups = {};

  std::size_t target_count() const {
    if (!groups.empty()) return groups.size();
    return pairs.empty() ? actors.size() : single_target ? 1 : pairs.size();
  }
  std::span<const ActorId> target_actors(std::size_t target) const {
    return groups.empty() ? std::span(actors).subspan(target, 1) : std::span(groups[target]);
  }
  std::span<const std::pair<ActorId, ActorId>> target_pairs(std::size_t target) const {
    return single_target ? std::span(pairs) : std::span(pairs).subspan(target, 1);
  }
};

}  // namespace slotlab::sim
