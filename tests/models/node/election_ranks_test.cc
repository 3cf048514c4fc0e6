// Tests replica ranks, which determine the election delay, and edge cases of elections and voting.
// A1 and D are replicas of A.
#include <gtest/gtest.h>

#include <functional>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/detection.h"
#include "models/node/failover/election.h"
#include "models/node/failover/manual.h"
#include "models/node/failover/replica_migration.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace {

using protocol::PacketType;
using protocol::Rule;

class Candidate : public Bench {
 public:
  explicit Candidate(const std::string& dialect = "redis-7.0")
      : Bench(A1, failing_lab(dialect), true) {
    config().nodes[D] = {.replica = true, .master = A};
    state.memory.offset = 5;
    master_fails(*this);
  }
  std::uint8_t rank() const { return state.memory.election.rank; }
  void offset_of_d_is(std::uint64_t offset) { state.memory.peers[D].offset = offset; }
  void looks_again() {
    act([](Context& context) { election_step(context); });
  }
};

TEST(Rank, IncreasesWhenAnotherReplicaIsAhead) {
  Candidate a1;
  a1.take(kBegin);
  EXPECT_EQ(a1.rank(), 0);
  EXPECT_EQ(a1.packets_of(PacketType::heartbeat), 1u);  // A1 sends its offset only to D
  a1.looks_again();
  EXPECT_TRUE(a1.effects.rearmed.empty());
  a1.offset_of_d_is(6);
  a1.looks_again();
  EXPECT_EQ(a1.rank(), 1);
  EXPECT_EQ(a1.effects.rearmed, std::vector<sim::StepCode>{kDue});
  a1.offset_of_d_is(5);
  a1.looks_again();
  EXPECT_EQ(a1.rank(), 1);  // only Valkey lowers the rank
}

TEST(Rank, AlsoDecreasesInValkey) {
  Candidate a1("valkey-8.0");
  a1.offset_of_d_is(6);
  a1.take(kBegin);
  EXPECT_EQ(a1.rank(), 1);
  a1.offset_of_d_is(5);  // A1 has the smaller id
  a1.looks_again();
  EXPECT_EQ(a1.rank(), 0);
  EXPECT_EQ(a1.effects.rearmed, std::vector<sim::StepCode>{kDue});
}

TEST(Rank, IsFixedAfterVoteRequest) {
  Candidate a1;
  a1.take(kBegin);
  a1.take(kDue);
  a1.offset_of_d_is(6);
  a1.looks_again();
  EXPECT_EQ(a1.rank(), 0);
}

TEST(Rank, CountsOnlyEligibleReplicas) {
  Candidate a1;
  a1.offset_of_d_is(6);
  EXPECT_EQ(election_rank(a1.state, *a1.settings), 1);
  a1.record(D).no_failover = true;
  EXPECT_EQ(election_rank(a1.state, *a1.settings), 0);
  a1.record(D) = {.replica = true, .master = B};
  EXPECT_EQ(election_rank(a1.state, *a1.settings), 0);
}

TEST(Rank, IsIgnoredInManualFailover) {
  Candidate a1;
  a1.offset_of_d_is(6);
  a1.state.memory.manual = {.running = true, .can_start = true};
  a1.take(kBegin);
  EXPECT_EQ(a1.rank(), 0);
  EXPECT_TRUE(a1.state.memory.election.sent);
}

// A failed master does not delay the election if it has no replicas, no slots or a greater shard
// id.
TEST(Rank, CountsFailedMastersWithHigherPriority) {
  LabOptions options = failing_lab("valkey-9");
  options.rules = {{Rule::best_replica_at_once, false}};
  const auto rank_of_b1 = [&](const std::function<void(Bench&)>& change) {
    Bench b1(B1, options, true);
    master_fails(b1, A);
    master_fails(b1, B);
    change(b1);
    b1.take(kBegin);
    return b1.state.memory.election.rank;
  };
  EXPECT_EQ(rank_of_b1([](Bench&) {}), 1);
  EXPECT_EQ(rank_of_b1([](Bench& b1) { b1.record(A).fail = false; }), 0);
  EXPECT_EQ(rank_of_b1([](Bench& b1) { b1.record(A1).master = C; }), 0);
  EXPECT_EQ(rank_of_b1([](Bench& b1) { b1.config().owner.replace(A, C); }), 0);
  EXPECT_EQ(rank_of_b1([](Bench& b1) {  // a replica with a greater offset adds 2
              b1.config().nodes[D] = {.replica = true, .master = B};
              b1.state.memory.peers[D].offset = 9;
            }),
            3);
}

