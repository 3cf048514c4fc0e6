// Hand-written runs that `slotlab compare` replays on both sides, to see whether they differ.
// Each is {name, cluster as YAML, events}. An event that is not possible is skipped. The events:
//   A: COMMAND        sends a command to A; "A/2:" uses a second connection
//   step A: NAME      fires a timer of A; "suspect-reachable B" flags B as PFAIL although it is up
//   deliver A -> B:   delivers one bus packet; "/1" is the second bus link, and "/2" replication
//   gossip A B        delivers all bus packets from A to B, and then a new heartbeat
//   flush, settle     complete replication and key transfers; `settle` also delivers bus packets
// The hash tag {b} is slot 3300, and {c} is 7365. "views" sets what a node believes at the start.
#include <fmt/format.h>

#include "sim/base/ranges.h"
#include "tools/analysis/compare/suite_tables.h"

namespace slotlab::compare {
namespace directed {
namespace {

// Clusters, and lines to append to them. The slot "anchor" only keeps a master from becoming empty.
const std::string kAnchor = "16383";  // the number that it gets
const std::string kPair = R"(cluster:
  A: {epoch: 1, slots: [3300, 7365], keys: {3300: ["{b}1", "{b}2"]}}
  B: {epoch: 2, slots: [8, anchor]}
)";
const std::string kTrio = kPair + "  C: {epoch: 3, slots: [9]}\n";
const std::string kLastSlots = R"(cluster:
  A: {epoch: 1, slots: [7]}
  B: {epoch: 2, slots: [8]}
)";
const std::string kA1 = "  A1: {replica-of: A}\n";
const std::string kA2 = "  A2: {replica-of: A}\n";
const std::string kB1 = "  B1: {replica-of: B}\n";
const std::string kD = "  D: {epoch: 4, slots: [10]}\n";
const std::string kEmpty = "  N: {epoch: 5}\n";
const std::string kNew = "  N: {epoch: 0, joined: false}\n";
const std::string kKeepRoles = "servers: {allow-replica-migration: false}\n";
const std::string kPings = "network: {heartbeats: ping-pong}\n";
const std::string kTwoLinks = "network: {heartbeats: ping-pong, streams: 2}\n";

std::string setslot(const char* node, const std::string& arguments) {
  return fmt::format("{}: CLUSTER SETSLOT {}; flush; ", node, arguments);
}
std::string open_slot(const std::string& slot) {
  return setslot("B", slot + " IMPORTING A") + setslot("A", slot + " MIGRATING B");
}
std::string migrate(const char* arguments) {
  return fmt::format("A: MIGRATE B '' 0 9000 {}; flush; ", arguments);
}
std::string take_over(const char* node) {
  return fmt::format("{}: CLUSTER FAILOVER TAKEOVER; ", node);
}
std::string restart(const char* node) { return fmt::format("crash {0}; restart {0}; ", node); }
std::string ping(const char* from, const char* to) {
  return fmt::format("step {0}: ping {1}; deliver {0} -> {1}:; deliver {1} -> {0}:; ", from, to);
}
std::string request_votes(const char* node) {
  return fmt::format("step {0}: election-start; step {0}: election-due; ", node);
}
std::string force(const char* node) {
  return fmt::format("{}: CLUSTER FAILOVER FORCE; ", node) + request_votes(node);
}
// B and C find that A has failed. The FAIL messages are in flight.
const std::string kAFails = "crash A; step B: suspect A; step C: suspect A; gossip B C; ";
const std::string kAHasFailed = kAFails + "settle; ";
const std::string kB1HasFailed =
    "crash B1; step A: suspect B1; step B: suspect B1; gossip A B; settle; ";

std::vector<SuiteEntry> list_migrations() {
  const std::string finish = setslot("B", "3300 NODE B") + setslot("A", "3300 NODE B");
  const std::string atomic =  // the commands of both Valkey and Redis; a server refuses the other
      "A: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B; B: CLUSTER MIGRATION IMPORT 3300 "
      "3300; ";
  const std::string cancel = "A: CLUSTER CANCELSLOTMIGRATIONS; B: CLUSTER MIGRATION CANCEL ALL; ";
  return {
      // A refuses the first SETSLOT NODE, because it still has a key.
      {"migration", kPair + kA1 + kB1,
       "A: CLUSTER BUMPEPOCH; gossip A B; A: SET {b}1 x EX 9000; flush; " + open_slot("3300") +
           migrate("KEYS {b}1") + setslot("A", "3300 NODE B") + migrate("KEYS {b}2") + finish +
           "settle"},
      {"migration-stopped", kPair + kA1 + kB1,
       open_slot("3300") + setslot("A", "3300 STABLE") + setslot("B", "3300 STABLE") +
           open_slot("3300") + setslot("A", "3300 NODE A") + setslot("B", "3300 NODE A")},
      {"migration-source-first", kTrio,
       open_slot("7365") + setslot("A", "7365 NODE B") + "gossip A C; gossip A B; " +
           setslot("B", "7365 NODE B") + "settle"},
      {"migration-to-greatest-epoch", kPair,
       open_slot("7365") + setslot("B", "7365 NODE B") + setslot("B", "3300 NODE B") + "settle"},
      {"migration-restarts", kPair,
       open_slot("3300") + migrate("KEYS {b}1") + restart("A") + restart("B") +
           migrate("KEYS {b}2") + finish + restart("A") + restart("B")},
      // MIGRATE to a closed slot, with COPY, of a duplicate, with REPLACE, and of a missing key.
      {"migrate-options", kPair + kA1,
       migrate("KEYS {b}1") + open_slot("3300") + migrate("COPY KEYS {b}1") + "A: SET {b}1 y; " +
           migrate("KEYS {b}1 {b}2 {b}3") + migrate("REPLACE KEYS {b}1") + migrate("KEYS {b}1")},
      {"migrate-fails", kPair,
       open_slot("3300") +
           "A: MIGRATE B '' 0 9000 KEYS {b}1; step A: migrate-connect; "
           "step A: migrate-slow-target; flush; crash B; " +
           migrate("KEYS {b}2")},
      {"last-slot", kLastSlots + kA1,
       open_slot("7") + setslot("A", "8 IMPORTING B") + setslot("A", "7 NODE B") + "gossip A B"},
      {"last-slot-stays", kLastSlots + kA1 + kKeepRoles, setslot("A", "7 NODE B") + "gossip A B"},
      {"setslot-lagging-replica", kPair + kA1 + kA2,
       "A: CLUSTER SETSLOT 3300 MIGRATING B; deliver/2 A -> A1:; deliver/2 A1 -> A:; "
       "step A: setslot-timeout; flush"},
      {"sync-with-open-slots", kPair + kEmpty,
       setslot("A", "3300 MIGRATING B") + setslot("A", "8 IMPORTING B") +
           "N: CLUSTER REPLICATE A; settle; " + take_over("N") + "settle"},
      {"atomic", kPair + kA1 + kB1, atomic + "step B: job-start; flush; settle"},
      {"atomic-cancelled", kPair,
       atomic + "step B: job-start; A: SET {b}1 y; " + cancel + "settle; " + atomic +
           "step B: job-start; settle"},
  };
}

std::vector<SuiteEntry> list_claims() {
  const std::string equal = R"(cluster:
  A: {epoch: 2, slots: [7, anchor]}
  B: {epoch: 2, slots: [8]}
  C: {epoch: 1, slots: [9]}
)";
  return {
      // B's claim reaches a bystander, A's replica and then A, which has keys in the slot.
      {"claim-with-keys", kTrio + kA1 + "views: {B: {owners: {3300: B}}}",
       "gossip B C; gossip B A1; gossip B A; flush"},
      // A and B claim slot 7 in one epoch, and gossip until the collision is resolved.
      {"claim-equal-epoch", equal + "views: {B: {owners: {7: B}}}",
       "gossip B C; gossip A B; gossip B A; gossip A C; gossip A B; settle"},
      // A sends its stale claim twice. The second UPDATE from C tells it nothing new.
      {"claim-stale", kTrio + "views: {B: {owners: {3300: B}}, C: {owners: {3300: B}}}",
       "B: CLUSTER BUMPEPOCH; gossip B C; gossip A C; gossip A C; deliver C -> A:; "
       "deliver C -> A:"},
      // A claims B's slot, and gets UPDATEs with an epoch of B that it knows already.
      {"update-without-greater-epoch", kTrio + "views: {A: {owners: {8: A}}}",
       "gossip A C; deliver C -> A:; gossip A B; deliver B -> A:"},
      // A learns from an UPDATE that its own replica has taken its slots.
      {"update-about-replica", kPair + kA1,
       take_over("A1") + "deliver A1 -> B:; gossip A B; deliver B -> A:; flush"},
      {"update-about-unknown-node", kTrio + "views: {A: {unknown: [C], owners: {9: A}}}",
       "gossip A B; deliver B -> A:"},
      // C hears A's stale claim to slot 8 after B has renewed its own, and after B has dropped it.
      {"claim-dropped-and-renewed", kTrio + "views: {A: {owners: {8: A}}}",
       "B: CLUSTER DELSLOTS 8; gossip B C; B: CLUSTER ADDSLOTS 8; B: CLUSTER SETSLOT 7365 NODE B; "
       "gossip B C; gossip A C; B: CLUSTER DELSLOTS 8; gossip B C; gossip A C"},
      {"claim-by-third-node", kTrio + "views: {C: {owners: {7365: C}}}",
       open_slot("7365") + "gossip C B; gossip C A"},
      {"claim-last-slot", kLastSlots + kA1 + "views: {B: {owners: {7: B}}}",
       setslot("A", "8 IMPORTING B") + "gossip B A1; gossip B A; flush; gossip A B; gossip A1 B"},
      {"claim-last-slot-stays", kLastSlots + kA1 + kKeepRoles + "views: {B: {owners: {7: B}}}",
       "gossip B A1; gossip B A"},
      // A1 is promoted without A's slots, and then claims one of another shard.
      {"claim-within-shard", kPair + kA1 + kA2 + "views: {A1: {owners: {3300: B, 7365: B}}}",
       take_over("A1") + "A1: CLUSTER SETSLOT 8 NODE A1; gossip A1 A2; gossip A1 A"},
      {"source-drops-slot", kTrio + kB1,
       open_slot("7365") + "A: CLUSTER DELSLOTS 7365; gossip A B1; gossip A B; settle"},
      {"source-fails-over", kPair + kA1 + kA2,
       open_slot("3300") + setslot("A", "8 IMPORTING B") + take_over("A1") +
           "settle; gossip A B; gossip A2 B"},
      {"target-fails-over", kPair + kB1, open_slot("3300") + take_over("B1") + "settle"},
      // The source hears from the demoted target before it hears from the promoted replica.
      {"target-demoted-first", kPair + kB1,
       open_slot("3300") + take_over("B1") + "deliver B1 -> B:; gossip B A; gossip B1 A"},
      {"unrelated-failover", kTrio + kB1,
       setslot("A", "3300 MIGRATING C") + setslot("A", "9 IMPORTING C") + take_over("B1") +
           "settle"},
      {"empty-shard-fails-over", kPair + kEmpty + "  N1: {replica-of: N}\n",
       setslot("N", "7365 IMPORTING A") + setslot("A", "7365 MIGRATING N") + take_over("N1") +
           "settle; gossip N A"},
      {"master-becomes-replica", kLastSlots + kA1 + "  C: {epoch: 3, slots: [9]}\n",
       "A: CLUSTER DELSLOTS 7; A: CLUSTER REPLICATE B; gossip A C; gossip A A1; flush; "
       "gossip A1 C"},
      {"importing-master-becomes-replica", kLastSlots + kEmpty,
       setslot("N", "7 IMPORTING A") + "N: CLUSTER REPLICATE B; flush"},
  };
}

