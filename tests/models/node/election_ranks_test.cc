// Tests replica ranks, which determine the election delay, and edge cases of elections and voting.
// A1 and D are replicas of A.
#include <gtest/gtest.h>

#include <functional>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/detection.h"
#include "models/node/failover/election.h"
#include "models/node/failover/manual.h"
#include "models/node/failover/replica_migration.h"
#include "models/protocol/rules.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace election_ranks_test {

using protocol::PacketType;
using protocol::Rule;

class Candidate : public Harness {
 public:
  explicit Candidate(const std::string& dialect = "redis-7.0")
      : Harness(A1, failover_options(dialect), true) {
    config().nodes[D] = {.replica = true, .master = A};
    state.memory.offset = 5;
    fail_master(*this);
  }
  std::uint8_t rank() const { return state.memory.election.rank; }
  void set_sibling_offset(std::uint64_t offset) { state.memory.peers[D].offset = offset; }
  void run_election_step() {
    run_handler([](Context& context) { election_step(context); });
  }
};

TEST(Rank, IncreasesWhenAnotherReplicaIsAhead) {
  Candidate a1;
  a1.take(kScheduleElection);
  EXPECT_EQ(a1.rank(), 0);
  EXPECT_EQ(a1.count_packets(PacketType::heartbeat), 1u);  // A1 sends its offset only to D
  a1.run_election_step();
  EXPECT_TRUE(a1.effects.rearmed.empty());
  a1.set_sibling_offset(6);
  a1.run_election_step();
  EXPECT_EQ(a1.rank(), 1);
  EXPECT_EQ(a1.effects.rearmed, std::vector<sim::StepCode>{kElectionDue});
  a1.set_sibling_offset(5);
  a1.run_election_step();
  EXPECT_EQ(a1.rank(), 1);  // only Valkey lowers the rank
}

TEST(Rank, AlsoDecreasesInValkey) {
  Candidate a1("valkey-8.0");
  a1.set_sibling_offset(6);
  a1.take(kScheduleElection);
  EXPECT_EQ(a1.rank(), 1);
  a1.set_sibling_offset(5);  // A1 has the smaller id
  a1.run_election_step();
  EXPECT_EQ(a1.rank(), 0);
  EXPECT_EQ(a1.effects.rearmed, std::vector<sim::StepCode>{kElectionDue});
}

TEST(Rank, IsFixedAfterVoteRequest) {
  Candidate a1;
  a1.take(kScheduleElection);
  a1.take(kElectionDue);
  a1.set_sibling_offset(6);
  a1.run_election_step();
  EXPECT_EQ(a1.rank(), 0);
}

TEST(Rank, CountsOnlyEligibleReplicas) {
  Candidate a1;
  a1.set_sibling_offset(6);
  EXPECT_EQ(election_rank(a1.state, *a1.settings), 1);
  a1.record(D).no_failover = true;
  EXPECT_EQ(election_rank(a1.state, *a1.settings), 0);
  a1.record(D) = {.replica = true, .master = B};
  EXPECT_EQ(election_rank(a1.state, *a1.settings), 0);
}

TEST(Rank, IsIgnoredInManualFailover) {
  Candidate a1;
  a1.set_sibling_offset(6);
  a1.state.memory.manual = {.running = true, .can_start = true};
  a1.take(kScheduleElection);
  EXPECT_EQ(a1.rank(), 0);
  EXPECT_TRUE(a1.state.memory.election.sent);
}

// A failed master does not delay the election if it has no replicas, no slots or a greater shard
// id.
TEST(Rank, CountsFailedMastersWithHigherPriority) {
  TestOptions options = failover_options("valkey-9");
  options.rules = {{Rule::best_replica_skips_delay, false}};
  const auto rank_of_b1 = [&](const std::function<void(Harness&)>& change) {
    Harness b1(B1, options, true);
    fail_master(b1, A);
    fail_master(b1, B);
    change(b1);
    b1.take(kScheduleElection);
    return b1.state.memory.election.rank;
  };
  EXPECT_EQ(rank_of_b1([](Harness&) {}), 1);
  EXPECT_EQ(rank_of_b1([](Harness& b1) { b1.record(A).fail = false; }), 0);
  EXPECT_EQ(rank_of_b1([](Harness& b1) { b1.record(A1).master = C; }), 0);
  EXPECT_EQ(rank_of_b1([](Harness& b1) { b1.config().owner.replace(A, C); }), 0);
  EXPECT_EQ(rank_of_b1([](Harness& b1) {  // a replica with a greater offset adds 2
              b1.config().nodes[D] = {.replica = true, .master = B};
              b1.state.memory.peers[D].offset = 9;
            }),
            3);
}

