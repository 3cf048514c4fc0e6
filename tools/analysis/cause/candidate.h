// One change of a history, considered as the cause of one violation. The functions in mechanisms/
// query a Candidate, and return a Match if it is that cause. Internal to tools/analysis/cause.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/properties/violation.h"
#include "tools/analysis/cause/history.h"
#include "tools/analysis/cause/mention.h"

namespace slotlab::cause {

// The reply to a write can arrive this much later than the change that loses it.
inline constexpr sim::Duration kMaxReplyLatency = sim::milliseconds(60);

// What a violation has damaged, as far as that is known.
struct Damage {
  protocol::Slot slot = 0;
  std::string key = {};                         // may be empty
  std::optional<AcknowledgedWrite> write = {};  // a lost one, of `key`
};

// Where a mechanism is documented: nowhere, in docs/campaign.md, or by number in docs/findings.md.
inline constexpr int kUnlisted = 0, kCampaign = -1;
constexpr int finding(int number) { return number; }

struct Mechanism {
  constexpr Mechanism(const char* title, int where = kUnlisted) : name(title), entry(where) {}
  const char* name;  // "A node restarts without a key"; the same in every run
  int entry;         // kUnlisted, kCampaign or finding(N)
};

struct Match {
  Mechanism mechanism;
  std::string text;  // "B restarts without the key k."
  Change change;
  std::size_t index;  // see Candidate::index
};
using OptionalMatch = std::optional<Match>;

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

  // Returns `pattern` with each {} replaced by the next string or number. It also replaces {node},
  // {peer}, {replica} ("replica B1", for `node`), {slot} ("slot 7"), {key} ("the key k") and
  // {command} (the last that changed the node's slots). {Slot} and {Command} start with a capital.
  std::string format(std::string_view pattern, const auto&... values) const {
    return expand(pattern, {to_text(values)...});
  }
  Match match(Mechanism mechanism, std::string_view pattern, const auto&... values) const {
    return {mechanism, format(pattern, values...), *this, index};
  }
  std::string mention_id(const std::string& id) const { return mention(history->find_name(id)); }

  bool is_model() const { return history->is_complete(); }  // Runs of binaries show fewer changes.
  bool violates(const char* property) const { return violation->row() == property; }
  bool is_about_key() const { return !damage.key.empty(); }

  // Queries about this change.
  bool has_slot(const Change& change) const { return contains_slot(change.slots, damage.slot); }
  bool has_slot() const { return has_slot(*this); }
  // Whether `keys` has the key. If `damage` names no key, any key of the slot counts.
  bool has_key() const;
  bool has_lost_key() const { return is_about_key() && has_key(); }
  bool is_command() const;                          // An operator's request causes the change.
  bool is_importing(const SharedView& view) const;  // `view` may be null
  bool is_migrating(const SharedView& view) const;
  bool peer_claims() const { return is_claimed(peer_view, damage.slot); }
  // The entries of `after` for the owner of the slot and for `peer`. Null if there is none.
  const protocol::NodeLine* find_listed_owner() const { return after->find_owner(damage.slot); }
  const protocol::NodeLine* find_listed_peer() const;

  // These search backwards from this change, and find_next() forwards. `name` is that of a node.
  const Change* find_last(const Test& test) const;
  const Change* find_last(Kind wanted) const {
    return find_last([&](const Change& each) { return each.kind == wanted; });
  }
  const Change* find_last(const std::string& name, Kind wanted) const;
  const Change* find_last_for_slot(const std::string& name, Kind wanted) const;
  const Change* find_next(const Test& test) const;
  // A request with one of these commands, such as "SETSLOT NODE".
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
  bool keeps_key(const std::string& name) const {
    return history->find_node(name)->keys.contains(damage.key);
  }
  bool deletes_key() const;  // `node` deletes it at the time of this change.
  // Whether the node acknowledged the lost write before it next imported or claimed the slot.
  bool has_acknowledged(const std::string& name) const;

  // Queries about a release, in which `node` gives up the slot to `peer`.
  const Change* find_new_claim() const;  // that of `peer`, if it is more recent than that of `node`
  bool has_write_after_claim() const;    // `node` has acknowledged the lost write after that claim.
  bool has_peer_lost_slot() const;  // `peer` has given it up, or is down and is never replaced.

  // Queries about a promotion, in which `node` replaces its master `peer`.
  bool misses_import() const;  // `peer` was importing the slot, but `node` is not.
  // Whether `node` had listed the slot under `peer`. That master may never have claimed it, because
  // on Valkey a replica applies SETSLOT NODE before its master does.
  bool has_listed_master() const;

 private:
  static std::string to_text(std::string value) { return value; }
  static std::string to_text(std::uint64_t value) { return std::to_string(value); }
  std::string expand(std::string_view pattern, const std::vector<std::string>& values) const;
};

}  // namespace slotlab::cause
