// The semantics of the faults, as one table with a row per kind. System applies the rows, and so
// every search and driver does. A dropped reply is not a separate event and is implemented in
// dispatch_outputs.h.
#pragma once

#include <string>
#include <string_view>

#include "sim/system/system.h"

namespace slotlab::sim {

// One target of a fault rule, identified by its index in the rule.
struct FaultTarget {
  const System& system;
  const FaultRule& rule;
  std::size_t target = 0;

  auto pairs() const { return rule.target_pairs(target); }
  auto actors() const { return rule.target_actors(target); }
  ActorId actor() const { return actors().front(); }
  std::string name() const;  // "A" or "A+B1"
};

struct FaultHandler {
  using Apply = void (*)(const FaultTarget&, Environment&, System::FaultEffect&);
  using Describe = std::string (*)(const FaultTarget&);

  FaultKind kind;
  std::string_view name;                // "crash"; both names are part of the trace format
  std::string_view recovery_name = {};  // "restart"; empty if there is no recovery
  bool targets_links = false;           // the targets are pairs of actors
  bool (*can_inject)(const FaultTarget&, const Environment&, const CanAbort& can_abort);
  Apply inject;
  Describe describe;  // "A crashes"

  // A fault that changes the status of its target gives that status here. Any actor with this
  // status can recover, even one that started with it.
  Status resulting_status = Status::up;
  // Any other fault with a recovery defines these, for each target of a rule that `recovers`.
  bool (*can_recover)(const FaultTarget&, const Environment&) = nullptr;
  Apply recover = nullptr;
  Describe describe_recovery = nullptr;

  bool changes_status() const { return resulting_status != Status::up; }
};

// REQUIRES: is_modelled(kind).
const FaultHandler& find_fault_handler(FaultKind kind);

// Returns the identity of a fault, with variant 0. `recovery` needs FaultHandler::recover.
EventId identify_fault_target(const FaultTarget& target, bool recovery);

}  // namespace slotlab::sim
