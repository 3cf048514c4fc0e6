// Tests elections and promotion on the candidate (A1, a replica of A) and on the voters.
#include "models/node/failover/election.h"

#include <gtest/gtest.h>

#include "models/node/failover/detection.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace failover_election_test {

using protocol::PacketType;
using protocol::Rule;

protocol::Packet make_vote_request(Harness& harness, NodeId candidate) {
  protocol::Packet packet = harness.heartbeat_from(candidate);
  packet.header.type = PacketType::auth_request;
  packet.header.current_epoch = harness.config().current_epoch;
  return packet;
}

protocol::Packet make_vote(Harness& harness, NodeId voter) {
  protocol::Packet packet = harness.heartbeat_from(voter);
  packet.header.type = PacketType::auth_ack;
  return packet;
}

constexpr sim::StepCode kElectionExpires =
    make_step(StepKind::election_timeout, std::uint32_t{0}, 0);
constexpr sim::StepCode kRetryAllowed = make_step(StepKind::election_timeout, std::uint32_t{0}, 1);

TEST(Election, StartsWhenMasterFails) {
  Harness a1(A1);
  EXPECT_EQ(a1.find_step(kScheduleElection), nullptr);
  fail_master(a1);
  ASSERT_NE(a1.find_step(kScheduleElection), nullptr);
  EXPECT_EQ(a1.find_step(kScheduleElection)->budget, kElectionBudget);
  a1.take(kScheduleElection);
  EXPECT_TRUE(a1.state.memory.election.scheduled);
  EXPECT_EQ(a1.find_step(kScheduleElection), nullptr);
  EXPECT_EQ(a1.config().current_epoch, 3u);
  a1.take(kElectionDue);
  EXPECT_EQ(a1.config().current_epoch, 4u);
  EXPECT_EQ(a1.state.written->current_epoch, 4u);
  EXPECT_EQ(a1.count_packets(PacketType::auth_request), 4u);  // to masters and replicas
  EXPECT_FALSE(a1.sent_to(B).front().header.force_ack);
  EXPECT_EQ(a1.sent_to(B).front().header.current_epoch, 4u);
}

TEST(Election, WinsWithMajorityAndClaimsMasterSlots) {
  Harness a1(A1);
  fail_master(a1);
  a1.take(kScheduleElection);
  a1.take(kElectionDue);
  a1.receive(make_vote(a1, B));
  EXPECT_TRUE(a1.has_reason("wait/quorum"));
  EXPECT_TRUE(a1.myself().replica);
  a1.receive(make_vote(a1, C));
  EXPECT_FALSE(a1.myself().replica);
  EXPECT_EQ(a1.myself().config_epoch, 4u);
  EXPECT_EQ(a1.owner(kAnchorA), A1);
  EXPECT_EQ(a1.owner(kSlot7), A1);
  EXPECT_EQ(a1.owner(kAnchorB), B);
  EXPECT_EQ(a1.state.written->owner[kSlot7], A1);
  ASSERT_FALSE(a1.sent_to(B).empty());
  EXPECT_TRUE(a1.sent_to(B).back().header.slots.has(kSlot7));
  EXPECT_EQ(a1.sent_to(B).back().header.config_epoch, 4u);
  EXPECT_TRUE(a1.state.memory.state_ok);
}

TEST(Election, DoesNotClaimMigratedSlot) {
  Harness a1(A1);
  a1.config().owner[kSlot7] = B;  // A1 learned this before the failure
  fail_master(a1);
  a1.take(kScheduleElection);
  a1.take(kElectionDue);
  a1.receive(make_vote(a1, B));
  a1.receive(make_vote(a1, C));
  EXPECT_EQ(a1.owner(kAnchorA), A1);
  EXPECT_EQ(a1.owner(kSlot7), B);
}

TEST(Election, RecordsReasonWhenNotStarted) {
  Harness a(A);
  const auto step = [](Harness& harness) {
    harness.run_handler([](Context& c) { election_step(c); });
  };
  step(a);
  EXPECT_TRUE(a.has_reason("skip-election", "this node is a master"));
  Harness a1(A1);
  step(a1);
  EXPECT_TRUE(a1.has_reason("skip-election", "the master has not failed"));
  fail_master(a1);
  a1.myself().no_failover = true;
  step(a1);
  EXPECT_TRUE(a1.has_reason("skip-election", "failover is disabled on this replica"));
  a1.myself().no_failover = false;
  a1.myself().master = kNoNode;
  step(a1);
  EXPECT_TRUE(a1.has_reason("skip-election", "the master is unknown"));
}

