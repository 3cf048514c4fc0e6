// A wrong excuse hides a loss. So each has a row here, with a history that it excuses and the
// nearest ones that it must not. The expected ratings are those of docs/reference/results.md.
#include <gtest/gtest.h>

#include "models/properties/registry.h"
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

// A run that needs a bug gets it from a command that no client has asked for, such as DEL b.
struct Row {
  const char* name;
  std::string property;  // or kData
  Excuse::Kind excuse;
  History excused;
  std::vector<History> unexcused;
};
void PrintTo(const Row& row, std::ostream* out) { *out << row.name; }

const std::string kData = "any property of keys or replies";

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
std::string make_replica_reader(const std::string& owner) {
  return make_clients("c: {program: [SET b new, GET b], reads-from: A1, map: {3300: " + owner +
                      "}}");
}
// Makes the node claim slot 3300 with the greatest epoch, without a migration.
std::string seize(const std::string& node) {
  return node + ": CLUSTER SETSLOT 3300 NODE " + node + ";" + node + ": CLUSTER BUMPEPOCH;";
}
std::string send_to_b_and_c(const std::string& command) {
  return "B: CLUSTER " + command + "; C: CLUSTER " + command + ";";
}

const std::string kWriter = make_clients("c: {program: [SET b new], map: {3300: A}}");
const std::string kOpen =
    "B: CLUSTER SETSLOT 3300 IMPORTING A; A: CLUSTER SETSLOT 3300 MIGRATING B;";
const std::string kMoveKey = kOpen + "A: MIGRATE B b 0 1000;";
const std::string kCloseSlot = "A: CLUSTER SETSLOT 3300 STABLE; B: CLUSTER SETSLOT 3300 STABLE;";
const std::string kDropSlotsOfC = "C: CLUSTER DELSLOTSRANGE 10923 16383;";
// In Redis 7.0, the default, A deletes the key without informing A1.
const std::string kLeaveKeyOnReplica = seize("B") + "wait;";
const std::string kNoFailover = "A1: CONFIG SET cluster-replica-no-failover yes;";
// This operator reports success after step 3 of a migration, and the next one is stopped there.
const std::string kFinished = R"(operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
    - {step: 3, migrate-keys: 3300, from: A, to: B}
)";
const std::string kMigration = "operator: {migrate: 3300, from: A, to: B}\n";
const std::string kAborted = kMigration + "faults: [{abort: operator, after-step: 3}]\n";
const std::string kRecovered = R"(operators:
  first: {migrate: 3300, from: A, to: B}
  second: {wait-for: first, steps: [{step: fix, to: C, send: CLUSTER SETSLOT 3300 STABLE}]}
faults: [{abort: first, after-step: 3}]
)";

// B takes the slot without its key, and A does not live to see that.
const std::string kSeizeAfterCrash = "crash A;" + seize("B") + "wait;";
const std::string kValkey = "dialect: valkey-9\n";

