// What a state of the model has lost, whichever property has found that and whatever excuses it.
// This is the headline of a report.
#pragma once

#include <set>
#include <string>
#include <tuple>

#include "models/properties/registry.h"
#include "models/protocol/slot_ranges.h"

namespace slotlab {

struct Extent {
  protocol::SlotRanges unowned_slots = {};  // without anchor slots
  std::string down_master = {};  // set if these are several, and all that this node has owned
  std::set<std::string> lost_keys = {};        // initial keys that no master has, or could inherit
  std::set<std::string> unreadable_keys = {};  // other initial keys that no owner serves
  std::set<std::string> lost_writes = {};      // other keys that lack their last acknowledged write

  bool operator==(const Extent&) const = default;
  bool empty() const { return *this == Extent(); }
  bool includes(const properties::Violation& violation) const;  // its lost slot or key
  auto rank() const {                                           // greater is worse
    return std::tuple(!unowned_slots.empty(), lost_keys.size(), unreadable_keys.size(),
                      lost_writes.size());
  }
};

Extent measure_extent(const properties::ActorRoles& roles, const sim::SystemView& state);

// Returns a clause such as "slot 7 has no owner, and its 3 keys are unreadable". If the model has
// `fewer_keys` than the user's cluster, it says "all" or "some" instead of numbers.
// REQUIRES: `extent` is not empty.
std::string describe_extent(const Extent& extent, const properties::ActorRoles& roles,
                            bool fewer_keys);

}  // namespace slotlab
