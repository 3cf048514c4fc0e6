// A wrong excuse hides a loss. So each has a test here, with a history that it excuses and the
// nearest ones that it must not. The expected ratings are those of docs/reference/results.md.
#include <gtest/gtest.h>

#include "models/properties/registry.h"
#include "models/properties/violation_kinds.h"
#include "sim/base/text.h"
#include "tests/properties/judged_run.h"
#include "tools/cluster/monitor/server_checks.h"

namespace slotlab::judges {
namespace excuses_test {

using properties::Excuse, properties::LossFacts, properties::Violation, sim::Severity;
using enum Excuse::Kind;

TEST(Excuses, NeedEachOfTheirFacts) {
  using F = LossFacts;
  struct Row {
    Excuse::Kind excuse;
    std::vector<bool F::*> facts;
    std::optional<bool> has_successor = {};  // if that matters
  };
  const Row rows[] = {
      {unreplicated_write, {&F::holder_was_master, &F::holder_failed, &F::was_unreplicated}, true},
      {unreplicated_write,
       {&F::holder_was_master, &F::failover_was_forced, &F::was_unreplicated},
       true},
      {stale_master, {&F::holder_was_master, &F::holder_failed, &F::is_stale_read}, true},
      {stale_master, {&F::holder_was_master, &F::failover_was_forced, &F::is_stale_read}, true},
      {stale_replica, {&F::is_stale_read, &F::replica_is_behind}},
      {volatile_write, {&F::holder_was_master, &F::was_volatile}},
      {only_copy, {&F::holder_was_master, &F::holder_is_gone, &F::is_only_copy}, false},
      {empty_master, {&F::holder_was_master, &F::holder_is_gone, &F::holder_was_empty}},
      {new_address, {&F::has_new_address}},
      {partition, {&F::is_partitioned}},
      {interruption, {&F::is_unfinished, &F::was_interrupted}},
      {earlier_damage, {&F::predates_task}},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(testing::Message() << "row " << &row - rows);
    LossFacts facts{.successor = row.has_successor == true ? "A1" : ""};
    for (const auto fact : row.facts) facts.*fact = true;
    EXPECT_EQ(classify(facts).severity, Severity::documented);
    EXPECT_EQ(classify(facts).excuse.kind, row.excuse);

    std::vector<LossFacts> nearest;
    for (const auto fact : row.facts) nearest.emplace_back(facts).*fact = false;
    nearest.emplace_back(facts).was_served_later = true;
    if (row.has_successor) nearest.emplace_back(facts).successor = *row.has_successor ? "" : "A1";
    for (const LossFacts& each : nearest) EXPECT_EQ(classify(each).severity, Severity::permanent);
  }
}

// Only a binary can move. Its old address is excused, but not a wrong reply to CLUSTER SLOTS.
TEST(Excuses, NewAddress) {
  protocol::NodeLine line;
  line.myself = line.master = true;
  line.ip = "10.0.0.1";
  line.slots = {{7, 7}};
  const properties::NodeSnapshot node{.name = "A", .view = properties::LocalView{{line}}};
  EXPECT_EQ(cluster::check_own_address(node, "10.0.0.2", {}).value().excuse.kind, new_address);
  EXPECT_EQ(cluster::check_slots_reply(node, protocol::Reply::array({})).value().severity,
            Severity::permanent);
}

// The histories below use these parts. judged_run.h describes the cluster and the events. A history
// that needs a bug gets it from a command that no client has asked for, such as DEL b.

template <typename... Events>
std::string in_order(const Events&... events) {
  return join(std::vector<std::string>{events...}, "; ");
}
std::string send_to_b_and_c(const std::string& command) {
  return in_order("B> " + command, "C> " + command);
}
// The node claims slot 3300 with the greatest epoch, without a migration. A then deletes the key.
std::string take_slot_by_force(const std::string& node) {
  return in_order(node + "> CLUSTER SETSLOT 3300 NODE " + node, node + "> CLUSTER BUMPEPOCH");
}

const std::string kOpenSlot =
    "B> CLUSTER SETSLOT 3300 IMPORTING A; A> CLUSTER SETSLOT 3300 MIGRATING B";
const std::string kMoveKeyToB = in_order(kOpenSlot, "A> MIGRATE B b 0 1000");
const std::string kCloseSlot = "A> CLUSTER SETSLOT 3300 STABLE; B> CLUSTER SETSLOT 3300 STABLE";
// In Redis 7.0, the default, A deletes the key without informing A1.
const std::string kLoseKeyToB = in_order(take_slot_by_force("B"), "advance 6s");
const std::string kDropSlotsOfC = "C> CLUSTER DELSLOTSRANGE 10923 16383";
const std::string kDisableFailover = "A1> CONFIG SET cluster-replica-no-failover yes";

// Sections of the scenario. Their clients and operators act at the event "start".

std::string make_clients(const std::string& sessions) {
  return "clients: {sessions: {" + sessions + "}}\n";
}
std::string make_check(const std::string& property) {
  return "check: {eventually-always: [" + property + "]}\n";
}
// One client writes on `owner`, while another keeps reading on A.
std::string make_writer_and_reader(const std::string& owner) {
  return make_clients(
      "w: {program: [SET b new], map: {3300: " + owner +
      "}}, r: {program: [GET b, GET b, GET b, GET b, GET b, GET b, GET b], map: {3300: A}}");
}
// A client writes on `owner`, and then reads on A1.
std::string make_replica_reader(const std::string& owner) {
  return make_clients("c: {program: [SET b new, GET b], reads-from: A1, map: {3300: " + owner +
                      "}}");
}

const std::string kValkey = "dialect: valkey-9\n";
const std::string kWriter = make_clients("c: {program: [SET b new], map: {3300: A}}");
const std::string kMigration = "operator: {migrate: 3300, from: A, to: B}\n";
const std::string kAbortedAfterStep3 = kMigration + "faults: [{abort: operator, after-step: 3}]\n";
const std::string kEndsAfterStep3 = R"(operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
    - {step: 3, migrate-keys: 3300, from: A, to: B}
)";
const std::string kUselessRecovery = R"(operators:
  first: {migrate: 3300, from: A, to: B}
  second: {wait-for: first, steps: [{step: fix, to: C, send: CLUSTER SETSLOT 3300 STABLE}]}
faults: [{abort: first, after-step: 3}]
)";

