// The bystander reduction is a heuristic, and never supports a proof. These tests show that it
// seldom misses a failure: they compare its verdicts with those of the full cluster, on all but the
// large scenarios and on random clusters.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <filesystem>

#include "models/scenario/load.h"
#include "tools/check/question/check.h"
#include "tools/check/question/verdict_text.h"
#include "tools/check/reduction/bystander_reduction.h"

namespace slotlab {
namespace bystander_reduction_test {

constexpr std::uint64_t kMaxStates = 60000;

// Searches the target as it is, as though it were the whole scenario.
CheckResult check_with_limit(CheckTarget target) {
  target.kept_nodes.clear();
  Question question{.target = std::move(target), .timed_runs = TimedRuns::none};
  question.search.max_states = kMaxStates;
  return make_result(question, run_jobs(question));
}

// A search ends early once each property has a counterexample or witness.
bool is_decided(const CheckResult& result) {
  return result.coverage.search.complete ||
         std::ranges::all_of(result.verdicts(),
                             [](const auto& each) { return each.run.has_value(); });
}

// Describes the verdicts that differ. REQUIRES: both searches are decided.
std::string diff_verdicts(const CheckResult& reduced, const CheckResult& full) {
  std::string text;
  const std::vector<sim::PropertyResult> own = reduced.verdicts(), all = full.verdicts();
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (own[i].verdict == all[i].verdict) continue;
    text += fmt::format("{} {}, but {} on the full cluster; ", all[i].name,
                        verdict_name(own[i].verdict), verdict_name(all[i].verdict));
  }
  return text;
}

TEST(BystanderReduction, KeepsAllVoters) {
  const std::string file = "tests/data/failover/pruning-changes-the-quorum.yaml";
  for (const std::string& dialect : read_scenario_dialects(file)) {
    const CheckTarget target = load_target(file, dialect, {});
    SearchOptions options;
    options.max_delays = 0;
    EXPECT_EQ(search_target(target, options).decision.status, AnalysisStatus::passed) << dialect;
  }
}

TEST(BystanderReduction, PreservesScenarioVerdicts) {
  std::vector<std::string> files;
  const auto directory = std::filesystem::path("scenarios");
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    const std::filesystem::path group = entry.path().parent_path().filename();
    if (entry.path().extension() == ".yaml" && group != "large" && group != "operations") {
      files.push_back(entry.path().string());
    }
  }
  std::sort(files.begin(), files.end());
  int reducible = 0;
  for (const std::string& file : files) {
    for (const std::string& dialect : read_scenario_dialects(file)) {
      slotlab::CheckTarget target = slotlab::load_target(file, dialect, {});
      slotlab::reduce_search(target);
      if (target.pruned_nodes.empty()) continue;
      SCOPED_TRACE(file + " " + dialect + ": " + target.kept_nodes);
      ++reducible;
      const slotlab::CheckResult reduced = check_with_limit(target);
      slotlab::CheckTarget full_target = slotlab::load_target(file, dialect, {});
      const slotlab::CheckResult full = check_with_limit(full_target);
      ASSERT_TRUE(is_decided(reduced) && is_decided(full));
      EXPECT_EQ(diff_verdicts(reduced, full), "");
    }
  }
  EXPECT_GE(reducible, 9);
}

int random_int(int low, int high) { return *rc::gen::inRange(low, high + 1); }
bool random_chance(int one_in) { return random_int(1, one_in) == 1; }
template <class T>
T random_choice(const std::vector<T>& choices) {
  return choices[static_cast<std::size_t>(random_int(0, static_cast<int>(choices.size()) - 1))];
}

// Generates a manual migration with one fault rule. Steps may be swapped or omitted, and random
// bystanders also receive SETSLOT NODE.
std::string random_procedure(const std::vector<std::string>& bystanders) {
  std::vector<std::string> steps = {
      "to: B, send: CLUSTER SETSLOT 7 IMPORTING A", "to: A, send: CLUSTER SETSLOT 7 MIGRATING B",
      "to: B, send: CLUSTER SETSLOT 7 NODE B", "to: A, send: CLUSTER SETSLOT 7 NODE B"};
  if (random_chance(3)) std::swap(steps[2], steps[3]);
  if (random_chance(4)) steps.erase(steps.begin() + random_int(0, 3));
  for (const std::string& bystander : bystanders) {
    if (random_chance(3)) steps.push_back("to: " + bystander + ", send: CLUSTER SETSLOT 7 NODE B");
  }
  std::string text =
      "operator:\n  may-abort: " + random_choice<std::string>({"true", "false"}) + "\n  steps:\n";
  for (std::size_t i = 0; i < steps.size(); ++i) {
    text += fmt::format("    - {{step: s{}, {}}}\n", i, steps[i]);
  }
  return text + "servers: {failure-detection: false}\nfaults:\n  - " +
         random_choice<std::string>({"{crash: any, restart: anytime}", "{crash: B, restart: never}",
                                     "{crash: A, power-loss: true, restart: anytime}",
                                     "{partition: [A, B]}", "{crash: any, restart: never}",
                                     "{partition: any, heals: never}", "{drop-reply: operator}"}) +
         "\n";
}

