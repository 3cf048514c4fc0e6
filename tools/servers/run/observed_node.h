// What is known about the servers of a run on binaries, and how it changes.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "models/properties/snapshot.h"
#include "tools/cluster/cause/history.h"

namespace slotlab::run {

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

// Tells from the log of a replica how it was promoted: in an election, by CLUSTER FAILOVER
// (`manual`), with FORCE or TAKEOVER, or with the votes that were left from an earlier election.

class FailoverTracker {
 public:
  // Call one of these for each log line about a failover.
  void record_request(bool is_forced) { request_ = is_forced ? Trigger::forced : Trigger::manual; }
  void record_request_timeout() { request_.reset(); }
  void record_election_start() { is_candidate_ = true; }
  void record_victory() {
    result_ = is_candidate_ ? request_.value_or(Trigger::election) : Trigger::old_votes;
  }
  void record_takeover() { result_ = Trigger::takeover; }
  void record_restart() {
    request_.reset();
    is_candidate_ = false;
  }

  // Call for each new nodes.conf, with the node's own line in the old and the new file.
  void record_view(const protocol::NodeLine& before, const protocol::NodeLine& after) {
    const bool is_promoted = before.replica && after.master;
    const bool is_demoted = before.master && !after.master_id.empty();
    if (is_promoted) request_.reset();
    // A takeover needs no votes, so it does not end an election.
    if (is_demoted || (is_promoted && result_ != Trigger::takeover)) is_candidate_ = false;
    const bool shows_result = is_promoted || (after.master && before.epoch != after.epoch);
    if (shows_result) result_.reset();
  }

  // Returns the kind of the failover that the log has shown, until a recorded view shows it too.
  std::optional<Trigger> result() const { return result_; }

 private:
  std::optional<Trigger> request_;  // of a CLUSTER FAILOVER that is in progress
  bool is_candidate_ = false;       // It has started an election.
  std::optional<Trigger> result_;
};

}  // namespace slotlab::run
