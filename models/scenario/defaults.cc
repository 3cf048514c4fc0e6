#include "models/scenario/defaults.h"

#include <fmt/format.h>

#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

Defaults::Defaults(std::string_view recorded, const std::string& file) {
  for (const std::string_view entry : split_whitespace(recorded)) {
    const std::vector<std::string_view> parts = split(entry, '=');
    if (parts.size() != 2)
      throw InputError(file, {}, "defaults: expected NAME=VALUE, found " + quote_input(entry));
    recorded_[std::string(parts[0])] = make_scalar(std::string(parts[1]));
  }
}

const Tree* Defaults::use(const std::string& name, const std::string& present) {
  const Tree* const recorded = find_or_null(recorded_, name);
  used_[name] = recorded != nullptr ? recorded->text : present;
  return used_[name] == present ? nullptr : recorded;
}

std::string Defaults::format_used() const {
  return join_with_spaces(map_to_vector(
      used_, [](const auto& each) { return fmt::format("{}={}", each.first, each.second); }));
}

}  // namespace slotlab::scenario
