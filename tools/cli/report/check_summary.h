// The result of `slotlab check` on one target, in the form that all commands share.
#pragma once

#include "tools/cli/report/report.h"

namespace slotlab::cli {

inline constexpr const char* kCheckFormat = "slotlab-check/4";

// Returns a report without text. It has a finding for each property that is
// violated or contradicts its expectation.
Report summarize_check(const CheckTarget& target, const CheckResult& result);

}  // namespace slotlab::cli
