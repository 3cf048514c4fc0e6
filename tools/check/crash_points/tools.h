// Supports crash analysis of the standard cluster tools: expands a tool into explicit steps, and
// provides a small default scenario for each tool.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "tools/check/target/target.h"

namespace slotlab::crash_points {

// Returns a scenario that runs the tool "reshard", "fix" or "rebalance" on two or three masters, or
// nullopt for any other name.
std::optional<scenario::Scenario> make_tool_scenario(const std::string& name,
                                                     const std::string& dialect);

// Returns the target's scenario with only its dialect, and without expectations. If the first
// operator is a tool, it gets the steps that the tool executes in a fault-free run, and migrates
// one key at a time. REQUIRES: `target` is a scenario. ERRORS: throws InputError if there is no
// operator, or the tool has no fixed plan.
scenario::Scenario make_procedure_scenario(const CheckTarget& target);

enum class RepairKind : std::uint8_t {
  fix,              // `--cluster fix`, in the version that matches the dialect.
  fix_replace,      // The same with --cluster-replace.
  fix_unreachable,  // The same with --cluster-fix-with-unreachable-masters.
};
// User-visible names, indexed by RepairKind.
inline constexpr std::array<const char*, 3> kRepairNames = {"fix", "fix-replace",
                                                            "fix-unreachable"};

// Adds an operator that runs fix once the procedure has ended for any reason.
// The procedure then stops at a command that gets no reply, instead of waiting.
// REQUIRES: `scenario` is a result of make_procedure_scenario().
void add_repair(RepairKind kind, scenario::Scenario& scenario);

}  // namespace slotlab::crash_points
