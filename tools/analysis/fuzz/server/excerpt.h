// Selects the part of a reply or a log that a failed assertion is about. Private to this directory.
#pragma once

#include <string>
#include <string_view>

#include "models/operator/condition.h"

namespace slotlab::fuzz::server {

// Returns the lines of CLUSTER NODES that the condition tests, or the line that is most similar to
// its text, if there is one. Node IDs must have been replaced by names.
std::optional<std::string> find_excerpt(const std::string& text, const oper::Condition& condition);

// Returns true if `line` contains `pattern`, in which '*' stands for any characters.
bool contains_pattern(std::string_view line, std::string_view pattern);
bool contains_any(const std::string& text, const std::vector<std::string>& parts);

}  // namespace slotlab::fuzz::server
