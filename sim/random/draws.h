// The random numbers of one run, by purpose. A run that is given them repeats itself, whatever its
// seed would now yield.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace slotlab::sim {

class DrawList {
 public:
  DrawList() = default;
  explicit DrawList(std::vector<std::uint64_t> values) : values_(std::move(values)) {}

  // Returns the next recorded value, as far as it is within [low, high]. If none is left, records
  // and returns `fresh`.
  std::uint64_t take(std::uint64_t fresh, std::uint64_t low, std::uint64_t high) {
    if (low == high) return low;
    if (next_ == values_.size()) values_.push_back(fresh);
    return std::clamp(values_[next_++], low, high);
  }
  void append(std::uint64_t value) { values_.push_back(value); }
  void rewind() { next_ = 0; }
  const std::vector<std::uint64_t>& values() const { return values_; }
  bool operator==(const DrawList& other) const { return values_ == other.values_; }

 private:
  std::vector<std::uint64_t> values_;
  std::size_t next_ = 0;
};

using Draws = std::map<std::string, DrawList>;

}  // namespace slotlab::sim
