// Selects the reasons of an event that a learner sees, on the page and in `slotlab step`.
#pragma once

#include <cstdint>
#include <vector>

#include "models/properties/registry.h"
#include "models/protocol/reason.h"
#include "sim/system/world.h"

namespace slotlab::learn {

// The page has the same numbers in narration.js.
enum class Rank : std::uint8_t {
  none,
  minor,
  routine,
  notable,
  outcome,
  gain,
  loss,
  data_loss,
  promotion
};

// What one node has done in an event. protocol::describe_reasons() makes a sentence of it.
struct Narration {
  Rank rank = Rank::none;
  std::vector<protocol::Reason> reasons = {};  // never empty
};

// Omits anchor slots, and the minor reasons of a node that has others.
// REQUIRES: the event was taken with TraceLevel::notes or more.
std::vector<Narration> narrate_event(const sim::World::Event& event,
                                     const properties::ActorRoles& roles, bool shows_epochs = true);

}  // namespace slotlab::learn
