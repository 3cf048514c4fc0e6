// Tests elections and promotion on the candidate (A1, a replica of A) and on the voters.
#include "models/node/failover/election.h"

#include <gtest/gtest.h>

#include "models/node/failover/detection.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace {

using protocol::PacketType;
using protocol::Rule;

protocol::Packet request_of(Bench& bench, NodeId candidate) {
  protocol::Packet packet = bench.header_of(candidate);
  packet.header.type = PacketType::auth_request;
  packet.header.current_epoch = bench.config().current_epoch;
  return packet;
}

protocol::Packet vote_of(Bench& bench, NodeId voter) {
  protocol::Packet packet = bench.header_of(voter);
  packet.header.type = PacketType::auth_ack;
  return packet;
}

constexpr sim::StepCode kExpires = make_step(StepKind::election_expires, std::uint32_t{0}, 0);
constexpr sim::StepCode kRested = make_step(StepKind::election_expires, std::uint32_t{0}, 1);

TEST(Election, StartsWhenMasterFails) {
  Bench a1(A1);
  EXPECT_EQ(a1.offered(kBegin), nullptr);
  master_fails(a1);
  ASSERT_NE(a1.offered(kBegin), nullptr);
  EXPECT_EQ(a1.offered(kBegin)->budget, kElectionBudget);
  a1.take(kBegin);
  EXPECT_TRUE(a1.state.memory.election.scheduled);
  EXPECT_EQ(a1.offered(kBegin), nullptr);
  EXPECT_EQ(a1.config().current_epoch, 3u);
  a1.take(kDue);
  EXPECT_EQ(a1.config().current_epoch, 4u);
  EXPECT_EQ(a1.state.written.current_epoch, 4u);
  EXPECT_EQ(a1.packets_of(PacketType::auth_request), 4u);  // to masters and replicas
  EXPECT_FALSE(a1.sent_to(B).front().header.force_ack);
  EXPECT_EQ(a1.sent_to(B).front().header.current_epoch, 4u);
}

TEST(Election, WinsWithMajorityAndClaimsMasterSlots) {
  Bench a1(A1);
  master_fails(a1);
  a1.take(kBegin);
  a1.take(kDue);
  a1.hears(vote_of(a1, B));
  EXPECT_TRUE(a1.noted("election: no majority of votes yet"));
  EXPECT_TRUE(a1.mine().replica);
  a1.hears(vote_of(a1, C));
  EXPECT_FALSE(a1.mine().replica);
  EXPECT_EQ(a1.mine().config_epoch, 4u);
  EXPECT_EQ(a1.owner(kHomeA), A1);
  EXPECT_EQ(a1.owner(kSeven), A1);
  EXPECT_EQ(a1.owner(kHomeB), B);
  EXPECT_EQ(a1.state.written.owner[kSeven], A1);
  ASSERT_FALSE(a1.sent_to(B).empty());
  EXPECT_TRUE(a1.sent_to(B).back().header.slots.has(kSeven));
  EXPECT_EQ(a1.sent_to(B).back().header.config_epoch, 4u);
  EXPECT_TRUE(a1.state.memory.state_ok);
}

TEST(Election, DoesNotClaimMigratedSlot) {
  Bench a1(A1);
  a1.config().owner[kSeven] = B;  // A1 learned this before the failure
  master_fails(a1);
  a1.take(kBegin);
  a1.take(kDue);
  a1.hears(vote_of(a1, B));
  a1.hears(vote_of(a1, C));
  EXPECT_EQ(a1.owner(kHomeA), A1);
  EXPECT_EQ(a1.owner(kSeven), B);
}

TEST(Election, RecordsReasonWhenNotStarted) {
  Bench a(A);
  const auto step = [](Bench& bench) { bench.act([](Context& c) { election_step(c); }); };
  step(a);
  EXPECT_TRUE(a.noted("no election: this node is a master"));
  Bench a1(A1);
  step(a1);
  EXPECT_TRUE(a1.noted("no election: the master has not failed"));
  master_fails(a1);
  a1.mine().no_failover = true;
  step(a1);
  EXPECT_TRUE(a1.noted("no election: failover is disabled on this replica"));
  a1.mine().no_failover = false;
  a1.mine().master = kNoNode;
  step(a1);
  EXPECT_TRUE(a1.noted("no election: the master is unknown"));
}

