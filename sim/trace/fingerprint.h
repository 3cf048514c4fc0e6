// XXH64 fingerprints of texts and runs. A run's fingerprint covers exactly the number, the virtual
// time (if any) and the identity of each event, in this order. It allows runs to be compared across
// processes and machines.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sim/system/event.h"
#include "sim/time/instant.h"

namespace slotlab::sim {

// XXH64 with seed 0.
std::uint64_t xxhash64(std::string_view text);

// Formats `value` as 16 lower-case hexadecimal digits.
std::string to_hex(std::uint64_t value);
// Returns nullopt unless `text` is exactly 16 lower-case hexadecimal digits.
std::optional<std::uint64_t> parse_hex(std::string_view text);

// Computes the fingerprint of a run incrementally.
class RunFingerprint {
 public:
  void add(const std::optional<Instant>& at, const EventId& id);
  std::uint64_t value() const { return value_; }  // covers all events added so far
  std::uint64_t events() const { return events_; }

 private:
  std::uint64_t events_ = 0;
  std::uint64_t value_ = 0;
  std::string line_;  // scratch buffer, reused to avoid allocation
};

}  // namespace slotlab::sim
