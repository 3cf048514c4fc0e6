// Change detector: the state and transition counts of every scenario must equal those in
// tests/data/state_counts.txt. The counts are the model's own output. They show that a refactoring
// kept the behaviour, not that the behaviour is correct, and they kill no mutants.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <filesystem>

#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/explorer.h"
#include "sim/statespace/system_space.h"
#include "tests/models/golden_file.h"

namespace slotlab {
namespace {

namespace fs = std::filesystem;

const fs::path kRoot = SLOTLAB_SOURCE_DIR;

std::vector<std::string> list_scenarios() {
  std::vector<std::string> files;
  for (const auto& entry : fs::recursive_directory_iterator(kRoot / "scenarios")) {
    if (entry.path().extension() == ".yaml" && entry.path().parent_path().filename() != "large") {
      files.push_back(fs::relative(entry.path(), kRoot).generic_string());
    }
  }
  std::sort(files.begin(), files.end());
  return files;
}

constexpr std::uint64_t kMaxStates = 2000;

// Returns the formatted counts. The search is truncated at kMaxStates.
std::string count_states(const scenario::CompiledScenario& compiled) {
  sim::SystemSpace space(compiled.system, compiled.properties);
  const sim::ExploreResult result =
      sim::explore(space, {.threads = 1, .max_states = kMaxStates, .skip_liveness = true});
  return fmt::format("{}{} states, {} transitions", result.complete ? "" : "more than ",
                     result.states, result.transitions);
}

class StateCounts : public testing::TestWithParam<std::string> {};

TEST_P(StateCounts, MatchGoldenFile) {
  static GoldenFile golden("state_counts.txt");
  const scenario::Scenario scenario = scenario::load_file((kRoot / GetParam()).string());
  for (const auto& dialect : scenario.dialects) {
    const std::string key = fmt::format("{} {}", GetParam(), dialect.value);
    golden.expect(key, count_states(scenario::build(scenario, {.dialect = dialect.value})));
  }
}

// Maps "scenarios/atomic/one-command.yaml" to "atomic_one_command".
std::string test_name(const testing::TestParamInfo<std::string>& info) {
  std::string name = info.param.substr(10, info.param.size() - 15);
  for (char& c : name) {
    if (!std::isalnum(static_cast<unsigned char>(c))) c = '_';
  }
  return name;
}

INSTANTIATE_TEST_SUITE_P(Scenarios, StateCounts, testing::ValuesIn(list_scenarios()), test_name);

}  // namespace
}  // namespace slotlab