TEST(Election, ReplacesEmptyMasterOnlyInValkey) {
  for (const std::string dialect : {"redis-7.2", "valkey-8.0"}) {
    Bench a1(A1, failing_lab(dialect));
    a1.config().owner.replace(A, B);
    master_fails(a1);
    EXPECT_EQ(a1.offered(kBegin) != nullptr, dialect == "valkey-8.0") << dialect;
  }
}

TEST(Election, ExpiresAndCanBeRetried) {
  Bench a1(A1);
  master_fails(a1);
  a1.take(kBegin);
  EXPECT_EQ(a1.offered(kExpires), nullptr);
  a1.take(kDue);
  ASSERT_NE(a1.offered(kExpires), nullptr);
  a1.take(kExpires);
  EXPECT_EQ(a1.state.memory.election, Election{});
  a1.hears(vote_of(a1, B));
  EXPECT_TRUE(a1.noted("vote ignored: no election"));
  ASSERT_NE(a1.offered(kBegin), nullptr);
}

TEST(Election, DelaysRetryWithTimedGuards) {
  Bench a1(A1, failing_lab(), true);
  master_fails(a1);
  EXPECT_EQ(a1.offered(kBegin)->budget, sim::kNoBudget);
  a1.take(kBegin);
  a1.take(kDue);
  EXPECT_EQ(a1.offered(kExpires)->delay_min, sim::milliseconds(30000));
  a1.take(kExpires);
  EXPECT_EQ(a1.offered(kBegin), nullptr);
  a1.act([](Context& context) { election_step(context); });
  EXPECT_TRUE(a1.noted("no election: the last attempt is too recent"));
  a1.take(kRested);
  EXPECT_NE(a1.offered(kBegin), nullptr);
}

TEST(Election, WaitsOneSecondPerRank) {
  Bench a1(A1, failing_lab(), true);
  a1.record(B1).master = A;
  a1.state.memory.peers[B1].offset = 5;
  a1.state.memory.offset = 4;
  master_fails(a1);
  a1.take(kBegin);
  EXPECT_EQ(a1.state.memory.election.rank, 1);
  EXPECT_EQ(a1.offered(kDue)->delay_min, sim::milliseconds(1500));
  EXPECT_EQ(a1.offered(kDue)->delay_max, sim::milliseconds(2099));
}

TEST(Election, EqualOffsetsAreRankedByIdInValkey) {
  for (const std::string dialect : {"redis-7.0", "valkey-8.0"}) {
    Bench b1(B1, failing_lab(dialect), true);
    b1.record(A1).master = B;  // A1 has the smaller id
    EXPECT_EQ(election_rank(b1.state, *b1.settings), dialect == "valkey-8.0" ? 1 : 0) << dialect;
  }
}

TEST(Vote, IsGrantedOncePerEpochAndPersisted) {
  Bench b(B);
  master_fails(b);
  b.config().current_epoch = 4;
  b.hears(request_of(b, A1));
  ASSERT_EQ(b.sent_to(A1).size(), 1u);
  EXPECT_EQ(b.sent_to(A1).front().header.type, PacketType::auth_ack);
  EXPECT_EQ(b.config().last_vote_epoch, 4u);
  EXPECT_TRUE(b.asked.fsync);
  EXPECT_EQ(b.state.written.last_vote_epoch, 4u);
  b.hears(request_of(b, A1));
  EXPECT_TRUE(b.noted("no vote: already voted in this epoch"));
  EXPECT_TRUE(b.effects.outputs.empty());
}

TEST(Vote, IsNotPersistedInRedis30) {
  Bench b(B, failing_lab("redis-3.0"));
  master_fails(b);
  b.record(A1).config_epoch = 1;  // otherwise the header itself would trigger a save
  b.config().current_epoch = 4;
  b.hears(request_of(b, A1));
  EXPECT_EQ(b.config().last_vote_epoch, 4u);
  EXPECT_EQ(b.state.written.last_vote_epoch, 0u);
  EXPECT_EQ(b.packets_of(PacketType::auth_ack), 1u);
}

