// Numbers the keys of a run, so that what the recorder knows about a million of them fits in
// arrays.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::cluster {

struct KnownKey {
  std::uint32_t index = 0;  // in KeyTable::names()
  protocol::Slot slot = 0;
  auto operator<=>(const KnownKey&) const = default;
};
using KnownKeys = std::vector<KnownKey>;
using KeysBySlot = boost::container::flat_map<protocol::Slot, KnownKeys>;

class KeyTable {
 public:
  KeyTable() = default;
  explicit KeyTable(const scenario::Scenario& scenario);  // starts with the initial keys

  KnownKey add(const std::string& name);  // unless it is known
  std::optional<KnownKey> find(const std::string& name) const;
  const std::string& name(KnownKey key) const { return names_[key.index]; }
  bool is_initial(KnownKey key) const { return key.index < initial_count_; }

  const std::vector<std::string>& names() const { return names_; }
  const KnownKeys& all() const { return all_; }
  const KeysBySlot& by_slot() const { return by_slot_; }  // sorted by name

 private:
  std::vector<std::string> names_;
  KnownKeys all_;
  KeysBySlot by_slot_;
  std::size_t initial_count_ = 0;
};

}  // namespace slotlab::cluster
