// The version rules. Only files that name a rule include this header, so that adding a rule
// rebuilds little.
#pragma once

#include <cstddef>
#include <cstdint>

#include "models/protocol/dialect.h"

namespace slotlab::protocol {

// rules.cc defines each rule's name and description, and dialect.cc lists the versions that have
// it. `slotlab list dialects` prints the matrix.
enum class Rule : std::uint8_t {
  importing_slot_pinned,        // bus messages never reassign an importing slot
  bump_on_import,               // SETSLOT NODE that completes an import bumps the config epoch
  epoch_collision_resolved,     // on equal config epochs, the master with the smaller id bumps
  not_claiming_remembered,      // a slot is flagged when its owner stops claiming it
  delslot_clears_not_claiming,  // unassigning a slot clears the not-claiming flag
  addslot_clears_not_claiming,
  update_to_stale_sender,          // a claim with a stale config epoch triggers an UPDATE
  update_masks_not_claiming,       // UPDATE omits slots that have the not-claiming flag
  update_to_replicas,              // stale replicas also receive UPDATE
  broadcast_after_import,          // SETSLOT NODE that closes an import broadcasts a PONG
  setslot_checks_replica_target,   // SETSLOT rejects a replica as its node argument
  last_slot_demotes_source,        // SETSLOT NODE of a master's last slot makes it a replica
  demote_only_if_all_claimed,      // restricts demotion when replica migration is off
  follow_grand_master,             // a sub-replica switches to its master's master
  bus_clears_migrating,            // losing a slot to another shard clears its migrating state
  open_slots_follow_failover,      // open slots are retargeted to the peer's promoted replica
  auto_finalise_import,            // an importing node takes the slot when its source drops it
  setslot_replicated_first,        // SETSLOT runs on the replicas before it runs on the master
  foreign_keys_mark_importing,     // at startup, keys in an unowned slot set it to importing
  dirty_deletion_propagated,       // deleting a lost slot's keys propagates to replicas and AOF
  same_shard_keeps_slots,          // a master demoted within its shard keeps its slots
  replica_header_raises_epoch,     // a replica's header raises its record's config epoch
  vote_persisted,                  // a vote is persisted before it is sent
  votes_survive_reparenting,       // an election continues when the replica changes master
  forget_gossiped,                 // FORGET propagates by gossip
  config_file_atomic,              // nodes.conf is replaced, never overwritten in place
  single_master_marks_fail,        // a single voting master promotes PFAIL to FAIL by itself
  slotless_master_failover,        // a replica of a master without slots may fail it over
  equal_offsets_ranked_by_id,      // elections: replicas with equal offsets are ranked by id
  reports_need_slots,              // only masters with slots report failures
  replicas_broadcast_fail,         // a replica that promotes to FAIL broadcasts it
  first_eval_counts_zero_masters,  // cluster size starts at 0 instead of 1
  replica_epoch_is_masters,        // CLUSTER NODES shows a replica's epoch as its master's
  ask_with_missing_keys_tryagain,  // several keys, some moved: TRYAGAIN instead of ASK
  cluster_down_checked_first,      // the CLUSTERDOWN check precedes slot lookup
  exec_reroutes,                   // EXEC checks the slots of the queued commands again
  shard_ids,                       // nodes announce their shard id on the bus
  same_shard_keeps_open_slots,     // open slots survive demotion within a shard
  demote_within_shard,             // a master that loses all slots within its shard is demoted
  grand_master_at_role_change,     // a replica switches as soon as its master is demoted
  promotion_always_updates,        // the first header of a promoted replica is applied in full
  immediate_manual_failover,       // a manual failover proceeds without waiting for a timer
  gossip_adds_nodes,               // nodes learned by gossip are added without a handshake
  replicate_broadcasts,            // REPLICATE is broadcast, or ignored if the master is unchanged
  replicas_know_open_slots,        // replicas reply ASK and TRYAGAIN on READONLY connections
  replica_reads_by_flag,           // a READONLY replica serves only commands with the readonly flag
  migrate_ttl_per_key,             // MIGRATE restores each key with its own expiry
  subcommands_in_table,            // an unknown subcommand is rejected before other checks
  extended_command_options,        // options added after 3.0: SET GET, EXPIRE NX, MIGRATE AUTH ...
  setslot_takes_timeout,           // SETSLOT ... TIMEOUT ms
  slots_parsed_first,              // ADDSLOTS parses all slots before checking ownership
  slots_listed_in_order,           // CLUSTER SLOTS is sorted by slot and includes node ids
  longer_strings_embedded,         // embstr up to 44 bytes instead of 39
  failover_moves_slots,            // a demoted master's header moves its slots to the new master
  stale_role_ignored,              // a stale header from a demoted master is discarded
  epoch_change_broadcast,          // unilateral epoch bumps and demotions are broadcast
  votes_rate_limited,              // one vote for a master's slots within twice the node timeout
  denied_vote_updates,             // a candidate denied for a stale claim receives an UPDATE
  no_vote_after_restart,           // a restarted master does not vote in cluster state FAIL
  failed_masters_ranked,           // elections for different failed masters are staggered
  short_election_delay,            // election delays scale with the node timeout
  best_replica_skips_delay,        // the best-ranked replica starts its election immediately
  promotion_checks_keys,           // a promoted replica runs the startup key check
  meet_without_inbound_link,       // a node sends MEET to a peer that has no link back to it
  setslot_not_to_self,             // SETSLOT rejects migrating to or importing from myself
  crossslot_first,                 // the CROSSSLOT check precedes the unassigned-slot check
  exec_checks_key_presence,        // in MULTI, only EXEC checks for missing keys of an open slot
  unowned_keys_hidden,             // keys in unowned slots are neither counted nor listed
  granted_slot_accepts_any_claim,  // after handoff, the source accepts a claim with any epoch
  resync_across_failover,          // a partial resync is possible after a failover or a restart
  failover_pause_persists,         // the write pause of a manual failover always lasts 10 s
  demotion_keeps_blocked_clients,  // a change of role does not reply UNBLOCKED
  export_waits_for_trim,           // a source refuses to export slots that it is trimming
  pause_timeout_names_limit,       // the error of an expired handoff includes the time limit
  wait_covers_own_writes,          // WAIT ignores the writes of other connections
  snapshot_matches_replica,        // a full sync uses RDB version 11 for an older replica
  forced_failover_immediate,       // FAILOVER FORCE requests votes without waiting for a timer
  suspicion_counts_reports,        // a voter that sets PFAIL checks the quorum for FAIL at once
  any_report_checks_quorum,        // a report that does not count still checks the quorum for FAIL
  failed_node_ignores_reports,     // reports about a node that is flagged FAIL are not stored
  stale_election_restarts,         // a newer config epoch or a manual failover resets an election
  empty_master_deletes_keys,       // a master that loses its last slot and stays deletes the keys
  replica_shard_is_masters,        // a replica's shard id is accepted only if its master has it
  replica_reloads_masters_epoch,   // a restarted replica takes its master's epoch from nodes.conf
  todo_read_live,                  // 3.0: flags set during clusterBeforeSleep apply immediately
  // The dialect `handover`, a proposal that no server implements. The others need the first.
  slot_records,             // a versioned record names the shard of each slot
  epochs_per_shard,         // only a failover changes a config epoch
  source_hands_over,        // only the source creates the next record
  target_pinned,            // a migration keeps its destination
  setslot_waits_for_shard,  // every member must have a SETSLOT on disk
  restore_waits_for_shard,  // every member must have a migrated key
  destination_promises,     // a record names only a shard that has promised to take the slot
  join_waits_for_shard,     // every member must know a replica before it can be promoted
};
// The rules of released servers come first.
inline constexpr std::size_t kReleasedRuleCount = static_cast<std::size_t>(Rule::slot_records);
// Must refer to the last enumerator.
inline constexpr std::size_t kRuleCount = static_cast<std::size_t>(Rule::join_waits_for_shard) + 1;
static_assert(kRuleCount <= kMaxRules);

}  // namespace slotlab::protocol
