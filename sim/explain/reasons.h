// Explains why an event causes a violation in one state but is safe in others, by comparing the
// actors' local views in those states.
#pragma once

#include <string>
#include <vector>

#include "sim/explain/outcome.h"

namespace slotlab::sim {

struct Reason {
  std::string actor, subject;
  Fact fact;  // The actor's view of the subject. Its text is empty if there is none.
};

// Returns the smallest sets of at most three facts that hold together in state `from` and in no
// state where the same event is safe. The result is empty if the event is never safe, or is safe in
// a state with identical local views.
// REQUIRES: `edge` leaves `from`, and `unsafe_states` flags every state that an unsafe event
// enters.
std::vector<std::vector<Reason>> find_reasons(const Space& space, const EventGraph& graph,
                                              const Outcome& outcome,
                                              const std::vector<std::uint8_t>& unsafe_states,
                                              std::uint32_t from, std::uint32_t edge);

}  // namespace slotlab::sim
