// A game as the page plays it: by questions and answers.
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

// A table at which the manual's wrong order is played.
class GameTest : public testing::Test {
 protected:
  GameTest() { data_ = ask({{"do", "open"}, {"name", "wrong.yaml"}, {"text", wrong_order()}}); }

  Json ask(const Json& question) { return Json::parse(table_.answer(question.dump())); }
  Json follow(const std::vector<std::string>& sentences) {
    return ask({{"do", "follow"}, {"sentences", sentences}});
  }
  // The shortest way to lose the slot after these events.
  Json find(const std::vector<std::string>& past) {
    return ask({{"do", "find"},
                {"name", "wrong.yaml"},
                {"text", wrong_order()},
                {"run", follow(past).at("run")}});
  }

  GameTable table_;
  Json data_;
};

TEST_F(GameTest, TheShortestWayIsFoundFollowedSavedAndRead) {
  const Json found = ask({{"do", "find"}, {"name", "wrong.yaml"}, {"text", wrong_order()}});
  ASSERT_FALSE(found.contains("error")) << found;
  EXPECT_EQ(found.at("explanation").at("violation"), "slot 7 has no owner");
  const auto sentences = found.at("sentences").get<std::vector<std::string>>();
  const Json followed = follow(sentences);
  ASSERT_EQ(followed.at("run").size(), sentences.size()) << followed;

  const Json saved = ask({{"do", "save"}, {"run", followed.at("run")}});
  const std::string text = saved.at("text").get<std::string>();
  EXPECT_NE(text.find(wrong_order()), std::string::npos) << "the scenario as it was written";
  const Json read = ask({{"do", "read"}, {"name", "run.trace"}, {"text", text}});
  EXPECT_EQ(read.at("run"), followed.at("run"));
  EXPECT_EQ(read.at("text"), wrong_order());
}

const std::vector<std::string> kOpened = {"operator -> B: CLUSTER SETSLOT 7 IMPORTING A",
                                          "operator -> A: CLUSTER SETSLOT 7 MIGRATING B"};

TEST_F(GameTest, TheShortestWayIsFoundFromThePresentOn) {
  const Json whole = find({});
  const auto all = whole.at("sentences").get<std::vector<std::string>>();
  ASSERT_TRUE(std::equal(kOpened.begin(), kOpened.end(), all.begin())) << whole;
  const Json rest = find(kOpened);
  EXPECT_EQ(rest.at("sentences"), Json(std::vector(all.begin() + 2, all.end())));
  EXPECT_EQ(rest.at("explanation").at("no_return").get<int>() + 2,
            whole.at("explanation").at("no_return").get<int>());
}

TEST_F(GameTest, WhatThePlayerBrokeCanBeMendedButBreaksNoMoreByItself) {
  std::vector<std::string> past = kOpened;
  past.insert(past.end(), {"C crashes", "the links between A and C are cut"});
  const Json found = find(past);
  ASSERT_TRUE(found.at("explanation").is_object()) << found;
  for (const Json& sentence : found.at("sentences")) {
    EXPECT_NE(sentence, "C crashes");
    past.push_back(sentence);
  }
  EXPECT_FALSE(follow(past).contains("impossible"));
}

// Valkey 9 takes an imported slot by itself when the one who gave it says so; Redis 7 does not.
TEST_F(GameTest, OtherServersTakeTheSameSteps) {
  std::vector<std::string> steps = kOpened;
  steps.insert(steps.end(), {"operator -> A: CLUSTER GETKEYSINSLOT 7 10",
                             "operator -> A: CLUSTER SETSLOT 7 NODE B", "A heartbeat to B",
                             "A -> B: HEARTBEAT whatever it says there"});
  const auto is_owned_after = [&](const char* dialect) {
    std::map<std::size_t, Json> states;
    const auto learn = [&](const Json& told) {
      for (const Json& one : told.at("states")) states[one.at(0)] = one.at(1);
    };
    learn(ask(
        {{"do", "open"}, {"name", "wrong.yaml"}, {"text", wrong_order()}, {"dialect", dialect}}));
    const Json followed = ask({{"do", "follow"}, {"sentences", steps}, {"alike", true}});
    learn(followed);
    EXPECT_EQ(followed.at("run").size(), steps.size()) << followed;
    std::size_t state = 0;
    for (const std::size_t event : followed.at("run")) {
      state = states.at(state).at("edges").at(event).at(2);
    }
    return (states.at(state).at("truths").get<unsigned>() & 1) != 0;  // the first property
  };
  EXPECT_FALSE(is_owned_after("redis-7.0"));
  EXPECT_TRUE(is_owned_after("valkey-9"));
  EXPECT_EQ(follow(steps).at("impossible"), steps.back());
}

TEST_F(GameTest, AnythingMayBreakThoughTheScenarioDoesNotSaySo) {
  const Json followed = follow({"C crashes", "the links between A and B are cut", "C restarts"});
  ASSERT_TRUE(followed.contains("run")) << followed;
  const Json saved = ask({{"do", "save"}, {"run", followed.at("run")}});
  const Json read = ask({{"do", "read"}, {"name", "run.trace"}, {"text", saved.at("text")}});
  EXPECT_EQ(read.at("run"), followed.at("run")) << read;
}

TEST_F(GameTest, StatesAreToldOnceAndWithAllThatFollows) {
  std::size_t next = 0;
  for (const Json& event : data_.at("states").at(0).at(1).at("edges")) {
    ASSERT_GE(event.at(2), 0) << "all that can happen at the start has been looked at";
    next = std::max(next, event.at(2).get<std::size_t>());
  }
  const Json news = ask({{"do", "arrive"}, {"state", next}});
  ASSERT_FALSE(news.at("states").empty());
  EXPECT_EQ(news.at("states").at(0).at(0), next);
  EXPECT_TRUE(ask({{"do", "arrive"}, {"state", next}}).at("states").empty());
}

TEST_F(GameTest, WhatCannotBeIsToldWithItsPlace) {
  const Json refused =
      ask({{"do", "check"}, {"name", "own.yaml"}, {"text", "title: x\nclutser: 1"}});
  EXPECT_EQ(refused.at("error").at("line"), 2) << refused;
  EXPECT_TRUE(ask({{"do", "arrive"}, {"state", 1'000'000}}).contains("error"));
  EXPECT_EQ(follow({"C crashes", "B flies away"}).at("impossible"), "B flies away");
  EXPECT_TRUE(Json::parse(table_.answer("{")).contains("error"));
}

}  // namespace
}  // namespace slotlab::cli