TEST(Election, ReplacesEmptyMasterOnlyInValkey) {
  for (const std::string dialect : {"redis-7.2", "valkey-8.0"}) {
    Harness a1(A1, failover_options(dialect));
    a1.config().owner.replace(A, B);
    fail_master(a1);
    EXPECT_EQ(a1.find_step(kScheduleElection) != nullptr, dialect == "valkey-8.0") << dialect;
  }
}

TEST(Election, ExpiresAndCanBeRetried) {
  Harness a1(A1);
  fail_master(a1);
  a1.take(kScheduleElection);
  EXPECT_EQ(a1.find_step(kElectionExpires), nullptr);
  a1.take(kElectionDue);
  ASSERT_NE(a1.find_step(kElectionExpires), nullptr);
  a1.take(kElectionExpires);
  EXPECT_EQ(a1.state.memory.election, Election{.epoch = a1.config().current_epoch});
  protocol::Packet vote = make_vote(a1, B);
  vote.header.current_epoch = a1.config().current_epoch;
  a1.receive(vote);
  EXPECT_TRUE(a1.has_reason("ignore"));
  a1.take(kScheduleElection);
  --vote.header.current_epoch;
  a1.receive(vote);
  EXPECT_TRUE(a1.has_reason("ignore/late"));
}

TEST(Election, DelaysRetryWithTimedGuards) {
  Harness a1(A1, failover_options(), true);
  fail_master(a1);
  EXPECT_EQ(a1.find_step(kScheduleElection)->budget, sim::kNoBudget);
  a1.take(kScheduleElection);
  a1.take(kElectionDue);
  EXPECT_EQ(a1.find_step(kElectionExpires)->delay_min, sim::milliseconds(30000));
  a1.take(kElectionExpires);
  EXPECT_EQ(a1.find_step(kScheduleElection), nullptr);
  a1.run_handler([](Context& context) { election_step(context); });
  EXPECT_TRUE(a1.has_reason("skip-election", "the last attempt is too recent"));
  a1.take(kRetryAllowed);
  EXPECT_NE(a1.find_step(kScheduleElection), nullptr);
}

TEST(Election, WaitsOneSecondPerRank) {
  Harness a1(A1, failover_options(), true);
  a1.record(B1).master = A;
  a1.state.memory.peers[B1].offset = 5;
  a1.state.memory.offset = 4;
  fail_master(a1);
  a1.take(kScheduleElection);
  EXPECT_EQ(a1.state.memory.election.rank, 1);
  EXPECT_EQ(a1.find_step(kElectionDue)->delay_min, sim::milliseconds(1500));
  EXPECT_EQ(a1.find_step(kElectionDue)->delay_max, sim::milliseconds(2099));
}

TEST(Election, EqualOffsetsAreRankedByIdInValkey) {
  for (const std::string dialect : {"redis-7.0", "valkey-8.0"}) {
    Harness b1(B1, failover_options(dialect), true);
    b1.record(A1).master = B;  // A1 has the smaller id
    EXPECT_EQ(election_rank(b1.state, *b1.settings), dialect == "valkey-8.0" ? 1 : 0) << dialect;
  }
}

TEST(Vote, IsGrantedOncePerEpochAndPersisted) {
  Harness b(B);
  fail_master(b);
  b.config().current_epoch = 4;
  b.receive(make_vote_request(b, A1));
  ASSERT_EQ(b.sent_to(A1).size(), 1u);
  EXPECT_EQ(b.sent_to(A1).front().header.type, PacketType::auth_ack);
  EXPECT_EQ(b.config().last_vote_epoch, 4u);
  EXPECT_TRUE(b.todo.fsync);
  EXPECT_EQ(b.state.written->last_vote_epoch, 4u);
  b.receive(make_vote_request(b, A1));
  EXPECT_TRUE(b.has_reason("deny-vote", "already voted in this epoch"));
  EXPECT_TRUE(b.effects.outputs.empty());
}

