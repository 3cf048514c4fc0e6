// Even a correct program fails under some faults, since the protocol does. Each failure therefore
// has a name, by which the user can accept it: "slots-served/crash-B/A:migrate-B" is a violation of
// that property after a crash of B, at the MIGRATE that A gets. The name starts with "program:"
// unless the documented steps share the failure.
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "tools/servers/test/options.h"

namespace slotlab::test {

// Returns the last two parts of a name. `commands` are those of the run without this fault.
// Only commands that move keys or change the cluster count, and a fault at any other is named after
// the next such command, or "end". So a PING adds no names, although faults occur at it too.
// Slots, keys and numbers are left out. REQUIRES: there are triggers, all at one command.
std::string name_fault(std::span<const serve::FaultTrigger> triggers,
                       std::span<const ToolCommand> commands);

// Names each failing violation, and moves those that the options accept to TestRun::accepted.
// A failure with two faults has the name of one, if that alone violates the same property.
// `names` has those of the earlier runs, among them all with fewer faults.
void accept_failures(const ToolTestOptions& options, std::set<std::string>& names, TestRun& run);

}  // namespace slotlab::test
