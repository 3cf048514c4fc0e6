// Explains a counterexample of the model for a report: its headline, its cause, the delays that it
// needs, and a table of its events. This is the entry point of the directory for the model.
#pragma once

#include <cstddef>
#include <string>

#include "tools/analysis/search/search.h"

namespace slotlab {

// Completes result.violations for a report, with the causes. This replays each run many times.
void explain_violations(const CheckTarget& target, const sim::Budget& budget, SearchResult& result);

// Returns the table of a witness and its continuation. REQUIRES: `run` is a path of the scenario.
RunTable tabulate_witness(const CheckTarget& target, std::size_t property, const sim::Run& run);

struct RunSummary : ViolationSummary {
  bool is_violation = false;       // If false, the other members are not valid.
  std::size_t decisive_event = 0;  // 1-based; 0 for the initial state. May lie beyond the run.
};

// Describes `run` without changing it. REQUIRES: it is a path of the scenario `target`.
RunSummary summarize_run(const CheckTarget& target, std::size_t property, const sim::Run& run);

// Returns what summarize_run() would set as `mechanism`, without the replays that a cause takes.
std::string name_mechanism(const CheckTarget& target, std::size_t property, const sim::Run& run);

}  // namespace slotlab