const std::string kData = "any property of keys or replies";

// Requires a certain rating for the violations of one property, or of kData, with both backends.
struct Judges {
  std::string property;

  void expect_permanent(const History& history) const { expect_excuse(none, history); }
  void expect_excuse(Excuse::Kind excuse, const History& history) const {
    const JudgedRun run = run_and_judge(history);
    SCOPED_TRACE(testing::Message() << history << "\n" << run);
    EXPECT_TRUE(run.do_backends_agree);
    for (std::vector<Violation> violations : {run.search, run.monitor}) {
      std::erase_if(violations, [&](const Violation& each) {
        const auto scope = properties::find_property(each.detected_by())->scope;
        return each.kind == Violation::Kind::lost_shard ||  // It has its own excuse.
               (scope == properties::Scope::data ? kData : each.detected_by()) != property;
      });
      const Severity severity = excuse == none ? Severity::permanent : Severity::documented;
      EXPECT_EQ(find_worst_severity(violations), severity);
      // The search also lists the slots that are lost with an excuse.
      if (excuse == none && property == "slot-has-owner") continue;
      for (const Violation& each : violations) EXPECT_EQ(each.excuse.kind, excuse);
    }
  }
};

// Keys and replies.

TEST(Excuses, WriteThatTheReplicaLacks) {
  const Judges judges{kData};
  // A acknowledges a write that cannot reach A1, and crashes.
  judges.expect_excuse(unreplicated_write,
                       {.events = "partition A A1; start; crash A", .sections = kWriter});
  // A1 had received the write, and overwrites it.
  judges.expect_permanent({.events = "start; partition A A1; crash A; advance 6s; A1> SET b other",
                           .sections = kWriter});
  // A1 gets the value after the crash, and then overwrites it.
  judges.expect_permanent(
      {.events = "partition A A1; start; crash A; advance 6s; A1> SET b new; A1> SET b other",
       .sections = kWriter});
  // A had overwritten it before the crash.
  judges.expect_permanent(
      {.events = "partition A A1; start; A> SET b other; crash A", .sections = kWriter});
  // The crash explains an old value, but not a missing key.
  judges.expect_permanent(
      {.events = "partition A A1; start; crash A; advance 6s; A1> DEL b", .sections = kWriter});
}

