// What became of a slot: who claims it, who says whose it is, who has it marked, where its keys
// lie. Slots that share a fate are told of, and mended, together.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/slots.h"
#include "models/scenario/import.h"

namespace slotlab::cli {

// The keys of a slot at one node.
struct HeldKeys {
  std::uint64_t count = 0;
  std::vector<std::string> names = {};  // not all, if they are many or only their number was asked
};
struct KeysOfNode {
  std::map<protocol::Slot, HeldKeys> slots = {};
  bool all = false;  // it was asked for all slots: there are none where `slots` has nothing
  bool tells(protocol::Slot slot) const { return all || slots.contains(slot); }
};
// Of a node that was never asked nothing is known.
using KeysByNode = std::map<std::string, KeysOfNode>;

struct Fate {
  std::set<std::string> claims = {};             // masters that call it their own
  std::map<std::string, std::string> says = {};  // by master: whose it is in its eyes; "": nobody's
  std::map<std::string, std::string> migrating = {}, importing = {};  // marks, by node
  std::set<std::string> holds = {}, may_hold = {};  // keys: for sure, and who was not asked
  bool twice = false;                               // some key lies at two nodes, or may
  auto operator<=>(const Fate&) const = default;

  bool marked() const { return !migrating.empty() || !importing.empty(); }
  bool may_have_keys(const std::string& node) const {
    return holds.contains(node) || may_hold.contains(node);
  }
  bool is_well() const;
  // The source lists an importing node as the owner. SETSLOT NODE allows that only without keys.
  bool released_early() const;
};

struct Slots {
  std::vector<protocol::Slot> slots;          // ascending
  std::map<std::string, std::uint64_t> keys;  // how many, by node
};

// Groups the unhealthy slots by status.
std::map<Fate, Slots> fates_of(const scenario::Imported& cluster, const KeysByNode& keys);

// "half migrated from A to B". REQUIRES: !fate.is_well().
std::string describe(const Fate& fate);

// "38", "100-103, 200": at most `ranges_max` ranges, then the number of remaining slots.
std::string slots_text(const std::vector<protocol::Slot>& slots, std::size_t ranges_max = 6);

}  // namespace slotlab::cli
