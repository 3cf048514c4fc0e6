// Tests that a TestCluster does what a test says, or fails with a message that says what to write.
// tests/stories_test.cc shows its use.
#include <gmock/gmock.h>
#include <slotlab.h>

#include "tests/story.h"

namespace slotlab::test_cluster_test {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Outcome = TestCluster::Outcome;

auto fails_with(const std::string& text) { return testing::ThrowsMessage<Error>(HasSubstr(text)); }

class Fixture : public Story {};

TEST_P(Fixture, MovesAnySlotWithNamesForNodes) {
  TestCluster cluster(on_backend({}));
  for (const int slot : {0, 7, 5460}) {
    const std::string number = std::to_string(slot);
    EXPECT_EQ(cluster.send("B", {"CLUSTER", "SETSLOT", number, "IMPORTING", "A"}), "OK");
    cluster.run("B> CLUSTER SETSLOT " + number + " NODE B; drain");
    EXPECT_THAT(cluster.claimants(slot), ElementsAre("B"));
  }
  EXPECT_THAT(cluster.claimants(8), ElementsAre("A"));
}

TEST_P(Fixture, MovesAllKeysWhateverTheirNames) {
  TestCluster cluster(on_backend({}));
  std::vector<std::string> keys;
  for (const char* name : {"", " ", "'", "\"", ";", "\n", "<A.id>", "\xff", "1", "2", "3", "4"})
    cluster.send("A", {"SET", keys.emplace_back(TestCluster::key(7, name)), "B"});
  EXPECT_THAT(cluster.run("A> CLUSTER GETKEYSINSLOT 7 99"), HasSubstr("<A.id>"));
  cluster.migrate(7, "A", "B").through_step(6);
  EXPECT_EQ(cluster.run("B> CLUSTER COUNTKEYSINSLOT 7"), std::to_string(keys.size()));
  for (const std::string& key : keys) EXPECT_EQ(cluster.send("B", {"STRLEN", key}), "1");
  EXPECT_EQ(cluster.outcome(), Outcome::done);
}

TEST_P(Fixture, FailsAtAnUnexpectedReplyWithTheStory) {
  TestCluster cluster(on_backend({}));
  cluster.run("advance 2s");
  EXPECT_THAT([&] { cluster.run("A> PING; B> CLUSTER SETSLOT 7 MIGRATING A; crash C"); },
              testing::ThrowsMessage<Error>(AllOf(HasSubstr("not the owner"), HasSubstr("'try B>"),
                                                  HasSubstr("0.0000 s  advance 2s\n"),
                                                  HasSubstr(" s  A> PING  ->  PONG\n"))));
  EXPECT_EQ(cluster.run("C> PING"), "PONG");
  EXPECT_EQ(cluster.run("try B> GET b"), "MOVED 3300 A");
  EXPECT_THAT([&] { cluster.run("A> MULTI; A> SET b x; A> INCR b; A> EXEC"); },
              fails_with("not an integer"));
  EXPECT_THAT([&] { cluster.expect_error("A> PING"); }, fails_with("was to get an error"));
  EXPECT_THAT([&] { cluster.run("B/&1> GET b"); }, fails_with("MOVED 3300 A"));
  EXPECT_EQ(cluster.expect_error("B/&2> GET b; drain; reply &2"), "MOVED 3300 A");
  EXPECT_EQ(cluster.run("pause A; A/&3> PING; advance 1s; resume A; reply &3 within 1s"), "PONG");
  EXPECT_THAT([&] { cluster.run("crash C; C> PING"); }, fails_with("C is down"));
  EXPECT_THAT([&] { cluster.migrate(7, "B", "A").through_step(2); },
              fails_with("already the owner"));
}

TEST_P(Fixture, FailsAtAnImpossibleStepUnlessItIsOptional) {
  TestCluster cluster(on_backend({}));
  for (const std::string step : {"restart A", "resume A", "heal A B", "release A any", "reply &9",
                                 "await A is not ok within 1s"}) {
    EXPECT_THAT([&] { cluster.run(step); }, fails_with("'try " + step + "'"));
    cluster.run("try " + step);
  }
  cluster.run("crash A forever");
  EXPECT_THAT([&] { cluster.run("restart A"); }, fails_with("A is permanently down"));
  EXPECT_THAT([&] { cluster.run("crsh B"); }, fails_with("did you mean 'crash'?"));
  EXPECT_THAT([&] { cluster.run("GET k"); }, fails_with("'A> GET k'"));
  EXPECT_THAT([&] { cluster.run("deliver A B"); }, fails_with("available only in"));
  EXPECT_THAT([&] { cluster.claimants(16384); }, fails_with("is not a slot"));
}

TEST_P(Fixture, SettleOutlastsAFailover) {
  TestCluster cluster(on_backend({.replicas = 1}));
  cluster.run("crash A; settle");
  EXPECT_THAT(cluster.claimants(7), ElementsAre("A1"));
  cluster.run("restart A; settle; await A is replica of A1 within 0s");
  EXPECT_EQ(cluster.outcome(), Outcome::done);
}

TEST_P(Fixture, JudgesOnlyOnceTheFaultsHaveEnded) {
  TestCluster cluster(on_backend({}));
  cluster.run("crash A; settle");
  EXPECT_THAT([&] { cluster.holds("slot-has-owner"); }, fails_with("'crash A forever'"));
  EXPECT_THAT([&] { cluster.outcome(); }, fails_with("'restart A'"));
  cluster.run("restart A; pause B");
  EXPECT_THAT([&] { cluster.claimants(7); }, fails_with("'resume B'"));
  cluster.run("resume B; hold A C");
  EXPECT_THAT([&] { cluster.outcome(); }, fails_with("'release A C'"));
  cluster.run("release any any");
  EXPECT_TRUE(cluster.holds("slot-has-owner"));
  EXPECT_EQ(cluster.outcome(), Outcome::done);
  cluster.run("crash A forever");
  EXPECT_FALSE(cluster.holds("slot-has-owner"));
  EXPECT_THAT([&] { cluster.holds("no-key-loss"); }, fails_with("call outcome()"));
  EXPECT_EQ(cluster.outcome(), Outcome::data_loss);
}

TEST_P(Fixture, HeldMessagesArriveOnRelease) {
  TestCluster cluster(on_backend({.replicas = 1}));
  cluster.run("hold A A1; A> SET b 1; advance 1s; A1> READONLY");
  EXPECT_EQ(cluster.run("A1> GET b"), "(nil)");
  EXPECT_EQ(cluster.run("A> WAIT 1 100"), "0");
  EXPECT_EQ(cluster.run("release A A1; A> WAIT 1 5000"), "1");
  EXPECT_EQ(cluster.run("A1> GET b"), "1");
}

TEST_P(Fixture, OutcomeFollowsWritesAndRepairs) {
  TestCluster cluster(on_backend({}));
  cluster.run("A> SET b 1; A> SET b 2");
  EXPECT_EQ(cluster.outcome(), Outcome::done);
  cluster.migrate(3300, "A", "B").through_step(3).step(5);
  cluster.run("B> CLUSTER SETSLOT 3300 STABLE");
  cluster.run("try A> CLUSTER DELSLOTS 3300; try B> CLUSTER DELSLOTS 3300");
  EXPECT_EQ(cluster.outcome(), Outcome::outage);
  cluster.run("B> CLUSTER SETSLOT 3300 NODE B; B> CLUSTER BUMPEPOCH");
  EXPECT_EQ(cluster.outcome(), Outcome::done);
}

TEST_P(Fixture, AnOverwrittenKeyIsStillChecked) {
  TestCluster cluster(on_backend({.replicas = 1}));
  cluster.run("A> SET b 1; drain; hold A any; A> SET b 2; crash A forever");
  EXPECT_EQ(cluster.outcome(), Outcome::data_loss);
}

TEST_P(Fixture, OutcomeIsUnknownAfterAWriteThatTheJudgeCannotFollow) {
  TestCluster cluster(on_backend({.replicas = 1}));
  cluster.run("hold A any; A> INCR b; crash A forever");
  EXPECT_THAT([&] { cluster.outcome(); }, fails_with("'b' after INCR"));
}

TEST_P(Fixture, HoldsAndPartitionsDoNotEndEachOther) {
  TestCluster cluster(on_backend({}));
  EXPECT_THAT([&] { cluster.run("partition A B; release A B"); }, fails_with("are not held"));
  EXPECT_THAT([&] { cluster.run("hold C A; heal A any"); }, fails_with("'release C A' first"));
  cluster.run("release C A; heal A B");
  EXPECT_EQ(cluster.outcome(), Outcome::done);
}

TEST_P(Fixture, KeysExpireByTheClock) {
  TestCluster cluster(on_backend({}));
  cluster.run("A> SET b 1 PX 5000; advance 4s; A> PEXPIRE b 5000; advance 3s");
  cluster.migrate(3300, "A", "B").through_step(6);
  EXPECT_EQ(cluster.run("B> GET b"), "1");
  EXPECT_EQ(cluster.run("advance 2500ms; B> GET b"), "(nil)");
}

TEST_P(Fixture, DrainIncludesWhatAPausedNodeHasNotRead) {
  TestCluster cluster(on_backend({}));
  cluster.run("pause A; B> CLUSTER SETSLOT 7 IMPORTING A; B> CLUSTER SETSLOT 7 NODE B; drain");
  cluster.run("resume A; drain");
  EXPECT_THAT(cluster.claimants(7), ElementsAre("B"));
}

INSTANTIATE_TEST_SUITE_P(Backends, Fixture, testing::ValuesIn(list_backends()), name_backend);

TEST(TestCluster, SameSeedGivesTheSameStory) {
  const auto tell = [](std::uint64_t seed) {
    TestCluster cluster({.replicas = 1, .seed = seed});
    cluster.run("crash A forever; await A1 is master");
    return cluster.story().substr(cluster.story().find('\n'));
  };
  EXPECT_EQ(tell(1), tell(1));
  EXPECT_NE(tell(1), tell(2));
}

TEST(TestCluster, RefusesWhatTheModelLacksEvenIfItIsOptional) {
  TestCluster cluster;
  EXPECT_THAT([&] { cluster.run("try A> LPUSH b 1"); }, fails_with("give a 'server'"));
  EXPECT_THAT([&] { cluster.run("try crash A power-loss"); }, fails_with("give a 'server'"));
  EXPECT_THAT([&] { cluster.run("A> CONFIG SET cluster-node-timeout 60000"); },
              fails_with("give a 'server'"));
  cluster.run("hold A B; hold B A; advance 20s; release B A; advance 7s");
  EXPECT_THAT([&] { cluster.run("advance 1s"); }, fails_with("'hold B A'"));
}

TEST(TestCluster, RefusesOptionsThatItWouldIgnore) {
  const auto starts = [](TestCluster::Options options) { return [=] { TestCluster{options}; }; };
  EXPECT_THAT(starts({.dialect = "redis-88x"}), fails_with("unknown dialect"));
  EXPECT_THAT(starts({.dialect = "redis-99.0.0"}), fails_with("unknown dialect"));
  EXPECT_THAT(starts({.dialect = "redis-8", .server = "redis-server"}), fails_with("either"));
  EXPECT_THAT(starts({.replicas = 1, .scenario = "cluster: {masters: 2}"}), fails_with("either"));
  EXPECT_THAT(starts({.scenario = "faults: [{crash: A}]"}), fails_with("'faults'"));
  EXPECT_THAT(starts({.scenario = "servers: {options: {hz: 1}}"}), fails_with("would ignore"));
}

TEST(TestCluster, FailedAssertionShowsTheStory) {
  int failures = 0;
  static int* counted = nullptr;
  static std::string shown;
  static const bool kAdded = TestCluster::add_reporter(
      {[] { return counted ? *counted : 0; }, [](const std::string& story) { shown = story; }});
  counted = &failures;
  TestCluster().run("crash B");
  EXPECT_THAT(shown, IsEmpty());
  {
    TestCluster cluster;
    cluster.run("crash C");
    ++failures;
  }
  counted = nullptr;
  EXPECT_TRUE(kAdded);
  EXPECT_THAT(std::exchange(shown, ""), AllOf(HasSubstr("s  crash C\n"), HasSubstr("C is down")));
}

}  // namespace slotlab::test_cluster_test
