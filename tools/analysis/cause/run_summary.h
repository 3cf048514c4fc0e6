// Explains a counterexample of the model for a report: its headline, its cause, the delays that it
// needs, and a table of its events. This is the entry point of the directory for the model.
#pragma once

#include <cstddef>
#include <string>

#include "tools/analysis/answer/search_result.h"

namespace slotlab {

// Adds the causes to result.violations, and sets result.witness_event. This replays each run many
// times.
void explain_violations(const CheckTarget& target, const sim::Budget& budget, SearchResult& result);

// Returns the table of a witness and its continuation. REQUIRES: `run` is a path of the scenario.
RunTable tabulate_witness(const CheckTarget& target, std::size_t property, const sim::Run& run);

// Describes `run` without changing it, and without the delays, which take replays.
// Returns nullopt unless it violates the property. REQUIRES: it is a path of the scenario `target`.
std::optional<ViolationSummary> summarize_run(const CheckTarget& target, std::size_t property,
                                              const sim::Run& run);

// Returns what summarize_run() would set as `mechanism`, and nothing else.
std::string name_mechanism(const CheckTarget& target, std::size_t property, const sim::Run& run);

}  // namespace slotlab
