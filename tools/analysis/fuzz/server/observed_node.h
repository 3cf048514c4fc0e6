// What is known about the servers of a run on binaries, and how it changes.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "models/properties/snapshot.h"
#include "tools/analysis/cause/history.h"

namespace slotlab::fuzz::server {

using cause::RecordedReason;
using protocol::Effect;
using protocol::Trigger;
using SharedView = std::shared_ptr<const properties::LocalView>;  // a CLUSTER NODES table

// Returns true if the view's own node claims the slot. `view` may be null.
inline bool is_claimed(const SharedView& view, protocol::Slot slot) {
  return view && contains_slot(view->myself().slots, slot);
}

struct ObservedNode {
  std::string name;
  SharedView first_view = {}, view = {};  // the first and the last; null if unknown
  std::set<std::string> first_keys = {}, keys = {};
  unsigned shard = 0;  // equal for a master, its replicas and its successors
  protocol::SlotRanges never_owned = protocol::kEverySlot;  // unassigned in all its views
};

// For example "B takes slot 7 on SETSLOT NODE". Empty if a trace has another event that shows it.
std::string describe_change(const RecordedReason& change);

}  // namespace slotlab::fuzz::server
