// Process exit statuses, common to all commands. See docs/reference/results.md.
#pragma once

#include "tools/check/context.h"

namespace slotlab::cli {

enum class ExitStatus : int {
  success = 0,       // All properties hold, or match the scenario's expectations.
  failure = 1,       // A property is violated, or does not match its expectation.
  bad_input = 2,     // Invalid file, trace or option, or unwritable output.
  inconclusive = 3,  // No verdict, for example because the search hit a limit.
  internal = 70,     // A bug in Slotlab.
};

constexpr ExitStatus to_exit_status(AnalysisStatus status) {
  if (status == AnalysisStatus::passed) return ExitStatus::success;
  return status == AnalysisStatus::failed ? ExitStatus::failure : ExitStatus::inconclusive;
}

}  // namespace slotlab::cli
