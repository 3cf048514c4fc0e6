// One handler per fault kind, used by System. A dropped reply is not a separate event and is
// implemented in dispatch_outputs.h.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "sim/system/system.h"

namespace slotlab::sim {

// One target of a fault rule, identified by its index in the rule.
struct FaultTarget {
  const System& system;
  const FaultRule& rule;
  std::size_t target = 0;

  auto pairs() const { return rule.target_pairs(target); }
  ActorId actor() const { return rule.actors[target]; }
  const std::string& name() const { return system.name(actor()); }
};

struct FaultHandler {
  FaultKind kind;
  EventKind event;
  std::optional<EventKind> recovery_event = {};
  bool (*can_inject)(const FaultTarget&, const Environment&,
                     const std::function<bool(ActorId)>& can_abort);
  void (*inject)(const FaultTarget&, Environment&, System::FaultEffect&);
  std::string (*describe)(const FaultTarget&);  // "A crashes"
  bool targets_links = false;                   // the targets are pairs of actors
  // Status of the target actor until it recovers; `up` if the fault does not change the status.
  Status resulting_status = Status::up;
  const char* recovery_text = "";  // follows the actor's name in the recovery label: "restarts"
};

const FaultHandler& find_fault_handler(FaultKind kind);

// Returns the identity of a fault, with variant 0. `recovery` is valid only for a partition.
EventId identify_fault_target(const FaultTarget& target, bool recovery);

// Recovery from a partition, which is identified by its rule and target.
bool can_heal_partition(const FaultTarget& target, const Environment& environment);
void heal_partition(const FaultTarget& target, Environment& environment,
                    System::FaultEffect& effect);
std::string format_partition_healed(const FaultTarget& target);

}  // namespace slotlab::sim