std::vector<SuiteEntry> list_elections() {
  const std::string pause = "A1: CLUSTER FAILOVER; deliver A1 -> A:; ";
  return {
      {"failover", kTrio + kA1 + kA2,
       "A: SET {b}1 x; flush; " + kAHasFailed + request_votes("A1") +
           "settle; restart A; gossip A B; " + "settle; gossip A1 A; flush"},
      {"failover-of-four", kTrio + kD + kEmpty + kA1, force("A1") + "settle"},
      // B gets the request of A1 first, and C that of A2, so the votes are split.
      {"two-candidates", kTrio + kA1 + kA2,
       kAHasFailed + request_votes("A1") + request_votes("A2") +
           "deliver A1 -> B:; deliver A2 -> B:; deliver A2 -> C:; deliver A1 -> C:; settle"},
      // Each voter has one vote for both elections, and C restarts after it has voted.
      {"two-shards-in-one-epoch", kTrio + kA1 + kB1,
       force("A1") + force("B1") + "deliver A1 -> C:; " + restart("C") +
           "deliver B1 -> A:; deliver A1 -> A:; deliver B1 -> B:; deliver A1 -> B:; settle"},
      // B's first vote arrives during A1's second election, in which B then votes again.
      {"vote-after-cooldown", kTrio + kA1,
       kAHasFailed + request_votes("A1") + "deliver A1 -> B:; step A1: election-timeout; " +
           "step A1: election-retry; " + request_votes("A1") +
           "deliver B -> A1:; step B: vote-cooldown A; deliver A1 -> B:; settle"},
      // B gets the request before the FAIL message about A.
      {"vote-for-live-master", kTrio + kA1,
       kAFails + "deliver C -> A1:; " + request_votes("A1") + "deliver A1 -> B:; deliver A1 -> C:"},
      {"vote-in-old-epoch", kTrio + kA1 + "views: {B: {current-epoch: 9}}",
       force("A1") + "deliver A1 -> B:"},
      {"vote-for-stale-claim", kTrio + kA1 + "views: {B: {owners: {7365: C}}}",
       force("A1") + "settle"},
      // B lists the candidate as a master, and C as a replica of no node.
      {"vote-for-master",
       kTrio + kA1 +
           "views: {B: {masters: [A1], epochs: {A1: 1}}, C: {replicas: {A1: none}, epochs: {A1: "
           "1}}}",
       force("A1") + "deliver A1 -> B:; deliver A1 -> C:"},
      // A1 tries to start its election before and after it has caught up with the paused A.
      {"manual-failover", kPair + kA1,
       "A: SET {b}1 x; " + pause + "A/2: SET {b}2 y; deliver A -> A1:; " + request_votes("A1") +
           "flush; " + request_votes("A1") + "settle"},
      {"manual-failover-times-out", kPair + kA1,
       pause + "A/2: SET {b}2 y; step A1: manual-failover-timeout; deliver A -> A1:; " +
           "step A: manual-failover-timeout; flush; A: DEL {b}2; " + pause + "settle"},
      {"manual-failover-and-back", kPair + kA1,
       pause + "settle; A1: SET {b}1 x; flush; A: CLUSTER FAILOVER; settle"},
      {"manual-failover-of-other-master", kPair + kA1,
       "A1: CLUSTER REPLICATE B; crash A1; restart A1; gossip B A1; A1: CLUSTER FAILOVER; settle"},
      {"election-and-new-master", kTrio + kA1,
       force("A1") + "deliver A1 -> B:; deliver A1 -> C:; A1: CLUSTER REPLICATE B; settle"},
      {"no-failover", kTrio + "  A1: {replica-of: A, no-failover: true}\n",
       kAHasFailed + request_votes("A1") + "A1: CLUSTER FAILOVER; " + force("A1") + "settle"},
  };
}

