// Actions: the transitions of a system, each packed into 64 bits for cheap copying and comparison.
// The label of an action depends on the state in which it is taken; see World::describe() and
// SystemSpace::describe().
#pragma once

#include <cstdint>

#include "sim/system/fault.h"

namespace slotlab::sim {

enum class ActionKind : std::uint8_t {
  deliver,     // Delivers the message at the head of a link.
  step,        // An actor takes an internal step.
  drop_reply,  // Like `step`, but the reply to the step's call is dropped.
  fault,       // Injects a fault at one target.
  recovery,    // Recovers from a fault: restart, resume or heal.
};

struct Action {
  // Layout from the most significant bit: kind (8 bits), a (24), b (32).
  //   deliver           the link, stored in b and also returned by a()
  //   step, drop_reply  a = actor, b = step code
  //   fault             a = FaultKind << 16 | rule, b = index of the target in the rule
  //   recovery          like fault; but for a restart or resume, rule = 0 and b = actor
  std::uint64_t bits = 0;

  static constexpr Action make(ActionKind kind, std::uint32_t a, std::uint32_t b = 0) {
    if (kind == ActionKind::deliver) return Action{a};
    return Action{static_cast<std::uint64_t>(kind) << 56 | std::uint64_t{a} << 32 | b};
  }
  static constexpr Action fault(FaultKind fault_type, std::uint32_t rule, std::uint32_t target) {
    return make(ActionKind::fault, static_cast<std::uint32_t>(fault_type) << 16 | rule, target);
  }
  static constexpr Action recovery(FaultKind fault_type, std::uint32_t rule, std::uint32_t target) {
    return make(ActionKind::recovery, static_cast<std::uint32_t>(fault_type) << 16 | rule, target);
  }
  constexpr ActionKind kind() const { return static_cast<ActionKind>(bits >> 56); }
  constexpr std::uint32_t a() const {
    return kind() == ActionKind::deliver ? b() : static_cast<std::uint32_t>(bits >> 32 & 0xffffff);
  }
  constexpr std::uint32_t b() const { return static_cast<std::uint32_t>(bits); }
  // REQUIRES (both accessors): kind() is step or drop_reply.
  constexpr ActorId actor() const { return static_cast<ActorId>(a()); }
  constexpr StepCode step_code() const { return b(); }
  // REQUIRES (both accessors): kind() is fault or recovery.
  constexpr FaultKind fault_kind() const { return static_cast<FaultKind>(a() >> 16); }
  constexpr std::uint32_t rule() const { return a() & 0xffff; }
  auto operator<=>(const Action&) const = default;
};

constexpr Action make_step_action(ActorId actor, StepCode code,
                                  ActionKind kind = ActionKind::step) {
  return Action::make(kind, static_cast<std::uint32_t>(actor), code);
}

// Returns true if actions of this kind inject a fault, including a dropped reply.
constexpr bool is_fault(ActionKind kind) {
  return kind == ActionKind::fault || kind == ActionKind::drop_reply;
}

}  // namespace slotlab::sim
