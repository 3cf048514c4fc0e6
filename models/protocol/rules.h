// The version rules. Only the node and the code that drives servers include this header, so that a
// new rule rebuilds nothing else. Other code uses the functions of dialect.h.
#pragma once

#include <cstddef>
#include <cstdint>

#include "models/protocol/dialect.h"

namespace slotlab::protocol {

// Each row has an enumerator, a name, kOwner if the rule affects slot ownership, a summary in one
// sentence, and optionally a remark. dialect.cc lists the versions that have the rule.
// `slotlab list dialects` prints the matrix.
// clang-format off
#define SLOTLAB_RULES(X) \
  X(importing_slot_pinned, "importing-slot-pinned", kOwner, \
    "Bus messages never reassign an importing slot; only SETSLOT does.") \
  X(bump_on_import, "bump-on-import", kOwner, \
    "SETSLOT NODE that completes an import bumps the node's config epoch immediately.") \
  X(epoch_collision_resolved, "epoch-collision-resolved", kOwner, \
    "If two masters have the same config epoch, the one with the smaller id bumps its epoch.") \
  X(not_claiming_remembered, "not-claiming-remembered", kOwner, \
    "When a slot's owner stops claiming it, a node flags the slot and accepts any claim.") \
  X(delslot_clears_not_claiming, "delslot-clears-not-claiming", kOwner, \
    "Unassigning a slot clears its not-claiming flag.") \
  X(addslot_clears_not_claiming, "addslot-clears-not-claiming", kOwner, \
    "Assigning a slot clears its not-claiming flag.") \
  X(update_to_stale_sender, "update-to-stale-sender", kOwner, \
    "A node that claims a slot with a lower config epoch than its owner receives an UPDATE.") \
  X(update_masks_not_claiming, "update-masks-not-claiming", kOwner, \
    "An UPDATE omits slots that their owner has stopped claiming.") \
  X(update_to_replicas, "update-to-replicas", kOwner, \
    "Replicas that advertise a stale configuration of their master also receive an UPDATE.") \
  X(broadcast_after_import, "broadcast-after-import", kOwner, \
    "SETSLOT NODE that closes an import broadcasts a PONG with the new slots and epoch.") \
  X(setslot_checks_replica_target, "setslot-checks-replica-target", kOwner, \
    "SETSLOT rejects a replica as source, target or owner.") \
  X(last_slot_demotes_source, "last-slot-demotes-source", kOwner, \
    "A master that loses its last slot through SETSLOT NODE becomes a replica of the new owner.") \
  X(demote_only_if_all_claimed, "demote-only-if-all-claimed", kOther, \
    "With replica migration off, a master that loses all its slots replicates the new owner only " \
    "if that node claims no other slots.") \
  X(follow_grand_master, "sub-replica-reparents-on-update", kOther, \
    "A sub-replica switches to its master's master at the end of every slot update.") \
  X(bus_clears_migrating, "bus-clears-migrating", kOwner, \
    "A slot's migrating state is cleared when a node in another shard takes the slot.") \
  X(open_slots_follow_failover, "open-slots-follow-failover", kOwner, \
    "After a migration peer fails over, open slots refer to its promoted replica.") \
  X(auto_finalise_import, "auto-finalise-import", kOwner, \
    "An importing master takes the slot automatically when the source stops claiming it.") \
  X(setslot_replicated_first, "setslot-replicated-first", kOwner, \
    "SETSLOT runs on the replicas before it runs on their master.") \
  X(foreign_keys_mark_importing, "foreign-keys-mark-importing", kOwner, \
    "At startup, keys in another node's slot set that slot to importing.", \
    "Without this rule, they are deleted.") \
  X(dirty_deletion_propagated, "dirty-deletion-propagated", kOther, \
    "Deleting the keys of a lost slot is propagated to the replicas and the AOF.") \
  X(same_shard_keeps_slots, "same-shard-keeps-slots", kOwner, \
    "A master that announces itself as replica within its shard keeps its slots until its " \
    "successor claims them.") \
  X(replica_header_raises_epoch, "replica-header-raises-epoch", kOther, \
    "A replica's header raises the config epoch in the replica's own record.") \
  X(vote_persisted, "vote-persisted", kOwner, \
    "A vote is written to disk before it is sent.") \
  X(votes_survive_reparenting, "votes-survive-reparenting", kOwner, \
    "A replica continues its election after it changes master.") \
  X(forget_gossiped, "forget-gossiped", kOwner, \
    "CLUSTER FORGET propagates to all nodes by gossip.") \
  X(config_file_atomic, "config-file-atomic", kOther, \
    "nodes.conf is replaced by a new file, never overwritten in place.") \
  X(single_master_marks_fail, "single-master-marks-fail", kOwner, \
    "If only one master has slots, it promotes PFAIL to FAIL without other failure reports.") \
  X(slotless_master_failover, "slotless-master-failover", kOwner, \
    "A replica of a master without slots may fail it over.") \
  X(equal_offsets_ranked_by_id, "equal-offsets-ranked-by-id", kOther, \
    "In elections, replicas with equal offsets are ranked by their ids.") \
  X(reports_need_slots, "reports-need-slots", kOther, \
    "Only failure reports from masters with slots count.") \
  X(replicas_broadcast_fail, "replicas-broadcast-fail", kOther, \
    "A replica that promotes PFAIL to FAIL broadcasts it, as a master does.") \
  X(first_eval_counts_zero_masters, "first-eval-counts-zero-masters", kOther, \
    "The cluster size is 0 instead of 1 until the cluster state is first evaluated.") \
  X(replica_epoch_is_masters, "replica-epoch-is-masters", kOther, \
    "CLUSTER NODES and nodes.conf show a replica's epoch as its master's.") \
  X(ask_with_missing_keys_tryagain, "ask-with-missing-keys-tryagain", kOther, \
    "A migrating node that has only some of a command's keys replies TRYAGAIN, not ASK.") \
  X(cluster_down_checked_first, "cluster-down-checked-first", kOther, \
    "A node in cluster state FAIL replies CLUSTERDOWN before it checks the slot.") \
  X(exec_reroutes, "exec-reroutes", kOther, \
    "EXEC checks the slots of the queued commands again.") \
  X(shard_ids, "shard-ids", kOther, \
    "Each node has a shard id and announces it on the cluster bus.") \
  X(same_shard_keeps_open_slots, "same-shard-keeps-open-slots", kOther, \
    "A master that becomes a replica within its shard keeps its open slots and its data.") \
  X(demote_within_shard, "demote-within-shard", kOther, \
    "With replica migration off, a master that loses all its slots replicates the new owner only " \
    "if both are in the same shard.") \
  X(grand_master_at_role_change, "replica-reparents-on-demotion", kOther, \
    "A replica whose master is demoted switches to the new master immediately.") \
  X(promotion_always_updates, "promotion-always-updates", kOther, \
    "The first header of a promoted replica runs the slot update even if it claims nothing new.") \
  X(immediate_manual_failover, "immediate-manual-failover", kOther, \
    "A manual failover proceeds as soon as it can, without waiting for the next timer.") \
  X(gossip_adds_nodes, "gossip-adds-nodes", kOther, \
    "A node learned by gossip is added directly.", "Without this rule, a handshake starts.") \
  X(replicate_broadcasts, "replicate-broadcasts", kOther, \
    "REPLICATE is broadcast immediately, or has no effect if the master is unchanged.") \
  X(replicas_know_open_slots, "replicas-know-open-slots", kOther, \
    "On READONLY connections, a replica replies ASK and TRYAGAIN based on its open slots.") \
  X(replica_reads_by_flag, "replica-reads-by-flag", kOther, \
    "A replica serves only commands with the readonly flag.", \
    "Without this rule, it serves all commands without the write flag.") \
  X(migrate_ttl_per_key, "migrate-ttl-per-key", kOther, \
    "MIGRATE restores each key with its own TTL.", \
    "Without this rule, a key with no TTL inherits that of the previous key.") \
  X(subcommands_in_table, "subcommands-in-table", kOther, \
    "The command table includes subcommands, so an unknown one is rejected before any other " \
    "check.") \
  X(extended_command_options, "extended-command-options", kOther, \
    "SET, EXPIRE, RESTORE, MIGRATE and AUTH accept the options added after Redis 3.0.") \
  X(setslot_takes_timeout, "setslot-takes-timeout", kOther, \
    "SETSLOT accepts a TIMEOUT option that limits the wait for replicas.") \
  X(slots_parsed_first, "slots-parsed-first", kOther, \
    "ADDSLOTS and DELSLOTS parse all slot arguments before checking ownership.") \
  X(slots_listed_in_order, "slots-listed-in-order", kOther, \
    "CLUSTER SLOTS is sorted by slot and includes node ids.", \
    "Without this rule, it is grouped by master and omits ids.") \
  X(longer_strings_embedded, "longer-strings-embedded", kOther, \
    "Strings of 40 to 44 bytes are encoded as embstr, not as raw.") \
  X(failover_moves_slots, "failover-moves-slots", kOwner, \
    "When a demoted master announces its new master, the receiver reassigns the slots to that " \
    "node immediately.") \
  X(stale_role_ignored, "stale-role-ignored", kOther, \
    "A header from a demoted master is discarded if it is older than the receiver's view of that " \
    "node or of its new master.") \
  X(epoch_change_broadcast, "epoch-change-broadcast", kOther, \
    "Config epoch bumps without an election, and demotions, are broadcast immediately.") \
  X(votes_rate_limited, "votes-rate-limited", kOther, \
    "A master votes only once for the slots of one master within twice the node timeout.") \
  X(denied_vote_updates, "denied-vote-updates", kOwner, \
    "A candidate that is denied a vote because a slot has a newer owner receives an UPDATE.") \
  X(no_vote_after_restart, "no-vote-after-restart", kOther, \
    "A master that has just started does not vote while its cluster state is FAIL.") \
  X(failed_masters_ranked, "failed-masters-ranked", kOther, \
    "When several masters have failed, their replicas' elections are staggered.") \
  X(short_election_delay, "short-election-delay", kOther, \
    "Election delays scale with the node timeout: 1/30 of it, at most 500 ms.") \
  X(best_replica_skips_delay, "best-replica-skips-delay", kOther, \
    "The best-ranked replica requests votes without delay, including from masters that have not " \
    "detected the failure.") \
  X(promotion_checks_keys, "promotion-checks-keys", kOther, \
    "A promoted replica deletes keys in other nodes' slots, as a master does at startup.") \
  X(meet_without_inbound_link, "meet-without-inbound-link", kOther, \
    "A node sends MEET to a peer that has no link back to it, so a reset or forgotten node " \
    "rejoins the cluster.") \
  X(setslot_not_to_self, "setslot-not-to-self", kOther, \
    "SETSLOT rejects migrating a slot to, or importing it from, the node itself.") \
  X(crossslot_first, "crossslot-first", kOther, \
    "A command with keys in different slots gets CROSSSLOT even if the first slot is unassigned.") \
  X(exec_checks_key_presence, "exec-checks-key-presence", kOther, \
    "In a transaction, only EXEC checks whether the keys of an open slot are present.") \
  X(unowned_keys_hidden, "unowned-keys-hidden", kOther, \
    "COUNTKEYSINSLOT and GETKEYSINSLOT ignore slots that the node neither owns nor imports.") \
  X(granted_slot_accepts_any_claim, "granted-slot-accepts-any-claim", kOther, \
    "After handing off a slot, the source of an atomic slot migration accepts a claim on it with " \
    "any config epoch.") \
  X(resync_across_failover, "resync-across-failover", kOther, \
    "A partial resync is also possible with a promoted replica, and after a restart.") \
  X(failover_pause_persists, "failover-pause-persists", kOther, \
    "After a manual failover, the demoted master applies no writes until its pause of 10 s ends.") \
  X(demotion_keeps_blocked_clients, "demotion-keeps-blocked-clients", kOther, \
    "A demoted master redirects blocked clients or lets them wait, instead of replying " \
    "UNBLOCKED.") \
  X(export_waits_for_trim, "export-waits-for-trim", kOther, \
    "The source of an atomic slot migration refuses slots whose keys it is still deleting.") \
  X(pause_timeout_names_limit, "pause-timeout-names-limit", kOther, \
    "The error of a task whose write pause has expired includes the time limit.") \
  X(wait_covers_own_writes, "wait-covers-own-writes", kOther, \
    "WAIT waits for the last write of its connection, not for its last command.") \
  X(snapshot_matches_replica, "snapshot-matches-replica", kOther, \
    "A full sync to a replica that does not run Valkey 9 uses the RDB version of Redis 7.2.") \
  X(forced_failover_immediate, "forced-failover-immediate", kOther, \
    "CLUSTER FAILOVER FORCE requests votes immediately, without waiting for the next timer.") \
  X(suspicion_counts_reports, "suspicion-counts-reports", kOther, \
    "A master with slots that suspects a node marks it FAIL immediately if it has a quorum of " \
    "reports.", "Without this rule, it waits for the next report.") \
  X(any_report_checks_quorum, "any-report-checks-quorum", kOther, \
    "A failure report from a node that does not vote makes the receiver check its other reports " \
    "for a quorum.") \
  X(failed_node_ignores_reports, "failed-node-ignores-reports", kOther, \
    "A failure report about a node that is already flagged FAIL is not stored.") \
  X(stale_election_restarts, "stale-election-restarts", kOther, \
    "A replica abandons its election when a master announces a config epoch at least as great as " \
    "the election's, or when a manual failover can start.", \
    "It may start another one immediately.") \
  X(empty_master_deletes_keys, "empty-master-deletes-keys", kOther, \
    "A master that loses its last slot while replica migration is off deletes the slot's keys.") \
  X(replica_shard_is_masters, "replica-shard-is-masters", kOther, \
    "The shard ID that a replica announces is ignored unless its recorded master has it too.") \
  X(replica_reloads_masters_epoch, "replica-reloads-masters-epoch", kOther, \
    "After a restart, a replica's config epoch is that of its master instead of 0.") \
  X(todo_read_live, "before-sleep-rereads-flags", kOther, \
    "Flags set during clusterBeforeSleep take effect in the same call or are lost.") \
  /* Merged upstream, but in no release that has been measured. */ \
  X(bump_on_tie, "bump-on-tie", kOwner, \
    "A bump without consensus takes a new config epoch unless the node's is greater than all " \
    "others.", "Without this rule, a node also keeps an epoch that ties for the greatest.") \
  /* The dialect `handover`, a proposal that no server implements. The others need the first. */ \
  X(slot_records, "slot-records", kOwner, \
    "Proposal: each slot has a record (version, shard) that all nodes pass on.", \
    "The greatest record wins, and the newest master of its shard owns the slot.") \
  X(epochs_per_shard, "epochs-per-shard", kOwner, \
    "Proposal: only a failover changes a config epoch, and epochs are compared only within a " \
    "shard.") \
  X(source_hands_over, "source-hands-over", kOwner, \
    "Proposal: only SETSLOT NODE on the empty, migrating source creates a slot's next record.", \
    "Without this rule, the destination does.") \
  X(target_pinned, "target-pinned", kOwner, \
    "Proposal: a migration cannot be cancelled or redirected, and keys move only to its " \
    "destination.") \
  X(setslot_waits_for_shard, "setslot-waits-for-shard", kOwner, \
    "Proposal: SETSLOT succeeds only after every member of the shard has it on disk.") \
  X(restore_waits_for_shard, "restore-waits-for-shard", kOwner, \
    "Proposal: the source deletes a migrated key only after every member of the destination " \
    "shard has it.")
// clang-format on

enum class Rule : std::uint8_t {
#define SLOTLAB_ENUMERATOR(rule, ...) rule,
  SLOTLAB_RULES(SLOTLAB_ENUMERATOR)
#undef SLOTLAB_ENUMERATOR
};
// The rules of servers come first, and those of the proposal last.
inline constexpr std::size_t kReleasedRuleCount = static_cast<std::size_t>(Rule::slot_records);
// Must refer to the last enumerator.
inline constexpr std::size_t kRuleCount =
    static_cast<std::size_t>(Rule::restore_waits_for_shard) + 1;
static_assert(kRuleCount <= kMaxRules);

}  // namespace slotlab::protocol
