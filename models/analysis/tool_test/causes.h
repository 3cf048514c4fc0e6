// Why a run ended badly, in sentences: which command began it, which one would have ended it and
// was not executed, and what the program was told at last.
#pragma once

#include <string>
#include <vector>

#include "models/analysis/tool_test/test_runner.h"

namespace slotlab::cli {

// `plain` is the run without faults. Nothing if all is well.
std::vector<std::string> causes(const Trial& trial, const Trial& plain);

}  // namespace slotlab::cli
