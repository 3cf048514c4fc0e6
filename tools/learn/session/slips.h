// Which Redis commands a level accepts, and what is wrong with one that it does not.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/scenario/step.h"
#include "tools/learn/session/level.h"

namespace slotlab::learn {

// Returns the index of the step that the command is, in any case and with any quotes.
std::optional<std::size_t> find_level_step(const Level& level, const scenario::SendAction& sent);

// A goal describes a state, which a command such as DEL could produce directly. So a level with
// goals accepts only queries, its steps and Level::commands. Its scenario limits the faults.
// ERRORS: throws InputError for any other command, with its difference from the nearest of these.
void require_taught(const Level& level, const scenario::SendAction& sent);

// Returns the first words that the console of the level accepts, the likeliest first.
std::vector<std::string> list_accepted_words(const Level& level);

}  // namespace slotlab::learn
