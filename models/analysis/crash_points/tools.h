// Supports crash analysis of the standard cluster tools: expands a tool into explicit steps, and
// provides a small default scenario for each tool.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::cli {

// "reshard", "fix", "rebalance"
extern const std::vector<std::string> kKnownTools;
// Returns the YAML of a scenario that runs the tool, in the version that matches `dialect`, on two
// or three masters.
// REQUIRES: `name` is one of kKnownTools.
std::string make_tool_scenario(const std::string& name, const std::string& dialect);
oper::ToolVersion select_tool_version(const std::string& dialect);
// Returns the version as written in a scenario: "7.0" in `tool: reshard 7.0`.
std::string format_tool_version(const std::string& dialect);

// Replaces the operator's tool with the steps that it executes in a fault-free run. Like the tool,
// the steps stop at the first command that gets no reply.
// ERRORS: throws InputError if the tool plans no steps or is a controller, which has no fixed plan.
void expand_tool(scenario::Scenario& scenario, const std::string& dialect,
                 std::size_t operator_index);

}  // namespace slotlab::cli
