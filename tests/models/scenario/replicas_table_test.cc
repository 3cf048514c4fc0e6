// The table in docs/reference/protocol.md must match the expectations in scenarios/replicas.
// `slotlab check scenarios` verifies the expectations themselves.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "models/scenario/load.h"

namespace slotlab::scenario {
namespace replicas_table_test {

const std::filesystem::path kRoot = ".";
const std::vector<std::string> kColumns = {"redis-3.0", "redis-7.0", "redis-7.2", "valkey-8.0"};

std::vector<std::string> split_cells(const std::string& line) {
  std::vector<std::string> cells;
  std::istringstream in(line.substr(1));
  for (std::string cell; std::getline(in, cell, '|');) cells.push_back(cell);
  return cells;
}

std::vector<std::string> find_code_spans(const std::string& text) {
  std::vector<std::string> spans;
  std::size_t pos = text.find('`');
  while (pos != std::string::npos) {
    const std::size_t end = text.find('`', pos + 1);
    spans.push_back(text.substr(pos + 1, end - pos - 1));
    pos = text.find('`', end + 1);
  }
  return spans;
}

TEST(ReplicasTable, MatchesScenarioExpectations) {
  std::ifstream document(kRoot / "docs/reference/protocol.md");
  std::set<std::string> documented;
  std::string file;
  for (std::string line; std::getline(document, line);) {
    const std::vector<std::string> cells = line.starts_with("|") ? split_cells(line) : kColumns;
    if (cells.size() != 2 + kColumns.size() || find_code_spans(cells[1]).empty()) continue;
    if (!find_code_spans(cells[0]).empty()) file = find_code_spans(cells[0])[0];
    const auto scenario = load_file((kRoot / "scenarios/replicas" / (file + ".yaml")).string());
    for (const std::string& property : find_code_spans(cells[1])) {
      documented.insert(file + " " + property);
      for (std::size_t i = 0; i < kColumns.size(); ++i) {
        std::string expected = expectation_name(scenario.expected(property, kColumns[i]));
        if (expected == "holds" && scenario.max_delays) expected = "bounded";
        EXPECT_NE(cells[2 + i].find(expected), std::string::npos) << line << "\n" << expected;
      }
    }
  }
  for (const auto& each : std::filesystem::directory_iterator(kRoot / "scenarios/replicas")) {
    for (const CheckSpec& check : load_file(each.path().string()).checks) {
      if (check.modality == sim::Modality::sometimes) continue;
      EXPECT_TRUE(documented.contains(each.path().stem().string() + " " + check.name()))
          << each.path() << " " << check.name();
    }
  }
}

}  // namespace replicas_table_test
}  // namespace slotlab::scenario
