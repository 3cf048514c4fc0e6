// Formats events as short clauses for explanations: "step 5 reaches A", "B crashes", "C receives
// from B: ...".
#pragma once

#include <string>
#include <vector>

#include "sim/system/action.h"
#include "sim/system/fact.h"

namespace slotlab {

// Returns "step 5", or "mover's step 5" for a named operator.
// REQUIRES: label.step is not empty.
std::string format_operator_step(const sim::EventLabel& label);
std::string format_event_clause(const sim::EventLabel& label, sim::ActionKind kind);

// Adds a full stop, and a capital unless the clause may start with the name of a key or a node.
std::string make_sentence(std::string clause);

// Returns a command without operands, unless CONFIG: "SETSLOT NODE" for "CLUSTER SETSLOT 7 NODE B".
std::string abbreviate_command(const std::vector<std::string>& args);

}  // namespace slotlab
