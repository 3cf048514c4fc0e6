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
#include "sim/base/ranges.h"
#include "sim/time/instant.h"

namespace slotlab::cause {

using SharedView = std::shared_ptr<const properties::LocalView>;  // a CLUSTER NODES table

// Returns true if the view's own node claims the slot. `view` may be null.
inline bool is_claimed(const SharedView& view, protocol::Slot slot) {
  return view && contains_slot(view->myself().slots, slot);
}

// Whether `args` is CLUSTER with this subcommand, such as "RESET" or "SETSLOT NODE", in any case.
bool is_cluster_call(const protocol::Args& args, std::string_view subcommand);
// Whether a command names `slot`. Two numbers in a row are a range, as in "MIGRATION IMPORT 5 9".
// A number before any other word is a single slot, as in "SETSLOT 7 IMPORTING A".
bool names_slot(const protocol::Args& words, protocol::Slot slot);

// What happens to a node, called "it" below. Change has the peer and the slots.
enum class Kind : std::uint8_t {
  promotion,        // It replaces its master, the peer, and claims the slots.
  detachment,       // It leaves its master, the peer, without a failover, as in CLUSTER RESET.
  follow,           // It becomes a replica of the peer, which ends its import of the slots.
  new_epoch,        // Its config epoch changes while it is a master.
  gain,             // As a master, it takes the slots from the peer.
  release,          // It gives up the slots to the peer.
  import,           // It starts to import the slots from the peer.
  migration,        // It starts to migrate the slots to the peer.
  import_abort,     // It stops importing the slots from the peer, without claiming them.
  migration_abort,  // It stops migrating the slots to the peer, and still claims them.
  deletion,         // It no longer stores some keys.
  restart,
  new_id,              // It has a new ID; the old one claimed the slots.
  request,             // An operator sends it a command.
  claim_by_heartbeat,  // A heartbeat makes it complete an import.
  pause_timeout,       // It resumes writes during the handoff of an atomic migration.
  rejected_payload,    // It cannot load a key of a newer RDB version.
  // Only on binaries:
  candidacy,       // It starts an election.
  vote,            // It votes in an election.
  merge,           // It adds the peer, which is in another cluster. Both have owners for the slots.
  edit,            // A script edits its nodes.conf.
  full_sync,       // It completes a full synchronization with its master.
  partial_sync,    // It completes a partial resynchronization.
  atomic_import,   // It starts the import of an atomic slot migration.
  snapshot_end,    // It has received the snapshot of that import.
  stale_data,      // It starts no election, because it lost its master's link too long ago.
  other_database,  // At the end of the run, it has a lost key in another database than 0.
  logged_error,    // It logs that a manual failover or a replicated command has failed.
  log_line,        // It logs a line of none of these kinds, which a trace shows.
  // Only in the model, where every event is visible:
  crash,            // It goes down while it claims the slots.
  owner_update,     // Its view reassigns the slots from a third node to the peer.
  lost_vote,        // A crash makes it forget its last vote.
  leftover,         // It starts with keys of the slots, which the peer owns.
  stray_copy,       // It stores a key although the MIGRATE times out.
  disputed_write,   // It acknowledges a write, although the peer claims the slot.
  missed_write,     // It serves a key without the last write, which the peer has acknowledged.
  missed_deletion,  // The same, if that write deletes the key.
  missed_key,       // It serves a key, but lacks the value that the peer stores.
  redirection,      // It replies TRYAGAIN, or sends a client to the peer with ASK or MOVED.
  refusal,          // It replies to a command with an error, which ends the procedure.
  blocked_migrate,  // At the end of the run, it is blocked in a MIGRATE to the peer.
  // Never recorded:
  final_view,  // Nothing changes. It lets the node's last view be examined like a change.
};

// Why it happens.
enum class Reason : std::uint8_t {
  other,  // gossip, or unknown
  // The kinds of failover, for a promotion:
  election,
  manual,
  forced,
  takeover,
  old_votes,  // The node is promoted without a new election.
  // For any other change of a view, and for a deletion:
  setslot_import,  // the end of an import that SETSLOT IMPORTING has opened
  atomic_migration,
  collision,  // of config epochs
  fix_tool,   // redis-cli --cluster fix is running.
  command,    // of an operator
  power_loss,
  restart,
  // Only in the model, each for one kind:
  any_claim_wins,  // release: having seen an owner drop the slot, the node ignores the epochs
  replication,     // owner_update: a replicated command
  transaction,     // disputed_write: EXEC
  retry,           // redirection: the client repeats its command, and never uses another node
  write_pause,     // blocked_migrate: the peer pauses writes for an atomic migration
};

// What has happened to a replica since its last sync, so that it may lack its master's data.
enum class Sync : std::uint8_t {
  done,       // Nothing; it is in sync, or is a master.
  new_shard,  // It has joined another shard.
  restarted,
  demoted,  // It was the master of its shard.
};

// "B gives up slot 7 to A" is {.kind = Kind::release, .node = "B", .peer = "A", .slots = {{7, 7}}}.
struct Change {
  using Kind = cause::Kind;
  using Reason = cause::Reason;

