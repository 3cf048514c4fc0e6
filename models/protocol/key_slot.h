// Maps keys to hash slots. Shared by servers and clients.
#pragma once

#include <string_view>

#include "models/protocol/slots.h"

namespace slotlab::protocol {

// CRC16 in its XMODEM variant (polynomial 0x1021, start value 0, no reflection).
std::uint16_t crc16(std::string_view bytes);

// Returns the part of the key that is hashed: the text between the first '{' and the next '}' if it
// is non-empty, otherwise the whole key.
std::string_view hash_tag(std::string_view key);

// The key's slot, 0..16383. SOURCE: Redis 7.0.15, keyHashSlot in src/cluster.c.
Slot key_slot(std::string_view key);
// Returns the smallest decimal number that hashes to one of `slots`.
std::string find_hash_tag(SlotRange slots);

}  // namespace slotlab::protocol
