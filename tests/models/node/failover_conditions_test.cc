// Tests the conditions for failure reports, votes, elections and replica migration. Server
// functions are those of Redis 7.0.15 unless a test names another version.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "models/node/failover/election.h"
#include "models/node/failover/manual.h"
#include "models/node/failover/replica_migration.h"
#include "models/protocol/id_comparisons.h"
#include "models/protocol/rules.h"
#include "tests/models/node/event_harness.h"

namespace slotlab::node {
namespace failover_conditions_test {

void use_ping_pong(EventHarness& node) {
  node.edit_settings([](NodeSettings& settings) { settings.heartbeats = Heartbeats::ping_pong; });
}

// Delivers a heartbeat from `sender` with gossip about A.
void gossip(EventHarness& node, NodeId sender, bool pfail) {
  protocol::Packet packet = node.heartbeat_from(sender);
  packet.gossip = {{.node = A, .pfail = pfail}};
  node.receive(packet);
}

void suspect_a(EventHarness& node) { node.take(make_step(StepKind::suspect, A)); }

// Adds a replica with a new identity, whose ID is smaller or greater than those of the fixture.
NodeId add_replica(EventHarness& node, NodeId master, bool has_small_id = false) {
  const auto id = static_cast<NodeId>(node.settings->directory.count());
  const std::string digit = std::to_string(protocol::index(id));
  node.edit_settings([&](NodeSettings& settings) {
    settings.directory.identities.push_back(
        {.name = "R" + digit,
         .id = std::string(39, has_small_id ? '0' : 'f') + digit,
         .actor = to_actor(id)});
  });
  node.config().nodes[id] = {.replica = true, .master = master};
  return id;
}

// clusterProcessGossipSection. For Valkey 9, Rule::any_report_checks_quorum.
TEST(ReportConditions, DemotedReporterWithdrawsOnlyInValkey9) {
  for (const std::string dialect : {"redis-7.0", "valkey-9"}) {
    EventHarness c(C, dialect);
    c.state.memory.peers[A].fail_reports = {B1};
    gossip(c, B1, false);
    EXPECT_EQ(c.run("CLUSTER COUNT-FAILURE-REPORTS A").number, dialect == "valkey-9" ? 0 : 1);
  }
}

// clusterProcessGossipSection. For Valkey 9, Rule::any_report_checks_quorum.
TEST(ReportConditions, ReportOfReplicaChecksQuorumOnlyInValkey9) {
  for (const std::string dialect : {"redis-7.0", "valkey-9"}) {
    EventHarness a1(A1, dialect);
    gossip(a1, B, true);
    gossip(a1, C, true);
    suspect_a(a1);
    EXPECT_FALSE(a1.record(A).fail);
    gossip(a1, B1, true);
    EXPECT_EQ(a1.record(A).fail, dialect == "valkey-9");
  }
}

// Model only: Rule::suspicion_counts_reports.
TEST(ReportConditions, SuspicionOfVoterCompletesQuorumInValkey9) {
  EventHarness c(C, "valkey-9");
  gossip(c, B, true);
  suspect_a(c);
  EXPECT_TRUE(c.record(A).fail);
}

// A server withdraws a report only by gossip, and it does not gossip about a forgotten node.
TEST(ReportConditions, ReportOutlastsForgetAtReporter) {
  EventHarness a1(A1, "redis-7.2");
  gossip(a1, B, true);
  protocol::Packet packet = a1.heartbeat_from(B);
  packet.forgotten = {A};
  a1.receive(packet);
  EXPECT_EQ(a1.run("CLUSTER COUNT-FAILURE-REPORTS A").number, 1);
}

// Model only: a reason describes an actual change.
TEST(ReportConditions, WithdrawalIsRecordedOnlyForReporter) {
  EventHarness a1(A1);
  gossip(a1, B, true);
  for (const NodeId sender : {C, B}) {
    a1.receive(a1.heartbeat_from(sender));
    EXPECT_EQ(a1.has_reason("drop-report"), sender == B);
  }
}

// clusterNodeCleanupFailureReports considers only the age of a report.
TEST(ReportConditions, ReportOfReachableNodeExpiresWithPingPong) {
  EventHarness c(C);
  gossip(c, B, true);
  use_ping_pong(c);
  EXPECT_EQ(c.steps(StepKind::report_timeout).at(0).guard, sim::Guard::none);
}

// Redis 7.4.1, clusterProcessPingExtensions, which follows the gossip section. A handshake has a
// random ID, so neither affects it.
TEST(ForgottenGossip, BlacklistsNodeOfSamePacketButKeepsHandshake) {
  for (const bool meets : {false, true}) {
    EventHarness a(A, "redis-7.4");
    if (meets) a.send("CLUSTER MEET 127.0.0.1 7006");
    protocol::Packet packet = a.heartbeat_from(B);
    packet.gossip = {{.node = D}};
    packet.forgotten = {D};
    a.receive(packet);
    EXPECT_TRUE(a.state.memory.blacklist.contains(D));
    EXPECT_EQ(a.config().nodes.contains(D), meets);
    if (!meets) {
      EXPECT_TRUE(a.todo.save);
    }
  }
}

// freeClusterNode closes only the links of the deleted node.
TEST(ForgottenGossip, NewIdentityAtSameAddressGetsItsPong) {
  EventHarness a(A, "redis-7.4");
  use_ping_pong(a);
  a.edit_settings(
      [](NodeSettings& settings) { settings.directory.identities.back().actor = to_actor(C); });
  a.config().nodes[D] = {};
  protocol::Packet ping = with_type(a.heartbeat_from(D), PacketType::ping);
  ping.forgotten = {C};
  a.receive(ping);
  EXPECT_FALSE(a.config().nodes.contains(C));
  EXPECT_EQ(a.count_packets(PacketType::pong), 1u);
}

// Valkey 9.1.0 repeats MEET over an existing outbound link.
TEST(RepeatedMeetConditions, NeedsLinkAndAddress) {
  for (const bool no_link : {false, true}) {
    for (const bool no_addr : {false, true}) {
      EventHarness a(A, "valkey-9");
      a.state.memory.peers[B].no_inbound_link = true;
      a.state.memory.peers[B].no_link = no_link;
      a.record(B).no_addr = no_addr;
      EXPECT_EQ(a.steps(StepKind::membership_timeout).empty(), no_link || no_addr);
    }
  }
}

// Model only: is_best_replica().
TEST(ElectionConditions, BestReplicaNeedsFailedMasterAndNoSibling) {
  EventHarness a1(A1, "valkey-9");
  fail_master(a1, B);
  EXPECT_FALSE(is_best_replica(a1.state, *a1.settings));
  fail_master(a1, A);
  EXPECT_TRUE(is_best_replica(a1.state, *a1.settings));
  add_replica(a1, A);
  EXPECT_FALSE(is_best_replica(a1.state, *a1.settings));
}

// Model only: the rank compares shard IDs. No server has the rank without them.
TEST(ElectionConditions, FailedMastersAreRankedOnlyWithShardIds) {
  for (const bool has_ids : {false, true}) {
    TestOptions options = failover_options("valkey-9");
    options.rules = {{Rule::shard_ids, has_ids}};
    Harness b1(B1, options);
    fail_master(b1, A);
    fail_master(b1, B);
    EXPECT_EQ(is_best_replica(b1.state, *b1.settings), !has_ids);
  }
}

// clusterHandleSlaveFailover.
TEST(ElectionConditions, OldDataPreventsOnlyAutomaticElection) {
  EventHarness a1(A1);
  a1.state.memory.data_too_old = true;
  fail_master(a1);
  EXPECT_TRUE(a1.steps(StepKind::election_scheduled).empty());
  a1.send("CLUSTER FAILOVER FORCE");
  EXPECT_FALSE(a1.steps(StepKind::election_scheduled).empty());
}

// clusterHandleSlaveFailover returns once it has scheduled the election.
TEST(ElectionConditions, RedisRequestsVotesInPassAfterScheduling) {
  EventHarness a1(A1);
  a1.send("CLUSTER FAILOVER FORCE");
  a1.run_handler([&](Context& context) {
    election_step(context);
    EXPECT_EQ(a1.count_packets(PacketType::auth_request), 0u);
  });
  EXPECT_GT(a1.count_packets(PacketType::auth_request), 0u);
}

// Model only: Rule::stale_election_restarts. An election has no epoch until the replica requests
// votes.
TEST(ElectionConditions, NewConfigEpochDoesNotRestartDelay) {
  EventHarness a1(A1, "valkey-9");
  add_replica(a1, A);
  fail_master(a1);
  a1.fire(StepKind::election_scheduled);
  protocol::Packet packet = a1.heartbeat_from(B);
  packet.header.config_epoch = packet.header.current_epoch = 9;
  a1.receive(packet);
  EXPECT_EQ(a1.steps(StepKind::election_due).size(), 1u);
}

bool grants_vote(EventHarness& voter, NodeId candidate, Epoch config_epoch = 1) {
  protocol::Packet request = with_type(voter.heartbeat_from(candidate), PacketType::auth_request);
  ++request.header.current_epoch;
  request.header.config_epoch = config_epoch;
  request.header.force_ack = true;
  voter.receive(request);
  return voter.count_packets(PacketType::auth_ack) == 1;
}

// voted_time in clusterSendFailoverAuthIfNeeded.
TEST(VoteConditions, SiblingIsDeniedUntilCooldownEnds) {
  EventHarness c(C);
  const NodeId sibling = add_replica(c, A);
  EXPECT_TRUE(grants_vote(c, A1));
  EXPECT_FALSE(grants_vote(c, sibling));
  c.fire(StepKind::vote_cooldown);
  EXPECT_TRUE(grants_vote(c, sibling));
}

// Model only: in the dialect handover, epochs are comparable only within a shard.
TEST(VoteConditions, HandoverComparesOnlyEpochOfCandidatesMaster) {
  for (const Epoch epoch : {0u, 1u}) {
    EventHarness c(C, "handover");
    fail_master(c);
    protocol::Header header = c.heartbeat_from(A1).header;
    header.config_epoch = epoch;
    header.slots.add(kSlot8);  // C owns it at epoch 3
    c.run_handler([&](Context& context) {
      EXPECT_EQ(check_vote_request(context, header).empty(), epoch == 1);
    });
  }
}

void receive_paused_header(EventHarness& replica, bool has_no_stream = false) {
  protocol::Packet packet = replica.heartbeat_from(A);
  packet.header.paused = true;
  packet.header.has_no_stream = has_no_stream;
  replica.receive(packet);
}

void receive_votes(EventHarness& replica) {
  for (const NodeId voter : {B, C})
    replica.receive(with_type(replica.heartbeat_from(voter), PacketType::auth_ack));
}

// Model only: the recorded reasons, throughout this suite.
TEST(ElectionReasons, AutomaticFailover) {
  EventHarness a1(A1, "valkey-9");
  fail_master(a1);
  a1.fire(StepKind::election_scheduled);
  EXPECT_TRUE(a1.has_reason("schedule-election"));
  EXPECT_FALSE(a1.has_reason("wait/election"));
  a1.fire(StepKind::election_due);
  receive_votes(a1);
  EXPECT_TRUE(a1.has_reason("promote/election"));
}

TEST(ElectionReasons, CoordinatedFailover) {
  EventHarness a1(A1);
  a1.send("CLUSTER FAILOVER");
  receive_paused_header(a1);
  receive_votes(a1);
  EXPECT_TRUE(a1.has_reason("promote/manual"));
}

TEST(ElectionReasons, ForcedFailoverAndReuseOfItsVotes) {
  EventHarness a1(A1);
  a1.send("CLUSTER FAILOVER FORCE");
  a1.fire(StepKind::election_scheduled);
  receive_votes(a1);
  EXPECT_TRUE(a1.has_reason("promote/forced"));
  a1.send_all({"CLUSTER SETSLOT 1 NODE A", "CLUSTER SETSLOT 7 NODE A", "CLUSTER FAILOVER FORCE"});
  a1.fire(StepKind::election_scheduled);
  EXPECT_TRUE(a1.has_reason("promote/old-votes"));
}

// clusterHandleManualFailover.
TEST(ManualConditions, ReplicaWaitsForOffsetOfMaster) {
  EventHarness a1(A1);
  a1.send("CLUSTER FAILOVER");
  a1.run_handler(manual_failover_step);
  EXPECT_FALSE(can_run_election(a1.state, *a1.settings));
}

// clusterHandleManualFailover does nothing once the failover can start.
TEST(ManualConditions, ElectionStartsOnlyOnce) {
  EventHarness a1(A1, "valkey-9");
  a1.send("CLUSTER FAILOVER");
  receive_paused_header(a1);
  a1.run_handler(manual_failover_step);
  EXPECT_EQ(a1.config().current_epoch, 4u);
}

// clusterHandleManualFailover requests the election from clusterBeforeSleep.
TEST(ManualConditions, ReachingOffsetStartsElection) {
  EventHarness a1(A1);
  a1.state.memory.manual = {.running = true, .offset_known = true};
  a1.run_handler(manual_failover_step);
  EXPECT_GT(a1.count_packets(PacketType::auth_request), 0u);
}

// Redis 6.0 calls clusterHandleManualFailover only from clusterCron.
TEST(ManualConditions, Redis60WaitsForTimer) {
  EventHarness a1(A1, "redis-6.0");
  a1.send("CLUSTER FAILOVER");
  receive_paused_header(a1);
  EXPECT_EQ(a1.count_packets(PacketType::auth_request), 0u);
  a1.fire(StepKind::election_scheduled);
  EXPECT_GT(a1.count_packets(PacketType::auth_request), 0u);
}

// clusterHandleManualFailover compares only the offsets, which are both 0 without a stream.
TEST(ManualConditions, UnsyncedReplicaMatchesMasterWithoutStream) {
  for (const bool has_no_stream : {false, true}) {
    EventHarness a1(A1);
    a1.state.memory.replicating_from = kNoNode;
    a1.state.memory.history = {};
    a1.send("CLUSTER FAILOVER");
    receive_paused_header(a1, has_no_stream);
    EXPECT_EQ(a1.count_packets(PacketType::auth_request) > 0, has_no_stream);
  }
}

// manualFailoverCheckTimeout needs no master.
TEST(ManualConditions, ReplicaWithUnknownMasterTimesOutSilently) {
  EventHarness a1(A1);
  a1.send("CLUSTER FAILOVER");
  a1.myself().master = kNoNode;
  a1.fire(StepKind::manual_failover_timeout);
  EXPECT_TRUE(a1.effects.outputs.empty());
}

void receive_mfstart(EventHarness& master) {
  master.receive(with_type(master.heartbeat_from(A1), PacketType::mfstart));
}

// Redis 6.2.6 pauses for twice the failover timeout, and resetManualFailover does not unpause.
TEST(ManualConditions, PauseOutlastsFailoverInRedis62) {
  for (const bool timed : {false, true}) {
    EventHarness a(A, "redis-6.2", timed);
    receive_mfstart(a);
    EXPECT_EQ(a.steps(StepKind::unpause).empty(), !timed);  // only clocks can order the timers
    a.fire(StepKind::manual_failover_timeout);
    EXPECT_EQ(a.send("SET KEY v"), "");
    EXPECT_EQ(a.steps(StepKind::unpause).at(0).delay_min.us, sim::seconds(10).us);
    EXPECT_EQ(a.fire(StepKind::unpause), "+OK");
  }
}

// Model only: NodeSettings::replica_signals_failover_end. After a hard reset, no signal will
// arrive.
TEST(ManualConditions, MasterTimesOutIfReplicaWasReset) {
  EventHarness a(A);
  receive_mfstart(a);
  EXPECT_EQ(a.steps(StepKind::manual_failover_timeout).at(0).guard, sim::Guard::unreachable);
  a.record(A1).no_addr = true;
  EXPECT_EQ(a.steps(StepKind::manual_failover_timeout).at(0).guard, sim::Guard::none);
}

// Returns A1, which has a sibling with a greater ID, while C is an orphaned master.
EventHarness make_spare_replica(const std::string& dialect = "redis-7.0") {
  EventHarness a1(A1, dialect);
  add_replica(a1, A);
  a1.state.memory.peers[C].migrate_target = true;
  return a1;
}

// clusterCron and clusterHandleSlaveMigration count only the replicas of masters.
TEST(OrphanConditions, ReplicasOfReplicaDoNotCompete) {
  EventHarness a1 = make_spare_replica();
  for (int i = 0; i < 3; ++i) {
    add_replica(a1, B1, /*has_small_id=*/true);
    EXPECT_EQ(replica_migration_targets(a1.state, *a1.settings), std::vector{C});
  }
}

// clusterHandleSlaveMigration.
TEST(OrphanConditions, MasterNeverMigrates) {
  EventHarness a(A);
  a.state.memory.peers[C].migrate_target = true;
  for (const NodeId master : {B, kNoNode, kNoNode}) add_replica(a, master);
  EXPECT_TRUE(a.steps(StepKind::migrate_replica).empty());
}

// Model only (IdComparisons): each recorded pair adds orders to a search.
TEST(OrphanConditions, NoIdsAreComparedWithoutOrphan) {
  EventHarness a1(A1);
  add_replica(a1, A);
  const auto comparisons = std::make_shared<protocol::IdComparisons>();
  a1.edit_settings([&](NodeSettings& settings) { settings.directory.comparisons = comparisons; });
  EXPECT_TRUE(a1.steps(StepKind::migrate_replica).empty());
  EXPECT_TRUE(comparisons->pairs().empty());
}

// Model only: Rule::epoch_change_broadcast.
TEST(OrphanConditions, Valkey9BroadcastsMigration) {
  EventHarness a1 = make_spare_replica("valkey-9");
  use_ping_pong(a1);
  a1.fire(StepKind::migrate_replica);
  EXPECT_EQ(a1.sent_to(B).at(0).header.replica_of, C);
}

// Model only: handover::describe_omission().
TEST(OrphanConditions, HandoverHasNoReplicaMigration) {
  EXPECT_TRUE(make_spare_replica("handover").steps(StepKind::migrate_replica).empty());
}

}  // namespace failover_conditions_test
}  // namespace slotlab::node
