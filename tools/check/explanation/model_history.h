// Finds the chain of reasons behind a counterexample of the model. A position is the number of an
// event.
#pragma once

#include "tools/check/explanation/run_history.h"
#include "tools/cluster/cause/chain.h"

namespace slotlab::cause {

// What the cause must explain. For example: the key k of slot 7 is lost, and a client
// misses it in event 9.
struct RunFocus {
  properties::Violation violation;             // Its slot and key are set only if it concerns them.
  std::optional<std::size_t> wrong_read = {};  // the position at which a client misreads the key
  std::size_t end = 0;  // the position of the last event that can belong to the cause
};

// REQUIRES, for both: the run violates `property` or, if that is null, has damage in its end.
RunFocus find_run_focus(const RunHistory& history, const sim::Property* property);
Chain explain_model_run(const RunHistory& run, const sim::Property* property);

ReasonLog collect_reasons(const RunHistory& run, std::size_t end);  // up to that position

// For a run that has no list of actions, such as a timed one: the reasons that state what the nodes
// know about `slot` in `initial`, and those of the event with this 1-based number.
ReasonLog list_initial_reasons(const properties::ActorRoles& roles, const sim::SystemView& initial,
                               protocol::SlotClass slot);
ReasonLog list_event_reasons(const sim::System& system, const sim::World::Event& event,
                             std::size_t position);

}  // namespace slotlab::cause