TEST(Excuses, MigratedKeyThatTheReplicaLacks) {
  const Judges judges{kData};
  judges.expect_excuse(unreplicated_write, {in_order("partition B B1", kMoveKeyToB, "crash B")});
  // B1 has the key, and only does not serve it.
  judges.expect_permanent({in_order(kMoveKeyToB, "partition B B1", "crash B")});
}

TEST(Excuses, CrashDoesNotExcuseASlotThatIsTakenWithoutItsKeys) {
  const Judges judges{kData};
  judges.expect_excuse(unreplicated_write,
                       {.events = "partition A A1; start; crash A", .sections = kValkey + kWriter});
  // A1 has the key, but B takes the slot, and A does not live to see that.
  const std::string crash_and_loss = in_order("crash A", kLoseKeyToB);
  judges.expect_permanent({.events = crash_and_loss, .sections = kValkey});
  judges.expect_permanent(
      {.events = crash_and_loss, .sections = kValkey, .replicas = "A1", .persists_keys = false});
  // The crash destroys the latest write, but B's claim destroys the whole key.
  const std::string write_and_loss = in_order("partition A A1", "start", crash_and_loss);
  judges.expect_permanent({.events = write_and_loss, .sections = kWriter});
  judges.expect_permanent(
      {.events = in_order(kDisableFailover, write_and_loss), .sections = kWriter});
  // B takes the slot before the key has moved, and then fails over itself.
  judges.expect_permanent(
      {.events = in_order(kOpenSlot, "crash A", "B> CLUSTER SETSLOT 3300 NODE B", "advance 1s",
                          "B1> CLUSTER FAILOVER TAKEOVER"),
       .seed = 3});
}

TEST(Excuses, WriteBeforeAForcedFailover) {
  const Judges judges{kData};
  judges.expect_excuse(unreplicated_write,
                       {.events = "partition A A1; start; A1> CLUSTER FAILOVER TAKEOVER; heal A A1",
                        .sections = kWriter});
  // A plain CLUSTER FAILOVER promises to lose nothing. Here, a restart of A ends its pause of
  // writes while A1 still waits for its votes.
  judges.expect_permanent(
      {.events = in_order("partition A1 B; partition A1 C; A1> CLUSTER FAILOVER",
                          "partition A A1; crash A; restart A; advance 3s", "start",
                          "heal A1 B; heal A1 C; advance 1s; heal A A1"),
       .sections = kWriter});
}

TEST(Excuses, WriteToAReplacedMaster) {
  const Judges judges{kData};
  judges.expect_excuse(
      unreplicated_write,
      {.events = "partition A any; A1> CLUSTER FAILOVER TAKEOVER; start; heal A any",
       .sections = kWriter});
  // It is another shard that has taken the slot.
  judges.expect_permanent(
      {.events = in_order("partition A any", take_slot_by_force("B"), "start", "heal A any"),
       .sections = kWriter});
  // There was a failover, but A has kept this slot, and knows of it before the write.
  judges.expect_permanent(
      {.events =
           in_order("partition A1 any; A1> CLUSTER DELSLOTS 3300; A1> CLUSTER FAILOVER TAKEOVER",
                    "heal A1 any; advance 6s", "partition A any", take_slot_by_force("B"),
                    "B> SET b v0", "start", "heal A any"),
       .sections = kWriter});
  // The failover comes only after the loss.
  judges.expect_permanent({in_order("crash A1", kLoseKeyToB, "restart A1; advance 6s",
                                    "crash A; advance 6s; restart A")});
}

