// Hints for errors about an unknown command, flag, dialect or model name.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace slotlab {

// Returns "; did you mean 'x'?" if a candidate is close to `input`, else "; available: a, b, c".
std::string format_name_hint(std::string_view input, const std::vector<std::string>& candidates);

}  // namespace slotlab
