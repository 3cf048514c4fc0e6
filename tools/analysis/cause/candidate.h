// One change of a history, considered as the cause of one violation. Each row of the table in
// mechanisms.cc is a predicate on a candidate, built from these queries. Internal to the directory.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/properties/violation.h"
#include "tools/analysis/cause/history.h"

namespace slotlab::cause {

// The reply to a write can arrive this much later than the change that loses it.
inline constexpr sim::Duration kMaxReplyLatency = sim::milliseconds(60);

// What a violation has damaged, as far as that is known.
struct Damage {
  protocol::Slot slot = 0;
  std::string key = {};                         // may be empty
  std::optional<AcknowledgedWrite> write = {};  // a lost one, of `key`
};

// Whether `a` is later than `b`. Both must be in one history. Null precedes every change.
inline bool is_after(const Change* a, const Change* b) {
  return a != nullptr && (b == nullptr || a > b);
}
// Returns the config epoch that the node has after the change.
inline protocol::Epoch get_epoch(const Change& change) { return change.after->myself().epoch; }
// Returns the running node with the greatest config epoch that claims the slot, or null.
const History::Node* find_claimant(const History& history, protocol::Slot slot);

// For example, the change "B gives up slot 7 to A" with the damage "the key k of slot 7 is lost".
// In this release, `node` is B and `peer` is A. `before` and `after` are B's views (its CLUSTER
// NODES tables), and `peer_view` is A's. A gain is the reverse change: `node` takes a slot.
// "The slot" and "the key" are those of `damage`. Each find function returns null if there is no
// such change, and else an element of History::changes().
struct Candidate : Change {
  using Test = std::function<bool(const Change&)>;

  const History* history = nullptr;
  const properties::Violation* violation = nullptr;
  Damage damage = {};
  std::size_t index = 0;  // in History::changes(); one past the end for Kind::final_view

  // Queries about this change.
  bool has_slot(const Change& change) const { return contains_slot(change.slots, damage.slot); }
  bool has_slot() const { return has_slot(*this); }
  // Whether `keys` has the key. If `damage` names no key, any key of the slot counts.
  bool has_key() const;
  bool is_command() const;                          // An operator's request causes the change.
  bool is_importing(const SharedView& view) const;  // `view` may be null
  bool is_migrating(const SharedView& view) const;
  bool peer_claims() const { return is_claimed(peer_view, damage.slot); }
  // The entries of `after` for the owner of the slot and for `peer`. Null if there is none.
  const protocol::NodeLine* find_listed_owner() const { return after->find_owner(damage.slot); }
  const protocol::NodeLine* find_listed_peer() const;
  struct Voters {
    int running = 0, total = 0;
    bool has_majority() const { return 2 * running > total; }
  };
  Voters count_voters() const;  // the masters with slots in `after`

  // These search backwards from this change, and find_next() forwards. `name` is that of a node.
  const Change* find_last(const Test& test) const;
  const Change* find_last(Kind wanted) const {
    return find_last([&](const Change& each) { return each.kind == wanted; });
  }
  const Change* find_last(const std::string& name, Kind wanted) const;
  const Change* find_last_for_slot(const std::string& name, Kind wanted) const;
  const Change* find_next(const Test& test) const;
  // A request with one of these commands, as abbreviate_command() returns them.
  const Change* find_request(const std::string& name,
                             const std::vector<std::string_view>& commands) const;
  // The change by which a node has last come to claim the slot.
  const Change* find_claim(const std::string& name) const;
  const Change* find_last_gain() const;                             // of the slot, by any node
  const Change* find_replacement(const std::string& master) const;  // its replica's promotion
  // The last change that gave a node a new config epoch; if `wanted` is set, exactly that epoch.
  const Change* find_new_epoch(const std::string& name,
                               std::optional<protocol::Epoch> wanted = {}) const;
  bool has_claimed(const std::string& name) const;       // before this change
  bool has_ever_claimed(const std::string& name) const;  // in the whole run

  // Queries about the key and its lost write. They consider the whole run.
  bool has_ever_stored(const std::string& name) const;
  bool deletes_key() const;  // `node` deletes it at the time of this change.
  // Whether the node acknowledged the lost write before it next imported or claimed the slot.
  bool has_acknowledged(const std::string& name) const;

  // The following queries apply to a release, in which `node` gives up the slot to `peer`.

  // The claim of `peer`, if it is more recent than that of `node`.
  const Change* find_new_claim() const;
  // The promotion or the gain by which `node` had taken the slot from `peer`, if this undoes it.
  // For example, A1 replaces A, and then yields the slot to A, which has a greater config epoch.
  const Change* find_undone_promotion() const;
  const Change* find_undone_gain() const;
  // The change that gave `peer` a config epoch at least as great as that of the undone promotion or
  // gain. For a gain, returns an epoch collision only if no other change qualifies.
  const Change* find_winning_epoch() const;
  // The promotion of `peer`, if the slot has been migrated to the shard of `node` from another.
  const Change* find_source_promotion() const;
  // If `node` lists `peer` with the config epoch of a node of another cluster, returns that node.
  const History::Node* find_foreign_epoch() const;
  // The nodes that have imported the slot from one source at the same time, or none.
  std::vector<std::string> list_rival_importers() const;

  // For a vote: an earlier one in the same epoch, by another node of the shard.
  const Change* find_other_vote() const;
  // Describes the last three changes of `node`, or of any node if a script's assertion has failed.
  std::vector<std::string> describe_last_changes() const;
};

}  // namespace slotlab::cause