TEST(Excuses, ReadFromAReplacedMaster) {
  const Judges judges{kData};
  judges.expect_excuse(
      stale_master, {.events = "partition A any; A1> CLUSTER FAILOVER TAKEOVER; start; heal A any",
                     .sections = make_writer_and_reader("A1")});
  // It is another shard that has taken the slot.
  judges.expect_permanent(
      {.events = in_order("partition A any", take_slot_by_force("B"), "start", "heal A any"),
       .sections = make_writer_and_reader("B")});
  // The same, while a third shard has a failover.
  judges.expect_permanent(
      {.events = in_order("partition A any; partition B any; B1> CLUSTER FAILOVER TAKEOVER",
                          take_slot_by_force("C"), "start", "heal A any; heal B any"),
       .sections = make_writer_and_reader("C")});
}

TEST(Excuses, ReadFromAReplicaThatIsBehind) {
  const Judges judges{kData};
  judges.expect_excuse(stale_replica, {.events = "partition A A1; start; heal A A1",
                                       .sections = make_replica_reader("A")});
  // A1 has all that A has, but neither knows that B has taken the slot.
  judges.expect_permanent(
      {.events = in_order("partition A any; partition A1 any; heal A A1", take_slot_by_force("B"),
                          "start", "heal A any; heal A1 any"),
       .sections = make_replica_reader("B")});
  // B1 is behind, but the client reads from A.
  judges.expect_permanent(
      {.events = in_order("partition A any; partition B B1", take_slot_by_force("B"), "start",
                          "heal A any; heal B B1"),
       .sections = make_writer_and_reader("B")});
}

TEST(Excuses, CrashWithoutPersistence) {
  const Judges judges{kData};
  const auto without_persistence = [](const std::string& events, const std::string& replicas) {
    return History{.events = events, .replicas = replicas, .persists_keys = false};
  };
  judges.expect_excuse(volatile_write, without_persistence("crash A; restart A", ""));
  // The key survives the crash on disk, and is deleted later.
  judges.expect_permanent({.events = "crash A; restart A; advance 6s; A> DEL b", .replicas = ""});
  // It is deleted before the crash.
  judges.expect_permanent(without_persistence("A> DEL b; crash A; restart A", ""));
  // It survives on the replica.
  judges.expect_permanent(without_persistence("crash A; advance 6s; A1> DEL b", "A1"));
  judges.expect_permanent(without_persistence(in_order(kMoveKeyToB, "crash B"), "B1"));
  // Only a replica crashes.
  judges.expect_permanent(without_persistence(in_order(kMoveKeyToB, kCloseSlot, "crash B1"), "B1"));
  // The key is written again after the crash, and then deleted. Only the first loss has an excuse.
  const JudgedRun run = run_and_judge(
      without_persistence("crash A; restart A; advance 6s; A> SET b v0; A> DEL b", ""));
  EXPECT_TRUE(run.do_backends_agree) << run;
  EXPECT_EQ(find_worst_severity(run.search), Severity::permanent) << run;
  EXPECT_EQ(find_worst_severity(run.monitor), Severity::permanent) << run;
}

TEST(Excuses, RestartFromAnOlderDump) {
  const Judges judges{kData};
  const std::string restart_of_successor = "crash A; advance 6s; crash A1; restart A1";
  judges.expect_excuse(volatile_write, {.events = in_order("start", restart_of_successor),
                                        .sections = kWriter,
                                        .replicas = "A1",
                                        .persists_keys = false});
  // A1 has saved the write, and the old value returns by a bug.
  judges.expect_permanent(
      {.events = in_order("start", restart_of_successor, "advance 6s; A1> SET b v0"),
       .sections = kWriter,
       .replicas = "A1"});
  // The key is lost before the crashes.
  judges.expect_permanent({.events = in_order("start", kLoseKeyToB, restart_of_successor),
                           .sections = kWriter,
                           .replicas = "A1",
                           .persists_keys = false});
}

