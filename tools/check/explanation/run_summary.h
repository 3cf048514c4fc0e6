// Explains a counterexample of the model for a report: its headline, its cause, what it
// needs, and a table of its events. This is the entry point of the directory for the model.
#pragma once

#include <cstddef>
#include <string>

#include "tools/check/answer/search_result.h"
#include "tools/cluster/cause/chain.h"

namespace slotlab {

// Sets the members of `finding` that every chain of reasons gives, apart from the story.
void add_causes(const cause::Chain& chain, const std::string& dialect, Finding& finding);

// Adds the causes and the needs to result.violations, and describes the witness. A run is
// replaced by one that needs less, if that is known. This replays each run many times.
void explain_violations(const CheckTarget& target, const sim::Budget& budget, SearchResult& result);

// Returns what the outcome of a counterexample needs, or nullopt if that takes too long to find
// out.
std::optional<std::vector<Need>> find_needs(const CheckTarget& target, std::size_t property,
                                            sim::PropertyResult result, const sim::Budget& budget);

// Describes `run` without changing it, and without its needs, which take replays.
// Returns nullopt unless it violates the property. REQUIRES: it is a path of the scenario `target`.
std::optional<Finding> summarize_run(const CheckTarget& target, std::size_t property,
                                     const sim::Run& run);

// Returns what summarize_run() would set as `mechanism`, and nothing else.
std::string name_mechanism(const CheckTarget& target, std::size_t property, const sim::Run& run);

}  // namespace slotlab
