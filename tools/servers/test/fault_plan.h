// Chooses where `slotlab test` injects faults, since there is rarely time to try them everywhere.
//
// A fault point is one fault at one command of a run: "A crashes before command 12". Similar points
// form a group. If a program migrates 100 slots from A to B, "A crashes before SETSLOT NODE on B"
// is one group of about 100 points. Every group gets a run before any group gets a second.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "tools/servers/test/options.h"

namespace slotlab::test {

// The cost of starting a program and checking its result, in commands.
inline constexpr std::uint64_t kRunOverhead = 100;

struct FaultPlan {
  std::vector<PlannedRun> runs;                    // ordered by parent, command and fault
  std::uint64_t point_count = 0, group_count = 0;  // including those that got no run
};

// Plans runs that each repeat one of the finished runs `parents` with one more fault. It adds runs
// until their estimated total of commands reaches `budget`. For example, if the parent has 400
// commands, a run costs 400 + kRunOverhead, so a budget of 5,000 gives 10 runs.
FaultPlan plan_faults(const ToolTestOptions& options, std::span<const TestRun> parents,
                      std::uint64_t budget);

}  // namespace slotlab::test
