// Tests the reply of MIGRATE and the location of the keys under faults. Each test runs one explicit
// sequence of events.
// SOURCE: behaviour observed on Redis 7.0.15.
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "models/properties/view.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/system/world.h"

namespace slotlab::scenario {
namespace migrate_outcomes_test {

// Returns a scenario in which slot 7 is migrating from A to B, with the given keys on each node.
std::string make_scenario_yaml(const std::string& at_a, const std::string& at_b,
                               const std::string& migrate) {
  const auto keys = [](const std::string& names) {
    return names.empty() ? std::string() : ", keys: {7: [" + names + "]}";
  };
  return "title: t\ndialect: redis-7.0\ncluster:\n"
         "  A: {slots: [7, anchor]" +
         keys(at_a) +
         "}\n"
         "  B: {slots: [anchor]" +
         keys(at_b) +
         "}\n"
         "views: {A: {migrating: {7: B}}, B: {importing: {7: A}}}\n"
         "operator: {steps: [{step: m, to: A, send: '" +
         migrate +
         "'}]}\n"
         "faults: [{partition: [A, B], max: 2}, {crash: B, max: 2}, "
         "{drop-reply: operator}]\n"
         "servers: {persist-keys: true, max-migrate-timeouts: 1, failure-detection: false}\n"
         "network: {suppress-heartbeats: [A, B]}\n"
         "check: {always: [slot-has-owner]}\nexpect: {slot-has-owner: holds}\n";
}

const std::string kK1 = "\"a{41432}\"", kK2 = "\"b{41432}\"", kK3 = "\"c{41432}\"";
const std::string kAll = kK1 + ", " + kK2 + ", " + kK3;
const std::string kOne = "MIGRATE B \"\" 0 400 KEYS a{41432}";
const std::string kOneReplaced = "MIGRATE B \"\" 0 400 REPLACE KEYS a{41432}";
const std::string kThree = "MIGRATE B \"\" 0 400 KEYS a{41432} b{41432} c{41432}";
const std::string kThreeReplaced = "MIGRATE B \"\" 0 400 REPLACE KEYS a{41432} b{41432} c{41432}";

const std::string kReadError = "-IOERR error or timeout reading to target instance";
const std::string kWriteError = "-IOERR error or timeout writing to target instance";
const std::string kBusy =
    "-ERR Target instance replied with error: BUSYKEY Target key name already exists.";

class MigrateRun {
 public:
  MigrateRun(const std::string& at_a, const std::string& at_b, const std::string& migrate,
             const std::string& first = "operator -> A")
      : compiled_(build(load_text(make_scenario_yaml(at_a, at_b, migrate), "play"))),
        world_(compiled_.system) {
    take(first);
  }

  // Takes the first enabled action whose label contains `part`.
  void take(const std::string& part) {
    const std::vector<sim::Action> enabled = world_.enabled_actions();
    const auto it = std::find_if(enabled.begin(), enabled.end(), [&](sim::Action action) {
      return world_.describe(action).text().find(part) != std::string::npos;
    });
    ASSERT_NE(it, enabled.end()) << "no action matches '" << part << "'; enabled:\n"
                                 << format_actions(enabled);
    record_reply(world_.take(*it));
  }
  // Delivers messages until none is in flight or MIGRATE has replied.
  void run_until_reply() {
    for (int i = 0; i < 100 && reply_.empty(); ++i) {
      const std::vector<sim::Action> enabled = world_.enabled_actions();
      const auto it = std::find_if(enabled.begin(), enabled.end(), [&](sim::Action action) {
        const std::string text = world_.describe(action).text();
        return action.kind() == sim::ActionKind::deliver ||
               text.find("connects to") != std::string::npos;
      });
      if (it == enabled.end()) return;
      record_reply(world_.take(*it));
    }
  }

  const std::string& reply() const { return reply_; }
  std::string operator_status() const {
    const auto& op = properties::get_operator(world_, compiled_.roles->operators.front());
    return fmt::format("{}", fmt::join(sim::format_fact(op.local_view()), ", "));
  }
  // Lists the nodes that hold each key, without hash tags: "a:AB b:B".
  std::string keys() const {
    std::map<std::string, std::string> holders;
    for (const auto& [slot, key] : compiled_.roles->initial_keys) holders[key];
    for (const sim::ActorId id : compiled_.roles->nodes) {
      if (properties::status(world_, id) == sim::Status::permanently_down) continue;
      for (const auto& stored : properties::node_state(world_, id).keys.by_slot()) {
        for (const auto& [key, value] : stored) holders[key] += world_.system().name(id);
      }
    }
    std::string out;
    for (const auto& [key, nodes] : holders) {
      out += (out.empty() ? "" : " ") + key.substr(0, 1) + ":" + nodes;
    }
    return out;
  }

 private:
  std::string format_actions(const std::vector<sim::Action>& enabled) const {
    std::string out;
    for (const sim::Action action : enabled) out += "  " + world_.describe(action).text() + "\n";
    return out;
  }
  void record_reply(const sim::World::Event& event) {
    for (const auto& [actor, message, name, text] : event.replies) {
      if (world_.system().name(actor) == "operator") reply_ = text;
    }
  }

