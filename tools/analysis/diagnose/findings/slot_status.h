// The status of a slot across the cluster: ownership claims, local views, migrating and importing
// states, and key locations. Slots with equal status are reported and repaired together.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/slots.h"
#include "tools/analysis/diagnose/findings/topology.h"

namespace slotlab::repair {

struct SlotStatus {
  std::set<std::string> claimants = {};  // masters that list themselves as the owner
  // master -> the owner that it lists, or "" if the slot is unassigned in its view
  std::map<std::string, std::string> views = {};
  std::map<std::string, std::string> migrating = {}, importing = {};  // node -> peer, if known
  std::set<std::string> holders = {};  // masters that are known to have keys
  bool may_have_duplicates = false;    // a key exists, or may exist, on two nodes
  auto operator<=>(const SlotStatus&) const = default;

  bool is_open() const { return !migrating.empty() || !importing.empty(); }
  bool has_keys_outside_owner() const { return !std::ranges::includes(claimants, holders); }
  bool is_owner_in_some_view(const std::string& node) const;
  bool is_migrating_to(const std::string& node) const;
  Names list_nodes() const;  // claimants, holders, nodes that have the slot open, and their peers
  bool is_healthy() const;   // not open, one owner that all masters list, and no keys elsewhere
  // True if the slot is healthy, except perhaps for a migration open at both ends.
  bool can_clients_reach_all_keys() const;
  // Whether the source of a migration already lists the target as the owner, while the target is
  // still importing the slot. This happens if SETSLOT NODE is sent to the source first.
  bool released_early() const;
};

struct SlotGroup {
  std::vector<protocol::Slot> slots;          // ascending
  std::map<std::string, std::uint64_t> keys;  // key counts by node
};

// Groups the unhealthy slots by status. A master that has never heard of the owner node is omitted
// from SlotStatus::views, because check_nodes() already reports it under Condition::known_to_all.
std::map<SlotStatus, SlotGroup> group_slots_by_status(const Topology& topology);

// Returns a phrase such as "half migrated from A to B". REQUIRES: !status.is_healthy().
std::string describe(const SlotStatus& status);

}  // namespace slotlab::repair
