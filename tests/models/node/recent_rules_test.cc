// Tests the rules introduced in Redis 8 and Valkey 9, each enabled and disabled. Rules that show in
// transcripts of real servers are tested in tests/models/conformance/transcripts_test.cc.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace {

using protocol::PacketType;
using protocol::Rule;

LabOptions valkey(Rule rule, bool on) {
  LabOptions options = failing_lab("valkey-9");
  if (!on) options.rules = {{rule, false}};
  return options;
}

protocol::Packet of_type(Bench& bench, NodeId sender, PacketType type) {
  protocol::Packet packet = with_type(bench.header_of(sender), type);
  packet.header.current_epoch = bench.config().current_epoch;
  return packet;
}

// Returns the minimum delay before A1 requests votes.
sim::Duration wait_of_a1(Rule rule, bool on) {
  Bench a1(A1, valkey(rule, on), true);
  master_fails(a1);
  a1.take(kBegin);
  return a1.offered(kDue)->delay_min;
}

TEST(RecentRules, BestReplicaRequestsVotesImmediatelyWithForceAck) {
  EXPECT_EQ(wait_of_a1(Rule::best_replica_at_once, true), sim::Duration{});
  EXPECT_GT(wait_of_a1(Rule::best_replica_at_once, false), sim::Duration{});
  for (const bool on : {true, false}) {
    Bench a1(A1, valkey(Rule::best_replica_at_once, on));
    master_fails(a1);
    a1.take(kBegin);
    a1.take(kDue);
    EXPECT_EQ(a1.sent_to(B).front().header.force_ack, on);
  }
}

TEST(RecentRules, StaggersElectionsOfTwoFailedMasters) {
  for (const bool on : {true, false}) {
    LabOptions options = valkey(Rule::failed_masters_ranked, on);
    options.rules.emplace_back(Rule::best_replica_at_once, false);
    Bench b1(B1, options, true);
    master_fails(b1, A);
    master_fails(b1, B);
    b1.take(kBegin);
    EXPECT_EQ(b1.state.memory.election.rank, on ? 1 : 0);
  }
}

TEST(RecentRules, ElectionDelayScalesWithNodeTimeout) {
  for (const bool on : {true, false}) {
    LabOptions options = valkey(Rule::short_election_delay, on);
    options.rules.emplace_back(Rule::best_replica_at_once, false);
    Bench a1(A1, options, true);
    auto changed = std::make_shared<NodeSettings>(*a1.settings);
    changed->node_timeout = sim::milliseconds(3000);
    a1.settings = changed;
    master_fails(a1);
    a1.take(kBegin);
    EXPECT_EQ(a1.offered(kDue)->delay_min, sim::milliseconds(on ? 100 : 500));
  }
}

TEST(RecentRules, VotesAreNotRateLimitedPerMaster) {
  for (const bool spaced : {false, true}) {
    LabOptions options = failing_lab("valkey-9");
    if (spaced) options.rules = {{Rule::votes_spaced, true}};
    Bench b(B, options, true);
    master_fails(b);
    b.config().current_epoch = 4;
    b.hears(of_type(b, A1, PacketType::auth_request));
    b.config().current_epoch = 5;
    b.hears(of_type(b, A1, PacketType::auth_request));
    EXPECT_EQ(b.packets_of(PacketType::auth_ack), spaced ? 0u : 1u);
  }
}

TEST(RecentRules, DeniedCandidateReceivesUpdate) {
  for (const bool on : {true, false}) {
    Bench b(B, valkey(Rule::denied_vote_updates, on));
    master_fails(b);
    b.config().owner[kSeven] = B;
    protocol::Packet request = of_type(b, A1, PacketType::auth_request);
    request.header.slots.add(kSeven);
    request.header.config_epoch = 1;  // B owns slot 7 at epoch 2
    b.hears(request);
    EXPECT_EQ(b.packets_of(PacketType::auth_ack), 0u);
    EXPECT_EQ(b.packets_of(PacketType::update), on ? 1u : 0u);
  }
}

TEST(RecentRules, DropsStalePacketFromDemotedMaster) {
  for (const bool on : {true, false}) {
    LabOptions options = valkey(Rule::old_role_dropped, on);
    options.epoch_a = 5;
    Bench c(C, options);
    protocol::Packet packet = c.header_of(A);
    packet.header.replica = true;
    packet.header.master_of = A1;
    packet.header.config_epoch = 4;
    c.hears(packet);
    EXPECT_EQ(c.record(A).replica, !on);
  }
}

TEST(RecentRules, BroadcastsNewEpoch) {
  for (const bool on : {true, false}) {
    Bench a(A, valkey(Rule::epoch_change_broadcast, on));
    a.run("CLUSTER BUMPEPOCH");
    EXPECT_EQ(a.sent_to(B).size(), on ? 1u : 0u);
  }
}

TEST(RecentRules, PromotedReplicaDeletesKeysInUnownedSlots) {
  for (const bool on : {true, false}) {
    Bench a1(A1, valkey(Rule::promotion_checks_keys, on));
    a1.put_key(kHomeB);
    a1.run("CLUSTER FAILOVER TAKEOVER");
    EXPECT_EQ(a1.state.keys[kHomeB].empty(), on);
  }
}

TEST(RecentRules, CrossslotTakesPrecedenceOverClusterdown) {
  for (const bool on : {true, false}) {
    Bench a(A, valkey(Rule::crossslot_first, on));
    a.config().owner.assign(a.config().owner.size(), kNoNode);
    EXPECT_EQ(a.run("MGET a b").text.substr(0, 9), on ? "CROSSSLOT" : "CLUSTERDO");
  }
}

}  // namespace
}  // namespace slotlab::node