TEST(Election, KeepsPreviousEpochUntilVoteRequest) {
  Candidate a1;
  a1.state.memory.election.epoch = 2;
  a1.take(kScheduleElection);
  EXPECT_EQ(a1.state.memory.election.epoch, 2u);
  EXPECT_EQ(a1.state.memory.election.votes, 0);
  a1.take(kElectionDue);
  EXPECT_EQ(a1.state.memory.election.epoch, 4u);
  EXPECT_EQ(a1.state.synced->current_epoch, a1.state.written->current_epoch);
}

TEST(Election, NoFailoverReplicaRequiresManualFailover) {
  Candidate a1;
  a1.myself().no_failover = true;
  EXPECT_FALSE(can_run_election(a1.state, *a1.settings));
  a1.state.memory.manual = {.running = true};
  EXPECT_FALSE(can_run_election(a1.state, *a1.settings));
  a1.state.memory.manual.can_start = true;
  EXPECT_TRUE(can_run_election(a1.state, *a1.settings));
  a1.record(A).fail = false;
  EXPECT_TRUE(can_run_election(a1.state, *a1.settings));
  a1.state.memory.manual.running = false;  // can_start alone is not sufficient
  EXPECT_FALSE(can_run_election(a1.state, *a1.settings));
}

TEST(Vote, RejectsStaleEpoch) {
  Harness b(B);
  fail_master(b);
  b.config().current_epoch = 4;
  const auto request_vote = [&](Epoch epoch) {
    protocol::Packet request = with_type(b.heartbeat_from(A1), PacketType::auth_request);
    request.header.current_epoch = epoch;
    b.receive(request);
    return b.count_packets(PacketType::auth_ack);
  };
  EXPECT_EQ(request_vote(3), 0u);
  EXPECT_EQ(request_vote(4), 1u);
}

TEST(Vote, IsDeniedRightAfterStartupInValkey9) {
  for (const RejoinDelay rejoin_mode : {RejoinDelay::after_start, RejoinDelay::after_minority}) {
    for (const bool ok : {true, false}) {
      Harness b(B, failover_options("valkey-9"), true);
      fail_master(b);
      b.state.memory.state_ok = ok;
      b.state.memory.rejoin_delay = rejoin_mode;
      protocol::Packet request = with_type(b.heartbeat_from(A1), PacketType::auth_request);
      b.run_handler([&](Context& context) { on_auth_request(context, request); });
      const bool denied = rejoin_mode == RejoinDelay::after_start && !ok;
      EXPECT_EQ(b.count_packets(PacketType::auth_ack), denied ? 0u : 1u);
    }
  }
}

TEST(Vote, RearmsVoteExpiryTimer) {
  Harness b(B, failover_options(), true);
  fail_master(b);
  b.config().current_epoch = 4;
  protocol::Packet request = with_type(b.heartbeat_from(A1), PacketType::auth_request);
  b.run_handler([&](Context& context) { on_auth_request(context, request); });
  EXPECT_EQ(b.effects.rearmed, std::vector<sim::StepCode>{make_step(StepKind::vote_cooldown, A)});
  EXPECT_TRUE(b.peer(A).voted_recently);
}

// A vote counts if its epoch is at least the election's epoch.
TEST(VoteCount, AcceptsVoteForElectionEpoch) {
  Candidate a1;
  a1.take(kScheduleElection);
  a1.take(kElectionDue);
  protocol::Packet vote = with_type(a1.heartbeat_from(B), PacketType::auth_ack);
  vote.header.current_epoch = 4;
  a1.run_handler([&](Context& context) { on_auth_ack(context, vote); });
  EXPECT_EQ(a1.state.memory.election.votes, 1);
}

TEST(Takeover, RequiresKnownMaster) {
  Harness a(A);
  a.run_handler([](Context& context) { take_over(context, Trigger::takeover); });
  EXPECT_TRUE(a.has_reason("ignore/own-role"));
  Harness a1(A1);
  a1.myself().master = kNoNode;
  a1.run_handler([](Context& context) { take_over(context, Trigger::takeover); });
  EXPECT_TRUE(a1.myself().replica);
}

TEST(Takeover, SavesConfigAndEndsManualFailover) {
  Harness a1(A1);
  a1.state.memory.manual = {.running = true, .can_start = true};
  a1.run_handler([](Context& context) { take_over(context, Trigger::takeover); });
  EXPECT_TRUE(a1.todo.save && a1.todo.fsync);
  EXPECT_EQ(a1.state.memory.manual, ManualFailover{});
  EXPECT_EQ(a1.state.memory.replicating_from, kNoNode);
  EXPECT_FALSE(a1.state.written->nodes.at(A1).replica);
}

