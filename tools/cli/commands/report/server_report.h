// The report of `slotlab check --server`. Its answer is the worst result of the model's
// counterexamples on the binary and of the random runs.
#pragma once

#include <string>

#include "tools/analysis/confirm/server_check.h"
#include "tools/cli/report/suite_report.h"

namespace slotlab::cli {

struct ServerAnswer {
  const cluster::ServerBinaries& binaries;
  const run::ServerCheckResult& result;
  const CheckTarget* target = nullptr;  // Null if the model cannot run the scenario.
  const SearchResult* model = nullptr;  // Null if it has not been searched.
  std::string model_note = {};          // The reason for that.
  FindingCommands commands = {};        // For a failing random run.
  bool prefers_run = false;             // Shows that run even if a replay fails as severely.
  AnswerParts parts = {};
};

// REQUIRES: explain_violations() has completed `answer.model`.
CaseReport make_server_report(const ServerAnswer& answer);

}  // namespace slotlab::cli