  CompiledScenario compiled_;
  sim::World world_;
  std::string reply_;
};

TEST(Migrate, MovesKeysAndRepliesOk) {
  MigrateRun run(kAll, "", kThree);
  run.run_until_reply();
  EXPECT_EQ(run.reply(), "+OK");
  EXPECT_EQ(run.keys(), "a:B b:B c:B");
}

TEST(Migrate, RepliesNokeyForMissingKey) {
  MigrateRun run("", kK1, kOne);
  EXPECT_EQ(run.reply(), "+NOKEY");
}

TEST(Migrate, StalledTargetRestoresKeyAfterTimeout) {
  MigrateRun run(kK1, "", kOne);
  run.take("connects to B");
  run.take("times out waiting for B, although it is reachable");
  EXPECT_EQ(run.reply(), kReadError);
  EXPECT_EQ(run.keys(), "a:A");
  run.take("RESTORE-ASKING");
  EXPECT_EQ(run.keys(), "a:AB");
}

// Breaks the connection by crashing B, then restarts B so that the retry can connect.
void crash_and_restart_target(MigrateRun& run) {
  run.take("B crashes");
  run.take("loses its connection to B");
  run.take("B restarts");
}

void restore_all_keys(MigrateRun& run) {
  run.take("connects to B");
  for (const char* key : {"RESTORE-ASKING a", "RESTORE-ASKING b", "RESTORE-ASKING c"}) {
    run.take(key);
  }
}

TEST(Migrate, RetryFailsWithBusykey) {
  MigrateRun run(kK1, "", kOne);
  run.take("connects to B");
  run.take("RESTORE-ASKING a");
  crash_and_restart_target(run);
  run.run_until_reply();
  EXPECT_EQ(run.reply(), kBusy);
  EXPECT_EQ(run.keys(), "a:AB");
}

TEST(Migrate, RetryWithReplaceOverwritesKey) {
  MigrateRun run(kK1, "", kOneReplaced);
  run.take("connects to B");
  run.take("RESTORE-ASKING a");
  crash_and_restart_target(run);
  run.run_until_reply();
  EXPECT_EQ(run.reply(), "+OK");
  EXPECT_EQ(run.keys(), "a:B");
}

TEST(Migrate, FailsAfterSecondDisconnect) {
  MigrateRun run(kK1, "", kOne);
  run.take("connects to B");
  run.take("RESTORE-ASKING a");
  crash_and_restart_target(run);
  run.take("connects to B");
  run.take("RESTORE-ASKING a");
  run.take("B crashes");
  run.take("loses its connection to B");
  EXPECT_EQ(run.reply(), kReadError);
  EXPECT_EQ(run.keys(), "a:AB");
}

TEST(Migrate, DoesNotRetryAfterFirstAck) {
  MigrateRun run(kAll, "", kThree);
  restore_all_keys(run);
  run.take("B -> A: +OK");
  run.take("B crashes");
  run.take("loses its connection to B");
  EXPECT_EQ(run.reply(), kReadError);
  EXPECT_EQ(run.keys(), "a:B b:AB c:AB");
}

TEST(Migrate, DisconnectBeforeAckDuplicatesKeys) {
  MigrateRun run(kAll, "", kThree);
  restore_all_keys(run);
  crash_and_restart_target(run);
  run.run_until_reply();
  EXPECT_EQ(run.reply(), kBusy);
  EXPECT_EQ(run.keys(), "a:AB b:AB c:AB");
}

TEST(Migrate, DisconnectBeforeAckSucceedsWithReplace) {
  MigrateRun run(kAll, "", kThreeReplaced);
  restore_all_keys(run);
  crash_and_restart_target(run);
  run.run_until_reply();
  EXPECT_EQ(run.reply(), "+OK");
  EXPECT_EQ(run.keys(), "a:B b:B c:B");
}

TEST(Migrate, MovesOtherKeysWhenOneFails) {
  MigrateRun run(kAll, kK2, kThree);
  run.run_until_reply();
  EXPECT_EQ(run.reply(), kBusy);
  EXPECT_EQ(run.keys(), "a:B b:AB c:B");
}

TEST(Migrate, CrashedTargetCausesWriteError) {
  MigrateRun run(kAll, "", kThree);
  run.take("B crashes");
  run.take("A ");  // A's only enabled action is to detect the failure
  EXPECT_EQ(run.reply(), kWriteError);
  EXPECT_EQ(run.keys(), "a:A b:A c:A");
}

// The reply to MIGRATE can be dropped even though it is sent in a later event than the request.
TEST(Migrate, ReplyToOperatorCanBeDropped) {
  MigrateRun run(kK1, "", kOne, "(the reply is lost)");
  run.run_until_reply();
  EXPECT_EQ(run.reply(), "+OK");  // sent, but the operator does not receive it
  EXPECT_EQ(run.operator_status(), "step m next");
  EXPECT_EQ(run.keys(), "a:B");
  run.take("operator -> A");  // the operator resends the command
  EXPECT_EQ(run.reply(), "+NOKEY");
  EXPECT_EQ(run.operator_status(), "done");
}

TEST(Migrate, ToItselfTimesOut) {
  MigrateRun run(kK1, "", "MIGRATE A \"\" 0 200 KEYS a{41432}");
  run.take("times out waiting for A");
  EXPECT_EQ(run.reply(), kReadError);
  EXPECT_EQ(run.keys(), "a:A");
}

TEST(Migrate, TimesOutDuringPartitionWithoutRetry) {
  MigrateRun run(kK1, "", kOne);
  run.take("connects to B");
  run.take("RESTORE-ASKING a");
  run.take("the links between A and B are partitioned");
  run.take("times out waiting for B");
  EXPECT_EQ(run.reply(), kReadError);
  EXPECT_EQ(run.keys(), "a:AB");
}

// As with TCP, data sent before the partition is delivered once the link heals.
TEST(Migrate, SucceedsAfterPartitionHeals) {
  MigrateRun run(kK1, "", kOne);
  run.take("connects to B");
  run.take("the links between A and B are partitioned");
  run.take("the links between A and B heal");
  run.run_until_reply();
  EXPECT_EQ(run.reply(), "+OK");
  EXPECT_EQ(run.keys(), "a:B");
}

}  // namespace migrate_outcomes_test
}  // namespace slotlab::scenario
