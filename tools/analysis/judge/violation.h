// Prepares a counterexample for a report. A Classifier continues the run without faults, and finds
// its outcome: what remains in the end, and how severe that is. The functions here shorten the run,
// and choose the violation that the report names.
#pragma once

#include <cstddef>
#include <optional>

#include "tools/analysis/judge/classifier.h"
#include "tools/analysis/judge/run_table.h"

namespace slotlab {

// The description of a counterexample. Its severity is in sim::PropertyResult.
// shrink_and_summarize() sets what the run has done, and explain_violations() adds why.
struct ViolationSummary {
  // One sentence of the chain of reasons (see ../cause/chain.h).
  struct Link {
    std::size_t event = 0, row = 0;  // in the run and in `table`; 0 is the initial state
    std::string node = {}, kind = {}, text = {};
    std::vector<std::string> epoch_nodes = {};  // those whose config epochs it concerns
  };
  std::string reason = {};    // For the severity.
  std::string headline = {};  // The worst lasting damage, as a clause for a user.
  Outcome outcome = {};
  bool names_outcome = false;            // See checks_outcome().
  std::uint32_t line = 0;                // The line of the scenario file that has the cause, or 0.
  std::vector<std::string> delays = {};  // The late messages and timers that the outcome needs.
  RunTable table = {};
  properties::Violation violation = {};  // The structured form of `reason`.
  std::vector<Link> chain = {};          // Why it happens, in the order of time.
  std::string mechanism = {};  // The kinds of reason that the damage needs, or "" if none is known.
  std::optional<int> finding = {};  // The finding of docs/findings.md that has this chain.
  std::vector<std::string> minority_replicas = {};  // See cause::list_minority_replicas().

  std::vector<std::string> list_causes() const { return map_to_vector(chain, &Link::text); }
};

// Describes how a classified run ends. REQUIRES: it is a violation.
ViolationSummary summarize_outcome(const CheckTarget& target, const Classification& run);

// Extends the counterexample of target.properties[property] until it shows its outcome, and shrinks
// it without changing that outcome. Sets the severity, depth and explanation of `result` to match
// the new run. If `budget` runs out, shrinking stops early.
ViolationSummary shrink_and_summarize(const CheckTarget& target, std::size_t property,
                                      const sim::Budget& budget, sim::PropertyResult& result);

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
