// Selects the runs with faults. A fault point is one fault at one command. Two points are in the
// same group if they have the same fault, and their commands and the two mutating commands before
// them differ only in slots, keys and numbers. For example, if a program migrates 100 slots from A
// to B, "A crashes before SETSLOT NODE on B" is one group of about 100 points.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "tools/analysis/test/options.h"

namespace slotlab::test {

// The cost of starting a program and checking its result, in commands.
inline constexpr std::uint64_t kRunOverhead = 100;

struct PlannedRun {
  RunRequest request;
  std::size_t group = 0;
};

struct FaultPlan {
  std::vector<PlannedRun> runs;  // ordered by parent, command and fault
  std::uint64_t point_count = 0, group_count = 0;
};

// Plans runs that each repeat one of the finished runs `parents` with one more, later fault. Until
// the estimated number of commands reaches `budget`, selects the first point of each group, and
// then points at random. Among the groups, it prefers commands around which the parent violates an
// invariant, and then mutating commands. A point whose group an earlier seed already has is counted
// but not run, unless the program has by then read a list of nodes, whose order depends on the
// seed.
FaultPlan plan_faults(const ToolTestOptions& options, std::span<const TestRun> parents,
                      std::uint64_t budget);

}  // namespace slotlab::test
