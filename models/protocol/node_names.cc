#include "models/protocol/node_names.h"

#include "sim/base/text.h"

namespace slotlab::protocol {

std::string replace_ids(std::string text, const std::vector<Identity>& nodes) {
  for (const Identity& node : nodes) replace_all(text, node.id, node.name);
  return text;
}

void replace_address(std::string& text, std::string_view ip, std::uint16_t port, AddressForm form,
                     std::string_view name) {
  if (text.find(ip) == text.npos) return;
  std::string address(ip);
  append_number(address += form == AddressForm::arguments ? ' ' : ':', port);
  if (form == AddressForm::with_bus) append_number(address += '@', port + 10000);
  const auto has_digit = [&](std::size_t at) {
    return at < text.size() && text[at] >= '0' && text[at] <= '9';
  };
  for (std::size_t at = text.find(address); at != text.npos; at = text.find(address, at)) {
    const bool is_whole = (at == 0 || !has_digit(at - 1)) && !has_digit(at + address.size());
    if (is_whole) text.replace(at, address.size(), name);
    at += is_whole ? name.size() : 1;
  }
}

std::map<std::string, std::string> list_node_placeholders(const std::vector<Identity>& nodes) {
  std::map<std::string, std::string> values;
  for (const Identity& node : nodes) {
    values.emplace(node.name + ".id", node.id);
    values.emplace(node.name + ".host", node.ip);
    values.emplace(node.name + ".port", std::to_string(node.port));
  }
  return values;
}

std::string to_text(const Command& command, const Directory& directory) {
  return replace_ids(to_text(command), directory.identities);
}

}  // namespace slotlab::protocol