// Generates inconsistent local views and suppresses heartbeats on random links.
std::string random_incident(const std::vector<std::string>& names) {
  std::string views, suppressed;
  for (const std::string& name : names) {
    std::string view;
    if (random_chance(2))
      view += "owners: {7: " + random_choice<std::string>({"A", "B", "none"}) + "}, ";
    if (random_chance(3) && name != "A")
      view += fmt::format("epochs: {{A: {}}}, ", random_int(0, 60));
    if (name == "B" && random_chance(2)) view += "importing: {7: A}, ";
    if (name == "A" && random_chance(3)) view += "migrating: {7: B}, ";
    if (!view.empty()) views += "  " + name + ": {" + view.substr(0, view.size() - 2) + "}\n";
    for (const std::string& other : names) {
      if (other != name && random_chance(4)) suppressed += "[" + name + ", " + other + "], ";
    }
  }
  std::string text = views.empty() ? "" : "views:\n" + views;
  if (!suppressed.empty())
    text +=
        "network: {suppress-heartbeats: [" + suppressed.substr(0, suppressed.size() - 2) + "]}\n";
  return text;
}

std::string random_cluster() {
  std::vector<std::string> bystanders = {"C", "D"};
  if (random_chance(4)) bystanders.emplace_back("E");
  std::vector<std::string> names = {"A", "B"};
  names.insert(names.end(), bystanders.begin(), bystanders.end());
  std::vector<int> epochs = {10, 20, 30, 40, 50};
  std::string text =
      "title: random\ndialect: " +
      random_choice<std::string>({"redis-3.0", "redis-7.0", "redis-7.2", "valkey-8.0"}) +
      "\ncluster:\n";
  for (const std::string& name : names) {
    const auto it = epochs.begin() + random_int(0, static_cast<int>(epochs.size()) - 1);
    text += fmt::format("  {}: {{epoch: {}, slots: [{}anchor]}}\n", name, *it,
                        name == "A" ? "7, " : "");
    epochs.erase(it);
  }
  const int kind = random_int(0, 4);
  if (kind != 0) text += kind < 3 ? random_procedure(bystanders) : random_incident(names);
  if (kind == 0) text += random_incident(names) + random_procedure(bystanders);
  return text +
         "check:\n  always: [slot-has-owner, one-owner]\n  eventually-always: [views-agree, "
         "no-open-slots]\n"
         "  sometimes: [conflicting-claims, epoch-collision]\nexpect: {slot-has-owner: holds, "
         "one-owner: holds, views-agree: "
         "holds, no-open-slots: holds, conflicting-claims: reached, epoch-collision: reached}\n";
}

RC_GTEST_PROP(BystanderReduction, PreservesVerdictsOfRandomClusters, ()) {
  const std::string text = random_cluster();
  RC_LOG() << text;
  slotlab::CheckTarget target = slotlab::parse_target("random", text, {}, {});
  slotlab::reduce_search(target);
  const bool is_reduced = !target.pruned_nodes.empty();
  RC_PRE(is_reduced);
  const slotlab::CheckResult reduced = check_with_limit(target);
  slotlab::CheckTarget full_target = slotlab::parse_target("random", text, {}, {});
  const slotlab::CheckResult full = check_with_limit(full_target);
  RC_PRE(is_decided(reduced) && is_decided(full));
  RC_CLASSIFY(full.coverage.search.complete, "searched in full");
  RC_CLASSIFY(slotlab::has_failure(full.endings), "violated");
  const std::string changed = diff_verdicts(reduced, full);
  RC_ASSERT(changed.empty());
}

}  // namespace bystander_reduction_test
}  // namespace slotlab
