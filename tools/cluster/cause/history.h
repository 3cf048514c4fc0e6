// The reasons of one run, on the model or on binaries, and what they say about one slot and key.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <map>
#include <string>
#include <vector>

#include "models/protocol/reason.h"
#include "models/protocol/slot_ranges.h"
#include "sim/time/instant.h"

namespace slotlab::cause {

using protocol::Effect;
using protocol::Trigger;

struct RecordedReason : protocol::Reason {
  std::size_t event = 0;   // never decreases within a history; 0 for the initial state
  sim::Instant time = {};  // in a run in virtual time
  // Only for a binary. Its trigger is unknown unless its log or a command in progress shows it.
  unsigned shard = 0;  // equal for a master, its replicas and its successors

  bool takes_slot(protocol::Slot slot) const {
    return effect == Effect::take_slot && protocol::contains_slot(slots, slot);
  }
};
using ReasonLog = std::vector<RecordedReason>;  // oldest first

// For example "B takes slot 7 on SETSLOT NODE". Empty if a trace has another event that shows it.
std::string describe_change(const RecordedReason& change);

// What one node knows about one slot at the start. The members are names, or empty.
struct InitialSlotView {
  std::string name, master = {}, owner = {}, importing_from = {}, migrating_to = {};
  std::map<std::string, std::string> keys = {};  // with their values, if those are known
};
ReasonLog list_initial_reasons(const InitialSlotView& node, protocol::SlotRange slots);

// Looks up reasons. It skips those that concern only other slots or keys than its own.
class HistoryIndex {
 public:
  using Entry = const RecordedReason*;  // null if nothing is found
  using Effects = std::initializer_list<Effect>;

  // `history` must outlive the index. An empty `key` stands for any key of the slot.
  HistoryIndex(const ReasonLog& history, protocol::Slot slot, std::string key);

  const std::vector<std::string>& nodes() const { return nodes_; }
  std::size_t end() const { return history_.empty() ? 0 : history_.back().event; }
  bool is_relevant(const RecordedReason& reason) const;
  std::vector<Entry> list(Effects effects) const;

  // These include the reasons of the event itself.
  Entry find_last(const std::string& node, Effects effects, std::size_t event) const;
  bool claims(const std::string& node, std::size_t event) const;
  bool is_down(const std::string& node, std::size_t event) const;
  bool is_importing(const std::string& node, std::size_t event) const;
  bool is_migrating(const std::string& node, std::size_t event) const;
  Entry find_owner(const std::string& node, std::size_t event) const;  // why it lists its owner
  Entry find_key(const std::string& node, std::size_t event) const;    // null if it has none

  // Returns another reason of the same node and event, preferably a relevant one.
  Entry find_beside(Entry entry, Effects effects) const;

 private:
  const ReasonLog& history_;
  protocol::Slot slot_;
  std::string key_;
  std::vector<std::string> nodes_;
};

}  // namespace slotlab::cause
