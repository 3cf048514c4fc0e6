#include "tools/servers/replay/probe_table.h"

#include "models/protocol/rules.h"

namespace slotlab::replay {
namespace {

using protocol::Rule;

// A probe is replayed on a binary twice, against the model with and without its rule. The two
// models differ in the reply, packets or state after the last events. rules.h describes each rule.
// The hash tag {b} is slot 3300, and {c} is slot 7365. An `anchor` is a slot that never moves, so
// that its master keeps one. Each probe below is {rule, scenario, events, implied rule}.
// `views` says how the initial view of a node differs from the cluster.
// The events are steps, as in scenarios/suite/directed.runs.
const std::string kOneNode = R"(cluster:
  A: {epoch: 1, slots: [3300, 7365], keys: {3300: ["{b}1"]}}
)";
const std::string kTwoMasters = kOneNode + "  B: {epoch: 2, slots: [8, anchor]}\n";
const std::string kThreeMasters = kTwoMasters + "  C: {epoch: 3, slots: [9, anchor]}\n";
const std::string kOneShard = kOneNode + "  A1: {replica-of: A}\n";
const std::string kTwoShards = kTwoMasters + "  A1: {replica-of: A}\n";
const std::string kEmptyMaster = R"(cluster:
  A: {epoch: 1}
  A1: {replica-of: A}
  B: {epoch: 2, slots: [8, anchor]}
)";
const std::string kOrphanedKey = R"(cluster:
  A: {epoch: 1, slots: [anchor], keys: {3300: ["{b}1"]}}
  B: {epoch: 2, slots: [3300]}
)";
const std::string kLastSlot = R"(cluster:
  A: {epoch: 1, slots: [7]}
  B: {epoch: 2, slots: [8]}
)";
const std::string kEqualEpochs = "cluster: {A: {epoch: 1, slots: [7]}, B: {epoch: 1, slots: [8]}}";

const std::string kMigrating = "views: {A: {migrating: {3300: B}}, B: {importing: {3300: A}}}\n";
const std::string kNoReplicaMigration = "servers: {allow-replica-migration: false}\n";
const std::string kFailureDetection = "servers: {failure-detection: true}\n";

// With `kStaleOwner`, A lists B for slot 7, but only C claims it, with a smaller epoch than B's.
const std::string kDroppedSlot = R"(cluster:
  A: {epoch: 2, slots: [anchor]}
  B: {epoch: 3, slots: [8, anchor]}
  C: {epoch: 1, slots: [7, anchor]}
)";
const std::string kStaleOwner = kDroppedSlot + "views: {A: {owners: {7: B}}}";
const std::string kReassign = "gossip B A; A> CLUSTER SETSLOT 7 NODE B; gossip C A";
const std::string kTakeover = "A1> CLUSTER FAILOVER TAKEOVER; ";
const std::string kDemotion = kTakeover + "gossip A1 A; gossip A B";
const std::string kVoteRequest =
    "A1> CLUSTER FAILOVER; take deliver A1 -> A:; take deliver A -> A1:; "
    "try take step A1: election-start; ";

