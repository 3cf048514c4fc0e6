// A change of a role, a config epoch, an owner or the stored keys. A run of the model or of
// binaries is recorded as a list of changes (history.h), which is searched for a violation's cause.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "models/properties/snapshot.h"
#include "models/protocol/resp.h"
#include "models/protocol/slot_ranges.h"
#include "sim/time/instant.h"

namespace slotlab::cause {

using SharedView = std::shared_ptr<const properties::LocalView>;

// Returns true if the view's own node claims the slot. `view` may be null.
inline bool is_claimed(const SharedView& view, protocol::Slot slot) {
  return view && contains_slot(view->myself().slots, slot);
}

struct Change {
  // Below, "it" is `node`, the node that changes.
  enum class Kind : std::uint8_t {
    promotion,         // `node` replaces its master `peer`, and claims `slots`
    detachment,        // it leaves its master `peer` without a failover, as in CLUSTER RESET
    follow,            // it becomes a replica of `peer`; `slots` are those that it was importing
    epoch,             // the config epoch of a master changes
    gain,              // it claims `slots`, which it had listed under `peer`
    release,           // it no longer claims `slots`, and lists them under `peer`
    import,            // it starts to import `slots` from `peer`
    migration,         // it starts to migrate `slots` to `peer`
    import_abort,      // it stops importing `slots` without claiming them
    migration_abort,   // it stops migrating `slots` to `peer`, and still claims them
    deletion,          // it no longer stores `keys`
    start,             // it has restarted
    new_id,            // it has a new ID; the old one claimed `slots`
    request,           // an operator sends it `args`; `text` may name the operator's step
    unprompted_claim,  // a heartbeat makes it complete an import
    pause_timeout,     // it resumes writes during the handoff of an atomic migration
    rejected_payload,  // it cannot load a key of a newer RDB version
    // Only on binaries:
    candidacy,       // it starts an election
    vote,            // it votes in `epoch`
    merge,           // it adds `peer`, a node of another cluster; both have owners for `slots`
    edit,            // a script edits its nodes.conf
    full_sync,       // it completes a full synchronization with its master
    partial_sync,    // it completes a partial resynchronization
    atomic_import,   // it starts the import of an atomic slot migration
    snapshot_end,    // it has received the snapshot of that import
    stale_data,      // it starts no election, because it lost its master's link too long ago
    other_database,  // in the end, it has `keys` in the database args[0], with the value args[1]
    logged_error,    // it logs that a manual failover or a replicated command has failed
    log_line,        // it logs a line of none of these kinds, which a trace shows
    // Only in the model, where every event is visible:
    crash,         // it goes down while it claims `slots`
    owner_update,  // its view reassigns `slots` from a third node to `peer`
    lost_vote,     // a crash makes it forget its last vote
    leftover,      // it starts with keys of `slots`, which `peer` owns
    stray_copy,    // it stores a key although the MIGRATE times out
    write,         // it acknowledges a write, although `peer` claims the slot
    missed_write,  // it serves a key without the last write, which `peer` has acknowledged
    missed_key,    // it serves a key, but lacks the value that `peer` stores
    redirection,   // it replies with the error in `args`, which may name `peer`
    refusal,       // it replies to `args` with the error in `text`, which ends the procedure
    block,         // at the end of the run, it is blocked in a MIGRATE to `peer`
    // Never recorded:
    final_view,  // stands for the last view of a running node
  };
  enum class Reason : std::uint8_t {
    other,  // gossip, or unknown
    // Of a promotion:
    election,
    manual,
    forced,
    takeover,
    old_votes,  // it is promoted without a new election
    // Of the other kinds:
    import,     // the end of a migration with SETSLOT
    atomic,     // the end of an atomic migration; for a block, its write pause
    collision,  // of config epochs
    fix,        // --cluster fix is running
    command,    // of an operator; for a merge, CLUSTER MEET or a tool
    power_loss,
    restart,
    // Only in the model:
    unclaimed,    // it has seen the owner drop the slot, and so accepts any claim
    replication,  // a replicated command
    transaction,  // EXEC
    retry,        // the client repeats a redirected command, and never uses another node
  };
  // Unless `done`, why a replica may lack its master's data: since its last sync, it has joined
  // another shard, has restarted, or has been demoted from master within its shard.
  enum class Sync : std::uint8_t { done, new_shard, restarted, demoted };

  Kind kind = Kind::log_line;
  std::string node = {}, peer = {};  // `peer` may be empty
  protocol::SlotRanges slots = {};
  Reason reason = Reason::other;
  // The keys that the change puts at risk, by kind:
  //   promotion                      those that only `peer` stores
  //   release, import_abort, follow  those of `slots` that `node` has stored and `peer` lacks
  //   migration_abort                those that `peer` has stored and `node` lacks
  //   request                        those that the command deletes
  std::vector<std::string> keys = {};
  protocol::Args args = {};
  protocol::Epoch epoch = 0;
  std::string text = {};  // the line of the log that shows the change, if any; only for display
  // At the time of the change:
  sim::Instant time = {};
  std::string sender = {};             // of the message that causes the change; empty if unknown
  SharedView before = {}, after = {};  // the views of `node`; null if they are unknown
  SharedView peer_view = {};
  bool is_peer_down = false;
  unsigned shard = 0;  // of `node`; equal for a master, its replicas and its successors
  Sync sync = Sync::done;

  bool is(Kind wanted, const std::string& name) const { return kind == wanted && node == name; }
  bool replaces(const std::string& name) const { return kind == Kind::promotion && peer == name; }
  bool sets_epoch_of(const std::string& name) const {
    return is(Kind::epoch, name) || is(Kind::promotion, name);
  }
  std::string name_command() const;            // `args` without operands: "SETSLOT NODE"
  bool takes_slot(protocol::Slot slot) const;  // by a gain or a promotion
  bool is_setslot(protocol::Slot slot) const;  // `args` is CLUSTER SETSLOT for this slot.
};

using Kind = Change::Kind;
using Reason = Change::Reason;

// Whether `a` is later than `b`. Both must be in one history. Null precedes every change.
inline bool is_after(const Change* a, const Change* b) {
  return a != nullptr && (b == nullptr || a > b);
}
// Returns the config epoch that the node has after the change.
inline protocol::Epoch get_epoch(const Change& change) { return change.after->myself().epoch; }
// These three return false for null.
inline bool is_promotion(const Change* change) { return change && change->kind == Kind::promotion; }
inline bool has_reason(const Change* change, Reason why) { return change && change->reason == why; }
inline bool ends_import(const Change* change) {
  return has_reason(change, Reason::import) || has_reason(change, Reason::atomic);
}

// For example "B takes slot 7 from A (end of an import)". Empty for a change that a trace of
// binaries omits, because another event shows it.
std::string describe_change(const Change& change);

}  // namespace slotlab::cause
