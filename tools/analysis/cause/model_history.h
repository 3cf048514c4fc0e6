// Finds the mechanism behind a counterexample of the model. A position is the number of an event.
#pragma once

#include "tools/analysis/cause/candidate.h"
#include "tools/analysis/cause/run_history.h"

namespace slotlab::cause {

// What the cause must explain. For example: the key k of slot 7 is lost, A stores its last write in
// event 4, and a client misses that write in event 9.
struct RunFocus {
  struct Write {
    std::size_t position, node;
    std::optional<std::string> value;  // nullopt for a deletion
  };
  properties::Violation violation;             // Its slot and key are set only if it concerns them.
  std::optional<std::size_t> wrong_read = {};  // the position at which a client misreads the key
  std::optional<Write> last_write = {};        // of the key, by a client, before the violation
  std::size_t end = 0;  // the position of the last event that can belong to the cause
};

// REQUIRES, for both: the run violates `property`. The second is like explain() of cause.h.
RunFocus find_run_focus(const RunHistory& history, const sim::Property& property);
OptionalMatch explain_model_run(const RunHistory& run, const sim::Property& property);

}  // namespace slotlab::cause
