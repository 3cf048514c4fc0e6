// Tests that no built-in run of the model silently skips a step.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/servers/compare/suite.h"

namespace slotlab::compare {
namespace directed_runs_test {

// Returns the error message, or "" if all steps are possible or optional.
std::string find_error(const scenario::Scenario& cluster, const std::vector<scenario::Step>& script,
                       const std::string& dialect) try {
  steps::resolve_steps(cluster, script, dialect);
  return "";
} catch (const InputError& error) {
  return error.message();
}

struct WrittenRun {
  std::string name;
  scenario::Scenario cluster;
  std::vector<scenario::Step> script;
};

std::vector<WrittenRun> list_written_runs() {
  std::vector<WrittenRun> runs;
  const auto add = [&](std::string name, const scenario::Scenario& cluster, std::string_view text) {
    runs.push_back({std::move(name), cluster, steps::parse_directed_steps(text, cluster)});
  };
  for (const SuiteEntry& entry : list_directed_runs())
    add("directed/" + entry.name, load_directed_cluster(entry.cluster), entry.events);
  for (const replay::Probe& probe : replay::list_probes()) {
    add("probe/" + std::string(protocol::rule_name(probe.rule)),
        steps::load_run_cluster(probe.scenario), probe.events);
  }
  return runs;
}

TEST(DirectedRunsSlow, ArePossibleInEachRelease) {
  for (const WrittenRun& run : list_written_runs()) {
    for (const std::string& release : protocol::version_names())
      EXPECT_EQ(find_error(run.cluster, run.script, release), "") << run.name;
  }
}

TEST(DirectedRunsSlow, TryOnlyWhatSomeReleasesTake) {
  const std::vector<std::string> releases = protocol::version_names();
  std::vector<std::string> never_taken;
  for (const WrittenRun& run : list_written_runs()) {
    for (std::size_t i = 0; i < run.script.size(); ++i) {
      if (!run.script[i].is_optional) continue;
      std::vector<scenario::Step> script = run.script;
      script[i].is_optional = false;
      const auto takes = [&](const std::string& release) {
        return find_error(run.cluster, script, release).empty();
      };
      const std::string name = run.name + ", " + script[i].text;
      EXPECT_FALSE(std::ranges::all_of(releases, takes)) << name << ": remove 'try'";
      if (std::ranges::none_of(releases, takes)) never_taken.push_back(name);
    }
  }
  // That these are impossible is the point of their runs.
  EXPECT_THAT(never_taken, testing::UnorderedElementsAre(
                               // A1 has not caught up with its master yet.
                               "directed/manual-failover, try take step A1: election-start",
                               // A1 has cluster-replica-no-failover.
                               "directed/no-failover, try take step A1: election-start",
                               // Only the replica with the smallest ID moves.
                               "directed/replica-migrates, try take step A2: migrate-replica"));
}

TEST(DirectedRuns, GeneratedOnesArePossibleInTheirOwnDialect) {
  const Json runs = Json::parse(read_generated_runs()).at("runs");
  ASSERT_FALSE(runs.empty());
  for (const Json& run : runs) {
    const scenario::Scenario cluster = load_directed_cluster(run.at("cluster"));
    const auto script = steps::parse_directed_steps(run.at("events").get<std::string>(), cluster);
    EXPECT_EQ(find_error(cluster, script, run.at("dialect")), "") << run.at("name");
  }
}

TEST(DirectedRuns, ImpossibleStepIsAnErrorWithoutTry) {
  const scenario::Scenario cluster =
      load_directed_cluster("cluster: {A: {slots: [7]}, A1: {replica-of: A}, B: {slots: [8]}}");
  const auto parse = [&](const std::string& step) {
    return steps::parse_directed_steps("crash A1; " + step + "; restart A1; A1> PING", cluster);
  };
  const auto count_events = [&](const std::string& step) {
    return steps::resolve_steps(cluster, parse(step), "redis-8").actions.size();
  };
  // The name of a node is no prefix: "suspect A" does not stand for "suspect A1".
  for (const std::string step : {"take step B: suspect A", "take deliver A -> B:", "gossip A1 B",
                                 "crash A1", "restart A", "A1> GET k"}) {
    EXPECT_THAT(find_error(cluster, parse(step), "redis-8"),
                testing::HasSubstr("step 2, '" + step + "', is impossible in redis-8"));
    EXPECT_EQ(count_events("try " + step), 3U) << step;
  }
  EXPECT_EQ(count_events("try take step B: suspect A1"), 4U);
}

}  // namespace directed_runs_test
}  // namespace slotlab::compare
