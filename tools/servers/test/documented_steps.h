// A user who is to accept a failure needs to know whose fault it is. If the program has sent
// nothing but the documented steps, the failure is one of the protocol.
#pragma once

#include <span>

#include "tools/servers/test/test_run.h"

namespace slotlab::test {

// Returns whether the commands that may change something are the six steps for one slot after the
// other, up to any point. Each must follow the success of the one before, and step 4 must follow a
// query that finds no key on the source. Step 6 is optional. A write to other keys than the
// scenario's, such as a record of the program's progress, is ignored.
// SOURCE: the documentation of CLUSTER SETSLOT, "Redis Cluster live resharding explained".
bool follows_documented_steps(std::span<const ToolCommand> commands,
                              std::span<const std::string> scenario_keys);

}  // namespace slotlab::test