std::vector<SuiteEntry> list_failure_detection() {
  // B reports A to C. In `recount`, B hears from A and tells C, which then suspects A itself.
  const std::string report = "step B: suspect-reachable A; gossip B C; ";
  const std::string recount = "gossip A B; gossip B C; step C: suspect-reachable A";
  return {
      // A needs C's report: that of a replica does not count, nor does B's count twice.
      {"quorum-of-four", kTrio + kD + kA1,
       "crash D; step A: suspect D; step A1: suspect D; gossip A1 A; step B: suspect D; "
       "gossip B A; gossip B A; step C: suspect D; gossip C A; settle"},
      // A gets two reports before it suspects D itself, and B's has expired by then.
      {"reports-without-suspicion", kTrio + kD,
       "crash D; step B: suspect D; step C: suspect D; gossip B A; gossip C A; "
       "step A: report-timeout D B; step A: suspect D; gossip C A; A: CLUSTER FORGET C"},
      {"reporter-is-demoted", kTrio + kB1, report + take_over("B1") + "settle; " + recount},
      {"reporter-loses-slots", kTrio,
       report + setslot("C", "8 NODE C") + setslot("C", kAnchor + " NODE C") + recount},
      {"reporter-restarts", kTrio, report + restart("B") + recount},
      {"report-withdrawn", kTrio, report + recount},
      {"failed-master-returns", kTrio,
       kAHasFailed + restart("B") +
           "restart A; gossip A C; step C: fail-undo-timeout A; gossip A C"},
      {"failed-replica-returns", kPair + kA1,
       "crash A1; step A: suspect A1; step B: suspect A1; gossip A B; settle; restart A1; "
       "gossip A1 B; gossip A1 A; flush"},
      {"failed-node-hears-of-itself", kTrio,
       "step B: suspect-reachable A; step C: suspect-reachable A; gossip B C; settle; gossip C A"},
      {"minority", kTrio + kA1,
       "step A: suspect-reachable B; step A: suspect-reachable C; step A1: suspect-reachable B; "
       "step A1: suspect-reachable C; gossip B A; step A: rejoin; gossip B A1"},
      {"only-pong-clears-suspicion", kPair + kPings,
       "step A: suspect-reachable B; " + ping("B", "A") + ping("A", "B")},
      {"replica-migrates", kPair + kA1 + kA2 + kB1,
       kB1HasFailed + "step A2: migrate-replica; step A1: migrate-replica; settle; gossip A1 A"},
  };
}

