#include "sim/base/suggestion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/base/input_error.h"

namespace slotlab {

std::string format_name_hint(std::string_view input, const std::vector<std::string>& candidates) {
  std::string hint = did_you_mean(input, candidates);
  if (!hint.empty()) return hint;
  return fmt::format("; available: {}", fmt::join(candidates, ", "));
}

}  // namespace slotlab
