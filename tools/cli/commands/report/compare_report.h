// Formats the results of `slotlab compare`, and the measured dialect of a binary.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/report/report.h"
#include "tools/servers/compare/compare.h"

namespace slotlab::cli {

struct CompareInvocation {
  std::string new_name, old_name;  // as given on the command line
  std::string command;             // repeats the comparison
  std::vector<std::string> accepted;
  bool verbose = false;  // the text has every difference and every run that has ended early
};

// Returns a "slotlab-compare/3" report, with a JUnit case for each difference and each finding of
// damage, and for the coverage.
CommandReport make_compare_report(const compare::Comparison& result,
                                  const CompareInvocation& invocation);

// Returns a paragraph that says which part of the dialect was measured.
std::string format_measured_dialect(const replay::MeasuredDialect& dialect);
Json measured_rules_to_json(const replay::MeasuredDialect& dialect);

}  // namespace slotlab::cli
