// The events of a run as clauses, in the words of the manual: "step 5 reaches A", "B crashes", "C
// hears from B: ...". The full sentences stand in the run that is printed beside.
#pragma once

#include <string>

#include "sim/system/action.h"
#include "sim/system/fact.h"

namespace slotlab::cli {

// "step 5"; of one operator among several "mover's step 5". REQUIRES: sentence.step is set.
std::string step_text(const sim::Sentence& sentence);
std::string clause(const sim::Sentence& sentence, sim::ActionKind kind);
// The same with the command that a step sends: "step 5 reaches A (CLUSTER SETSLOT 7 NODE B)".
std::string clause_with_command(const sim::Sentence& sentence, sim::ActionKind kind);

}  // namespace slotlab::cli