// A node's PING is delayed while the roles or slots change. Its receiver hears of the change from C
// and from the sender's PONG, which uses the other connection, and only then gets the stale PING.
std::vector<SuiteEntry> list_stale_packets() {
  struct Case {
    const char *name, *sender, *receiver;
    std::string change;
  };
  const std::string promotion = take_over("A1") + "deliver A1 -> C:; ";
  const std::string demotion = promotion + "deliver A1 -> A:; ";
  const std::string import = open_slot("7365") + setslot("B", "7365 NODE B") + "deliver B -> C:; ";
  const Case cases[] = {{"replica-to-sibling", "A1", "A2", promotion},
                        {"replica-to-bystander", "A1", "B", promotion},
                        {"master-to-replica", "A", "A1", demotion},
                        {"master-to-bystander", "A", "B", demotion + "deliver A1 -> B:; "},
                        {"former-shard", "A1", "A", "A1: CLUSTER REPLICATE B; "},
                        {"source-to-target", "A", "B", import + "deliver B -> A:; "},
                        {"target-to-source", "B", "A", import},
                        {"forgotten-node", "A1", "B", "B: CLUSTER FORGET A1; "}};
  std::vector<SuiteEntry> runs;
  for (const auto& [name, sender, receiver, change] : cases) {
    const std::string events = fmt::format(
        "step {sender}: ping {receiver}; {change} "  // this PING stays in flight
        "step {receiver}: ping C; deliver {receiver} -> C:; "
        "deliver/1 C -> {receiver}:; deliver C -> {receiver}:; "  // the PONG, and any UPDATE
        "step {receiver}: ping {sender}; deliver {receiver} -> {sender}:; "
        "deliver/1 {sender} -> {receiver}:; "       // the PONG
        "deliver {sender} -> {receiver}:; settle",  // the stale PING
        fmt::arg("sender", sender), fmt::arg("receiver", receiver), fmt::arg("change", change));
    runs.push_back({fmt::format("stale-ping/{}", name), kTrio + kA1 + kA2 + kTwoLinks, events});
  }
  return runs;
}