TEST(ClusterHealth, ComputesSizeCoverageAndMajority) {
  Harness a(A);
  const auto health = [&] { return evaluate_cluster(a.state, *a.settings); };
  EXPECT_TRUE(health().covered && health().majority);
  EXPECT_EQ(health().size, 3);
  a.record(C).pfail = true;  // two of three are a majority
  EXPECT_TRUE(health().covered && health().majority);
  a.record(B).pfail = true;
  EXPECT_TRUE(health().covered);
  EXPECT_FALSE(health().majority);
  a.record(B).pfail = false;
  a.record(C).fail = true;
  EXPECT_FALSE(health().covered);
  a.config().owner.replace(C, B);
  EXPECT_TRUE(health().covered && health().majority);
  EXPECT_EQ(health().size, 2);
  a.record(B).pfail = true;  // one of two is not a majority
  EXPECT_FALSE(health().majority);
  a.config().owner.assign(a.config().owner.size(), kNoNode);
  EXPECT_EQ(health().size, 0);
}

TEST(ClusterState, ReplicaHasNoRejoinDelay) {
  Harness a1(A1, failover_options(), true);
  a1.state.memory.state_ok = false;
  a1.state.memory.rejoin_delay = RejoinDelay::after_minority;
  a1.run_handler([](Context& context) { update_state(context); });
  EXPECT_TRUE(a1.state.memory.state_ok);
  EXPECT_EQ(a1.state.memory.rejoin_delay, RejoinDelay::none);
}

TEST(ManualFailover, OnlyRequestingReplicaEndsPause) {
  Harness a(A);
  a.state.memory.manual = {.running = true, .replica = A1};
  a.run_handler([](Context& context) { on_header_without_force_ack(context, B1); });
  EXPECT_TRUE(writes_are_paused(a.state));
  a.run_handler([](Context& context) { on_header_without_force_ack(context, A1); });
  EXPECT_FALSE(writes_are_paused(a.state));
  Harness timed(A, failover_options(), true);  // with timed guards, a timeout ends the pause
  timed.state.memory.manual = {.running = true, .replica = A1};
  timed.run_handler([](Context& context) { on_header_without_force_ack(context, A1); });
  EXPECT_TRUE(writes_are_paused(timed.state));
}

TEST(ManualFailover, RepliesOnRequestConnection) {
  for (const std::uint8_t streams : {std::uint8_t{1}, std::uint8_t{2}}) {
    TestOptions options = failover_options();
    options.streams = streams;
    options.heartbeats = Heartbeats::ping_pong;
    Harness a(A, options, true);
    a.run_handler([](Context& context) { on_mfstart(context, A1); });
    ASSERT_EQ(a.effects.outputs.size(), 1u);
    EXPECT_EQ(a.effects.outputs[0].stream, streams == 1 ? protocol::kOutbound : protocol::kReplies);
    EXPECT_EQ(a.sent_to(A1).front().header.type, PacketType::ping);
    EXPECT_EQ(a.effects.rearmed,
              std::vector<sim::StepCode>{make_step(StepKind::manual_failover_timeout)});
  }
}

// There are three masters. A has two replicas, and B has lost its only replica.
TEST(ReplicaMigration, RequiresHealthyOrphanedMasterWithSlots) {
  const auto can_migrate = [](const std::function<void(Harness&)>& change) {
    Harness a1(A1);
    a1.record(B1).master = A;
    a1.state.memory.peers[B].migrate_target = true;
    change(a1);
    return !replica_migration_targets(a1.state, *a1.settings).empty();
  };
  EXPECT_TRUE(can_migrate([](Harness&) {}));
  EXPECT_FALSE(can_migrate([](Harness& a1) { a1.state.memory.peers.clear(); }));
  EXPECT_FALSE(can_migrate([](Harness& a1) { a1.state.memory.state_ok = false; }));
  EXPECT_FALSE(can_migrate([](Harness& a1) { a1.record(B).handshake = true; }));
  EXPECT_FALSE(can_migrate([](Harness& a1) { a1.record(B1).pfail = true; }));
  EXPECT_FALSE(can_migrate([](Harness& a1) { a1.config().owner.replace(B, C); }));
  EXPECT_FALSE(can_migrate([](Harness& a1) {  // C has more replicas than A
    for (const NodeId node : {D, NodeId{6}, NodeId{7}}) {
      a1.config().nodes[node] = {.replica = true, .master = C};
    }
  }));
  for (const bool allowed : {true, false}) {
    TestOptions options = failover_options();
    options.replica_migration = allowed;
    Harness a1(A1, options);
    a1.record(B1).master = A;
    a1.state.memory.peers[B].migrate_target = true;
    EXPECT_EQ(!replica_migration_targets(a1.state, *a1.settings).empty(), allowed);
  }
}

}  // namespace election_ranks_test
}  // namespace slotlab::node
