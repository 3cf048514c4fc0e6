// The text and JSON reports of `slotlab fuzz`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/fuzz/fuzz.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Shell commands that accompany a finding. Either may be empty.
struct FindingCommands {
  std::string reproduce;  // Repeats the search with the finding's seed.
  std::string replay;     // Shows the saved trace.
};

// REQUIRES: `commands` has one element per finding.
std::string format_fuzz_report(const fuzz::FuzzResult& result,
                               const std::vector<FindingCommands>& commands);
// Returns a "slotlab-fuzz/1" object. `file` is the input, if there is one.
// REQUIRES: `commands` has one element per finding.
Json fuzz_result_to_json(const std::optional<std::string>& file, const fuzz::FuzzResult& result,
                         const std::vector<FindingCommands>& commands);

// Returns a suffix for the verdict, such as " (interrupted)", or "" if there is no cause.
std::string format_early_stop(std::optional<sim::StopCause> cause);

}  // namespace slotlab::cli
