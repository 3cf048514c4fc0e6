// Formats the assumptions of a verdict, in the same way for every command.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "models/scenario/assumptions.h"

namespace slotlab::cli {

std::string join_assumptions(const std::vector<scenario::Assumption>& assumptions);  // with "; "
// Returns a wrapped, newline-terminated paragraph labelled "Assumes:"; empty for an empty list.
std::string format_assumptions(const std::vector<scenario::Assumption>& assumptions);
// Returns an object that maps the name of each assumption to its text.
nlohmann::ordered_json assumptions_to_json(const std::vector<scenario::Assumption>& assumptions);

}  // namespace slotlab::cli
