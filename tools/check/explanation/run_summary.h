// Explains a counterexample of the model for a report: its headline, its cause, what it
// needs, and its story. This is the entry point of the directory for the model.
#pragma once

#include <cstddef>
#include <string>

#include "tools/check/counterexample/classifier.h"
#include "tools/cluster/cause/chain.h"
#include "tools/cluster/cause/finding.h"

namespace slotlab {

// Sets the members of `finding` that every chain of reasons gives, apart from the story.
void add_causes(const cause::Chain& chain, const std::string& dialect, Finding& finding);

// Describes a counterexample with its needs, unless the budget ends first. A run that needs less
// replaces that of `result`, if one is known. This replays it many times.
std::optional<Finding> explain_counterexample(const CheckTarget& target, std::size_t property,
                                              const sim::Budget& budget,
                                              sim::PropertyResult& result);
// Tells a witness with all recorded reasons. If its last event resolves a collision, that is the
// headline.
Finding explain_witness(const CheckTarget& target, std::size_t property, const sim::Run& run);

// Returns how many of the run's events a reader needs: all, unless its failovers repeat.
std::size_t count_told_events(const Classification& run);

// Describes `run` without changing it. Its needs take many replays.
// Returns nullopt unless it violates the property. REQUIRES: it is a path of the scenario `target`.
std::optional<Finding> summarize_run(const CheckTarget& target, std::size_t property,
                                     const sim::Run& run, bool has_needs = false);

// Returns what summarize_run() would set as `mechanism`, and nothing else.
std::string name_mechanism(const CheckTarget& target, std::size_t property, const sim::Run& run);

}  // namespace slotlab