// C has no replica, so its crash stops the cluster, and no key can be read.
TEST(Excuses, ClusterThatIsDownDoesNotHideALoss) {
  const Judges judges{kData};
  judges.expect_excuse(
      volatile_write, {.events = in_order(kMoveKeyToB, "crash B; restart B; advance 6s", "crash C"),
                       .replicas = "",
                       .persists_keys = false});
  // The moved key exists, on a master that no longer imports the slot.
  judges.expect_permanent({in_order(kMoveKeyToB, "B> CLUSTER SETSLOT 3300 STABLE", "crash C")});
  judges.expect_permanent({in_order(kMoveKeyToB, "crash B; advance 6s", "crash C")});
  // It moves with a wrong value.
  judges.expect_permanent(
      {.events = in_order("start; A> SET b other", kMoveKeyToB, "crash C"), .sections = kWriter});
}

TEST(Excuses, OnlyCopyOnAMasterThatIsGone) {
  const Judges judges{kData};
  judges.expect_excuse(
      only_copy, {.events = in_order(kMoveKeyToB, "crash B", "A> CLUSTER SETSLOT 3300 STABLE"),
                  .replicas = ""});
  // B is running.
  judges.expect_permanent({.events = in_order(kMoveKeyToB, kCloseSlot), .replicas = ""});
  // B1 has another copy.
  judges.expect_permanent(
      {.events = in_order(kMoveKeyToB, kCloseSlot, "crash C; crash B"), .replicas = "B1"});
  // A has deleted the key before it crashes.
  judges.expect_permanent({.events = in_order(kLoseKeyToB, "crash A"), .replicas = ""});
  // B has never had it.
  judges.expect_permanent(
      {.events = in_order("start", kLoseKeyToB, "crash B"), .sections = kWriter, .replicas = "A1"});
}

TEST(Excuses, NoneIfAProcedureDiscardsTheCopyOfAReplica) {
  const std::string crash = in_order(kDisableFailover, "crash A; advance 6s");
  for (const char* discard : {"A1> CLUSTER REPLICATE B; advance 6s", "A1> CLUSTER RESET"}) {
    Judges{kData}.expect_permanent({in_order(crash, discard, take_slot_by_force("B"))});
    Judges{"slot-has-owner"}.expect_permanent({in_order(crash, discard)});
  }
  // The replica has left before the crash.
  Judges{kData}.expect_excuse(
      only_copy, {in_order("A1> CLUSTER REPLICATE B; advance 6s", crash, take_slot_by_force("B"))});
}

TEST(Excuses, OnlyCopyOnASuccessorThatIsGone) {
  const Judges judges{kData};
  judges.expect_excuse(only_copy, {.events = in_order("start; crash A; advance 6s; crash A1",
                                                      take_slot_by_force("B")),
                                   .sections = kWriter});
  // A has deleted the key before any crash.
  const std::string loss = in_order("partition A A1; start", kLoseKeyToB);
  judges.expect_permanent(
      {.events = in_order(loss, "crash A; advance 6s; crash A1"), .sections = kWriter});
  judges.expect_permanent(
      {.events = in_order(loss, "crash B; crash A"), .sections = kWriter, .replicas = "A1"});
}

// Slots without an owner.

TEST(Excuses, SlotsOfAMasterWithoutReplicas) {
  const Judges judges{"slot-has-owner"};
  judges.expect_excuse(only_copy, {.events = "crash A", .replicas = ""});
  // It has a replica, which only does not take over.
  judges.expect_permanent({in_order(kDisableFailover, "crash A")});
  // Other slots have no owner either.
  judges.expect_permanent({.events = in_order("crash A", kDropSlotsOfC), .replicas = ""});
  // B and C each believe that the other has the slot, and not A.
  judges.expect_permanent({.events = in_order("A> DEL b; partition A any",
                                              send_to_b_and_c("CLUSTER SETSLOT 3300 NODE C"),
                                              "C> CLUSTER SETSLOT 3300 NODE B", "crash A"),
                           .replicas = ""});
}

TEST(Excuses, SlotsOfAShardThatIsGone) {
  const Judges judges{"slot-has-owner"};
  const std::string two_crashes =
      "crash A; partition A1 any; A1> CLUSTER FAILOVER TAKEOVER; crash A1";
  judges.expect_excuse(only_copy, {two_crashes});
  // A second replica remains.
  judges.expect_permanent(
      {.events = in_order("A2> CONFIG SET cluster-replica-no-failover yes", two_crashes),
       .replicas = "A1 A2"});
}

