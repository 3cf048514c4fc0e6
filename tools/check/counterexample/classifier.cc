// evaluate() replays a run on `continuation_`, a simulator with one current state, and then lets it
// go on without faults. The outcome is the first of these that applies:
//   1. permanent damage, such as a key lost while a slot had two owners;
//   2. for a property about data, a documented loss of data;
//   3. a lasting violation: the property is still false at the end;
//   4. any other damage;
//   5. a recovery, which makes the violation transient.
// A loss is "documented" if Redis allows it, as for an unreplicated write. Its `excuse` says why.
#include "tools/check/counterexample/classifier.h"

#include <algorithm>

#include "models/properties/predicates.h"
#include "models/properties/violation_kinds.h"
#include "models/properties/violation_text.h"
#include "sim/base/quantities.h"

namespace slotlab {
namespace {

using properties::Violation;

// Sets `is_violation` and the positions. truth[N] says whether the property holds after N actions.
void locate_violations(const std::vector<bool>& truth, bool allows_recovery, bool has_cycle,
                       Classification& result) {
  bool was_ever_false = false;
  for (std::size_t position = 0; position < truth.size(); ++position) {
    const bool held_before = position == 0 || truth[position - 1];
    if (held_before && !truth[position]) {
      if (!was_ever_false) result.first_violation = position;
      was_ever_false = true;
      result.onset = position;
      result.recovery.reset();
    }
    // A run that ends in a cycle repeats its violation forever, so it never recovers.
    if (!held_before && truth[position] && !has_cycle) result.recovery = position;
  }
  result.is_violation = was_ever_false && !(allows_recovery && result.recovery);
}

// Returns the violation of `property` that remains in `end`, the last state of `run`, if any.
std::optional<Violation> find_lasting_violation(const sim::Property& property,
                                                const properties::ActorRoles& roles,
                                                const Classification& run,
                                                const sim::SystemView& end) {
  // A property about the clients' history (too many redirections) never becomes true again, so its
  // violation lasts only if the nodes still redirect in a loop.
  if (find_scope(property.name) == properties::Scope::history)
    return properties::find_redirection_loop(roles, end);
  if (run.recovery) return std::nullopt;
  const std::optional<Violation> violation = properties::find_violation(property, end);
  if (violation && has_message(*violation)) return violation;
  // A property without details, such as procedure-done, gets a general message.
  const properties::PropertyInfo* const row = properties::find_property_info(property);
  return Violation{.property = property.name,
                   .kind = Violation::Kind::still_violated,
                   .found_by = row && row->name != property.name ? std::string(row->name) : ""};
}

bool is_data_property(const sim::Property& property) {
  return find_scope(property.name) == properties::Scope::data;
}

// Whether the outcome is `damage`, although a violation of `property` lasts too. Nothing is worse
// than permanent damage, and a documented loss of data is why a data property is violated.
bool supersedes_violation(const Damage& damage, const sim::Property& property) {
  if (damage.violation.severity == sim::Severity::permanent) return true;
  return is_data_property(property) && damage.kind == Damage::Kind::data;
}

bool checks_property(const CheckTarget& target, const char* name) {
  return std::ranges::any_of(target.properties, [&](const sim::Property& each) {
    return each.name == name && !is_goal(each);
  });
}

// Returns the position of the last promotion if a node stays down, or else 0. A counterexample must
// include it, or a reader would expect the failover to repair the damage.
std::size_t find_last_promotion(const Classification& result, const sim::SystemView& end) {
  if (!contains(end.environment().status, sim::Status::permanently_down)) return 0;
  const auto* const promotion = find_last_if(result.milestones, [](const auto& milestone) {
    return milestone.kind == Milestone::Kind::promotion;
  });
  return promotion ? promotion->event : 0;
}

// Returns the position at which a reader can first see `damage`, the outcome of `run`, which is
// there after `events`.
std::size_t locate_damage(const Damage& damage, std::size_t events, const Classification& run,
                          bool violation_lasts) {
  if (!violation_lasts) return std::max(run.first_violation, events);
  // A lasting violation is evidence enough, except that no single state shows an undone failover.
  return damage.kind == Damage::Kind::undone_failover ? std::max(run.onset, events) : run.onset;
}

}  // namespace

bool checks_outcome(const CheckTarget& target) {
  return checks_property(target, properties::kSlotsServed);
}

properties::Scope find_scope(const std::string& property) {
  const properties::PropertyInfo* const info = properties::find_property(property);
  return info == nullptr ? properties::Scope::cluster : info->scope;
}

std::vector<Violation> list_lasting_violations(const std::vector<sim::Property>& checked,
                                               const properties::ActorRoles& roles,
                                               const sim::SystemView& end) {
  std::vector<Violation> violations;
  for (const sim::Property& property : checked) {
    const bool is_violated = property.modality == sim::Modality::leads_to
                                 ? property.holds(end) && !property.then(end)
                                 : !is_goal(property) && !property.holds(end);
    if (!is_violated) continue;
    if (const auto lasting = find_lasting_violation(property, roles, {}, end))
      violations.push_back(*lasting);
  }
  return violations;
}

std::optional<sim::EndClass> classify_end(const Outcome& outcome, sim::Severity severity) {
  if (severity == sim::Severity::transient) return std::nullopt;
  unsigned kind =
      4 * static_cast<unsigned>(outcome.permanent) + static_cast<unsigned>(outcome.kind());
  kind = 4 * kind + (outcome.damages_slots_or_keys() ? 2 : 0) +
         (outcome.unowned_slots.empty() ? 0 : 1);
  return sim::EndClass{severity, static_cast<std::uint8_t>(kind)};
}

std::string format_with_excuse(const Classification& run) {
  if (run.has_documented_data_damage()) return format_excuse(run.violation.excuse);
  return properties::format_with_excuse(run.violation);
}

Classifier::Classifier(const CheckTarget& target) : target_(target), continuation_(target) {
  const sim::World initial(target.system);
  if (!target.judges_ends)
    initial_damage_ = cluster::ModelRun(*target.roles, initial).judge(initial).damage;
}

// Evaluates the property in the current state. For `P leads to Q`, evaluates Q.
bool Classifier::holds(std::size_t property) const {
  if (property == kNoProperty) return true;
  const bool is_leads_to = target_.properties[property].modality == sim::Modality::leads_to;
  // There is one bit for the P of each property, and then one for each Q.
  const sim::PropertyBits bits = predicates_.check(continuation_.state().components);
  const std::size_t bit = is_leads_to ? sim::kMaxProperties + property : property;
  return ((bits >> bit) & 1) != 0;
}

// Returns the length of the prefix of `run` to classify. For an invariant, the prefix ends before
// the first fault after the last violating state, since that fault is unrelated to the violation.
std::size_t Classifier::count_related_events(std::size_t property, const sim::Run& run) {
  const std::size_t size = run.actions.size();
  if (property == kNoProperty || !is_invariant(target_, property)) return size;
  continuation_.restart();
  std::size_t last_violation = size;  // a position; stays at the end if there is no violation
  for (std::size_t position = 0; position <= size; ++position) {
    if (position > 0) continuation_.take(run.actions[position - 1]);
    if (!holds(property)) last_violation = position;
  }
  for (std::size_t position = last_violation + 1; position < size; ++position) {
    if (sim::is_fault(run.actions[position].kind())) return position;
  }
  return size;
}

// Returns the damage that concerns `property` and is due to the run. `list` is worst first.
std::vector<Damage> Classifier::select_damage(const sim::Property& property,
                                              std::vector<Damage> list) const {
  const auto ignore = [&](Damage::Kind kind) {
    std::erase_if(list, [&](const Damage& damage) { return damage.kind == kind; });
  };
  ignore(Damage::Kind::property);
  // A master crashes, and both its slot and an unreplicated key are lost. A property about keys
  // then reports the key, provided that another property of the scenario reports the rest.
  if (is_data_property(property) && contains(list, Damage::Kind::data, &Damage::kind) &&
      !checks_outcome(target_)) {
    if (checks_property(target_, properties::kSlotHasOwner)) ignore(Damage::Kind::unowned_slot);
    if (checks_property(target_, properties::kViewsAgree)) ignore(Damage::Kind::views);
  }
  if (!checks_outcome(target_)) {
    ignore(Damage::Kind::lost_shard);
    ignore(Damage::Kind::unserved_slot);
  }
  // Views need heartbeats to converge.
  if (!target_.scenario->network.suppressed_heartbeats.empty()) ignore(Damage::Kind::views);
  std::erase_if(list, [&](const Damage& damage) {
    return contains(initial_damage_, damage.violation, &Damage::violation);
  });
  return list;
}

// Sets `violation`, `outcome`, `damage` and `shown_at` of a violating run whose last state is
// `end`.
void Classifier::set_outcome(const sim::Property& property, const RunObserver& observer,
                             const cluster::ModelRun& run, const sim::SystemView& end,
                             Classification& result) const {
  const auto lasting = find_lasting_violation(property, *target_.roles, result, end);
  const cluster::Judgement judgement =
      run.judge(end, lasting ? std::vector{*lasting} : std::vector<Violation>());
  const std::vector<Damage> all = select_damage(property, judgement.damage);
  const Damage* const damage = all.empty() ? nullptr : &all.front();
  const std::size_t promotion = find_last_promotion(result, end);
  if (damage && (!lasting || supersedes_violation(*damage, property))) {
    result.violation = damage->violation;
    result.damage = damage->kind;
    result.shown_at = std::max(
        locate_damage(*damage, observer.locate(*damage), result, lasting.has_value()), promotion);
  } else if (lasting) {
    result.violation = find_by(judgement.damage, &Damage::kind, Damage::Kind::property)->violation;
    result.shown_at = std::max(result.onset, promotion);
  } else {
    result.violation = {.property = property.name, .kind = Violation::Kind::recovered};
    result.violation.set_rating(properties::classify({.has_recovered = true}));
    result.shown_at = result.first_violation;
  }
  if (damage || lasting) result.outcome = judgement.outcome;
  result.outcome.is_unfinished = true;
  result.outcome = cluster::report_outcome(result.outcome, result.violation);
}

// Classifies a run by the judge of its end alone.
void Classifier::set_worst_damage(const RunObserver& observer, const cluster::ModelRun& run,
                                  const sim::SystemView& end, Classification& result) const {
  const cluster::Judgement judgement =
      run.judge(end, list_lasting_violations(target_.properties, *target_.roles, end));
  if (judgement.damage.empty()) return;
  const Damage& worst = judgement.damage.front();
  result.is_violation = true;
  result.violation = worst.violation;
  if (worst.kind != Damage::Kind::property) result.damage = worst.kind;
  result.outcome = judgement.outcome;
  result.first_violation = result.onset = observer.locate(worst);
  result.shown_at = std::max(result.onset, find_last_promotion(result, end));
}

// Whether `run` uses up a bound of the search, such as that on elections, which a server lacks.
bool Classifier::exhausts_budget(const sim::Run& run) {
  continuation_.restart();
  for (const sim::Action action : run.actions) continuation_.take(action);
  const std::vector<sim::StepBudget>& budgets = target_.system->spec().step_budgets;
  bool is_exhausted = false;
  continuation_.visit([&](const sim::SystemView& end) {
    for (std::size_t i = 0; i < budgets.size(); ++i) {
      const std::uint8_t used = end.environment().steps_used[i];
      if (used > 0 && used >= budgets[i].max_count) is_exhausted = true;
    }
  });
  return is_exhausted;
}

// Returns `result` as it would be if the run ended in `end`. A violation that has ended there is
// transient, even if the property is about liveness.
Classification Classifier::rate_timed_end(std::size_t property, const RunObserver& observer,
                                          const TimedEnd& end, Classification result) const {
  result.damage.reset();
  result.outcome = {};
  if (property == kNoProperty) {
    result.is_violation = false;
    set_worst_damage(observer, end.run, *end.state, result);
  } else {
    const sim::Property& checked = target_.properties[property];
    const bool is_true = checked.modality == sim::Modality::leads_to ? checked.then(*end.state)
                                                                     : checked.holds(*end.state);
    result.recovery =
        is_true ? std::optional(result.recovery.value_or(result.actions.size())) : std::nullopt;
    set_outcome(checked, observer, end.run, *end.state, result);
  }
  result.severity = result.violation.severity;
  result.is_dismissed = !result.is_violation || result.severity != sim::Severity::permanent;
  return result;
}

Classification Classifier::evaluate(std::size_t property, const sim::Run& run) {
  constexpr std::size_t kSeeds = 4, kMaxCachedEnds = 256;
  const Classification untimed = evaluate_untimed(property, run);
  if (!untimed.is_violation || untimed.severity != sim::Severity::permanent) return untimed;
  const RunObserver& observer = *observer_;
  sim::Encoder history;
  observer.recorded().encode(history);
  if (ends_.size() == kMaxCachedEnds) ends_.clear();
  auto& ends = ends_[{continuation_.state().fingerprint, std::string(history.str())}];
  const auto rank = [](const Classification& each) {
    return std::tuple(each.is_violation, each.severity, each.outcome.permanent);
  };
  std::optional<Classification> worst;
  for (std::size_t seed = 0; seed < kSeeds; ++seed) {
    if (seed == ends.size()) {
      ends.push_back(sim::watch_inputs([&] {
        return continue_with_clocks(target_, continuation_.system(), untimed.actions,
                                    observer.recorded(), seed);
      }));
    }
    const std::optional<TimedEnd>& end = ends[seed].read();
    if (!end) return untimed;  // Nothing is known about a cluster that keeps changing.
    const Classification timed = rate_timed_end(property, observer, *end, untimed);
    if (rank(timed) >= rank(untimed)) return untimed;
    if (!worst || rank(timed) > rank(*worst)) worst = timed;
  }
  return *worst;
}

Classification Classifier::evaluate_untimed(std::size_t property, const sim::Run& run) {
  const bool has_cycle = run.cycle_start != SIZE_MAX;
  // An invariant must hold in every state, but a liveness property only in the end.
  const bool allows_recovery = !is_invariant(target_, property);
  // A bound may be all that keeps a cycle from recovering, so look at what remains without it.
  if (has_cycle && exhausts_budget(run)) {
    Classification continued = classify(property, {.actions = run.actions}, allows_recovery);
    if (continued.is_violation) return continued;
  }
  return classify(property, run, allows_recovery);
}

// Without `allows_recovery`, a violation that ends counts too, as a transient one.
Classification Classifier::classify(std::size_t property, const sim::Run& run,
                                    bool allows_recovery) {
  const std::size_t related = count_related_events(property, run);
  continuation_.restart();
  Classification result;
  RunObserver& observer = observer_.emplace(*target_.roles, continuation_);
  std::vector<bool> truth = {holds(property)};  // by position
  const auto record = [&](sim::Action action) {
    result.actions.push_back(action);
    observer.observe();
    truth.push_back(holds(property));
  };
  for (std::size_t i = 0; i < related; ++i) {
    continuation_.take(run.actions[i]);
    record(run.actions[i]);
  }

  const bool is_liveness = !is_invariant(target_, property);
  const bool has_cycle = is_liveness && run.cycle_start != SIZE_MAX;
  // A liveness property must come true even without the steps that an operator may put off forever.
  const bool is_fully_known =
      has_cycle || continuation_.finish(/*is_fair_only=*/is_liveness, record);
  result.milestones = observer.milestones();
  locate_violations(truth, allows_recovery, has_cycle, result);
  if (!is_fully_known) {  // There is no end to inspect, so `severity` stays permanent.
    result.is_violation |= property == kNoProperty;
    result.shown_at = result.first_violation;
    result.violation = {.property = name_property(target_, property),
                        .kind = Violation::Kind::not_quiescent,
                        .values = {format_count(kMaxContinuationEvents, "further event")}};
  } else {
    continuation_.visit([&](const sim::SystemView& end) {
      if (property == kNoProperty) {
        set_worst_damage(observer, observer.recorded(), end, result);
      } else if (result.is_violation) {
        set_outcome(target_.properties[property], observer, observer.recorded(), end, result);
      }
    });
    result.severity = result.violation.severity;
  }
  return result;
}

}  // namespace slotlab
