// The report of `slotlab fuzz` on the model.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/fuzz/fuzz.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// `file` is the input, if there is one. REQUIRES: `commands` has one element per finding.
Report make_fuzz_report(const std::optional<std::string>& file, const fuzz::FuzzResult& result,
                        const std::vector<FindingCommands>& commands);

}  // namespace slotlab::cli
