// Prepares a counterexample for a report. A Classifier continues the run without faults, and finds
// its outcome: what remains in the end, and how severe that is. The functions here shorten the run,
// and choose the violation that the report names.
#pragma once

#include <cstddef>
#include <optional>

#include "tools/check/counterexample/classifier.h"
#include "tools/cluster/cause/finding.h"

namespace slotlab {

// Describes how a classified run ends. REQUIRES: it is a violation.
Finding summarize_outcome(const CheckTarget& target, const Classification& run);

// Extends the counterexample of target.properties[property] until it shows its outcome, and shrinks
// it without changing that outcome. Sets the severity, depth and explanation of `result` to match
// the new run. If `budget` runs out, shrinking stops early.
Finding shrink_and_summarize(const CheckTarget& target, std::size_t property,
                             const sim::Budget& budget, sim::PropertyResult& result);

// Returns a short run with the same outcome as `run`, in which nothing is later than in that.
// REQUIRES: `run` is a counterexample of target.properties[property].
sim::Run shrink_violation(const CheckTarget& target, Classifier& classifier, std::size_t property,
                          const sim::Run& run, const sim::Budget& budget);

// Makes `run` the counterexample of `result`, with its severity, depth and explanation.
Classification set_counterexample(const CheckTarget& target, Classifier& classifier,
                                  std::size_t property, sim::Run run, sim::PropertyResult& result);

// Returns the violation to report. For lasting damage, that is the one at the end of the run. A
// transient violation or documented loss of data is reported as it first appeared.
// REQUIRES: `classified` is a result of `classifier`, and violates `property`.
properties::Violation select_reported_violation(Classifier& classifier,
                                                const sim::Property& property,
                                                const Classification& classified);
// The same for a run that is not yet classified. REQUIRES: it violates target.properties[index].
properties::Violation select_reported_violation(const CheckTarget& target, std::size_t index,
                                                const sim::Run& run);
// Formats such a violation, and the reason why a loss is a documented risk: "the key k is lost: B
// crashed and does not persist k".
std::string format_headline(const properties::Violation& reported);

// Returns the extent of an outcome, and the violation if that does not show it: "slot 7 loses its 3
// keys; also, the failover from B to B1 is undone". `fewer_keys` is as for describe_extent().
std::string describe_end(const Outcome& outcome, const properties::Violation& violation,
                         bool fewer_keys = false);
// Likewise for a run of the search. Returns nullopt if there is no extent to name.
std::optional<std::string> describe_lasting_damage(const CheckTarget& target,
                                                   const Classification& run);
// Whether the slot of the violation has no owner, or that of its key has damaged keys.
bool is_shown_by(const Outcome& outcome, const properties::Violation& violation);

// Returns the violation after `events` events of the run, for use in a headline. Returns nullopt if
// the property holds there, or can give no details.
std::optional<properties::Violation> find_violation_at(Classifier& classifier,
                                                       const sim::Property& property,
                                                       const Classification& classified,
                                                       std::size_t events);

// Whether the run stays within the scenario's limits on faults, elections and queued messages.
// Ignores its cycle, which may keep sending to a node that never reads.
bool fits_scenario(const CheckTarget& target, const sim::Run& run);

// Returns the run of the first `events` actions, or of all if there are fewer.
sim::Run make_prefix(const std::vector<sim::Action>& actions, std::size_t events);

}  // namespace slotlab
