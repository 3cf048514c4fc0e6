// Soundness tests for the bystander reduction. Compares its verdicts with those of the full
// cluster, on all but the large scenarios and on random clusters.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <filesystem>

#include "models/analysis/check/check.h"
#include "models/scenario/bystander_reduction.h"
#include "models/scenario/load.h"

namespace slotlab {
namespace {

constexpr std::uint64_t kStatesMax = 60000;

slotlab::Judgement judged(slotlab::Subject& subject) {
  slotlab::SearchOptions options;
  options.max_states = kStatesMax;
  return slotlab::judge(subject, options, {});
}

// Describes the verdicts that differ. Returns an empty string if either search is incomplete.
std::string difference(const slotlab::Judgement& few, const slotlab::Judgement& whole) {
  if (!few.result.complete || !whole.result.complete) return "";
  std::string text;
  for (std::size_t i = 0; i < whole.result.properties.size(); ++i) {
    if (few.result.properties[i].verdict == whole.result.properties[i].verdict) continue;
    text += fmt::format("{} {}, but {} on the full cluster; ", whole.result.properties[i].name,
                        verdict_word(few.result.properties[i].verdict),
                        verdict_word(whole.result.properties[i].verdict));
  }
  return text;
}

TEST(BystanderReduction, PreservesMajorities) {
  using Sizes = std::vector<std::size_t>;
  const auto kept = [](std::size_t others, const Sizes& kinds) {
    return scenario::same_majorities(others, kinds).value();
  };
  EXPECT_EQ(kept(2, {1}), Sizes{1});
  EXPECT_EQ(kept(2, {2}), Sizes{2});
  for (const std::size_t many : {3u, 5u, 18u, 98u}) EXPECT_EQ(kept(2, {many}), Sizes{3}) << many;
  EXPECT_EQ(kept(3, {18}), Sizes{4});
  EXPECT_EQ(kept(2, {1, 17}), (Sizes{1, 4}));
  EXPECT_EQ(kept(2, {9, 9}), (Sizes{2, 2}));
}

TEST(BystanderReduction, PreservesScenarioVerdicts) {
  std::vector<std::string> files;
  const auto folder = std::filesystem::path(SLOTLAB_SOURCE_DIR) / "scenarios";
  for (const auto& each : std::filesystem::recursive_directory_iterator(folder)) {
    if (each.path().extension() == ".yaml" && each.path().parent_path().filename() != "large") {
      files.push_back(each.path().string());
    }
  }
  std::sort(files.begin(), files.end());
  int focused = 0, compared = 0;
  for (const std::string& file : files) {
    for (const std::string& dialect : dialects_of(file)) {
      slotlab::Subject subject = slotlab::load_subject(file, dialect, {});
      slotlab::focus(subject);
      if (!subject.focus) continue;
      SCOPED_TRACE(file + " " + dialect + " without " + subject.left_out_text);
      ++focused;
      const slotlab::Judgement few = judged(subject);
      EXPECT_TRUE(subject.focus) << "a reduced trace does not replay on the full cluster";
      slotlab::Subject all = slotlab::load_subject(file, dialect, {});
      const slotlab::Judgement whole = judged(all);
      EXPECT_EQ(difference(few, whole), "");
      if (whole.result.complete) ++compared;
    }
  }
  EXPECT_GE(focused, 9);
  EXPECT_EQ(compared, focused);
}

int number(int low, int high) { return *rc::gen::inRange(low, high + 1); }
bool now_and_then(int one_in) { return number(1, one_in) == 1; }
template <class T>
T one_of(const std::vector<T>& all) {
  return all[static_cast<std::size_t>(number(0, static_cast<int>(all.size()) - 1))];
}

// Generates a manual migration with one fault rule. Steps may be swapped or omitted, and random
// bystanders also receive SETSLOT NODE.
std::string drawn_procedure(const std::vector<std::string>& bystanders) {
  std::vector<std::string> steps = {
      "to: B, send: CLUSTER SETSLOT 7 IMPORTING A", "to: A, send: CLUSTER SETSLOT 7 MIGRATING B",
      "to: B, send: CLUSTER SETSLOT 7 NODE B", "to: A, send: CLUSTER SETSLOT 7 NODE B"};
  if (now_and_then(3)) std::swap(steps[2], steps[3]);
  if (now_and_then(4)) steps.erase(steps.begin() + number(0, 3));
  for (const std::string& bystander : bystanders) {
    if (now_and_then(3)) steps.push_back("to: " + bystander + ", send: CLUSTER SETSLOT 7 NODE B");
  }
  std::string text =
      "operator:\n  may-abort: " + one_of<std::string>({"true", "false"}) + "\n  steps:\n";
  for (std::size_t i = 0; i < steps.size(); ++i) {
    text += fmt::format("    - {{step: s{}, {}}}\n", i, steps[i]);
  }
  return text + "faults:\n  - " +
         one_of<std::string>({"{crash: any, restart: anytime}", "{crash: B, restart: never}",
                              "{crash: A, power-loss: true, restart: anytime}", "{partition: [A, B]}",
                              "{crash: any, restart: never}", "{partition: any, heals: never}",
                              "{drop-reply: operator}"}) +
         "\n";
}

// Generates inconsistent local views and suppresses heartbeats on random links.
std::string drawn_incident(const std::vector<std::string>& names) {
  std::string views, silent;
  for (const std::string& name : names) {
    std::string view;
    if (now_and_then(2)) view += "owners: {7: " + one_of<std::string>({"A", "B", "none"}) + "}, ";
    if (now_and_then(3) && name != "A") view += fmt::format("epochs: {{A: {}}}, ", number(0, 60));
    if (name == "B" && now_and_then(2)) view += "importing: {7: A}, ";
    if (name == "A" && now_and_then(3)) view += "migrating: {7: B}, ";
    if (!view.empty()) views += "  " + name + ": {" + view.substr(0, view.size() - 2) + "}\n";
    for (const std::string& other : names) {
      if (other != name && now_and_then(4)) silent += "[" + name + ", " + other + "], ";
    }
  }
  std::string text = views.empty() ? "" : "views:\n" + views;
  if (!silent.empty()) text += "network: {suppress-heartbeats: [" + silent.substr(0, silent.size() - 2) + "]}\n";
  return text;
}

std::string drawn_cluster() {
  std::vector<std::string> bystanders = {"C", "D"};
  if (now_and_then(4)) bystanders.emplace_back("E");
  std::vector<std::string> names = {"A", "B"};
  names.insert(names.end(), bystanders.begin(), bystanders.end());
  std::vector<int> epochs = {10, 20, 30, 40, 50};
  std::string text = "title: random\ndialect: " +
                     one_of<std::string>({"redis-3.0", "redis-7.0", "redis-7.2", "valkey-8.0"}) +
                     "\ncluster:\n";
  for (const std::string& name : names) {
    const auto at = epochs.begin() + number(0, static_cast<int>(epochs.size()) - 1);
    text +=
        fmt::format("  {}: {{epoch: {}, slots: [{}anchor]}}\n", name, *at, name == "A" ? "7, " : "");
    epochs.erase(at);
  }
  const int what = number(0, 4);
  if (what != 0) text += what < 3 ? drawn_procedure(bystanders) : drawn_incident(names);
  if (what == 0) text += drawn_incident(names) + drawn_procedure(bystanders);
  return text +
         "check:\n  always: [slot-has-owner, one-owner]\n  eventually-always: [views-agree, no-open-slots]\n"
         "  sometimes: [conflicting-claims, epoch-collision]\nexpect: {slot-has-owner: holds, one-owner: holds, views-agree: "
         "holds, no-open-slots: holds, conflicting-claims: reached, epoch-collision: reached}\n";
}

RC_GTEST_PROP(BystanderReduction, PreservesVerdictsOfRandomClusters, ()) {
  const std::string text = drawn_cluster();
  RC_LOG() << text;
  slotlab::Subject subject = slotlab::scenario_subject("random", text, {}, {});
  slotlab::focus(subject);
  const bool leaves_out = subject.focus != nullptr;
  RC_PRE(leaves_out);
  const slotlab::Judgement few = judged(subject);
  const bool confirmed = subject.focus != nullptr;
  RC_ASSERT(confirmed);
  slotlab::Subject all = slotlab::scenario_subject("random", text, {}, {});
  const slotlab::Judgement whole = judged(all);
  RC_CLASSIFY(whole.result.complete, "searched in full");
  RC_CLASSIFY(whole.verdict == sim::Verdict::violated, "violated");
  const std::string changed = difference(few, whole);
  RC_ASSERT(changed.empty());
}

}  // namespace
}  // namespace slotlab
