// The status of a slot across the cluster: ownership claims, local views, migrating and importing
// states, and key locations. Slots with equal status are reported and repaired together.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/slots.h"
#include "models/scenario/import.h"

namespace slotlab::repair {

// The keys of a slot at one node.
struct SlotKeys {
  std::uint64_t count = 0;
  std::vector<std::string> names = {};  // incomplete if there are many or only the count was read
};
struct NodeKeys {
  std::map<protocol::Slot, SlotKeys> slots = {};
  bool complete = false;  // all slots were queried, so a slot without an entry is empty
  bool is_known(protocol::Slot slot) const { return complete || slots.contains(slot); }
};
// The keys of a node without an entry are unknown.
using KeysByNode = std::map<std::string, NodeKeys>;

struct SlotStatus {
  std::set<std::string> claimants = {};  // masters that list themselves as the owner
  // the owner in each master's view; empty if unassigned
  std::map<std::string, std::string> views = {};
  std::map<std::string, std::string> migrating = {}, importing = {};  // node -> peer
  // nodes known to have keys; involved nodes that were not queried
  std::set<std::string> holders = {}, possible_holders = {};
  bool may_have_duplicates = false;  // a key exists, or may exist, on two nodes
  auto operator<=>(const SlotStatus&) const = default;

  bool is_open() const { return !migrating.empty() || !importing.empty(); }
  bool may_have_keys(const std::string& node) const {
    return holders.contains(node) || possible_holders.contains(node);
  }
  bool is_healthy() const;
  // The source lists an importing node as the owner. SETSLOT NODE allows that only without keys.
  bool released_early() const;
};

struct SlotGroup {
  std::vector<protocol::Slot> slots;          // ascending
  std::map<std::string, std::uint64_t> keys;  // key counts by node
};

// Groups the unhealthy slots by status.
std::map<SlotStatus, SlotGroup> group_slots_by_status(const scenario::ImportResult& cluster,
                                                      const KeysByNode& keys);

// Returns a phrase such as "half migrated from A to B". REQUIRES: !status.is_healthy().
std::string describe(const SlotStatus& status);

// Returns "38" or "100-103, 200": at most `max_ranges` ranges, then the number of remaining slots.
std::string format_slot_list(const std::vector<protocol::Slot>& slots, std::size_t max_ranges = 6);

}  // namespace slotlab::repair