TEST(Vote, IsNotPersistedInRedis30) {
  Harness b(B, failover_options("redis-3.0"));
  fail_master(b);
  b.record(A1).config_epoch = 1;  // otherwise the header itself would trigger a save
  b.config().current_epoch = 4;
  b.receive(make_vote_request(b, A1));
  EXPECT_EQ(b.config().last_vote_epoch, 4u);
  EXPECT_EQ(b.state.written->last_vote_epoch, 0u);
  EXPECT_EQ(b.count_packets(PacketType::auth_ack), 1u);
}

TEST(Vote, RecordsReasonWhenDenied) {
  Harness a1(A1);
  a1.receive(make_vote_request(a1, B1));
  EXPECT_TRUE(a1.has_reason("deny-vote", "this node is not a master with slots"));
  Harness b(B);
  b.receive(make_vote_request(b, A1));
  EXPECT_TRUE(b.has_reason("deny-vote", "its master has not failed"));
  b.receive(make_vote_request(b, C));
  EXPECT_TRUE(b.has_reason("deny-vote", "the candidate is a master"));
  protocol::Packet stale = make_vote_request(b, A1);
  stale.header.current_epoch = 2;
  b.receive(stale);
  EXPECT_TRUE(b.has_reason("deny-vote", "stale epoch"));
  b.record(A1).master = kNoNode;
  b.receive(make_vote_request(b, A1));
  EXPECT_TRUE(b.has_reason("deny-vote", "the candidate's master is unknown"));
}

TEST(Vote, IsGrantedToForcedRequestWhileMasterIsUp) {
  Harness b(B);
  protocol::Packet request = make_vote_request(b, A1);
  request.header.force_ack = true;
  b.receive(request);
  EXPECT_EQ(b.count_packets(PacketType::auth_ack), 1u);
}

TEST(Vote, IsDeniedForStaleSlotClaim) {
  Harness b(B);
  fail_master(b);
  b.config().owner[kSlot7] = B;
  protocol::Packet request = make_vote_request(b, A1);
  request.header.slots.add(kSlot7);
  request.header.config_epoch = 1;  // B owns slot 7 at epoch 2
  b.receive(request);
  EXPECT_TRUE(b.has_reason("deny-vote", "a slot is claimed at a greater epoch"));
  b.state.memory.not_claiming.add(kSlot7);  // the epoch check skips unclaimed slots
  b.receive(request);
  EXPECT_EQ(b.count_packets(PacketType::auth_ack), 1u);
}

TEST(Vote, IsRateLimitedPerMasterWithTimedGuards) {
  Harness b(B, failover_options(), true);
  fail_master(b);
  b.config().current_epoch = 4;
  b.receive(make_vote_request(b, A1));
  b.config().current_epoch = 5;
  b.receive(make_vote_request(b, A1));
  EXPECT_TRUE(b.has_reason("deny-vote", "recently voted for a replica of this master"));
  b.take(make_step(StepKind::vote_cooldown, A));
  b.receive(make_vote_request(b, A1));
  EXPECT_EQ(b.count_packets(PacketType::auth_ack), 1u);
}

TEST(VoteCount, IgnoresReplicasAndStaleEpochs) {
  Harness a1(A1);
  fail_master(a1);
  a1.take(kScheduleElection);
  a1.take(kElectionDue);
  a1.receive(make_vote(a1, B1));
  EXPECT_TRUE(a1.has_reason("ignore/sender-role"));
  protocol::Packet stale = make_vote(a1, B);
  stale.header.current_epoch = 3;
  a1.receive(stale);
  EXPECT_TRUE(a1.has_reason("ignore/late"));
  EXPECT_EQ(a1.state.memory.election.votes, 0);
}

TEST(VoteCount, DoesNotDeduplicateVoters) {
  Harness a1(A1);
  fail_master(a1);
  a1.take(kScheduleElection);
  a1.take(kElectionDue);
  a1.receive(make_vote(a1, B));
  a1.receive(make_vote(a1, B));
  EXPECT_FALSE(a1.myself().replica);
}

TEST(Election, KeepsGreaterEpochFromConcurrentBumpepoch) {
  Harness a1(A1);
  fail_master(a1);
  a1.take(kScheduleElection);
  a1.take(kElectionDue);
  EXPECT_EQ(a1.run_text("CLUSTER BUMPEPOCH"), "BUMPED 5");
  a1.receive(make_vote(a1, B));
  a1.receive(make_vote(a1, C));
  EXPECT_FALSE(a1.myself().replica);
  EXPECT_EQ(a1.myself().config_epoch, 5u);
}

}  // namespace failover_election_test
}  // namespace slotlab::node
