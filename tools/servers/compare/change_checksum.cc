#include "tools/servers/compare/change_checksum.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/crc.hpp>
#include <charconv>

namespace slotlab::compare {
namespace {

constexpr unsigned kFilterBits = 64;
constexpr std::size_t kHashDigits = 8;

std::uint32_t compute_crc(const std::string& text) {
  boost::crc_32_type crc;
  crc.process_bytes(text.data(), text.size());
  return crc.checksum();
}

}  // namespace

void ChangeChecksum::add_to_hash(const Occurrence& occurrence) {
  const auto& [run, mismatch] = occurrence;
  // The text of a crash or an error may contain a path or an address, so it is not hashed.
  const std::string values =
      mismatch.ends_run() ? mismatch.symptom() : mismatch.old_value + "\n" + mismatch.new_value;
  hash_ += compute_crc(fmt::format("{} {} {} {} {}", run->name, mismatch.event, mismatch.node,
                                   mismatch.field.name, values));
}

void ChangeChecksum::add_example(const Occurrence& occurrence) {
  const std::string key = occurrence.mismatch.name() + occurrence.mismatch.symptom();
  filter_.try_emplace(compute_crc(key) % kFilterBits, occurrence);
  example_events_.emplace(occurrence.run->name, occurrence.mismatch.event);
}

void ChangeChecksum::add_example_once_per_event(const Occurrence& occurrence) {
  const auto& [run, mismatch] = occurrence;
  if (!example_events_.contains({run->name, mismatch.event})) add_example(occurrence);
}

std::string ChangeChecksum::format() const {
  std::uint64_t filter = 0;
  for (const auto& [bit, occurrence] : filter_) filter |= std::uint64_t{1} << bit;
  return fmt::format("{:08x}{:016x}", hash_, filter);
}

std::vector<Occurrence> ChangeChecksum::list_examples_missing_from(
    std::string_view checksum) const {
  checksum.remove_prefix(std::min(kHashDigits, checksum.size()));
  std::uint64_t filter = UINT64_MAX;  // Nothing is missing from a malformed checksum.
  std::from_chars(checksum.data(), checksum.data() + checksum.size(), filter, 16);
  std::vector<Occurrence> missing;
  for (const auto& [bit, occurrence] : filter_) {
    if ((filter >> bit & 1) == 0) missing.push_back(occurrence);
  }
  // The best example comes first. FieldKind lists causes (a role) before effects (nodes.conf).
  std::ranges::stable_sort(missing, {}, [](const Occurrence& each) {
    return std::tuple(each.run->is_timed(), each.mismatch.event, each.mismatch.field.kind);
  });
  return missing;
}

}  // namespace slotlab::compare
