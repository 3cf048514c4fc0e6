// JUnit XML and SARIF reports, for CI systems.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/cli/exit_status.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

struct TestReportCase {
  std::string file = {};
  std::string run = {};  // Follows `file` in the name if the file has several cases: ", seed 2".
  std::string dialect = {};
  ExitStatus status = ExitStatus::success;
  std::string summary = {};  // One-line description of the failure, if any.
  std::string text = {};     // The full report.
  std::uint32_t line = 0;    // Source line of the failure; 0 if unknown.
  std::string note = {};     // Qualifies a success, for example with its delay bound.
  std::optional<sim::Severity> severity = {};  // Of the violation that causes the failure.
  std::string statistics = {};  // For a suite: the size of the check; empty if none has run.
};

// Omits timings so that the output is deterministic.
std::string format_junit_xml(const std::vector<TestReportCase>& cases);
Json make_sarif_report(const std::vector<TestReportCase>& cases);

}  // namespace slotlab::cli
