// One handler per fault kind, used by System. A dropped reply is not a separate event and is
// implemented in dispatch_outputs.h.
#pragma once

#include <functional>
#include <string>

#include "sim/system/system.h"

namespace slotlab::sim {

// One target of a fault rule, identified by its index in the rule.
struct Strike {
  const System& system;
  const FaultRule& rule;
  std::size_t target = 0;

  auto pairs() const { return rule.pairs_of(target); }
  ActorId actor() const { return rule.actors[target]; }
  const std::string& name() const { return system.name(actor()); }
};

struct FaultRow {
  FaultKind kind;
  bool (*possible)(const Strike&, const Environment&, const std::function<bool(ActorId)>& can_stop);
  void (*strike)(const Strike&, Environment&, System::FaultEffect&);
  std::string (*sentence)(const Strike&);  // "A crashes"
  bool of_links = false;  // the targets are pairs of actors
  // Links adjacent to a target may lose their in-flight messages.
  bool empties_links = false;
  // Status of the target actor until it recovers; `up` if the fault does not change the status.
  Status leaves = Status::up;
  const char* mends = "";  // follows the actor's name in the recovery label: "restarts"
};

const FaultRow& row_of(FaultKind kind);

// Recovery from a partition, which is identified by its rule and target.
bool links_broken(const Strike& strike, const Environment& environment);
void mend_links(const Strike& strike, Environment& environment, System::FaultEffect& effect);
std::string links_mended(const Strike& strike);

}  // namespace slotlab::sim