TEST(Vote, RecordsReasonWhenDenied) {
  Bench a1(A1);
  a1.hears(request_of(a1, B1));
  EXPECT_TRUE(a1.noted("no vote: this node is not a master with slots"));
  Bench b(B);
  b.hears(request_of(b, A1));
  EXPECT_TRUE(b.noted("no vote: its master has not failed"));
  b.hears(request_of(b, C));
  EXPECT_TRUE(b.noted("no vote: the candidate is a master"));
  protocol::Packet old = request_of(b, A1);
  old.header.current_epoch = 2;
  b.hears(old);
  EXPECT_TRUE(b.noted("no vote: stale epoch"));
  b.record(A1).master = kNoNode;
  b.hears(request_of(b, A1));
  EXPECT_TRUE(b.noted("no vote: the candidate's master is unknown"));
}

TEST(Vote, IsGrantedToForcedRequestWhileMasterIsUp) {
  Bench b(B);
  protocol::Packet request = request_of(b, A1);
  request.header.force_ack = true;
  b.hears(request);
  EXPECT_EQ(b.packets_of(PacketType::auth_ack), 1u);
}

TEST(Vote, IsDeniedForStaleSlotClaim) {
  Bench b(B);
  master_fails(b);
  b.config().owner[kSeven] = B;
  protocol::Packet request = request_of(b, A1);
  request.header.slots.add(kSeven);
  request.header.config_epoch = 1;  // B owns slot 7 at epoch 2
  b.hears(request);
  EXPECT_TRUE(b.noted("no vote: a slot is claimed at a greater epoch"));
  b.state.memory.not_claiming.add(kSeven);  // the epoch check skips unclaimed slots
  b.hears(request);
  EXPECT_EQ(b.packets_of(PacketType::auth_ack), 1u);
}

TEST(Vote, IsRateLimitedPerMasterWithTimedGuards) {
  Bench b(B, failing_lab(), true);
  master_fails(b);
  b.config().current_epoch = 4;
  b.hears(request_of(b, A1));
  b.config().current_epoch = 5;
  b.hears(request_of(b, A1));
  EXPECT_TRUE(b.noted("no vote: recently voted for a replica of this master"));
  b.take(make_step(StepKind::vote_gets_old, A));
  b.hears(request_of(b, A1));
  EXPECT_EQ(b.packets_of(PacketType::auth_ack), 1u);
}

TEST(VoteCount, IgnoresReplicasAndStaleEpochs) {
  Bench a1(A1);
  master_fails(a1);
  a1.take(kBegin);
  a1.take(kDue);
  a1.hears(vote_of(a1, B1));
  EXPECT_TRUE(a1.noted("vote ignored: not from a master with slots"));
  protocol::Packet old = vote_of(a1, B);
  old.header.current_epoch = 3;
  a1.hears(old);
  EXPECT_TRUE(a1.noted("vote ignored: stale epoch"));
  EXPECT_EQ(a1.state.memory.election.votes, 0);
}

TEST(VoteCount, DoesNotDeduplicateVoters) {
  Bench a1(A1);
  master_fails(a1);
  a1.take(kBegin);
  a1.take(kDue);
  a1.hears(vote_of(a1, B));
  a1.hears(vote_of(a1, B));
  EXPECT_FALSE(a1.mine().replica);
}

TEST(Election, KeepsGreaterEpochFromConcurrentBumpepoch) {
  Bench a1(A1);
  master_fails(a1);
  a1.take(kBegin);
  a1.take(kDue);
  EXPECT_EQ(a1.answer("CLUSTER BUMPEPOCH"), "BUMPED 5");
  a1.hears(vote_of(a1, B));
  a1.hears(vote_of(a1, C));
  EXPECT_FALSE(a1.mine().replica);
  EXPECT_EQ(a1.mine().config_epoch, 5u);
}

}  // namespace
}  // namespace slotlab::node
