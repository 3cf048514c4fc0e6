// What the well-known tools do, as tables need it: a procedure in steps, and a small cluster for
// whoever asks about a tool and has no file.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::cli {

// "reshard", "fix", "rebalance"
extern const std::vector<std::string> kKnownTools;
// A scenario in which that tool of the dialect's time works on three masters.
std::string scenario_of_tool(const std::string& name, const std::string& dialect);
oper::Flavour flavour_of(const std::string& dialect);
// "7.0", as in `tool: reshard 7.0`.
std::string tool_version(const std::string& dialect);

// Puts in place of the operator's tool the steps that it takes if nothing goes wrong. After a
// failure a tool stops at the first command that is not answered, and so do they.
// ERRORS: throws InputError if the tool has nothing to do, or no end.
void write_steps_out(scenario::Scenario& scenario, const std::string& dialect, std::size_t which);

}  // namespace slotlab::cli
