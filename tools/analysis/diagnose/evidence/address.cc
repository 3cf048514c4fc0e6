#include "tools/analysis/diagnose/evidence/address.h"

#include "sim/base/text.h"

namespace slotlab::repair {

std::optional<Address> parse_address(std::string_view text) {
  const auto colon = text.rfind(':');
  if (colon == text.npos) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  Address address{std::string(host),
                  read_number<std::uint16_t>(text.substr(colon + 1)).value_or(0)};
  if (!address.is_known() || !protocol::is_host(host)) return std::nullopt;
  return address;
}

}  // namespace slotlab::repair
