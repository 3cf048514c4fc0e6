#include "models/protocol/server_text.h"

#include "sim/base/text.h"

namespace slotlab::protocol {

std::optional<InfoField> split_info_line(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  const std::size_t colon = line.find(':');
  if (colon == line.npos) return std::nullopt;
  return InfoField{line.substr(0, colon), line.substr(colon + 1)};
}

std::string find_info_field(std::string_view reply, std::string_view name) {
  for (const std::string_view line : split(reply, '\n')) {
    const auto field = split_info_line(line);
    if (field && field->name == name) return std::string(field->value);
  }
  return {};
}

std::optional<Redirection> parse_redirection(std::string_view error) {
  if (!error.starts_with("MOVED ") && !error.starts_with("ASK ")) return std::nullopt;
  const std::size_t start = error.find(' ') + 1, end = error.rfind(' ');
  const auto slot = end < start ? std::nullopt : parse_slot(error.substr(start, end - start));
  if (!slot) return std::nullopt;
  return Redirection{error.starts_with("ASK"), *slot, std::string(error.substr(end + 1))};
}

std::string format_slot_range(SlotRange range) {
  std::string text = std::to_string(range.first);
  if (range.last != range.first) append_number(text += '-', range.last);
  return text;
}

}  // namespace slotlab::protocol
