// Explains why an event is not enabled: for example, the receiver is down, an earlier message must
// arrive first, or the fault's window is closed. Uses only sim::System rules, nothing specific to
// Redis.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "cli/commands/step/session.h"

namespace slotlab::cli {

// Returns whether `label` contains every keyword of `query` as a whole word, ignoring case.
bool has_words(const std::string& sentence, const std::string& words);

// Returns a line for each event that matches `query`, stating that it is enabled or why it is not.
// If none is enabled, also searches up to `max_states` states for a path that enables one.
std::vector<std::string> why_not(const Session& session, const std::string& words,
                                 std::size_t look_ahead_states = 3000);

}  // namespace slotlab::cli
