// Supports crash analysis of the standard cluster tools: expands a tool into explicit steps, and
// provides a small default scenario for each tool.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "models/scenario/scenario.h"

namespace slotlab::crash_points {

// Returns a scenario that runs the tool "reshard", "fix" or "rebalance" on two or three masters, or
// nullopt for any other name.
std::optional<scenario::Scenario> make_tool_scenario(const std::string& name,
                                                     const std::string& dialect);

// Returns the modelled tool version that is closest to the one shipped with `dialect`.
oper::ToolVersion select_tool_version(const std::string& dialect);

// Replaces the operator's tool with the steps that it executes in a fault-free run. Like the tool,
// the steps stop at the first command that gets no reply.
// ERRORS: throws InputError if the tool plans no steps or is a controller, which has no fixed plan.
void expand_tool(scenario::Scenario& scenario, const std::string& dialect,
                 std::size_t operator_index);

}  // namespace slotlab::crash_points
