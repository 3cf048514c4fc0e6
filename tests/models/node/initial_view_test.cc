// Tests the initial state against the contracts in initial.h.
// Model only, except for the tests that name a server.
#include <gtest/gtest.h>

#include "tests/models/node/replication_harness.h"

namespace slotlab::node {
namespace initial_view_test {

using namespace replication_harness;

// Redis 7.0.15, clusterProcessPacket raises the sender's epoch, which for a replica is its
// master's.
TEST(InitialNodeView, OnlyOtherReplicasHaveTheirMastersEpoch) {
  Server a1(A1);
  EXPECT_EQ(a1.record(B1).config_epoch, 2u);
  EXPECT_EQ(a1.myself().config_epoch, 0u);
}

TEST(InitialNodeView, KnowsWhichReplicasDoNotFailOver) {
  Server a(A);
  a.configure().no_failover = {to_actor(B1)};
  a.start_with({});
  EXPECT_TRUE(a.record(B1).no_failover);
  EXPECT_FALSE(a.record(A1).no_failover);
}

TEST(InitialNodeView, UnspecifiedValuesAreThoseOfTheCluster) {
  Server a(A);
  InitialView view;
  view.current_epoch = view.last_vote_epoch = 9;
  a.start_with(view);
  EXPECT_EQ(a.config().last_vote_epoch, 9u);
  view.current_epoch.reset();
  view.last_vote_epoch.reset();
  a.start_with(view);
  EXPECT_TRUE(a.state == Server(A).state);
}

TEST(InitialNodeView, SlotsOfAnUnknownNodeAreUnassigned) {
  Server a(A);
  InitialView view;
  view.unknown = {C};
  a.start_with(view);
  EXPECT_EQ(a.owner(kSlot8), kNoNode);
}

TEST(InitialNodeView, NodesConfIsNotTrackedWithoutCrashes) {
  Server a(A);
  a.configure().can_crash = false;
  a.start_with({});
  EXPECT_TRUE(*a.state.written == DurableState{});
}

TEST(InitialNodeView, HandoverOmitsOtherOwnersRolesAndNodes) {
  Server a(A, "handover");
  EXPECT_EQ(a.actor().describe_omission(), "");
  a.start_with({});
  EXPECT_EQ(a.actor().describe_omission(), "");
  InitialView views[3];
  views[0].owners[kSlot8] = B;
  views[1].masters_of[B1] = C;
  views[2].unknown = {B1};
  for (const InitialView& view : views) {
    a.start_with(view);
    EXPECT_TRUE(a.actor().describe_omission().starts_with("a view with other owners"));
  }
}

}  // namespace initial_view_test
}  // namespace slotlab::node
