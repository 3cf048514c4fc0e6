// Determines the severity of a violation: continues its run without further faults until the
// cluster is quiescent, and inspects the damage that remains. Permanent damage must also outlast
// the timers of the servers. See docs/reference/results.md.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "models/properties/outcome.h"
#include "sim/bounded/bounded_search.h"
#include "sim/bounded/predicate_cache.h"
#include "sim/property/severity.h"
#include "tools/check/counterexample/run_observer.h"
#include "tools/check/counterexample/timed_continuation.h"

namespace slotlab {

// The std::size_t members are positions: N is the state after the first N of `actions`. Damage is a
// lost key or slot, differing views or an undone failover, regardless of the property.
struct Classification {
  bool is_violation = false;  // If false, only `actions` and `milestones` are valid.
  sim::Severity severity = sim::Severity::permanent;
  std::optional<Damage::Kind> damage = {};  // The damage that decides the severity.
  properties::Violation violation = {};     // The reason for `severity`.
  Outcome outcome = {};  // With the damage of any severity. `done` if the run never becomes stable.
  // Without clocks, its damage is permanent. With them, it is not in any of several continuations.
  bool is_dismissed = false;
  std::vector<sim::Action> actions = {};   // The run, continued until it is quiescent.
  std::vector<Milestone> milestones = {};  // Notable events, such as promotions.
  std::size_t first_violation = 0;
  std::size_t onset = 0;                     // Where the property last becomes false.
  std::optional<std::size_t> recovery = {};  // Where it becomes true again after `onset`.
  std::size_t shown_at = 0;                  // Where a reader can first see the outcome.

  bool has_same_outcome(const Classification& other) const {
    return is_violation == other.is_violation && severity == other.severity &&
           damage == other.damage && outcome.extent() == other.outcome.extent() &&
           outcome.permanent == other.outcome.permanent;
  }
  bool has_documented_data_damage() const {
    return damage == Damage::Kind::data && severity == sim::Severity::documented;
  }
};

// Returns the reason for the severity, such as "the failover from B to B1 is undone".
std::string format_with_excuse(const Classification& run);
// Whether every outage violates a property of the target, as it does with the default ones. Only
// then does a headline begin with the outcome.
bool checks_outcome(const CheckTarget& target);
properties::Scope find_scope(const std::string& property);  // the kind of state that it reads

// Returns the violations of a target's properties that remain in `end`, a quiescent state.
std::vector<properties::Violation> list_lasting_violations(
    const std::vector<sim::Property>& checked, const properties::ActorRoles& roles,
    const sim::SystemView& end);
// The search keeps one run for each class. They tell apart all that a report says about outcomes.
std::optional<sim::EndClass> classify_end(const Outcome& outcome, sim::Severity severity);

// Not thread-safe, because it caches transitions. Results do not depend on earlier calls.
class Classifier {
 public:
  // REQUIRES: `target` is a scenario and outlives the classifier.
  explicit Classifier(const CheckTarget& target);

  // Classifies `run` and its continuation for target.properties[property]. If an invariant becomes
  // true again for the rest of `run`, later faults are unrelated, so `run` is cut before them.
  // REQUIRES: `run` is a path of the unreduced system. If it has a cycle, it violates the property.
  // The property is not a `sometimes` property. With kNoProperty, any lasting damage counts.
  Classification evaluate(std::size_t property, const sim::Run& run);
  // Omits the continuations with clocks, which take far longer. It is for variants of a known run.
  Classification evaluate_untimed(std::size_t property, const sim::Run& run);

  Continuation& continuation() { return continuation_; }

 private:
  bool holds(std::size_t property) const;
  bool exhausts_budget(const sim::Run& run);
  Classification classify(std::size_t property, const sim::Run& run, bool allows_recovery);
  std::size_t count_related_events(std::size_t property, const sim::Run& run);
  std::vector<Damage> select_damage(const sim::Property& property, std::vector<Damage> list) const;
  void set_outcome(const sim::Property& property, const RunObserver& observer,
                   const cluster::ModelRun& run, const sim::SystemView& end,
                   Classification& result) const;
  void set_worst_damage(const RunObserver& observer, const cluster::ModelRun& run,
                        const sim::SystemView& end, Classification& result) const;
  Classification rate_timed_end(std::size_t property, const RunObserver& observer,
                                const TimedEnd& end, Classification result) const;

  const CheckTarget& target_;
  Continuation continuation_;            // extends a run without faults until it is quiescent
  std::optional<RunObserver> observer_;  // of the last run that classify() has continued
  mutable sim::PredicateCache predicates_{continuation_.scheduler().stepper().tables()};
  // The latest ends with clocks, by the state and history from which they start, and by seed.
  std::map<std::pair<sim::Fingerprint, std::string>,
           std::vector<sim::Watched<std::optional<TimedEnd>>>>
      ends_;
  std::vector<Damage> initial_damage_;  // Present before any event, so it is ignored.
};

}  // namespace slotlab