// After these runs, the servers continue on their own timers: Replayer::observe_idle_servers().
std::vector<SuiteEntry> list_idle_states() {
  const std::string shards = kTrio + kA1 + kA2 + kB1;
  const std::string lag = "A: SET {b}1 x; deliver/2 A -> A2:; ";  // A1 lacks the write
  const std::string scheduled = kAHasFailed + "step A1: election-start; ";
  return {
      {"orphaned-master", shards, kB1HasFailed},
      {"orphaned-master-fails", shards,
       kB1HasFailed + "crash B; step A: suspect B; step C: suspect B; gossip A C; settle"},
      {"orphan-and-suspected-replica", shards, kB1HasFailed + "step A1: suspect-reachable A2"},
      {"orphan-without-slots", shards,
       kB1HasFailed + setslot("A", "8 NODE A") + setslot("A", kAnchor + " NODE A")},
      {"master-never-had-replica", shards, "gossip C A1"},
      {"rank-by-offset", shards, lag + kAHasFailed + "gossip A2 A1; gossip A1 A2"},
      {"rank-rises-during-delay", shards,
       lag + kAHasFailed + "step A1: election-start; step A2: election-start; gossip A2 A1"},
      {"rank-with-equal-offsets", shards,
       "A: SET {b}1 x; flush; " + kAHasFailed + "gossip A2 A1; gossip A1 A2"},
      {"rank-ignores-no-failover", kTrio + kA1 + "  A2: {replica-of: A, no-failover: true}\n",
       lag + kAHasFailed + "gossip A2 A1"},
      {"claim-during-delay", shards, scheduled + "B: CLUSTER BUMPEPOCH; gossip B A1"},
      {"failover-during-delay", shards, scheduled + take_over("B1") + "gossip B1 A1"},
      {"master-returns-during-delay", shards, scheduled + "restart A; gossip A A1"},
      {"forced-during-delay", shards, scheduled + "A1: CLUSTER FAILOVER FORCE"},
      {"election-without-votes", shards, kAHasFailed + request_votes("A1")},
      {"manual-failover-unanswered", kPair + kA1, "A1: CLUSTER FAILOVER; deliver A1 -> A:"},
  };
}

