// Tests the playground through the JSON interface that the page uses.
#include "tools/cli/web/playground.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <map>

namespace slotlab::cli {
namespace playground_test {

std::string read_wrong_order_scenario() {
  std::ifstream file("scenarios/manual/wrong-order.yaml");
  return {std::istreambuf_iterator<char>(file), {}};
}

// Opens scenarios/manual/wrong-order.yaml.
class PlaygroundTest : public testing::Test {
 protected:
  PlaygroundTest() {
    data_ = send({{"op", "open"}, {"name", "wrong.yaml"}, {"text", read_wrong_order_scenario()}});
  }

  Json send(const Json& request) { return Json::parse(api_.handle(request.dump())); }
  Json replay(const std::vector<std::string>& events) {
    return send({{"op", "replay"}, {"events", events}});
  }
  // Searches for a counterexample from the state after `prefix`.
  Json search(const std::vector<std::string>& prefix) {
    return send({{"op", "search"},
                 {"name", "wrong.yaml"},
                 {"text", read_wrong_order_scenario()},
                 {"run", replay(prefix).at("run")}});
  }

  PlaygroundApi api_;
  Json data_;
};

TEST_F(PlaygroundTest, FindsReplaysSavesAndLoadsCounterexample) {
  const Json found =
      send({{"op", "search"}, {"name", "wrong.yaml"}, {"text", read_wrong_order_scenario()}});
  ASSERT_FALSE(found.contains("error")) << found;
  EXPECT_EQ(found.at("explanation").at("violation"), "slot 7 has no owner");
  const auto events = found.at("events").get<std::vector<std::string>>();
  const Json replayed = replay(events);
  ASSERT_EQ(replayed.at("run").size(), events.size()) << replayed;

  const Json saved = send({{"op", "save"}, {"run", replayed.at("run")}});
  const std::string text = saved.at("text").get<std::string>();
  EXPECT_NE(text.find(read_wrong_order_scenario()), std::string::npos)
      << "must embed the original scenario";
  const Json loaded = send({{"op", "load"}, {"name", "run.trace"}, {"text", text}});
  EXPECT_EQ(loaded.at("run"), replayed.at("run"));
  EXPECT_EQ(loaded.at("text"), read_wrong_order_scenario());
}

const std::vector<std::string> kOpenSlotEvents = {
    "step operator -> B: CLUSTER SETSLOT 7 IMPORTING A",
    "step operator -> A: CLUSTER SETSLOT 7 MIGRATING B"};

TEST_F(PlaygroundTest, SearchesFromCurrentState) {
  const Json from_start = search({});
  const auto all = from_start.at("events").get<std::vector<std::string>>();
  ASSERT_TRUE(std::equal(kOpenSlotEvents.begin(), kOpenSlotEvents.end(), all.begin()))
      << from_start;
  const Json from_prefix = search(kOpenSlotEvents);
  EXPECT_EQ(from_prefix.at("events"), Json(std::vector(all.begin() + 2, all.end())));
  EXPECT_EQ(from_prefix.at("explanation").at("no_return").get<int>() + 2,
            from_start.at("explanation").at("no_return").get<int>());
}

TEST_F(PlaygroundTest, SearchDoesNotRepeatUserInjectedFaults) {
  std::vector<std::string> prefix = kOpenSlotEvents;
  prefix.insert(prefix.end(), {"crash C", "partition A -> C"});
  const Json found = search(prefix);
  ASSERT_TRUE(found.at("explanation").is_object()) << found;
  for (const Json& event : found.at("events")) {
    EXPECT_NE(event, "crash C");
    prefix.push_back(event);
  }
  EXPECT_FALSE(replay(prefix).contains("not_enabled"));
}

// Valkey 9 takes over an importing slot once the source stops claiming it; Redis 7 does not.
TEST_F(PlaygroundTest, ReplaysUnderAnotherDialect) {
  std::vector<std::string> steps = kOpenSlotEvents;
  steps.insert(steps.end(), {"step operator -> A: CLUSTER GETKEYSINSLOT 7 10",
                             "step operator -> A: CLUSTER SETSLOT 7 NODE B", "step A: heartbeat B",
                             "deliver A -> B: HEARTBEAT arbitrary payload"});
  const auto is_owned_after = [&](const char* dialect) {
    std::map<std::size_t, Json> states;
    const auto apply_delta = [&](const Json& delta) {
      for (const Json& entry : delta.at("states")) states[entry.at(0)] = entry.at(1);
    };
    apply_delta(send({{"op", "open"},
                      {"name", "wrong.yaml"},
                      {"text", read_wrong_order_scenario()},
                      {"dialect", dialect}}));
    const Json replayed = send({{"op", "replay"}, {"events", steps}, {"ignore_payload", true}});
    apply_delta(replayed);
    EXPECT_EQ(replayed.at("run").size(), steps.size()) << replayed;
    std::size_t state = 0;
    for (const std::size_t event : replayed.at("run")) {
      state = states.at(state).at("edges").at(event).at(2);
    }
    return states.at(state).at("truth_values").at(0).get<bool>();  // the first property
  };
  EXPECT_FALSE(is_owned_after("redis-7.0"));
  EXPECT_TRUE(is_owned_after("valkey-9"));
  EXPECT_EQ(replay(steps).at("not_enabled"), steps.back());
}

TEST_F(PlaygroundTest, AllowsFaultsNotListedInScenario) {
  const Json replayed = replay({"crash C", "partition A -> B", "restart C"});
  ASSERT_EQ(replayed.at("run").size(), 3U) << replayed;
  const Json saved = send({{"op", "save"}, {"run", replayed.at("run")}});
  const Json loaded = send({{"op", "load"}, {"name", "run.trace"}, {"text", saved.at("text")}});
  EXPECT_EQ(loaded.at("run"), replayed.at("run")) << loaded;
}

TEST_F(PlaygroundTest, SendsExpandedStateOnlyOnce) {
  std::size_t next = 0;
  for (const Json& event : data_.at("states").at(0).at(1).at("edges")) {
    ASSERT_GE(event.at(2), 0) << "the initial state must be fully expanded";
    next = std::max(next, event.at(2).get<std::size_t>());
  }
  const Json delta = send({{"op", "expand"}, {"state", next}});
  ASSERT_FALSE(delta.at("states").empty());
  EXPECT_EQ(delta.at("states").at(0).at(0), next);
  EXPECT_TRUE(send({{"op", "expand"}, {"state", next}}).at("states").empty());
}

TEST_F(PlaygroundTest, SearchesSixNodesFromTheMiddleOfARun) {
  std::ifstream file("scenarios/demo/wrong-order.yaml");
  const std::string text(std::istreambuf_iterator<char>(file), {});
  send({{"op", "open"}, {"text", text}});
  std::vector<std::string> events = kOpenSlotEvents;
  const Json found = send({{"op", "search"}, {"text", text}, {"run", replay(events).at("run")}});
  ASSERT_FALSE(found.contains("error")) << found;
  EXPECT_EQ(found.at("explanation").at("severity"), "permanent");
  for (const Json& event : found.at("events")) events.push_back(event.get<std::string>());
  EXPECT_EQ(replay(events).at("run").size(), events.size());
}

TEST_F(PlaygroundTest, ReplaysFaultsOfOtherRules) {
  EXPECT_EQ(replay({"crash/7 C", "partition B -> A", "heal B -> A"}).at("run").size(), 3U);
}

TEST_F(PlaygroundTest, RejectsPageBuiltFromOtherSources) {
  Json request = data_.at("playground");
  request["op"] = "open";
  request["digest"] = data_.at("digest");
  EXPECT_EQ(send(request), data_);
  request["digest"] = "other";
  EXPECT_TRUE(send(request).contains("error"));
}

TEST_F(PlaygroundTest, ReportsErrorsWithLocation) {
  const Json rejected =
      send({{"op", "validate"}, {"name", "custom.yaml"}, {"text", "title: x\nclutser: 1"}});
  EXPECT_EQ(rejected.at("error").at("line"), 2) << rejected;
  EXPECT_TRUE(send({{"op", "expand"}, {"state", 1'000'000}}).contains("error"));
  EXPECT_EQ(replay({"crash C", "crash Z"}).at("not_enabled"), "crash Z");
  EXPECT_TRUE(Json::parse(api_.handle("{")).contains("error"));
}

}  // namespace playground_test
}  // namespace slotlab::cli
