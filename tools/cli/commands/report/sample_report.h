// The report of runs that are grouped by their violation: those of `fuzz`, and of a script.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tools/check/experiment/experiment.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

struct SampleText {
  const char* noun = "run";         // what the table counts
  std::string server;               // "redis 8.8.0"
  std::string extent;               // "50 runs with random timing on redis 8.8.0"
  std::vector<std::string> doubts;  // why a sample without a failure is inconclusive, as clauses
  std::vector<std::string> checks;  // the names of the JUnit cases, besides those that fail
  std::string warning = {};         // Lines that follow the answer.
  std::string lines = {}, details = {};  // The first end the text, and a JUnit case has both.
  std::function<FindingCommands(const Example&)> make_commands = {};  // called once for a failure
};

// Sets the text, the findings, `tolerated` and the JUnit cases. REQUIRES: `report` has its status.
void add_sample_report(const Sample& sample, const SampleText& text, CommandReport& report);

}  // namespace slotlab::cli
