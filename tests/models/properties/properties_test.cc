// Tests the result and explanation of each property on manually constructed states.
#include <set>

#include "tests/models/properties/fixture.h"

namespace slotlab::properties {
namespace properties_test {

void save_owner(node::NodeState& state, protocol::NodeId owner) {
  node::DurableState file = *state.written;
  file.owner[kSlot7] = owner;
  state.written = file;
}

TEST_F(Properties, InitialStateSatisfiesAllButTermination) {
  for (const char* name :
       {"slot-has-owner", "one-owner", "unique-epochs", "views-agree", "no-open-slots"}) {
    EXPECT_EQ(evaluate(name), "holds") << name;
  }
  EXPECT_EQ(evaluate("procedure-terminates"),
            "operator is still at step 1, where it may idle ('fair: true' forbids it)");
}

TEST_F(Properties, InitialStateReachesNoGoal) {
  for (const PropertyInfo& entry : registry()) {
    if (entry.name == kSlotsMoved) continue;  // true if no move is requested
    if (entry.modality == sim::Modality::sometimes) {
      EXPECT_NE(evaluate(std::string(entry.name)), "holds") << entry.name;
    }
  }
}

TEST_F(Properties, SlotHasOwnerRequiresSelfClaim) {
  config(kA).owner[kSlot7] = kB;  // step 5 before step 4: A sees B as the owner, B sees A
  EXPECT_EQ(evaluate("slot-has-owner"), "slot 7 has no owner");
  EXPECT_EQ(evaluate("unowned"), "holds");
  config(kB).owner[kSlot7] = kB;
  EXPECT_EQ(evaluate("slot-has-owner"), "holds");
}

TEST_F(Properties, SlotHasOwnerUsesPersistedConfigOfDownNode) {
  set(kA, Status::down);
  EXPECT_EQ(evaluate("slot-has-owner"), "holds");
  save_owner(states[0], kB);  // a restart loads this, not the in-memory view
  EXPECT_EQ(evaluate("slot-has-owner"), "slot 7 has no owner");
  save_owner(states[0], kA);
  set(kA, Status::permanently_down);
  EXPECT_EQ(evaluate("slot-has-owner"), "slot 7 has no owner");
}

// B is permanently down. C becomes its replica, and A is the only voter.
TEST_F(Properties, FailoverIsImpossibleWithStaleConfigEpoch) {
  set(kB, Status::permanently_down);
  EXPECT_EQ(evaluate("failover-possible"), "holds");  // holds trivially: B has no replica
  node::NodeRecord& me = config(kC).nodes.at(kC);
  me.replica = true;
  me.master = kB;
  config(kA).nodes.at(kC) = me;
  config(kC).owner.replace(kC, kA);
  states[2].memory.size = 1;
  EXPECT_EQ(evaluate("failover-possible"), "holds");
  EXPECT_NE(evaluate("failover-impossible"), "holds");
  ++config(kA).nodes.at(kB).config_epoch;  // A knows a newer epoch than C does
  EXPECT_EQ(evaluate("failover-possible"),
            "B is permanently down, and C would get 0 of 1 required votes (a slot is "
            "claimed at a greater epoch)");
  EXPECT_EQ(evaluate("failover-impossible"), "holds");
  config(kC).nodes.at(kB).config_epoch = config(kA).nodes.at(kB).config_epoch;
  EXPECT_EQ(evaluate("failover-possible"), "holds");
}

TEST_F(Properties, AnchorSlotIsExemptOnlyIfNodeIsPermanentlyDown) {
  set(kB, Status::permanently_down);
  EXPECT_EQ(evaluate("slot-has-owner"), "holds");
  EXPECT_EQ(evaluate("views-agree"), "holds");
  set(kB, Status::up);
  set_owner_in_all_views(kAnchorB, kA);
  config(kA).owner[kAnchorB] = kB;
  EXPECT_EQ(evaluate("slot-has-owner"), "B's other slot has no owner");
}

TEST_F(Properties, OneOwnerAllowsTwoClaimsWithDifferentEpochsOnly) {
  config(kB).owner[kSlot7] = kB;
  EXPECT_EQ(evaluate("one-owner"), "holds");
  EXPECT_EQ(evaluate("conflicting-claims"), "holds");
  config(kB).nodes.at(kB).config_epoch = 1;
  EXPECT_EQ(evaluate("one-owner"), "slot 7 is claimed by A and B with config epoch 1");
  set(kA, Status::paused);
  EXPECT_NE(evaluate("one-owner"), "holds");
  set(kA, Status::down);
  EXPECT_EQ(evaluate("one-owner"), "holds");
  set(kA, Status::up);
  config(kB).nodes.at(kB).replica = true;
  EXPECT_EQ(evaluate("one-owner"), "holds");
}

TEST_F(Properties, UniqueEpochsComparesOwnEpochsOfLiveMasters) {
  config(kA).nodes.at(kC).config_epoch = 1;  // A's view of C is irrelevant
  EXPECT_EQ(evaluate("unique-epochs"), "holds");
  config(kC).nodes.at(kC).config_epoch = 2;
  EXPECT_EQ(evaluate("unique-epochs"), "B and C both have config epoch 2");
  EXPECT_EQ(evaluate("epoch-collision"), "holds");
  set(kB, Status::down);
  EXPECT_EQ(evaluate("unique-epochs"), "holds");
}

TEST_F(Properties, ViewsAgreeComparesAllLiveNodes) {
  config(kC).owner[kSlot7] = kB;
  EXPECT_EQ(evaluate("views-agree"), "slot 7: A sees A as the owner, C sees B");
  set(kC, Status::down);
  EXPECT_EQ(evaluate("views-agree"), "holds");
  set(kC, Status::up);
  config(kC).owner[kSlot7] = kNoNode;
  EXPECT_EQ(evaluate("views-agree"), "slot 7: C lists no owner");
}

TEST_F(Properties, ViewsAgreeRequiresOwnerToClaimSlot) {
  set_owner_in_all_views(kSlot7, kB);
  EXPECT_EQ(evaluate("views-agree"), "holds");
  set(kB, Status::down);
  save_owner(states[1], kA);
  EXPECT_EQ(evaluate("views-agree"), "slot 7: assigned to B, which does not claim it");
  save_owner(states[1], kB);
  EXPECT_EQ(evaluate("views-agree"), "holds");
  set(kB, Status::permanently_down);
  EXPECT_EQ(evaluate("views-agree"), "slot 7: assigned to B, which is permanently down");
}

TEST_F(Properties, NoOpenSlotsChecksLiveAndRestartableNodes) {
  config(kA).migrating_to[kSlot7] = kB;
  EXPECT_EQ(evaluate("no-open-slots"), "slot 7 is still open on A: migrating to B");
  set(kA, Status::down);
  EXPECT_EQ(evaluate("no-open-slots"), "holds");  // the migrating state was not persisted
  set(kA, Status::up);
  config(kA).migrating_to[kSlot7] = kNoNode;
  config(kB).importing_from[kSlot7] = kA;
  EXPECT_EQ(evaluate("no-open-slots"), "slot 7 is still open on B: importing from A");
  set(kB, Status::permanently_down);
  EXPECT_EQ(evaluate("no-open-slots"), "holds");
}

TEST_F(Properties, AbortCountsAsTermination) {
  op->abort();
  EXPECT_EQ(evaluate("procedure-terminates"), "holds");
  EXPECT_EQ(evaluate("operator-aborted"), "holds");
  EXPECT_NE(evaluate("procedure-done"), "holds");
}

TEST_F(Properties, DetectsReachabilityGoals) {
  set(kC, Status::down);
  EXPECT_EQ(evaluate("crashed"), "holds");
  set(kC, Status::paused);
  EXPECT_EQ(evaluate("paused"), "holds");
  EXPECT_NE(evaluate("crashed"), "holds");
  env_.link_status[1] = sim::LinkStatus::permanently_partitioned;
  EXPECT_EQ(evaluate("partitioned"), "holds");
  config(kB).owner[kSlot7] = kB;
  EXPECT_EQ(evaluate("owner-changed"), "holds");
  set(kB, Status::down);
  EXPECT_NE(evaluate("owner-changed"), "holds");
  config(kA).nodes.at(kA).replica = true;
  EXPECT_EQ(evaluate("demoted"), "holds");
}

TEST_F(Properties, NoOrphanedKeysChecksOnlyLiveMasters) {
  add_initial_key();
  EXPECT_EQ(evaluate("no-orphaned-keys"), "holds");
  put_key(kB, "v0");
  EXPECT_EQ(evaluate("no-orphaned-keys"), "B keeps the key k{41432} without owning slot 7");
  set(kB, Status::down);
  EXPECT_EQ(evaluate("no-orphaned-keys"), "holds");
  set(kB, Status::up);
  config(kB).nodes.at(kB).replica = true;
  EXPECT_EQ(evaluate("no-orphaned-keys"), "holds");
}

TEST_F(Properties, NoKeyLossAcceptsCopyOnAnyNode) {
  add_initial_key();
  EXPECT_EQ(evaluate("no-key-loss"), "holds");
  remove_key(kA);
  EXPECT_EQ(evaluate("no-key-loss"), "k{41432} is lost");
  put_key(kC, "another value");
  EXPECT_EQ(evaluate("no-key-loss"), "holds");
  set(kC, Status::down);
  EXPECT_EQ(evaluate("no-key-loss"), "holds");
  set(kC, Status::permanently_down);
  EXPECT_EQ(evaluate("no-key-loss"), "k{41432} is lost");
}

TEST_F(Properties, NoLostWritesFollowsAskRedirection) {
  add_initial_key();
  EXPECT_EQ(evaluate("no-lost-writes"), "holds");
  remove_key(kA);
  put_key(kB, "v0");  // no redirection leads to B
  EXPECT_EQ(evaluate("no-lost-writes"), "clients cannot reach the key k{41432} on B");
  config(kA).migrating_to[kSlot7] = kB;
  EXPECT_NE(evaluate("no-lost-writes"), "holds");  // B is not importing, so it redirects
  config(kB).importing_from[kSlot7] = kA;
  EXPECT_EQ(evaluate("no-lost-writes"), "holds");
  put_key(kB, "older");
  EXPECT_EQ(evaluate("no-lost-writes"),
            "the last write of the key k{41432} is lost: B has 'older'");
}

TEST_F(Properties, NoLostWritesExemptsPermanentlyDownNodes) {
  add_initial_key();
  set(kA, Status::permanently_down);
  EXPECT_EQ(evaluate("no-lost-writes"), "holds");
  EXPECT_EQ(evaluate("no-key-loss"), "k{41432} is lost");
}

TEST_F(Properties, DuplicateKeyCountsOnlyMasters) {
  add_initial_key();
  EXPECT_NE(evaluate("duplicate-key"), "holds");
  put_key(kB, "older");
  EXPECT_EQ(evaluate("duplicate-key"), "holds");
  config(kB).nodes.at(kB).replica = true;
  node::DurableState file = *states[1].written;
  file.nodes.at(kB).replica = true;
  states[1].written = file;
  EXPECT_NE(evaluate("duplicate-key"), "holds");
}

TEST_F(Properties, StateOkChecksOnlyLiveNodes) {
  states[2].memory.state_ok = false;
  EXPECT_EQ(evaluate("state-ok"), "C is in cluster state fail");
  set(kC, Status::down);
  EXPECT_EQ(evaluate("state-ok"), "holds");
}

TEST_F(Properties, MigrationPeerMustBeKnownMaster) {
  config(kA).migrating_to[kSlot7] = kB;
  EXPECT_EQ(evaluate("migration-peers-are-masters"), "holds");
  config(kA).nodes.at(kB).replica = true;
  EXPECT_EQ(evaluate("migration-peers-are-masters"),
            "slot 7 is open on A: migrating to B, which is not a master");
  config(kA).nodes.erase(kB);
  EXPECT_NE(evaluate("migration-peers-are-masters"), "holds");
  config(kA).migrating_to[kSlot7] = kNoNode;
  EXPECT_EQ(evaluate("migration-peers-are-masters"), "holds");
}

TEST_F(Properties, ClientPropertiesHoldWithoutClients) {
  for (const char* name :
       {"linearizable", "bounded-redirects", "clients-terminate", "no-lost-writes"}) {
    EXPECT_EQ(evaluate(name), "holds") << name;
  }
}

TEST_F(Properties, ClientsTerminateWhenProgramsFinish) {
  add_client({{"GET", kKey}});
  EXPECT_EQ(evaluate("clients-terminate"), "c has not finished its program");
  reply_to_client(protocol::Reply::bulk("v0"));
  EXPECT_EQ(evaluate("clients-terminate"), "holds");
  EXPECT_NE(evaluate("client-error"), "holds");
}

TEST_F(Properties, BoundedRedirectsCountsPerCommand) {
  add_client({{"GET", kKey}, {"GET", kKey}});
  reply_to_client(protocol::Reply::error("ASK 7 127.0.0.1:7002"));
  reply_to_client(protocol::Reply::bulk("v0"));
  EXPECT_EQ(evaluate("bounded-redirects"), "holds");
  reply_to_client(protocol::Reply::error("ASK 7 127.0.0.1:7002"));
  reply_to_client(protocol::Reply::error("MOVED 7 127.0.0.1:7001"));
  EXPECT_EQ(evaluate("bounded-redirects"), "client c is redirected too often (limit: 1)");
}

TEST_F(Properties, BoundedRedirectsCountsMovedPerSession) {
  add_client({{"GET", kKey}, {"GET", kKey}});
  reply_to_client(protocol::Reply::error("MOVED 7 127.0.0.1:7002"));
  reply_to_client(protocol::Reply::bulk("v0"));
  reply_to_client(protocol::Reply::error("MOVED 7 127.0.0.1:7001"));
  EXPECT_EQ(evaluate("bounded-redirects"), "client c gets too many MOVED replies (limit: 1)");
}

TEST_F(Properties, LostWriteViolatesLinearizabilityOnlyAfterRead) {
  add_initial_key();
  add_client({{"SET", kKey, "v1"}, {"GET", kKey}});
  put_key(kA, "v1");
  reply_to_client(protocol::Reply::ok());
  EXPECT_EQ(evaluate("linearizable"), "holds");
  EXPECT_EQ(evaluate("no-lost-writes"), "holds");
  put_key(kA, "v0");  // the acknowledged write is lost
  EXPECT_EQ(evaluate("no-lost-writes"), "the last write of the key k{41432} is lost: A has 'v0'");
  EXPECT_EQ(evaluate("linearizable"), "holds");  // no client has read the stale value yet
  reply_to_client(protocol::Reply::bulk("v0"));
  EXPECT_EQ(evaluate("linearizable"),
            "a client's GET k{41432} returns 'v0', not the latest value 'v1'");
}

TEST_F(Properties, FailedCommandIsClientError) {
  add_client({{"GET", kKey}});
  reply_to_client(protocol::Reply::error("ERR no"));
  EXPECT_EQ(evaluate("client-error"), "holds");
  EXPECT_EQ(evaluate("linearizable"), "holds");
}

TEST_F(Properties, LeadsToCombinesTwoProperties) {
  const sim::Property property =
      make_leads_to("crashed", "slot-has-owner", std::make_shared<const ActorRoles>());
  EXPECT_EQ(property.name, "crashed leads to slot-has-owner");
  EXPECT_EQ(property.modality, sim::Modality::leads_to);
  EXPECT_TRUE(property.then(*this));  // holds trivially without slots
}

TEST(Registry, EntriesHaveUniqueNamesAndDescriptions) {
  std::set<std::string_view> names;
  for (const PropertyInfo& entry : registry()) {
    EXPECT_TRUE(names.insert(entry.name).second) << entry.name;
    EXPECT_TRUE(entry.description.ends_with('.')) << entry.name;
    EXPECT_EQ(find_property(entry.name), &entry);
  }
  EXPECT_EQ(find_property("no-such-property"), nullptr);
}

}  // namespace properties_test
}  // namespace slotlab::properties
