#include "sim/base/suggestion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/base/input_error.h"

namespace slotlab {

std::string suggestion(std::string_view word, const std::vector<std::string>& candidates) {
  std::string near = did_you_mean(word, candidates);
  if (!near.empty()) return near;
  return fmt::format("; available: {}", fmt::join(candidates, ", "));
}

}  // namespace slotlab
