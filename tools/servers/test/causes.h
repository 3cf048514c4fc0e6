// Explains the violations of a test run: the command that introduced each one, the missing command
// that would have resolved it, and the last error reply to the program.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/servers/test/program_context.h"

namespace slotlab::test {

// Returns one message per distinct cause, or none if the run has no violation. `baseline` is the
// fault-free run, which may be `run` itself.
std::vector<std::string> find_causes(const TestRun& run, const TestRun& baseline,
                                     const ProgramContext& context);

// Describes a mutating command among `commands` that failed, unlike in the fault-free run.
std::optional<std::string> find_failed_change(std::span<const ToolCommand> commands,
                                              const TestRun& baseline);
// Describes a mutating CLUSTER command of the fault-free run that was sent to no node.
std::optional<std::string> find_omitted_change(std::span<const ToolCommand> commands,
                                               const TestRun& baseline);
// Describes a command that opened a slot, unlike in the fault-free run, and was never undone.
std::optional<std::string> find_extra_opening(std::span<const ToolCommand> commands,
                                              const TestRun& baseline);

}  // namespace slotlab::test