TEST(Excuses, MovedSlotOfAShardThatIsGone) {
  const Judges judges{"slot-has-owner"};
  judges.expect_excuse(
      only_copy, {.events = "partition B1 any; start; crash B; heal B1 any; advance 6s; crash B1",
                  .sections = kMigration});
  // B1 is running, but was promoted without the slot.
  judges.expect_permanent(
      {.events = "partition B1 any; start; crash B; B1> CLUSTER FAILOVER TAKEOVER",
       .sections = kMigration});
}

// B, which imports the slot, does not learn that A1 has taken it over.
TEST(Excuses, OpenSlotOfAShardThatIsGone) {
  const Judges judges{"slot-has-owner"};
  judges.expect_excuse(only_copy,
                       {.events = "start; crash A; advance 6s; crash C; crash B1; crash A1",
                        .sections = kAbortedAfterStep3});
  // A1 is running, and has dropped the slot.
  judges.expect_permanent(
      {.events = "start; crash A; advance 6s; A1> CLUSTER DELSLOTS 3300; crash C; crash B1",
       .sections = kAbortedAfterStep3});
}

TEST(Excuses, SlotsOfAGoneMasterUnlessARepairHasLeftThemOut) {
  const Judges judges{"slot-has-owner"};
  const auto after_crash = [](const auto&... events) {
    return History{.events = in_order("crash A", events...), .replicas = ""};
  };
  const std::string forget_a = send_to_b_and_c("CLUSTER FORGET A");
  judges.expect_excuse(only_copy, after_crash("advance 6s", forget_a));
  // In each of these, C gets one of the slots of A, and no master gets the others.
  judges.expect_permanent(after_crash("advance 6s", forget_a, "C> CLUSTER ADDSLOTS 3300"));
  judges.expect_permanent(after_crash(take_slot_by_force("C"), "advance 6s", forget_a));
  judges.expect_permanent(after_crash("advance 6s", send_to_b_and_c("CLUSTER DELSLOTS 3300"),
                                      "C> CLUSTER ADDSLOTS 3300"));
  judges.expect_permanent(after_crash("advance 6s", send_to_b_and_c("CLUSTER DELSLOTSRANGE 0 5460"),
                                      take_slot_by_force("C")));
}

// A partition or an open slot has an excuse of its own, which must not extend to C's slots.
TEST(Excuses, SlotsOfAGoneMasterBesideOtherDamage) {
  const Judges judges{"slot-has-owner"};
  judges.expect_excuse(only_copy, {"partition A B; crash C"});
  judges.expect_permanent({in_order("partition A B", kDropSlotsOfC)});
  judges.expect_excuse(
      only_copy, {.events = "start; crash A; advance 6s; crash C", .sections = kAbortedAfterStep3});
  judges.expect_permanent({.events = in_order("start; crash A; advance 6s", kDropSlotsOfC),
                           .sections = kAbortedAfterStep3});
}

// Other properties.

TEST(Excuses, ViewsOfASlotWhoseOwnerIsGone) {
  const Judges judges{"views-agree"};
  judges.expect_excuse(only_copy, {.events = in_order(kLoseKeyToB, "crash B"), .replicas = ""});
  // A was down when B took the slot, and returns with its old claim.
  judges.expect_permanent(
      {.events = in_order("crash A", kLoseKeyToB, "crash B; restart A"), .replicas = ""});
}

TEST(Excuses, OutageAfterTheLossOfAMaster) {
  const Judges judges{"state-ok"};
  const std::string check = make_check("state-ok");
  judges.expect_excuse(only_copy, {.events = "crash A", .sections = check, .replicas = ""});
  // It has a replica, which only does not take over.
  judges.expect_permanent({.events = in_order(kDisableFailover, "crash A"), .sections = check});
}