  Kind kind = Kind::log_line;
  std::string node = {};
  std::string peer = {};  // empty if there is none, as for the gain of an unassigned slot
  protocol::SlotRanges slots = {};
  Reason reason = Reason::other;
  // The keys that the change deletes, or that the node which serves them from now on lacks.
  std::vector<std::string> lost_keys = {};

  // Details that only some kinds have:
  protocol::Args command = {};            // of a request or refusal
  std::string step = {};                  // of a request: "step 4", if known
  std::string error = {};                 // of a refusal: the whole reply
  std::string error_code = {};            // of a redirection: "ASK", "MOVED" or "TRYAGAIN"
  std::string database = {}, value = {};  // of the key, for Kind::other_database
  protocol::Epoch election_epoch = 0;     // of a vote
  std::string log_line = {};              // of a change that was read from a server's log

  // The circumstances, which History fills in:
  sim::Instant time = {};
  std::string sender = {};  // of the message that causes the change; empty if unknown
  SharedView view_before = {}, view_after = {};  // of `node`; null if they are unknown
  SharedView peer_view = {};
  bool is_peer_down = false;
  unsigned shard = 0;  // of `node`; equal for a master, its replicas and its successors
  Sync sync = Sync::done;

  // The peer, by its role.
  const std::string& old_master() const { return peer; }  // of a promotion or detachment
  const std::string& old_owner() const { return peer; }   // of a gain, promotion or import
  const std::string& new_owner() const { return peer; }   // of a release or owner_update
  bool new_owner_claims(protocol::Slot slot) const { return is_claimed(peer_view, slot); }

  bool is(Kind wanted, const std::string& name) const { return kind == wanted && node == name; }
  bool is(Kind wanted, protocol::Slot slot) const { return kind == wanted && affects(slot); }
  bool replaces(const std::string& name) const { return kind == Kind::promotion && peer == name; }
  bool sets_epoch_of(const std::string& name) const {
    return is(Kind::new_epoch, name) || is(Kind::promotion, name);
  }
  bool is_unprompted() const { return reason == Reason::other; }  // by any command or fault
  bool affects(protocol::Slot slot) const { return contains_slot(slots, slot); }
  bool takes_slot(protocol::Slot s) const { return is(Kind::gain, s) || is(Kind::promotion, s); }
  bool calls(std::string_view subcommand) const { return is_cluster_call(command, subcommand); }
  bool is_setslot(protocol::Slot slot) const;  // `command` is CLUSTER SETSLOT for this slot.
  std::string name_command() const;            // `command` without operands: "SETSLOT NODE"
  // The node's own line in its views, and its config epoch.
  const protocol::NodeLine& self_before() const { return view_before->myself(); }
  const protocol::NodeLine& self_after() const { return view_after->myself(); }
  protocol::Epoch epoch_after() const { return self_after().epoch; }
};

// Tests of a change that may be null, in which case they return false.
inline bool is_promotion(const Change* change) { return change && change->kind == Kind::promotion; }
inline bool has_reason(const Change* change, Reason why) { return change && change->reason == why; }
inline bool ends_import(const Change* change) {
  return has_reason(change, Reason::setslot_import) || has_reason(change, Reason::atomic_migration);
}
inline bool precedes(const Change* a, const Change* b) { return a && b && a < b; }  // in the run
// Whether `change` has happened, and `other` has happened earlier or never (is null).
inline bool is_after(const Change* change, const Change* other) {
  return change && (!other || change > other);  // Both point into the history, which is in order.
}

// For example "B takes slot 7 from A (end of an import)". Empty for a change that a trace of
// binaries omits, because another event shows it.
std::string describe_change(const Change& change);

}  // namespace slotlab::cause