std::vector<SuiteEntry> list_administration() {
  const std::string meet = "A: CLUSTER MEET N; settle; gossip A N; gossip N A; gossip A N; ";
  return {
      {"slot-commands", kLastSlots,
       "A: CLUSTER DELSLOTS 8; A: CLUSTER SETSLOT 8 IMPORTING B; A: CLUSTER ADDSLOTS 8; "
       "A: CLUSTER DELSLOTSRANGE 7 8; A: CLUSTER ADDSLOTSRANGE 7 8; A: CLUSTER FLUSHSLOTS; "
       "A: CLUSTER SAVECONFIG; gossip B A"},
      {"epoch-commands", kPair + kNew,
       "N: CLUSTER SET-CONFIG-EPOCH 7; B: CLUSTER BUMPEPOCH; A: CLUSTER BUMPEPOCH; "
       "A: CLUSTER BUMPEPOCH; gossip A B; " +
           restart("B") + "B: CLUSTER BUMPEPOCH"},
      {"meet", "cluster:\n  A: {epoch: 1, slots: [7]}\n" + kNew,
       meet + "N: CLUSTER REPLICATE A; settle"},
      {"meet-times-out", kPair + kNew, "crash N; A: CLUSTER MEET N; step A: handshake-timeout"},
      // B forgets the peer of two open slots, and hears of it during and after the ban.
      {"forget", kTrio + kA1,
       setslot("B", "3300 IMPORTING A") + setslot("B", "8 MIGRATING A") +
           "B: CLUSTER FORGET A; gossip C B; gossip B A1; gossip B A; step B: heartbeat A1; "
           "gossip B C; step B: blacklist-timeout; gossip A1 B"},
      {"reset", kLastSlots + kA1,
       setslot("A", "7 MIGRATING B") + "A1: CLUSTER RESET; A: CLUSTER RESET SOFT; "
                                       "B: CLUSTER RESET HARD"},
      {"reset-replica", kPair + kA1 + kPings, "A1: CLUSTER RESET HARD; " + ping("B", "A1")},
      {"replica-changes-shard", kPair + kA1,
       "A: SET {b}1 x; flush; " + setslot("A", "3300 MIGRATING B") +
           "A1: CLUSTER REPLICATE A; A1: CLUSTER REPLICATE B; settle; gossip A1 A; gossip A1 B"},
      {"replica-restarts", kPair + kA1,
       "crash A1; A: SET {b}1 x; restart A1; flush; A: DEL {b}2; A: WAIT 1 0; flush"},
      {"restart-with-foreign-keys", kPair,
       "A: CLUSTER DELSLOTS 3300; " + restart("A") + "A: CLUSTER DELSLOTS 3300; " +
           setslot("A", "3300 NODE B") + restart("A")},
      {"key-expires", kPair + kA1,
       "A: SET {b}1 x EX 9000; flush; step A: expire {b}1; step A: delete-expired {b}1; flush"},
  };
}

}  // namespace
}  // namespace directed

std::vector<SuiteEntry> list_directed_runs() {
  std::vector<SuiteEntry> runs;
  for (const auto list :
       {directed::list_migrations, directed::list_claims, directed::list_elections,
        directed::list_failure_detection, directed::list_stale_packets, directed::list_idle_states,
        directed::list_administration}) {
    append_range(runs, list());
  }
  return runs;
}

}  // namespace slotlab::compare