const Row kRows[] = {
    {"MigratedKeyWhileClusterIsDown",
     kData,
     volatile_write,
     {kMoveKey + "crash B; restart B; wait; crash C", "", "", false},
     {{kMoveKey + "B: CLUSTER SETSLOT 3300 STABLE; crash C"},
      {kMoveKey + "crash B; wait; crash C"},
      {"start; A: SET b other;" + kMoveKey + "crash C", kWriter}}},
    {"WriteInSlotThatIsTakenWithoutKeys",
     kData,
     unreplicated_write,
     {"cut A A1; start; crash A", kValkey + kWriter},
     {{kSeizeAfterCrash, kValkey},
      {kSeizeAfterCrash, kValkey, "A1", false},
      {"cut A A1; start;" + kSeizeAfterCrash, kWriter},
      {kNoFailover + "cut A A1; start;" + kSeizeAfterCrash, kWriter},
      {kOpen + "crash A; B: CLUSTER SETSLOT 3300 NODE B; wait 1; B1: CLUSTER FAILOVER TAKEOVER", "",
       "A1 B1", true, 3}}},
    {"CopyOnGoneSuccessor",
     kData,
     only_copy,
     {"start; crash A; wait; crash A1;" + seize("B"), kWriter},
     {{"cut A A1; start;" + kLeaveKeyOnReplica + "crash A; wait; crash A1", kWriter},
      {"cut A A1; start;" + kLeaveKeyOnReplica + "crash B; crash A", kWriter, "A1"}}},
    {"WriteBeforeFailure",
     kData,
     unreplicated_write,
     {"cut A A1; start; crash A", kWriter},
     {{"start; cut A A1; crash A; wait; A1: SET b other", kWriter},
      {"cut A A1; start; crash A; wait; A1: SET b new; A1: SET b other", kWriter},
      {"cut A A1; start; A: SET b other; crash A", kWriter},
      {"cut A A1; start; crash A; wait; A1: DEL b", kWriter}}},
    {"MigratedKeyBeforeFailure",
     kData,
     unreplicated_write,
     {"cut B B1;" + kMoveKey + "crash B"},
     {{kMoveKey + "cut B B1; crash B"}}},
    {"ForcedFailover",
     kData,
     unreplicated_write,
     {"cut A A1; start; A1: CLUSTER FAILOVER TAKEOVER; heal A A1", kWriter},
     // The restart ends the pause of writes, while A1 still waits for its votes.
     {{"cut A1 B; cut A1 C; A1: CLUSTER FAILOVER; cut A A1; crash A; restart A; wait 3; start; "
       "heal A1 B; heal A1 C; wait 1; heal A A1",
       kWriter}}},
    {"WriteToReplacedMaster",
     kData,
     unreplicated_write,
     {"cut A; A1: CLUSTER FAILOVER TAKEOVER; start; heal A", kWriter},
     {{"cut A;" + seize("B") + "start; heal A", kWriter},
      // A keeps the slot, and has learned of the failover before the write.
      {"cut A1; A1: CLUSTER DELSLOTS 3300; A1: CLUSTER FAILOVER TAKEOVER; heal A1; wait; cut A;" +
           seize("B") + "B: SET b v0; start; heal A",
       kWriter},
      {"crash A1;" + seize("B") + "wait; restart A1; wait; crash A; wait; restart A"}}},
    {"ReadFromReplacedMaster",
     kData,
     stale_master,
     {"cut A; A1: CLUSTER FAILOVER TAKEOVER; start; heal A", make_writer_and_reader("A1")},
     {{"cut A;" + seize("B") + "start; heal A", make_writer_and_reader("B")},
      {"cut A; cut B; B1: CLUSTER FAILOVER TAKEOVER;" + seize("C") + "start; heal A; heal B",
       make_writer_and_reader("C")}}},
    {"ReadFromReplica",
     kData,
     stale_replica,
     {"cut A A1; start; heal A A1", make_replica_reader("A")},
     {{"cut A; cut A1; heal A A1;" + seize("B") + "start; heal A; heal A1",
       make_replica_reader("B")},
      {"cut A; cut B B1;" + seize("B") + "start; heal A; heal B B1", make_writer_and_reader("B")}}},
    {"CrashWithoutPersistence",
     kData,
     volatile_write,
     {"crash A; restart A", "", "", false},
     {{"crash A; restart A; wait; A: DEL b", "", ""},
      {"A: DEL b; crash A; restart A", "", "", false},
      {"crash A; wait; A1: DEL b", "", "A1", false},
      {kMoveKey + "crash B", "", "B1", false},
      {kMoveKey + kCloseSlot + "crash B1", "", "B1", false},
      {"crash A; restart A; wait; A: SET b v0; A: DEL b", "", "", false}}},
    {"RestartFromOlderDump",
     kData,
     volatile_write,
     {"start; crash A; wait; crash A1; restart A1", kWriter, "A1", false},
     {{"start; crash A; wait; crash A1; restart A1; wait; A1: SET b v0", kWriter, "A1"},
      {"start;" + kLeaveKeyOnReplica + "crash A; wait; crash A1; restart A1", kWriter, "A1",
       false}}},
    {"KeyOfGoneMaster",
     kData,
     only_copy,
     {kMoveKey + "crash B; A: CLUSTER SETSLOT 3300 STABLE", "", ""},
     {{kMoveKey + kCloseSlot, "", ""},
      {kMoveKey + kCloseSlot + "crash C; crash B", "", "B1"},
      {seize("B") + "wait; crash A", "", ""},
      {"start;" + kLeaveKeyOnReplica + "crash B", kWriter, "A1"}}},
    {"SlotsOfGoneMaster",
     "slot-has-owner",
     only_copy,
     {"crash A", "", ""},
     {{kNoFailover + "crash A"},
      {"crash A;" + kDropSlotsOfC, "", ""},
      {"A: DEL b; cut A;" + send_to_b_and_c("SETSLOT 3300 NODE C") +
           "C: CLUSTER SETSLOT 3300 NODE B; crash A",
       "", ""}}},
    {"SlotsOfGoneShard",
     "slot-has-owner",
     only_copy,
     {"crash A; cut A1; A1: CLUSTER FAILOVER TAKEOVER; crash A1"},
     {{"A2: CONFIG SET cluster-replica-no-failover yes; crash A; cut A1; A1: CLUSTER FAILOVER "
       "TAKEOVER; crash A1",
       "", "A1 A2"}}},
    {"SlotsOfShardThatIsGoneAfterFailover",
     "slot-has-owner",
     only_copy,
     {"cut B1; start; crash B; heal B1; wait; crash B1", kMigration},
     {{"cut B1; start; crash B; B1: CLUSTER FAILOVER TAKEOVER", kMigration}}},
    // B, which imports a slot, does not learn that A1 has taken it over.
    {"OpenSlotOfGoneShard",
     "slot-has-owner",
     only_copy,
     {"start; crash A; wait; crash C; crash B1; crash A1", kAborted},
     {{"start; crash A; wait; A1: CLUSTER DELSLOTS 3300; crash C; crash B1", kAborted}}},
    {"SlotsThatNoRepairLeavesOut",
     "slot-has-owner",
     only_copy,
     {"crash A; wait;" + send_to_b_and_c("FORGET A"), "", ""},
     {{"crash A; wait;" + send_to_b_and_c("FORGET A") + "C: CLUSTER ADDSLOTS 3300", "", ""},
      {"crash A;" + seize("C") + "wait;" + send_to_b_and_c("FORGET A"), "", ""},
      {"crash A; wait;" + send_to_b_and_c("DELSLOTS 3300") + "C: CLUSTER ADDSLOTS 3300", "", ""},
      {"crash A; wait;" + send_to_b_and_c("DELSLOTSRANGE 0 5460") + seize("C"), "", ""}}},
    {"SlotsOfGoneMasterDuringPartition",
     "slot-has-owner",
     only_copy,
     {"cut A B; crash C"},
     {{"cut A B;" + kDropSlotsOfC}}},
    {"SlotsOfGoneMasterBesideOpenSlot",
     "slot-has-owner",
     only_copy,
     {"start; crash A; wait; crash C", kAborted},
     {{"start; crash A; wait;" + kDropSlotsOfC, kAborted}}},
    {"ViewsOfSlotOfGoneMaster",
     "views-agree",
     only_copy,
     {seize("B") + "wait; crash B", "", ""},
     {{"crash A;" + seize("B") + "wait; crash B; restart A", "", ""}}},
    {"OutageAfterLossOfMaster",
     "state-ok",
     only_copy,
     {"crash A", make_check("state-ok"), ""},
     {{kNoFailover + "crash A", make_check("state-ok")}}},
    {"ReplicaOfEmptyMaster",
     "replicas-have-master",
     empty_master,
     {kNoFailover + "A: CLUSTER DELSLOTSRANGE 0 5460; crash A"},
     {{kNoFailover + "crash A"}, {kNoFailover + "start; crash A", kAborted}}},
    {"LastingPartition",
     "views-agree",
     partition,
     {"cut C; C: CLUSTER SETSLOT 3300 NODE B"},
     {{"cut C; start; heal C; wait; A1: CLUSTER FAILOVER", kFinished},
      {"cut A C; start; crash A", kFinished}}},
    {"OpenSlotAfterInterruption",
     "no-open-slots",
     interruption,
     {"start", kAborted + make_check("no-open-slots")},
     {{"start", kFinished},
      {"start", kRecovered},
      {"start", kFinished + "    - {step: refused, to: C, send: CLUSTER ADDSLOTS 3300}\n" +
                    make_check("no-open-slots")}}},
    {"KeyInOpenSlot",
     "no-orphaned-keys",
     interruption,
     {"start", kAborted + make_check("no-orphaned-keys")},
     {{"start", kFinished + make_check("no-orphaned-keys")},
      {"start;" + kCloseSlot, kAborted + make_check("no-orphaned-keys")}}},
    {"ViewsOfOpenSlot",
     "views-agree",
     interruption,
     {"start; crash A", kAborted},
     {{"start; crash A", kFinished},
      {"start;" + kCloseSlot + kNoFailover + "pause A; C: CLUSTER SETSLOT 3300 NODE B", kAborted}}},
    {"UnmovedSlotAfterFault",
     "slots-moved",
     interruption,
     {"pause C; resume C; start; wait;" + seize("A"), kMigration},
     {{"start; wait;" + seize("A"), kMigration}}},
    {"UnmovedSlotAfterAbort",
     "slots-moved",
     interruption,
     {"start", kAborted + make_check("slots-moved")},
     {{"start; wait;" + seize("A"), kMigration + make_check("slots-moved")}}},
};

