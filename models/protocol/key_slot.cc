#include "models/protocol/key_slot.h"

#include <boost/crc.hpp>

namespace slotlab::protocol {

std::uint16_t crc16(std::string_view bytes) {
  boost::crc_xmodem_t crc;
  crc.process_bytes(bytes.data(), bytes.size());
  return static_cast<std::uint16_t>(crc.checksum());
}

std::string_view hash_tag(std::string_view key) {
  const auto open = key.find('{');
  if (open == std::string_view::npos) return key;
  const auto close = key.find('}', open + 1);
  if (close == std::string_view::npos || close == open + 1) return key;
  return key.substr(open + 1, close - open - 1);
}

Slot key_slot(std::string_view key) {
  return static_cast<Slot>(crc16(hash_tag(key)) & (kSlots - 1));
}

std::string find_hash_tag(SlotRange slots) {
  unsigned tag = 0;
  while (!slots.contains(key_slot(std::to_string(tag)))) ++tag;
  return std::to_string(tag);
}

}  // namespace slotlab::protocol
