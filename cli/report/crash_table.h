// The two reports of `slotlab crash-points`: the cluster state after a crash at each step, and the
// safe orders of the steps.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands/options.h"
#include "cli/exit_status.h"

namespace slotlab::cli {

struct CrashPointsOptions {
  std::string file;
  std::optional<std::string> dialect;
  SearchOptions search;  // The depth and state limits apply to each search separately.
  bool json = false;
  std::string repair = "fix";            // One of kRepairKinds.
  std::optional<std::string> process;    // The process to crash; if unset, each in turn.
  bool orders = false;                   // Check step orders instead of crashes.
  std::vector<std::string> constraints;  // Ordering constraints, such as "1<2<4,3<5".
};

constexpr std::uint64_t kMaxStatesPerSearch = 1'000'000;  // Default for --max-states.

ExitStatus report_crash_points(const CrashPointsOptions& options);
ExitStatus report_step_orders(const CrashPointsOptions& options);

}  // namespace slotlab::cli
