// Prepares a counterexample for a report: its severity, a short run that shows the outcome, its
// cause and the delays that it needs. All of it derives from the run, not from a state graph.
#pragma once

#include <cstddef>
#include <optional>

#include "tools/analysis/check/check.h"

namespace slotlab {

// Extends result.run until it shows the outcome, shrinks it without changing that outcome, and sets
// the severity, depth and explanation. An exhausted `budget` leaves a longer run.
// REQUIRES: `target` is a scenario, and result.run violates target.properties[property].
ViolationSummary summarize_violation(const CheckTarget& target, std::size_t property,
                                     const sim::Budget& budget, sim::PropertyResult& result);

// Calls summarize_violation() for each counterexample of a scenario, and fills result.violations.
void summarize_violations(const CheckTarget& target, const sim::Budget& budget,
                          CheckResult& result);

// Classifies result.run without shrinking it. REQUIRES: as for summarize_violation().
properties::Violation summarize_outcome(const CheckTarget& target, std::size_t property,
                                        const sim::PropertyResult& result);

// Completes result.violations for a report, with the causes. This replays each run many times.
void explain_violations(const CheckTarget& target, const sim::Budget& budget, CheckResult& result);

// Returns the table of a witness and its continuation. REQUIRES: `run` is a path of the scenario.
RunTable tabulate_witness(const CheckTarget& target, std::size_t property, const sim::Run& run);

struct RunSummary : ViolationSummary {
  sim::Severity severity = sim::Severity::permanent;
  bool is_violation = false;       // If false, the other members are not valid.
  std::size_t decisive_event = 0;  // 1-based; 0 for the initial state. May lie beyond the run.
};

// Describes `run` without changing it. REQUIRES: it is a path of the scenario `target`.
RunSummary summarize_run(const CheckTarget& target, std::size_t property, const sim::Run& run);

// Whether the scenario asks for a delay bound, or has too many nodes under automatic failover for
// an analysis of its complete state graph.
bool needs_delay_bound(const scenario::Scenario& scenario);

// Sets TimelineEvent::routine_activity for gossip, failure detection and elections, unless the
// event changes a role, a key, a node's own epoch or the owner of a migrating slot. The event at
// the 1-based position `keep` is never routine. Also removes all mention of anchor slots.
void mark_routine_events(const CheckTarget& target, std::size_t keep, Timeline& timeline);

}  // namespace slotlab
