// What a program did to the nodes as a scenario: its commands are an operator's steps, so that
// `check` can search every order of them with everything that the nodes do, and `explain` can say
// why one is wrong.
#pragma once

#include <string>

#include "models/analysis/tool_test/test_runner.h"

namespace slotlab::cli {

// The text of the file. Questions are left out; MIGRATE of a slot's keys becomes a step that moves
// whatever lies there. ERRORS: throws InputError if scenarios have no words for a command.
std::string recorded_scenario(const TrialOptions& options, const Trial& trial);

}  // namespace slotlab::cli
