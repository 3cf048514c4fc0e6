// One change of a history, considered as the cause of one violation. The functions in mechanisms/
// query a Candidate, and return a Match if it is that cause. Internal to tools/analysis/cause.
#pragma once

#include <functional>
#include <optional>
#include <span>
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
  std::string key = {};                              // may be empty
  std::optional<AcknowledgedWrite> lost_write = {};  // of `key`
};

// Where a mechanism is documented.
struct DocEntry {
  const char* page = "";            // "docs/findings.md"; empty if it is not documented
  std::optional<int> finding = {};  // its number on that page
};
inline constexpr DocEntry kSeeCampaignPage{.page = "docs/campaign.md"};
constexpr DocEntry see_finding(int number) { return {"docs/findings.md", number}; }

struct Mechanism {
  constexpr Mechanism(const char* title, DocEntry where = {}) : name(title), entry(where) {}
  const char* name;  // "A node restarts without a key"; the same in every run
  DocEntry entry;
};

struct Match {
  Mechanism mechanism;
  std::string text;  // "B restarts without the key k."
  Change change = {};
  std::size_t index = 0;  // see Candidate::index
};
using OptionalMatch = std::optional<Match>;

// Returns the running node with the greatest config epoch that claims the slot, or null.
const History::Node* find_final_claimant(const History& history, protocol::Slot slot);

// For example, the change "B gives up slot 7 to A" with the damage "the key k of slot 7 is lost".
// From Change it inherits `node` (B), `peer` (A) and their views, which are CLUSTER NODES tables.
// Below, "the slot" and "the key" are those of `damage`, and `name` is the name of any node.
struct Candidate : Change {
  using Test = std::function<bool(const Change&)>;

  std::size_t index;  // the number of changes in `history` that precede this one
  const History* history;
  const properties::Violation* violation;
  Damage damage;

  // Returns `pattern` with each {} replaced by the next string or number. It also replaces {node},
  // {peer}, {replica} ("replica B1", for `node`), {slot} ("slot 7"), {key} ("the key k") and
  // {command} (the last that changed the slot there). {Slot} and {Command} start with a capital.
  std::string format(std::string_view pattern, const auto&... values) const {
    return expand(pattern, {to_text(values)...});
  }
  Match match(Mechanism mechanism, std::string_view pattern, const auto&... values) const {
    return {mechanism, format(pattern, values...), *this, index};
  }
  std::string mention_id(const std::string& id) const { return mention(history->find_name(id)); }

  // The run and its violation.
  bool is_model_run() const { return history->is_complete(); }
  bool is_binary_run() const { return !is_model_run(); }  // Its history can lack changes.
  bool violates(const char* property) const { return violation->detected_by() == property; }
  bool violation_names_key() const { return !damage.key.empty(); }

  // Whether this change deletes the key, or leaves it to be served by a node that lacks it. If the
  // violation names no key, any key of the slot counts.
  bool loses_key() const;
  bool loses_named_key() const { return violation_names_key() && loses_key(); }
  bool node_deletes_key() const;      // `node` deletes the key at the time of this change.
  bool is_caused_by_command() const;  // An operator's request causes this change.

  // The slot, as the nodes see it right after this change.
  bool is_importing(const SharedView& view) const;  // false if `view` is null
  bool is_migrating(const SharedView& view) const;
  bool peer_claims_slot() const { return is_claimed(peer_view, damage.slot); }
  const protocol::NodeLine* find_owner_in_view() const;  // in the view of `node`; null if none
  const protocol::NodeLine* find_peer_in_view() const;   // likewise

  std::span<const Change> prior_changes() const { return {history->changes().data(), index}; }
  Candidate at_end_of_run() const;  // a copy for which all changes of the run are prior
  // Each returns the nearest such change after or before this one, or null.
  const Change* find_later(const Test& test) const;
  const Change* find_prior(const Test& test) const { return find_last_if(prior_changes(), test); }
  const Change* find_prior(Kind wanted) const {
    return find_prior([&](const Change& each) { return each.kind == wanted; });
  }
  const Change* find_prior(const std::string& name, Kind wanted) const;
  const Change* find_prior_for_slot(const std::string& name, Kind wanted) const;
  const Change* find_acquisition_by(const std::string& name) const;  // The node takes the slot.
  const Change* find_prior_gain_by_any_master() const;  // of the slot; a failover is no gain
  const Change* find_prior_failover_of(const std::string& master) const;
  // The node gets one of these commands, such as "SETSLOT NODE". Skips edits of other slots.
  const Change* find_prior_request(const std::string& name,
                                   const std::vector<std::string_view>& commands) const;
  // The node gets a new config epoch; if `wanted` is set, exactly that epoch.
  const Change* find_prior_bump(const std::string& name,
                                std::optional<protocol::Epoch> wanted = {}) const;

  // What a node does with the slot and the key at other times.
  bool has_owned_slot(const std::string& name) const;  // at any time so far, or at the start
  bool takes_slot_later(const std::string& name) const;
  bool ever_stores_key(const std::string& name) const;
  bool stores_key_at_end(const std::string& name) const;
  bool node_may_keep_key() const;  // until the end; only the model can rule that out
  // Whether the damage is a slot that ends without an owner, and `node` never takes it again.
  bool leaves_slot_unowned() const;
  // Returns the lost write if the node has acknowledged it, or else null. Also null if the node
  // gets the slot again between this change and the write, as the two are then unrelated.
  const AcknowledgedWrite* find_lost_write_on(const std::string& name) const;

 private:
  static std::string to_text(std::string value) { return value; }
  static std::string to_text(std::uint64_t value) { return std::to_string(value); }
  std::string expand(std::string_view pattern, const std::vector<std::string>& values) const;
};
using Matcher = OptionalMatch (*)(const Candidate&);

}  // namespace slotlab::cause