const std::vector<Probe> kProbes = {
    {Rule::subcommands_in_table, kOneNode, "A> MULTI; A> CLUSTER UNKNOWN"},
    {Rule::extended_command_options, kOneNode, "A> SET {b}1 x KEEPTTL"},
    {Rule::longer_strings_embedded, kOneNode,  // The limit for embstr is either 39 or 44 bytes.
     "A> SET b " + std::string(40, 'x') + "; A> OBJECT ENCODING b"},
    {Rule::slots_parsed_first, kOneNode, "A> CLUSTER ADDSLOTS 3300 'x'"},
    {Rule::slots_listed_in_order, kOneNode, "A> CLUSTER SLOTS"},
    {Rule::setslot_takes_timeout, kOneNode, "A> CLUSTER SETSLOT 3300 STABLE TIMEOUT 1"},
    {Rule::setslot_not_to_self, kOneNode, "A> CLUSTER SETSLOT 3300 MIGRATING A"},
    {Rule::exec_reroutes, kOneNode, "A> MULTI; A> GET {b}1; A> GET {c}1; A> EXEC"},
    {Rule::cluster_down_checked_first, kOneNode, "A> CLUSTER DELSLOTS 7365; A> GET {c}1"},
    {Rule::crossslot_first, kOneNode, "A> CLUSTER DELSLOTS 7365; A> MGET {c}1 {b}1"},
    {Rule::unowned_keys_hidden, kOneNode,
     "A> CLUSTER DELSLOTS 3300; A> CLUSTER COUNTKEYSINSLOT 3300"},
    {Rule::ask_with_missing_keys_tryagain, kTwoMasters + kMigrating, "A> MGET {b}1 {b}2"},
    {Rule::exec_checks_key_presence, kTwoMasters + kMigrating, "A> MULTI; A> GET {b}2"},
    // B receives all the commands of the MIGRATE. Does {b}2 inherit the TTL of {b}1?
    {Rule::migrate_ttl_per_key, kTwoMasters + "views: {B: {importing: {3300: A}}}",
     "A> SET {b}1 x EX 9000; A> SET {b}2 y; A> MIGRATE B '' 0 9000 KEYS {b}1 {b}2; "
     "take step A: migrate-connect; take deliver/3 A -> B:; take deliver/3 A -> B:"},
    {Rule::replica_epoch_is_masters, kOneShard, "A> CLUSTER NODES"},
    {Rule::setslot_replicated_first, kOneShard, "A> CLUSTER SETSLOT 3300 STABLE"},
    {Rule::setslot_checks_replica_target, kTwoShards, "B> CLUSTER SETSLOT 3300 IMPORTING A1"},
    {Rule::replicas_know_open_slots, kTwoShards + "views: {A1: {migrating: {3300: B}}}",
     "A1> READONLY; A1> GET {b}2"},

    // Slot ownership and membership.
    {Rule::epoch_change_broadcast, kTwoMasters, "A> CLUSTER BUMPEPOCH"},
    {Rule::broadcast_after_import, kTwoMasters + "views: {B: {importing: {7365: A}}}",
     "B> CLUSTER SETSLOT 7365 NODE B"},
    {Rule::bump_on_import, kTwoMasters + "views: {A: {importing: {8: B}}}",
     "A> CLUSTER SETSLOT 8 NODE A"},
    // Does the first command bump? The second one must not, in either case.
    {Rule::bump_on_tie, kEqualEpochs, "A> CLUSTER BUMPEPOCH; A> CLUSTER BUMPEPOCH"},
    {Rule::epoch_collision_resolved, kEqualEpochs, "gossip B A"},
    {Rule::update_to_stale_sender, kTwoMasters + "views: {A: {owners: {8: A}}}", "gossip A B"},
    {Rule::update_to_replicas, kTwoShards + "views: {A1: {owners: {8: A}}}", "gossip A1 B"},
    // A sees that B has dropped slot 7. Does it then accept C's claim, despite the smaller epoch?
    {Rule::not_claiming_remembered, kStaleOwner, "gossip B A; gossip C A"},
    // Does SETSLOT make A forget that B has dropped 7, so that A rejects C's claim? It deletes and
    // adds the slot, so either rule suffices. If one is on, the other is found to have no effect.
    {Rule::delslot_clears_not_claiming, kStaleOwner, kReassign},
    {Rule::addslot_clears_not_claiming, kStaleOwner, kReassign},
    // C's stale claim on slot 8 earns it an UPDATE about B. Does that list 9, which B has dropped?
    {Rule::update_masks_not_claiming,
     kDroppedSlot + "views: {A: {owners: {9: B}}, C: {owners: {8: C}}}", "gossip B A; gossip C A",
     Rule::not_claiming_remembered},
    // A imports slot 8, and knows no owner of it. Does it ignore B's claim?
    {Rule::importing_slot_pinned,
     kTwoMasters + "views: {A: {owners: {8: none}, importing: {8: B}}}", "gossip B A"},
    // A stops claiming the slot that B imports. Does B take it?
    {Rule::auto_finalise_import,
     kTwoMasters + "views: {A: {owners: {7365: none}}, B: {importing: {7365: A}}}", "gossip A B"},
    {Rule::bus_clears_migrating,
     kTwoMasters + "views: {A: {migrating: {7365: B}}, B: {owners: {7365: B}}}", "gossip B A"},
    {Rule::last_slot_demotes_source, kLastSlot, "A> CLUSTER SETSLOT 7 NODE B"},
    // B takes A's last slot. Does A become its replica if B has no other slot, and if it has one?
    {Rule::demote_within_shard,
     kLastSlot + kNoReplicaMigration + "views: {B: {owners: {7: B, 8: none}}}", "gossip B A"},
    {Rule::demote_only_if_all_claimed,
     kLastSlot + kNoReplicaMigration + "views: {B: {owners: {7: B}}}", "gossip B A"},
    {Rule::empty_master_deletes_keys,
     kOneNode + "  B: {epoch: 2, slots: [8]}\n" + kNoReplicaMigration +
         "views: {B: {owners: {3300: B, 7365: B}}}",
     "gossip B A"},
    {Rule::foreign_keys_mark_importing, kOrphanedKey + "faults: [{crash: A}]",
     "crash A; restart A"},
    {Rule::dirty_deletion_propagated, kTwoShards + "views: {B: {owners: {3300: B}}}",
     "gossip B A; try take deliver/2 A -> A1:"},
    {Rule::forget_gossiped, kThreeMasters + "network: {heartbeats: ping-pong}",
     "A> CLUSTER FORGET C; take step A: ping B; take deliver A -> B:"},
    {Rule::gossip_adds_nodes, kThreeMasters + "views: {A: {unknown: [C]}}", "gossip B A"},
    {Rule::meet_without_inbound_link, kTwoMasters + "views: {B: {unknown: [A]}}",
     "gossip A B; try gossip B A; try take step A: meet B"},

    // Failover.
    {Rule::forced_failover_immediate, kOneShard, "A1> CLUSTER FAILOVER FORCE"},
    {Rule::replica_reloads_masters_epoch, kOneShard + "faults: [{crash: A1}]",
     "crash A1; restart A1; A1> CLUSTER BUMPEPOCH"},
    {Rule::replicate_broadcasts, kTwoShards, "A1> CLUSTER REPLICATE B"},
    {Rule::immediate_manual_failover, kOneShard,
     "A1> CLUSTER FAILOVER; take deliver A1 -> A:; take deliver A -> A1:"},
    // Does a second FORCE request votes again, although the first election is still open?
    {Rule::stale_election_restarts, kTwoShards,
     "A1> CLUSTER FAILOVER FORCE; try take step A1: election-start; A1> CLUSTER FAILOVER FORCE; "
     "try take step A1: election-start"},
    // B hears that A is now a replica, before A1 claims the slots. Do they keep an owner?
    {Rule::same_shard_keeps_slots, kTwoShards, kDemotion},
    // B learns of A's demotion last, from a header with an older epoch of A1 than B already knows.
    {Rule::stale_role_ignored, kTwoShards,
     kTakeover + "gossip A1 A; gossip A1 B; B> CLUSTER BUMPEPOCH; gossip B A1; "
                 "A1> CLUSTER BUMPEPOCH; gossip A1 B; gossip A B",
     Rule::same_shard_keeps_slots},
    // As for same_shard_keeps_slots, but is that owner A1 instead of A?
    {Rule::failover_moves_slots, kTwoShards, kDemotion, Rule::same_shard_keeps_slots},
    {Rule::open_slots_follow_failover, kTwoShards + "views: {B: {migrating: {8: A}}}",
     kTakeover + "gossip A1 B"},
    {Rule::same_shard_keeps_open_slots,
     kTwoShards + "views: {A: {importing: {8: B}}, A1: {importing: {8: B}}}",
     kTakeover + "gossip A1 A"},
    {Rule::promotion_checks_keys, kOrphanedKey + "  A1: {replica-of: A}",
     "A1> CLUSTER FAILOVER TAKEOVER"},
    {Rule::demotion_keeps_blocked_clients, kOneShard, "A> WAIT 2 0; " + kTakeover + "gossip A1 A"},
    {Rule::grand_master_at_role_change, kEmptyMaster, "A> CLUSTER REPLICATE B; gossip A A1"},
    // A1 becomes a sub-replica. DELSLOTS changes B's claims, so that A1 runs a slot update.
    {Rule::follow_grand_master, kEmptyMaster,
     "A> CLUSTER REPLICATE B; gossip A A1; B> CLUSTER DELSLOTS 8; gossip B A1"},
    // A1 abandons its failover. Does the SET still wait for the end of A's pause?
    {Rule::failover_pause_persists, kOneShard,
     "A1> CLUSTER FAILOVER; take deliver A1 -> A:; take step A1: manual-failover-timeout; "
     "gossip A1 A; A> SET {b}1 x"},

    // Elections.
    // B votes, and then loses power. Has it saved the epoch of the election?
    {Rule::vote_persisted, kTwoShards + "faults: [{crash: B, power-loss: true}]",
     kVoteRequest + "take deliver A1 -> B:; crash B; restart B"},
    // B denies its vote, as it owns one of the requested slots. Does it send an UPDATE?
    {Rule::denied_vote_updates, kTwoShards + "views: {B: {owners: {7365: B}}}",
     kVoteRequest + "take deliver A1 -> B:"},
    // B has just voted for A1. Does it also vote for A2, in the next epoch?
    {Rule::votes_rate_limited, kTwoShards + "  A2: {replica-of: A}",
     kVoteRequest +
         "take deliver A1 -> B:; gossip A1 A2; A2> CLUSTER FAILOVER; "
         "take deliver A2 -> A:; take deliver A -> A2:; try take step A2: election-start; "
         "take deliver A2 -> B:"},
    // A1 flags A as FAIL. Does it request votes at election-start, or only at election-due?
    {Rule::best_replica_skips_delay, kThreeMasters + "  A1: {replica-of: A}\nfaults: [{crash: A}]",
     "crash A; take step B: suspect A; take step C: suspect A; take step A1: suspect A; "
     "gossip B A1; gossip C A1; "
     "take step A1: election-start; take step A1: election-due"},
    {Rule::slotless_master_failover, kEmptyMaster,
     "A1> CLUSTER FAILOVER FORCE; try take step A1: election-start"},

    // Failure detection.
    // C has B's report when it suspects A. Does it flag A as FAIL at once?
    {Rule::suspicion_counts_reports, kThreeMasters + kFailureDetection + "faults: [{crash: A}]",
     "crash A; take step B: suspect A; gossip B C; take step C: suspect A"},
    // A1 has a quorum once it suspects N. Does a report from a mere replica, B, make it notice?
    {Rule::any_report_checks_quorum,
     kOneShard + "  B: {replica-of: A}\n  N: {epoch: 4}\nfaults: [{crash: N}]\n"
                 "views: {A: {suspects: [N]}, B: {suspects: [N]}}",
     "crash N; gossip A A1; take step A1: suspect N; gossip B A1"},
    // B has flagged N as FAIL. Does it still store C's report?
    {Rule::failed_node_ignores_reports,
     kThreeMasters + "  N: {epoch: 4}\n" + kFailureDetection + "faults: [{crash: N}]",
     "crash N; take step A: suspect N; take step B: suspect N; gossip A B; take step C: suspect N; "
     "gossip C B; "
     "B> CLUSTER COUNT-FAILURE-REPORTS N"},
    {Rule::single_master_marks_fail,
     kOneNode + "  B: {epoch: 2}\n" + kFailureDetection + "faults: [{crash: B}]",
     "crash B; take step A: suspect B"},
    // Does the report of N, a master without slots, complete A's quorum?
    {Rule::reports_need_slots,
     kThreeMasters + "  N: {epoch: 4}\n" + kFailureDetection + "faults: [{crash: C}]",
     "crash C; take step A: suspect C; take step N: suspect C; gossip N A"},
    // The replica A1 is the first to have a quorum. Does it send FAIL?
    {Rule::replicas_broadcast_fail, kTwoShards + "  N: {epoch: 4}\nfaults: [{crash: N}]",
     "crash N; take step A: suspect N; take step B: suspect N; take step A1: suspect N; "
     "gossip A A1; gossip B A1"},
};

}  // namespace

const std::vector<Probe>& list_probes() { return kProbes; }

}  // namespace slotlab::replay
