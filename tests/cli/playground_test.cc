// Tests the playground through the JSON interface that the page uses.
#include "cli/web/playground.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <map>

namespace slotlab::cli {
namespace {

std::string wrong_order() {
  std::ifstream file(SLOTLAB_SOURCE_DIR "/scenarios/manual/wrong-order.yaml");
  return {std::istreambuf_iterator<char>(file), {}};
}

// Opens scenarios/manual/wrong-order.yaml.
class PlaygroundTest : public testing::Test {
 protected:
  PlaygroundTest() { data_ = ask({{"op", "open"}, {"name", "wrong.yaml"}, {"text", wrong_order()}}); }

  Json ask(const Json& question) { return Json::parse(table_.answer(question.dump())); }
  Json follow(const std::vector<std::string>& sentences) {
    return ask({{"op", "replay"}, {"labels", sentences}});
  }
  // Searches for a counterexample from the state after `prefix`.
  Json find(const std::vector<std::string>& past) {
    return ask({{"op", "search"},
                {"name", "wrong.yaml"},
                {"text", wrong_order()},
                {"run", follow(past).at("run")}});
  }

  GameTable table_;
  Json data_;
};

TEST_F(PlaygroundTest, FindsReplaysSavesAndLoadsCounterexample) {
  const Json found = ask({{"op", "search"}, {"name", "wrong.yaml"}, {"text", wrong_order()}});
  ASSERT_FALSE(found.contains("error")) << found;
  EXPECT_EQ(found.at("explanation").at("violation"), "slot 7 has no owner");
  const auto sentences = found.at("labels").get<std::vector<std::string>>();
  const Json followed = follow(sentences);
  ASSERT_EQ(followed.at("run").size(), sentences.size()) << followed;

  const Json saved = ask({{"op", "save"}, {"run", followed.at("run")}});
  const std::string text = saved.at("text").get<std::string>();
  EXPECT_NE(text.find(wrong_order()), std::string::npos) << "must embed the original scenario";
  const Json read = ask({{"op", "load"}, {"name", "run.trace"}, {"text", text}});
  EXPECT_EQ(read.at("run"), followed.at("run"));
  EXPECT_EQ(read.at("text"), wrong_order());
}

const std::vector<std::string> kOpened = {"operator -> B: CLUSTER SETSLOT 7 IMPORTING A",
                                          "operator -> A: CLUSTER SETSLOT 7 MIGRATING B"};

TEST_F(PlaygroundTest, SearchesFromCurrentState) {
  const Json whole = find({});
  const auto all = whole.at("labels").get<std::vector<std::string>>();
  ASSERT_TRUE(std::equal(kOpened.begin(), kOpened.end(), all.begin())) << whole;
  const Json rest = find(kOpened);
  EXPECT_EQ(rest.at("labels"), Json(std::vector(all.begin() + 2, all.end())));
  EXPECT_EQ(rest.at("explanation").at("no_return").get<int>() + 2,
            whole.at("explanation").at("no_return").get<int>());
}

TEST_F(PlaygroundTest, SearchDoesNotRepeatUserInjectedFaults) {
  std::vector<std::string> past = kOpened;
  past.insert(past.end(), {"C crashes", "the links between A and C are partitioned"});
  const Json found = find(past);
  ASSERT_TRUE(found.at("explanation").is_object()) << found;
  for (const Json& sentence : found.at("labels")) {
    EXPECT_NE(sentence, "C crashes");
    past.push_back(sentence);
  }
  EXPECT_FALSE(follow(past).contains("not_enabled"));
}

// Valkey 9 takes over an importing slot once the source stops claiming it; Redis 7 does not.
TEST_F(PlaygroundTest, ReplaysUnderAnotherDialect) {
  std::vector<std::string> steps = kOpened;
  steps.insert(steps.end(), {"operator -> A: CLUSTER GETKEYSINSLOT 7 10",
                             "operator -> A: CLUSTER SETSLOT 7 NODE B", "A heartbeat to B",
                             "A -> B: HEARTBEAT arbitrary payload"});
  const auto is_owned_after = [&](const char* dialect) {
    std::map<std::size_t, Json> states;
    const auto learn = [&](const Json& told) {
      for (const Json& one : told.at("states")) states[one.at(0)] = one.at(1);
    };
    learn(ask(
        {{"op", "open"}, {"name", "wrong.yaml"}, {"text", wrong_order()}, {"dialect", dialect}}));
    const Json followed = ask({{"op", "replay"}, {"labels", steps}, {"ignore_payload", true}});
    learn(followed);
    EXPECT_EQ(followed.at("run").size(), steps.size()) << followed;
    std::size_t state = 0;
    for (const std::size_t event : followed.at("run")) {
      state = states.at(state).at("edges").at(event).at(2);
    }
    return (states.at(state).at("truth_mask").get<unsigned>() & 1) != 0;  // the first property
  };
  EXPECT_FALSE(is_owned_after("redis-7.0"));
  EXPECT_TRUE(is_owned_after("valkey-9"));
  EXPECT_EQ(follow(steps).at("not_enabled"), steps.back());
}

TEST_F(PlaygroundTest, AllowsFaultsNotListedInScenario) {
  const Json followed = follow({"C crashes", "the links between A and B are partitioned", "C restarts"});
  ASSERT_TRUE(followed.contains("run")) << followed;
  const Json saved = ask({{"op", "save"}, {"run", followed.at("run")}});
  const Json read = ask({{"op", "load"}, {"name", "run.trace"}, {"text", saved.at("text")}});
  EXPECT_EQ(read.at("run"), followed.at("run")) << read;
}

TEST_F(PlaygroundTest, SendsExpandedStateOnlyOnce) {
  std::size_t next = 0;
  for (const Json& event : data_.at("states").at(0).at(1).at("edges")) {
    ASSERT_GE(event.at(2), 0) << "the initial state must be fully expanded";
    next = std::max(next, event.at(2).get<std::size_t>());
  }
  const Json news = ask({{"op", "expand"}, {"state", next}});
  ASSERT_FALSE(news.at("states").empty());
  EXPECT_EQ(news.at("states").at(0).at(0), next);
  EXPECT_TRUE(ask({{"op", "expand"}, {"state", next}}).at("states").empty());
}

TEST_F(PlaygroundTest, ReportsErrorsWithLocation) {
  const Json refused =
      ask({{"op", "validate"}, {"name", "custom.yaml"}, {"text", "title: x\nclutser: 1"}});
  EXPECT_EQ(refused.at("error").at("line"), 2) << refused;
  EXPECT_TRUE(ask({{"op", "expand"}, {"state", 1'000'000}}).contains("error"));
  EXPECT_EQ(follow({"C crashes", "unknown event"}).at("not_enabled"), "unknown event");
  EXPECT_TRUE(Json::parse(table_.answer("{")).contains("error"));
}

}  // namespace
}  // namespace slotlab::cli
