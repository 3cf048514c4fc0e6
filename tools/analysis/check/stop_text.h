// Describes why a search stopped, for text reports. JSON reports use sim::to_text().
#pragma once

#include <string>

#include "sim/parallel/budget.h"

namespace slotlab {

// For example "state limit reached".
inline std::string format_stop_cause(sim::StopCause cause) {
  if (cause == sim::StopCause::interrupt) return "interrupted by Ctrl-C";
  if (cause == sim::StopCause::decided) return "all properties decided";
  if (cause == sim::StopCause::states) return "state limit reached";
  return std::string(sim::to_text(cause)) + " limit reached";
}

}  // namespace slotlab