TEST(Election, KeepsPreviousEpochUntilVoteRequest) {
  Candidate a1;
  a1.state.memory.election.epoch = 2;
  a1.take(kBegin);
  EXPECT_EQ(a1.state.memory.election.epoch, 2u);
  EXPECT_EQ(a1.state.memory.election.votes, 0);
  a1.take(kDue);
  EXPECT_EQ(a1.state.memory.election.epoch, 4u);
  EXPECT_EQ(a1.state.synced.current_epoch, a1.state.written.current_epoch);
}

TEST(Election, NoFailoverReplicaRequiresManualFailover) {
  Candidate a1;
  a1.mine().no_failover = true;
  EXPECT_FALSE(election_possible(a1.state, *a1.settings));
  a1.state.memory.manual = {.running = true};
  EXPECT_FALSE(election_possible(a1.state, *a1.settings));
  a1.state.memory.manual.can_start = true;
  EXPECT_TRUE(election_possible(a1.state, *a1.settings));
  a1.record(A).fail = false;
  EXPECT_TRUE(election_possible(a1.state, *a1.settings));
  a1.state.memory.manual.running = false;  // can_start alone is not sufficient
  EXPECT_FALSE(election_possible(a1.state, *a1.settings));
}

TEST(Vote, RejectsStaleEpoch) {
  Bench b(B);
  master_fails(b);
  b.config().current_epoch = 4;
  const auto ask = [&](Epoch epoch) {
    protocol::Packet request = with_type(b.header_of(A1), PacketType::auth_request);
    request.header.current_epoch = epoch;
    b.hears(request);
    return b.packets_of(PacketType::auth_ack);
  };
  EXPECT_EQ(ask(3), 0u);
  EXPECT_EQ(ask(4), 1u);
}

TEST(Vote, IsDeniedRightAfterStartupInValkey9) {
  for (const Rejoins rejoins : {Rejoins::after_start, Rejoins::after_minority}) {
    for (const bool ok : {true, false}) {
      Bench b(B, failing_lab("valkey-9"), true);
      master_fails(b);
      b.state.memory.state_ok = ok;
      b.state.memory.rejoins = rejoins;
      protocol::Packet request = with_type(b.header_of(A1), PacketType::auth_request);
      b.act([&](Context& context) { on_auth_request(context, request); });
      const bool withheld = rejoins == Rejoins::after_start && !ok;
      EXPECT_EQ(b.packets_of(PacketType::auth_ack), withheld ? 0u : 1u);
    }
  }
}

TEST(Vote, RearmsVoteExpiryTimer) {
  Bench b(B, failing_lab(), true);
  master_fails(b);
  b.config().current_epoch = 4;
  protocol::Packet request = with_type(b.header_of(A1), PacketType::auth_request);
  b.act([&](Context& context) { on_auth_request(context, request); });
  EXPECT_EQ(b.effects.rearmed, std::vector<sim::StepCode>{make_step(StepKind::vote_gets_old, A)});
  EXPECT_TRUE(b.remembers(A).voted_recently);
}

// A vote counts if its epoch is at least the election's epoch.
TEST(VoteCount, AcceptsVoteForElectionEpoch) {
  Candidate a1;
  a1.take(kBegin);
  a1.take(kDue);
  protocol::Packet vote = with_type(a1.header_of(B), PacketType::auth_ack);
  vote.header.current_epoch = 4;
  a1.act([&](Context& context) { on_auth_ack(context, vote); });
  EXPECT_EQ(a1.state.memory.election.votes, 1);
}

TEST(Takeover, RequiresKnownMaster) {
  Bench a(A);
  a.act([](Context& context) { take_over(context); });
  EXPECT_TRUE(a.noted("no takeover: not a replica of a known master"));
  Bench a1(A1);
  a1.mine().master = kNoNode;
  a1.act([](Context& context) { take_over(context); });
  EXPECT_TRUE(a1.mine().replica);
}

TEST(Takeover, SavesConfigAndEndsManualFailover) {
  Bench a1(A1);
  a1.state.memory.manual = {.running = true, .can_start = true};
  a1.act([](Context& context) { take_over(context); });
  EXPECT_TRUE(a1.asked.save && a1.asked.fsync);
  EXPECT_EQ(a1.state.memory.manual, ManualFailover{});
  EXPECT_EQ(a1.state.memory.replicating_from, kNoNode);
  EXPECT_FALSE(a1.state.written.nodes.at(A1).replica);
}

