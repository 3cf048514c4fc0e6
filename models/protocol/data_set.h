// The keys of a node or of its snapshot, by slot class.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <string>

#include "models/protocol/slots.h"
#include "sim/base/encoder.h"
#include "sim/base/flat_map.h"
#include "sim/base/text.h"

namespace slotlab::protocol {

using Keys = std::map<std::string, std::string, ShortTextLess>;  // by name, each with its value

// An empty slot takes no memory, and copies share the keys of a slot until one changes them.
// A change to a slot invalidates the references to its keys.
class DataSet {
 public:
  DataSet() = default;
  explicit DataSet(std::size_t classes) : classes_(classes) {}

  std::size_t size() const { return classes_; }
  const Keys& operator[](std::size_t slot) const;  // REQUIRES: slot < size(), here and below.
  // Returns a view of the Keys of each slot that has any, in ascending order.
  auto by_slot() const {
    return slots_ | std::views::transform([](auto& each) -> const Keys& { return *each.second; });
  }

  void set(SlotClass slot, const std::string& key, std::string value);
  std::optional<std::string> remove(SlotClass slot, const std::string& key);  // returns its value
  void assign(SlotClass slot, Keys keys);
  void clear() { slots_.clear(); }

  void encode(sim::Encoder& out) const;  // like a vector with the Keys of each slot
  bool operator==(const DataSet& other) const;

 private:
  Keys& edit(SlotClass slot);

  std::size_t classes_ = 0;
  sim::FlatMap<SlotClass, std::shared_ptr<Keys>> slots_;
};

}  // namespace slotlab::protocol
