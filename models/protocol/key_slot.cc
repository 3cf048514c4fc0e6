#include "models/protocol/key_slot.h"

#include <algorithm>
#include <boost/crc.hpp>
#include <vector>

namespace slotlab::protocol {

std::uint16_t crc16(std::string_view bytes) {
  boost::crc_xmodem_t crc;
  crc.process_bytes(bytes.data(), bytes.size());
  return static_cast<std::uint16_t>(crc.checksum());
}

std::string_view hash_tag(std::string_view key) {
  const auto open = std::ranges::find(key, '{'), close = std::find(open, key.end(), '}');
  return close == key.end() || close == open + 1 ? key : std::string_view(open + 1, close);
}

[[gnu::flatten]] Slot key_slot(std::string_view key) {
  return static_cast<Slot>(crc16(hash_tag(key)) & (kSlots - 1));
}

std::string find_hash_tag(SlotRange slots) {
  static const std::vector<std::uint32_t> kSmallestTags = [] {  // by slot
    std::vector<std::uint32_t> tags(kSlots, UINT32_MAX);
    for (std::uint32_t tag = 0, missing = kSlots; missing > 0; ++tag) {
      std::uint32_t& smallest = tags[key_slot(std::to_string(tag))];
      if (smallest == UINT32_MAX) --missing;
      smallest = std::min(smallest, tag);
    }
    return tags;
  }();
  return std::to_string(*std::min_element(kSmallestTags.begin() + slots.first,
                                          kSmallestTags.begin() + slots.last + 1));
}

}  // namespace slotlab::protocol
