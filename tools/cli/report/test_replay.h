// The command line that repeats a run of `slotlab test`.
#pragma once

#include <string>

#include "tools/analysis/test/options.h"

namespace slotlab::cli {

std::string format_replay_command(const test::ToolTestOptions& options, const test::TestRun& run);

}  // namespace slotlab::cli
