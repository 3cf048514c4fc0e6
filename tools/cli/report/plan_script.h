// The commands with which an operator repeats a rehearsed operation on the real cluster.
#pragma once

#include <string>
#include <vector>

#include "tools/check/target/target.h"

namespace slotlab::cli {

inline constexpr const char* kPlanHeading = "The rehearsed commands, as a script for sh -e:";

// Returns its lines. There are none unless `target` is a built-in operation on a dump.
std::vector<std::string> make_plan_script(const CheckTarget& target);

}  // namespace slotlab::cli
