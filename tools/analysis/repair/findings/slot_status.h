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
#include "tools/analysis/repair/findings/topology.h"

namespace slotlab::repair {

struct SlotStatus {
  std::set<std::string> claimants = {};  // masters that list themselves as the owner
  // the owner in each master's view; empty if unassigned
  std::map<std::string, std::string> views = {};
  std::map<std::string, std::string> migrating = {}, importing = {};  // node -> peer, if known
  // nodes known to have keys; involved nodes that were not queried
  std::set<std::string> holders = {}, possible_holders = {};
  bool may_have_duplicates = false;  // a key exists, or may exist, on two nodes
  auto operator<=>(const SlotStatus&) const = default;

  bool is_open() const { return !migrating.empty() || !importing.empty(); }
  bool may_have_keys(const std::string& node) const {
    return holders.contains(node) || possible_holders.contains(node);
  }
  bool is_healthy() const;
  // Whether redirections lead to every key: one agreed owner, and a migration open at both ends.
  bool is_reachable() const;
  // The source lists an importing node as the owner. SETSLOT NODE allows that only without keys.
  bool released_early() const;
};

struct SlotGroup {
  std::vector<protocol::Slot> slots;          // ascending
  std::map<std::string, std::uint64_t> keys;  // key counts by node
};

// Groups the unhealthy slots by status. A master that does not know a slot's owner has no entry in
// SlotStatus::views for it: that is a finding about membership.
std::map<SlotStatus, SlotGroup> group_slots_by_status(const Topology& topology);

// Returns a phrase such as "half migrated from A to B". REQUIRES: !status.is_healthy().
// `owner_unknown`: a slot without claimants may have an owner that the input omits.
std::string describe(const SlotStatus& status, bool owner_unknown = false);

// Returns "38" or "100-103, 200": at most `max_ranges` ranges, then the number of remaining slots.
std::string format_slot_list(const std::vector<protocol::Slot>& slots, std::size_t max_ranges = 6);

}  // namespace slotlab::repair