void expect_rating(const History& history, const std::string& property, Excuse::Kind excuse) {
  const JudgedRun run = run_and_judge(history);
  SCOPED_TRACE(testing::Message() << history << "\n" << run);
  EXPECT_TRUE(run.do_judges_agree);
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

class BothJudges : public testing::TestWithParam<Row> {};

TEST_P(BothJudges, ExcuseTheHistory) {
  expect_rating(GetParam().excused, GetParam().property, GetParam().excuse);
}

TEST_P(BothJudges, DoNotExcuseTheNearestHistories) {
  for (const History& history : GetParam().unexcused)
    expect_rating(history, GetParam().property, none);
}

INSTANTIATE_TEST_SUITE_P(Excuses, BothJudges, testing::ValuesIn(kRows),
                         testing::PrintToStringParamName());

// The monitor reads A when it fails, and so does not know the value that it has migrated earlier.
TEST(Excuses, MonitorIsStricterWhereItLacksAFact) {
  const JudgedRun run =
      run_and_judge({"cut A A1; start;" + kMoveKey + kCloseSlot + "crash A", kWriter});
  EXPECT_EQ(find_worst_severity(run.search), Severity::documented) << run;
  EXPECT_EQ(find_worst_severity(run.monitor), Severity::permanent) << run;
  EXPECT_TRUE(run.misses_migrated_write);
}

TEST(Excuses, OfTheVerdictOfATimedRun) {
  using enum properties::OutcomeKind;
  // Each has its outcome, and that of its permanent damage.
  const std::tuple<History, properties::OutcomeKind, properties::OutcomeKind> rows[] = {
      // A shard only waits for a manual failover.
      {{kNoFailover + "crash A"}, outage, outage},
      {{kNoFailover + "A: DEL b; crash A"}, data_loss, data_loss},
      {{kNoFailover + kDropSlotsOfC + "crash A"}, outage, outage},
      {{"start", kFinished}, unfinished, unfinished},
      // A key cannot be read, because a documented loss has stopped the cluster.
      {{"crash C"}, data_loss, done},
      {{"start; crash C", kAborted}, data_loss, done},
      {{"start; A: SET b other; crash C", kWriter}, data_loss, data_loss},
      {{"A: CLUSTER DELSLOTS 3300", make_check("no-lost-writes")}, outage, outage},
      // A forced failover does not excuse that the old master takes its slots back.
      {{"cut A1; A1: CLUSTER FAILOVER TAKEOVER; B: CLUSTER BUMPEPOCH; C: CLUSTER BUMPEPOCH; wait; "
        "A: CLUSTER BUMPEPOCH; heal A1"},
       unfinished,
       unfinished},
      // The scenario has not asked for the property.
      {{"A: DEL b", make_check("views-agree")}, data_loss, done},
      {{"A: DEL b", make_check("no-key-loss")}, data_loss, data_loss},
      // An excused violation does not hide a worse one.
      {{"start", kAborted + make_check("no-open-slots")}, unfinished, done},
      {{"start; B: CLUSTER SETSLOT 3300 STABLE", kAborted + make_check("no-open-slots")},
       outage,
       outage},
      // Too many redirections, which end or go on.
      {{kMoveKey + "B: CLUSTER SETSLOT 3300 STABLE; start;" + kOpen,
        kWriter + "check: {always: [bounded-redirects]}"},
       unfinished,
       done},
      {{kMoveKey + "B: CLUSTER SETSLOT 3300 STABLE; start",
        kWriter + "check: {always: [bounded-redirects]}"},
       outage,
       outage},
      // An operator has stopped the master, which is no fault.
      {{"stop C"}, data_loss, data_loss},
      {{"stop A", make_check("no-key-loss"), ""}, data_loss, data_loss},
      {{"crash A", make_check("no-key-loss"), ""}, data_loss, done},
  };
  for (const auto& [history, kind, permanent] : rows) {
    const JudgedRun run = run_and_judge(history);
    EXPECT_EQ(std::pair(run.outcome.kind(), run.outcome.permanent), std::pair(kind, permanent))
        << history << "\n"
        << run;
  }
}

}  // namespace excuses_test
}  // namespace slotlab::judges
