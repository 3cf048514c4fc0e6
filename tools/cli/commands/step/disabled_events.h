// Explains why an event is not enabled: for example, the receiver is down, an earlier message must
// arrive first, or the fault's window is closed. Uses only sim::System rules, nothing specific to
// Redis.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "tools/cli/commands/step/session.h"

namespace slotlab::cli {

// Returns whether `label` contains every keyword of `query` as a whole word, ignoring case.
bool matches_keywords(const std::string& label, const std::string& query);

// Returns a line for each event that matches `query`, stating that it is enabled or why it is not.
// If none is enabled, also searches up to `max_states` states for a path that enables one.
std::vector<std::string> explain_disabled_events(const StepSession& session,
                                                 const std::string& query,
                                                 std::size_t max_states = 3000);

}  // namespace slotlab::cli