TEST(ClusterHealth, ComputesSizeCoverageAndMajority) {
  Bench a(A);
  const auto verdict = [&] { return judge_cluster(a.state, *a.settings); };
  EXPECT_TRUE(verdict().covered && verdict().majority);
  EXPECT_EQ(verdict().size, 3);
  a.record(C).pfail = true;  // two of three are a majority
  EXPECT_TRUE(verdict().covered && verdict().majority);
  a.record(B).pfail = true;
  EXPECT_TRUE(verdict().covered);
  EXPECT_FALSE(verdict().majority);
  a.record(B).pfail = false;
  a.record(C).fail = true;
  EXPECT_FALSE(verdict().covered);
  a.config().owner.replace(C, B);
  EXPECT_TRUE(verdict().covered && verdict().majority);
  EXPECT_EQ(verdict().size, 2);
  a.record(B).pfail = true;  // one of two is not a majority
  EXPECT_FALSE(verdict().majority);
  a.config().owner.assign(a.config().owner.size(), kNoNode);
  EXPECT_EQ(verdict().size, 0);
}

TEST(ClusterState, ReplicaHasNoRejoinDelay) {
  Bench a1(A1, failing_lab(), true);
  a1.state.memory.state_ok = false;
  a1.state.memory.rejoins = Rejoins::after_minority;
  a1.act([](Context& context) { update_state(context); });
  EXPECT_TRUE(a1.state.memory.state_ok);
  EXPECT_EQ(a1.state.memory.rejoins, Rejoins::at_once);
}

TEST(ManualFailover, OnlyRequestingReplicaEndsPause) {
  Bench a(A);
  a.state.memory.manual = {.running = true, .replica = A1};
  a.act([](Context& context) { on_calm_header(context, B1); });
  EXPECT_TRUE(writes_are_paused(a.state));
  a.act([](Context& context) { on_calm_header(context, A1); });
  EXPECT_FALSE(writes_are_paused(a.state));
  Bench timed(A, failing_lab(), true);  // with timed guards, a timeout ends the pause
  timed.state.memory.manual = {.running = true, .replica = A1};
  timed.act([](Context& context) { on_calm_header(context, A1); });
  EXPECT_TRUE(writes_are_paused(timed.state));
}

TEST(ManualFailover, RepliesOnRequestConnection) {
  for (const std::uint8_t streams : {std::uint8_t{1}, std::uint8_t{2}}) {
    LabOptions options = failing_lab();
    options.streams = streams;
    options.heartbeats = Heartbeats::ping_pong;
    Bench a(A, options, true);
    a.act([](Context& context) { on_mfstart(context, A1); });
    ASSERT_EQ(a.effects.outputs.size(), 1u);
    EXPECT_EQ(a.effects.outputs[0].stream, streams == 1 ? protocol::kOutbound : protocol::kReplies);
    EXPECT_EQ(a.sent_to(A1).front().header.type, PacketType::ping);
    EXPECT_EQ(a.effects.rearmed, std::vector<sim::StepCode>{make_step(StepKind::manual_ends)});
  }
}

// There are three masters. A has two replicas, and B has lost its only replica.
TEST(ReplicaMigration, RequiresHealthyOrphanedMasterWithSlots) {
  const auto moves = [](const std::function<void(Bench&)>& change) {
    Bench a1(A1);
    a1.record(B1).master = A;
    a1.state.memory.peers[B].migrate_target = true;
    change(a1);
    return !replica_migration_targets(a1.state, *a1.settings).empty();
  };
  EXPECT_TRUE(moves([](Bench&) {}));
  EXPECT_FALSE(moves([](Bench& a1) { a1.state.memory.peers.clear(); }));
  EXPECT_FALSE(moves([](Bench& a1) { a1.state.memory.state_ok = false; }));
  EXPECT_FALSE(moves([](Bench& a1) { a1.record(B).handshake = true; }));
  EXPECT_FALSE(moves([](Bench& a1) { a1.record(B1).pfail = true; }));
  EXPECT_FALSE(moves([](Bench& a1) { a1.config().owner.replace(B, C); }));
  EXPECT_FALSE(moves([](Bench& a1) {  // C has more replicas than A
    for (const NodeId node : {D, NodeId{6}, NodeId{7}}) {
      a1.config().nodes[node] = {.replica = true, .master = C};
    }
  }));
  for (const bool allowed : {true, false}) {
    LabOptions options = failing_lab();
    options.replica_migration = allowed;
    Bench a1(A1, options);
    a1.record(B1).master = A;
    a1.state.memory.peers[B].migrate_target = true;
    EXPECT_EQ(!replica_migration_targets(a1.state, *a1.settings).empty(), allowed);
  }
}

}  // namespace
}  // namespace slotlab::node
