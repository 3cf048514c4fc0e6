// Parses and validates the command of an operator step. Unknown commands, invalid slots and unknown
// nodes are rejected at load time because they are usually typos. A single-quoted argument skips
// validation, so a scenario can provoke the server's error reply deliberately.
#pragma once

#include <string>
#include <vector>

#include "models/scenario/reader.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// `nodes` lists the valid node names. `allows_unknown` accepts commands that the model lacks.
// ERRORS: throws InputError at the position of `value`.
oper::PlanCommand parse_command(const Value& value, const std::vector<std::string>& nodes,
                                bool allows_unknown = false);

// A misspelt placeholder in `text` would be sent as it is, and would satisfy any `lacks`.
// ERRORS: throws InputError at the position of `value`.
void check_placeholders(const Value& value, std::string_view text,
                        const std::vector<std::string>& nodes);

// Parses a slot number, 0..16383.
// ERRORS: throws InputError at the position of `value`.
protocol::Slot parse_slot(const Value& value, const std::string& token);

}  // namespace slotlab::scenario
