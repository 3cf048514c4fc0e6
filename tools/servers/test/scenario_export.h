// Converts a test run into a scenario. The program's commands become operator steps, so that
// `slotlab check` can explore and explain all their interleavings with cluster events.
#pragma once

#include <string>

#include "tools/servers/test/options.h"

namespace slotlab::test {

// Returns the scenario as YAML. Read-only commands are omitted, and the MIGRATE commands of a slot
// become one step that migrates all its keys.
// ERRORS: throws InputError if no step remains or the scenario format cannot express a command.
std::string export_scenario(const ToolTestOptions& options, const TestRun& test_run);

}  // namespace slotlab::test
