// How a run has ended, once its faults are over and the cluster is stable. The judge fills this
// type, and all reports use its order and its words. See docs/reference/results.md, "Outcomes".
#pragma once

#include <array>
#include <string>
#include <tuple>
#include <vector>

#include "models/protocol/slot_ranges.h"

namespace slotlab::properties {

enum class OutcomeKind : std::uint8_t {  // from the best to the worst
  done,
  unfinished,  // Everything is served, but work remains, or a property was violated.
  outage,      // The data exists, but a command with one key fails or reads a wrong value.
  data_loss,   // No running master stores a key or its latest write, or a shard is gone.
};
inline constexpr std::array kOutcomesWorstFirst = {OutcomeKind::data_loss, OutcomeKind::outage,
                                                   OutcomeKind::unfinished, OutcomeKind::done};
const char* outcome_name(OutcomeKind kind);  // "data loss"

// The keys of one slot. Each damaged key counts once, and the first four count initial keys.
struct SlotKeys {
  std::uint64_t total = 0, lost = 0;
  std::uint64_t unreadable = 0;  // They exist, but no owner leads a client to them.
  std::uint64_t refused = 0;     // Only CLUSTERDOWN keeps a client from reading them.
  std::uint64_t lost_writes = 0, unreadable_writes = 0;
  protocol::Slot slot = 0;

  bool operator==(const SlotKeys&) const = default;
  bool is_damaged() const { return lost + unreadable + lost_writes + unreadable_writes > 0; }
};

struct Outcome {
  protocol::SlotRanges unowned_slots = {};  // No running master claims them.
  std::string down_master = {};  // set if these are several, and all that this node has owned
  protocol::SlotRanges refused_slots = {};         // Their owners reply CLUSTERDOWN.
  std::vector<std::string> refusing_masters = {};  // those owners
  protocol::SlotRanges unwritable_slots = {};      // For a new key, ASK leads nowhere.
  protocol::SlotRanges full_slots = {};        // The node that stores new keys is out of memory.
  std::vector<std::string> full_masters = {};  // those nodes
  // These have lost their data with a master that stays down, whether or not they have listed keys.
  protocol::SlotRanges lost_slots = {};
  std::vector<std::string> lost_masters = {};
  std::string holder = {};          // a running node that stores an unreadable write, if known
  std::vector<SlotKeys> keys = {};  // ascending; only the slots with damaged or refused keys
  bool is_unfinished = false;
  bool has_open_slot = false;  // on a running node
  // The outcome that its permanent damage alone would give the run; at most kind().
  OutcomeKind permanent = OutcomeKind::done;

  OutcomeKind kind() const;
  std::uint64_t count(std::uint64_t SlotKeys::* member) const;  // in all slots
  std::uint64_t count_unreadable_keys() const;                  // including the refused ones
  protocol::SlotRanges list_down_slots() const;                 // in which there is an outage
  SlotKeys keys_of(protocol::Slot slot) const;
  bool needs_recovery() const { return has_open_slot || !list_down_slots().empty(); }
  bool damages_slots_or_keys() const;  // apart from errors for new keys, and CLUSTERDOWN
  // Appends the keys of a slot, unless all are served. REQUIRES: the slots ascend.
  void add_keys(const SlotKeys& in_slot);

  auto extent() const {
    return std::tie(unowned_slots, refused_slots, unwritable_slots, full_slots, lost_slots, keys);
  }
  auto rank() const {  // The greater is worse.
    return std::tuple(permanent, kind(), protocol::count_slots(lost_slots), count(&SlotKeys::lost),
                      count(&SlotKeys::lost_writes), protocol::count_slots(unowned_slots),
                      count(&SlotKeys::unreadable));
  }
  auto members() {  // for serialization
    return std::tie(unowned_slots, down_master, refused_slots, refusing_masters, unwritable_slots,
                    full_slots, full_masters, lost_slots, lost_masters, holder, keys, is_unfinished,
                    has_open_slot, permanent);
  }
};

// Returns a clause such as "slot 7 has no owner, and its 3 keys are unreadable", or "" if
// everything is served. With `fewer_keys` than the user's cluster, it says "all" or "some".
std::string describe_extent(const Outcome& outcome, bool fewer_keys);

}  // namespace slotlab::properties
