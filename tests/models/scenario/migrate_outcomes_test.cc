// Tests the reply of MIGRATE and the location of the keys under faults. Each test runs one explicit
// sequence of events.
// SOURCE: behaviour observed on Redis 7.0.15.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "models/properties/cluster_summary.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/system/world.h"

namespace slotlab::scenario {
namespace {

// Returns a scenario in which slot 7 is migrating from A to B, with the given keys on each node.
std::string cluster(const std::string& at_a, const std::string& at_b, const std::string& migrate) {
  const auto keys = [](const std::string& names) {
    return names.empty() ? std::string() : ", keys: {7: [" + names + "]}";
  };
  return "title: t\ndescription: t\ncluster:\n"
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
         "servers: {max-migrate-timeouts: 1}\n"
         "network: {suppress-heartbeats: [A, B]}\n"
         "check: {always: [slot-has-owner]}\nexpect: {slot-has-owner: holds}\n";
}

const std::string kK1 = "\"a{41432}\"", kK2 = "\"b{41432}\"", kK3 = "\"c{41432}\"";
const std::string kAll = kK1 + ", " + kK2 + ", " + kK3;
const std::string kOne = "MIGRATE B \"\" 0 400 KEYS a{41432}";
const std::string kOneReplaced = "MIGRATE B \"\" 0 400 REPLACE KEYS a{41432}";
const std::string kThree = "MIGRATE B \"\" 0 400 KEYS a{41432} b{41432} c{41432}";
const std::string kThreeReplaced = "MIGRATE B \"\" 0 400 REPLACE KEYS a{41432} b{41432} c{41432}";

const std::string kReading = "-IOERR error or timeout reading to target instance";
const std::string kWriting = "-IOERR error or timeout writing to target instance";
const std::string kBusy =
    "-ERR Target instance replied with error: BUSYKEY Target key name already exists.";

class Play {
 public:
  Play(const std::string& at_a, const std::string& at_b, const std::string& migrate,
       const std::string& first = "operator -> A")
      : built_(build(load_text(cluster(at_a, at_b, migrate), "play"))), world_(built_.system) {
    takes(first);
  }

  // Takes the first enabled action whose label contains `part`.
  void takes(const std::string& part) {
    const std::vector<sim::Action> possible = world_.possible();
    const auto at = std::find_if(possible.begin(), possible.end(), [&](sim::Action action) {
      return world_.describe(action).text().find(part) != std::string::npos;
    });
    ASSERT_NE(at, possible.end()) << "no action matches '" << part << "'; enabled:\n"
                                  << sentences(possible);
    note(world_.take(*at));
  }
  // Delivers messages until none is in flight or MIGRATE has replied.
  void goes_on() {
    for (int i = 0; i < 100 && answer_.empty(); ++i) {
      const std::vector<sim::Action> possible = world_.possible();
      const auto at = std::find_if(possible.begin(), possible.end(), [&](sim::Action action) {
        const std::string text = world_.describe(action).text();
        return action.kind() == sim::ActionKind::deliver ||
               text.find("connects to") != std::string::npos;
      });
      if (at == possible.end()) return;
      note(world_.take(*at));
    }
  }

  const std::string& answer() const { return answer_; }
  std::string operator_says() const {
    return properties::picture_of(*built_.cast, world_).operators.front().second;
  }
  // Lists the nodes that hold each key, without hash tags: "a:AB b:B".
  std::string keys() const {
    std::string out;
    for (const auto& key : properties::picture_of(*built_.cast, world_).keys) {
      out += (out.empty() ? "" : " ") + key.key.substr(0, 1) + ":";
      for (const std::string& node : key.at) out += node;
    }
    return out;
  }

 private:
  std::string sentences(const std::vector<sim::Action>& possible) const {
    std::string out;
    for (const sim::Action action : possible) out += "  " + world_.describe(action).text() + "\n";
    return out;
  }
  void note(const sim::World::Event& event) {
    for (const auto& [actor, text] : event.replies) {
      if (world_.system().name(actor) == "operator") answer_ = text;
    }
  }

