// The command line that repeats a run of `slotlab test`.
#pragma once

#include <string>

#include "tools/analysis/tool_test/options.h"

namespace slotlab::cli {

std::string format_replay_command(const tool_test::ToolTestOptions& options,
                                  const tool_test::TestRun& run);

}  // namespace slotlab::cli
