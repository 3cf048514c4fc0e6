// Prepares a counterexample for a report: its severity, and a short run that shows the outcome.
// The outcome is what remains when the run is continued without faults; see classifier.h.
// tools/analysis/cause adds the cause.
#pragma once

#include <cstddef>
#include <optional>

#include "tools/analysis/check/check.h"
#include "tools/analysis/check/classifier.h"

namespace slotlab {

// Extends each counterexample of a scenario until it shows its outcome, shrinks it without changing
// that outcome, and fills result.violations. If `budget` runs out, shrinking stops early.
void summarize_violations(const CheckTarget& target, const sim::Budget& budget,
                          CheckResult& result);

// Classifies result.run without shrinking it. REQUIRES: it violates the scenario's `property`.
properties::Violation summarize_outcome(const CheckTarget& target, std::size_t property,
                                        const sim::PropertyResult& result);

// Returns the violation to report for `run`: the one that remains at its end, or else the first.
// REQUIRES: `run` is a result of `classifier`, and violates `property`.
properties::Violation select_outcome(Classifier& classifier, const sim::Property& property,
                                     const Classification& run);
// Formats a result of select_outcome(), and the reason why a loss is a documented risk: "the key k
// is lost: B crashed and does not persist k".
std::string format_headline(const properties::Violation& outcome);

// Returns the violation after `events` events of `run`, or nullopt if there is none with a message.
std::optional<properties::Violation> find_violation_at(Classifier& classifier,
                                                       const sim::Property& property,
                                                       const Classification& run,
                                                       std::size_t events);

// Returns the run of the first `events` actions, or of all if there are fewer.
sim::Run make_prefix(const std::vector<sim::Action>& actions, std::size_t events);

// Sets TimelineEvent::routine_activity for gossip, failure detection and elections, unless the
// event changes a role, a key, a node's own epoch or the owner of a migrating slot. The event at
// `kept_event` (1-based) is never routine. Also removes all mention of anchor slots, which
// exist only so that each master has a slot.
void mark_routine_events(const CheckTarget& target, std::size_t kept_event, Timeline& timeline);

}  // namespace slotlab