TEST(Excuses, ReplicaOfAMasterWithoutSlots) {
  const Judges judges{"replicas-have-master"};
  judges.expect_excuse(empty_master,
                       {in_order(kDisableFailover, "A> CLUSTER DELSLOTSRANGE 0 5460", "crash A")});
  // The master has slots, with or without an interrupted migration.
  judges.expect_permanent({in_order(kDisableFailover, "crash A")});
  judges.expect_permanent(
      {.events = in_order(kDisableFailover, "start; crash A"), .sections = kAbortedAfterStep3});
}

TEST(Excuses, PartitionThatNeverHeals) {
  const Judges judges{"views-agree"};
  judges.expect_excuse(partition, {"partition C any; C> CLUSTER SETSLOT 3300 NODE B"});
  // The partition has healed.
  judges.expect_permanent(
      {.events = "partition C any; start; heal C any; advance 6s; A1> CLUSTER FAILOVER",
       .sections = kEndsAfterStep3});
  // It separates no running nodes.
  judges.expect_permanent({.events = "partition A C; start; crash A", .sections = kEndsAfterStep3});
}

TEST(Excuses, OpenSlotAfterAnInterruption) {
  const Judges judges{"no-open-slots"};
  const std::string check = make_check("no-open-slots");
  judges.expect_excuse(interruption, {.events = "start", .sections = kAbortedAfterStep3 + check});
  // The operator reports success, or a recovery does.
  judges.expect_permanent({.events = "start", .sections = kEndsAfterStep3});
  judges.expect_permanent({.events = "start", .sections = kUselessRecovery});
  // It stops at an error of its own, without any fault.
  const std::string refused_step = "    - {step: refused, to: C, send: CLUSTER ADDSLOTS 3300}\n";
  judges.expect_permanent({.events = "start", .sections = kEndsAfterStep3 + refused_step + check});
}

TEST(Excuses, KeyInAnOpenSlotAfterAnInterruption) {
  const Judges judges{"no-orphaned-keys"};
  const std::string check = make_check("no-orphaned-keys");
  judges.expect_excuse(interruption, {.events = "start", .sections = kAbortedAfterStep3 + check});
  // The operator reports success.
  judges.expect_permanent({.events = "start", .sections = kEndsAfterStep3 + check});
  // The slot is no longer open.
  judges.expect_permanent(
      {.events = in_order("start", kCloseSlot), .sections = kAbortedAfterStep3 + check});
}

TEST(Excuses, ViewsOfAnOpenSlotAfterAnInterruption) {
  const Judges judges{"views-agree"};
  judges.expect_excuse(interruption, {.events = "start; crash A", .sections = kAbortedAfterStep3});
  // The operator reports success.
  judges.expect_permanent({.events = "start; crash A", .sections = kEndsAfterStep3});
  // The slot is no longer open.
  judges.expect_permanent({.events = in_order("start", kCloseSlot, kDisableFailover, "pause A",
                                              "C> CLUSTER SETSLOT 3300 NODE B"),
                           .sections = kAbortedAfterStep3});
}

TEST(Excuses, SlotThatHasNotMovedAfterAFault) {
  const Judges judges{"slots-moved"};
  const std::string move_and_return = in_order("start; advance 6s", take_slot_by_force("A"));
  const std::string check = make_check("slots-moved");
  judges.expect_excuse(interruption, {.events = in_order("pause C; resume C", move_and_return),
                                      .sections = kMigration});
  judges.expect_excuse(interruption, {.events = "start", .sections = kAbortedAfterStep3 + check});
  // There has been no fault.
  judges.expect_permanent({.events = move_and_return, .sections = kMigration});
  judges.expect_permanent({.events = move_and_return, .sections = kMigration + check});
}

// A no longer has the write when it fails, but it has acknowledged it, and A1 has not received it.
TEST(Excuses, WriteThatHasMigratedAndThatTheReplicaLacks) {
  Judges{kData}.expect_excuse(
      unreplicated_write,
      {.events = in_order("partition A A1; start", kMoveKeyToB, kCloseSlot, "crash A"),
       .sections = kWriter});
}

// The verdict of a timed run has an outcome, and a second one for only the damage without an
// excuse.

using enum properties::OutcomeKind;

