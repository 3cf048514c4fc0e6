// The user accepts an intended change with `--accept KIND@CHECKSUM`. The checksum has two parts:
// - A hash of all mismatches, so that it no longer matches if the server changes any further.
// - A Bloom filter of a few examples, so that the report can then show an example that is new.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tools/servers/compare/compare.h"

namespace slotlab::compare {

class ChangeChecksum {
 public:
  void add_to_hash(const Occurrence& occurrence);
  void add_example(const Occurrence& occurrence);
  void add_example_once_per_event(const Occurrence& occurrence);
  std::string format() const;  // 8 hexadecimal digits of hash, 16 of filter
  // Returns the examples that are missing from the filter of an earlier result of format().
  std::vector<Occurrence> list_examples_missing_from(std::string_view checksum) const;

 private:
  std::uint32_t hash_ = 0;                 // a sum, so the order of the mismatches does not matter
  std::map<unsigned, Occurrence> filter_;  // for each bit that is set, its earliest example
  std::set<std::pair<std::string, std::size_t>> example_events_;  // (run name, event number)
};

}  // namespace slotlab::compare
