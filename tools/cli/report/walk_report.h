// Formats the results of `slotlab conform --server`, and the measured dialect of a binary.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/conformance/probes.h"
#include "tools/analysis/conformance/walks.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

struct ServerConformance {
  std::string program;  // as given on the command line
  cluster::ServerBinary binary;
  std::optional<conformance::MeasuredDialect> measured = {};  // unset with --dialect
  conformance::WalkOptions options = {};
  conformance::WalkReport walks = {};
  std::vector<std::string> traces = {};  // the file of each mismatch; empty without --out
};

// Compares the rules of the binaries if there are several, then reports on each.
std::string format_server_conformance(const std::vector<ServerConformance>& servers);
// Returns a "slotlab-walks/1" object.
Json server_conformance_to_json(const std::vector<ServerConformance>& servers);

// Returns a paragraph that says which part of the dialect was measured.
std::string format_measured_dialect(const conformance::MeasuredDialect& dialect);
Json measured_rules_to_json(const conformance::MeasuredDialect& dialect);

}  // namespace slotlab::cli