struct Outcomes {
  properties::OutcomeKind all, unexcused;
};

void expect_outcomes(Outcomes expected, const History& history) {
  const JudgedRun run = run_and_judge(history);
  SCOPED_TRACE(testing::Message() << history << "\n" << run);
  EXPECT_EQ(run.outcome.kind(), expected.all);
  EXPECT_EQ(run.outcome.permanent, expected.unexcused);
}

TEST(Excuses, NoneForAShardThatOnlyWaitsForAManualFailover) {
  expect_outcomes({.all = outage, .unexcused = outage}, {in_order(kDisableFailover, "crash A")});
  expect_outcomes({.all = outage, .unexcused = outage},
                  {in_order(kDisableFailover, kDropSlotsOfC, "crash A")});
  expect_outcomes({.all = data_loss, .unexcused = data_loss},
                  {in_order(kDisableFailover, "A> DEL b", "crash A")});
}

TEST(Excuses, ForKeysThatADocumentedLossMakesUnreadable) {
  expect_outcomes({.all = data_loss, .unexcused = done}, {"crash C"});
  expect_outcomes({.all = data_loss, .unexcused = done},
                  {.events = "start; crash C", .sections = kAbortedAfterStep3});
  // The key has a wrong value.
  expect_outcomes({.all = data_loss, .unexcused = data_loss},
                  {.events = "start; A> SET b other; crash C", .sections = kWriter});
  // There is no such loss.
  expect_outcomes({.all = outage, .unexcused = outage}, {"A> CLUSTER DELSLOTS 3300"});
}

TEST(Excuses, NoneForAMasterThatUndoesAForcedFailover) {
  expect_outcomes({.all = unfinished, .unexcused = unfinished},
                  {in_order("partition A1 any; A1> CLUSTER FAILOVER TAKEOVER",
                            send_to_b_and_c("CLUSTER BUMPEPOCH"), "advance 6s",
                            "A> CLUSTER BUMPEPOCH", "heal A1 any")});
}

TEST(Excuses, ForAPropertyThatTheScenarioDoesNotCheck) {
  expect_outcomes({.all = data_loss, .unexcused = done},
                  {.events = "A> DEL b", .sections = make_check("views-agree")});
  expect_outcomes({.all = data_loss, .unexcused = data_loss},
                  {.events = "A> DEL b", .sections = make_check("no-key-loss")});
}

TEST(Excuses, ForAnOpenSlotDoNotHideAWorseViolation) {
  const std::string aborted = kAbortedAfterStep3 + make_check("no-open-slots");
  expect_outcomes({.all = unfinished, .unexcused = done}, {.events = "start", .sections = aborted});
  expect_outcomes({.all = unfinished, .unexcused = unfinished},
                  {.events = "start", .sections = kEndsAfterStep3});
  expect_outcomes({.all = outage, .unexcused = outage},
                  {.events = "start; B> CLUSTER SETSLOT 3300 STABLE", .sections = aborted});
}

TEST(Excuses, ForRedirectionsThatEnd) {
  const std::string loop = in_order(kMoveKeyToB, "B> CLUSTER SETSLOT 3300 STABLE", "start");
  const std::string sections = kWriter + "check: {always: [bounded-redirects]}";
  expect_outcomes({.all = unfinished, .unexcused = done},
                  {.events = in_order(loop, kOpenSlot), .sections = sections});
  expect_outcomes({.all = outage, .unexcused = outage}, {.events = loop, .sections = sections});
}

// SHUTDOWN is the operator's doing, and no fault.
TEST(Excuses, NoneForAMasterThatWasShutDown) {
  const std::string check = make_check("no-key-loss");
  expect_outcomes({.all = data_loss, .unexcused = done},
                  {.events = "crash A", .sections = check, .replicas = ""});
  expect_outcomes({.all = data_loss, .unexcused = data_loss},
                  {.events = "crash A", .sections = check, .replicas = "", .shuts_down = true});
  expect_outcomes({.all = data_loss, .unexcused = data_loss},
                  {.events = "crash C", .shuts_down = true});
}

}  // namespace excuses_test
}  // namespace slotlab::judges
