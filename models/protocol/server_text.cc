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
  const std::vector<std::string_view> tokens = split(error, ' ');
  if (tokens.size() != 3 || (tokens[0] != "MOVED" && tokens[0] != "ASK")) return std::nullopt;
  const auto slot = parse_slot(tokens[1]);
  if (!slot) return std::nullopt;
  return Redirection{tokens[0] == "ASK", *slot, std::string(tokens[2])};
}

std::string format_slot_range(SlotRange range) {
  std::string text = std::to_string(range.first);
  if (range.last != range.first) append_number(text += '-', range.last);
  return text;
}

}  // namespace slotlab::protocol