  Built built_;
  sim::World world_;
  std::string answer_;
};

TEST(Migrate, MovesKeysAndRepliesOk) {
  Play play(kAll, "", kThree);
  play.goes_on();
  EXPECT_EQ(play.answer(), "+OK");
  EXPECT_EQ(play.keys(), "a:B b:B c:B");
}

TEST(Migrate, RepliesNokeyForMissingKey) {
  Play play("", kK1, kOne);
  EXPECT_EQ(play.answer(), "+NOKEY");
}

TEST(Migrate, StalledTargetRestoresKeyAfterTimeout) {
  Play play(kK1, "", kOne);
  play.takes("connects to B");
  play.takes("times out waiting for B, although it is reachable");
  EXPECT_EQ(play.answer(), kReading);
  EXPECT_EQ(play.keys(), "a:A");
  play.takes("RESTORE-ASKING");
  EXPECT_EQ(play.keys(), "a:AB");
}

// Breaks the connection by crashing B, then restarts B so that the retry can connect.
void breaks_and_is_there_again(Play& play) {
  play.takes("B crashes");
  play.takes("loses its connection to B");
  play.takes("B restarts");
}

void stores_all(Play& play) {
  play.takes("connects to B");
  for (const char* key : {"RESTORE-ASKING a", "RESTORE-ASKING b", "RESTORE-ASKING c"}) {
    play.takes(key);
  }
}

TEST(Migrate, RetryFailsWithBusykey) {
  Play play(kK1, "", kOne);
  play.takes("connects to B");
  play.takes("RESTORE-ASKING a");
  breaks_and_is_there_again(play);
  play.goes_on();
  EXPECT_EQ(play.answer(), kBusy);
  EXPECT_EQ(play.keys(), "a:AB");
}

TEST(Migrate, RetryWithReplaceOverwritesKey) {
  Play play(kK1, "", kOneReplaced);
  play.takes("connects to B");
  play.takes("RESTORE-ASKING a");
  breaks_and_is_there_again(play);
  play.goes_on();
  EXPECT_EQ(play.answer(), "+OK");
  EXPECT_EQ(play.keys(), "a:B");
}

TEST(Migrate, FailsAfterSecondDisconnect) {
  Play play(kK1, "", kOne);
  play.takes("connects to B");
  play.takes("RESTORE-ASKING a");
  breaks_and_is_there_again(play);
  play.takes("connects to B");
  play.takes("RESTORE-ASKING a");
  play.takes("B crashes");
  play.takes("loses its connection to B");
  EXPECT_EQ(play.answer(), kReading);
  EXPECT_EQ(play.keys(), "a:AB");
}

TEST(Migrate, DoesNotRetryAfterFirstAck) {
  Play play(kAll, "", kThree);
  stores_all(play);
  play.takes("B -> A: +OK");
  play.takes("B crashes");
  play.takes("loses its connection to B");
  EXPECT_EQ(play.answer(), kReading);
  EXPECT_EQ(play.keys(), "a:B b:AB c:AB");
}

TEST(Migrate, DisconnectBeforeAckDuplicatesKeys) {
  Play play(kAll, "", kThree);
  stores_all(play);
  breaks_and_is_there_again(play);
  play.goes_on();
  EXPECT_EQ(play.answer(), kBusy);
  EXPECT_EQ(play.keys(), "a:AB b:AB c:AB");
}

TEST(Migrate, DisconnectBeforeAckSucceedsWithReplace) {
  Play play(kAll, "", kThreeReplaced);
  stores_all(play);
  breaks_and_is_there_again(play);
  play.goes_on();
  EXPECT_EQ(play.answer(), "+OK");
  EXPECT_EQ(play.keys(), "a:B b:B c:B");
}

TEST(Migrate, MovesOtherKeysWhenOneFails) {
  Play play(kAll, kK2, kThree);
  play.goes_on();
  EXPECT_EQ(play.answer(), kBusy);
  EXPECT_EQ(play.keys(), "a:B b:AB c:B");
}

TEST(Migrate, CrashedTargetCausesWriteError) {
  Play play(kAll, "", kThree);
  play.takes("B crashes");
  play.takes("A ");  // A's only enabled action is to detect the failure
  EXPECT_EQ(play.answer(), kWriting);
  EXPECT_EQ(play.keys(), "a:A b:A c:A");
}

// The reply to MIGRATE can be dropped even though it is sent in a later event than the request.
TEST(Migrate, ReplyToOperatorCanBeDropped) {
  Play play(kK1, "", kOne, "(the reply is lost)");
  play.goes_on();
  EXPECT_EQ(play.answer(), "+OK");  // sent, but the operator does not receive it
  EXPECT_EQ(play.operator_says(), "step m next");
  EXPECT_EQ(play.keys(), "a:B");
  play.takes("operator -> A");  // the operator resends the command
  EXPECT_EQ(play.answer(), "+NOKEY");
  EXPECT_EQ(play.operator_says(), "done");
}

TEST(Migrate, ToItselfTimesOut) {
  Play play(kK1, "", "MIGRATE A \"\" 0 200 KEYS a{41432}");
  play.takes("times out waiting for A");
  EXPECT_EQ(play.answer(), kReading);
  EXPECT_EQ(play.keys(), "a:A");
}

TEST(Migrate, TimesOutDuringPartitionWithoutRetry) {
  Play play(kK1, "", kOne);
  play.takes("connects to B");
  play.takes("RESTORE-ASKING a");
  play.takes("the links between A and B are partitioned");
  play.takes("times out waiting for B");
  EXPECT_EQ(play.answer(), kReading);
  EXPECT_EQ(play.keys(), "a:AB");
}

// As TCP does: what was sent waits for the link.
TEST(Migrate, SucceedsAfterPartitionHeals) {
  Play play(kK1, "", kOne);
  play.takes("connects to B");
  play.takes("the links between A and B are partitioned");
  play.takes("the links between A and B heal");
  play.goes_on();
  EXPECT_EQ(play.answer(), "+OK");
  EXPECT_EQ(play.keys(), "a:B");
}

}  // namespace
}  // namespace slotlab::scenario
