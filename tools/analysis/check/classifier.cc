#include "tools/analysis/check/classifier.h"

#include <algorithm>

#include "models/properties/predicates.h"
#include "models/properties/violation_kinds.h"
#include "models/properties/violation_text.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "tools/analysis/check/continuation.h"

namespace slotlab {
namespace {

using properties::Damage;
using properties::Violation;

properties::Scope find_scope(const sim::Property& property) {
  const properties::PropertyInfo* const info = properties::find_property(property.name);
  return info == nullptr ? properties::Scope::cluster : info->scope;
}

// Updates the positions in `result`, given whether the property holds after its last action.
void record_truth(bool holds, Classification& result) {
  const std::size_t position = result.actions.size();
  const bool held = !result.is_violation || result.recovery;
  if (holds == held) return;
  if (holds) {
    result.recovery = position;
    return;
  }
  if (!result.is_violation) result.first_violation = position;
  result.is_violation = true;
  result.onset = position;
  result.recovery.reset();
}

Violation find_lasting_violation(const sim::Property& property, const sim::SystemView& end) {
  const std::optional<Violation> violation = properties::find_violation(property, end);
  if (violation && !format_violation(*violation).empty()) return *violation;
  return {.property = property.name, .kind = Violation::Kind::still_violated};
}

// Returns the position of the last promotion if a node stays down, or else 0. A counterexample must
// include it, or a reader would expect the failover to repair the damage.
std::size_t find_last_promotion(const Classification& result, const sim::SystemView& end) {
  if (std::ranges::count(end.environment().status, sim::Status::permanently_down) == 0) return 0;
  std::size_t event = 0;
  for (const properties::Milestone& milestone : result.milestones) {
    if (milestone.kind == properties::Milestone::Kind::promotion) event = milestone.event;
  }
  return event;
}

}  // namespace

std::string format_outcome(const Classification& run) {
  if (run.damage == Damage::Kind::documented_data) return format_excuse(run.outcome.excuse);
  return properties::format_outcome(run.outcome);
}

Classifier::Classifier(const CheckTarget& target)
    : target_(target), continuation_(std::make_unique<Continuation>(target)) {
  const sim::World initial(target.system);
  initial_damage_ = properties::DamageMonitor(*target.roles, initial).list_damage(initial);
}

Classifier::~Classifier() = default;

// Evaluates the property in the current state. For `P leads to Q`, evaluates Q; see PropertyBits.
bool Classifier::holds(std::size_t property) const {
  const bool is_leads_to = target_.properties[property].modality == sim::Modality::leads_to;
  const std::size_t bit = is_leads_to ? property + sim::kMaxProperties : property;
  return (continuation_->space().check(continuation_->state().components) >> bit & 1) != 0;
}

// Returns the length of the prefix of `run` to classify. For an invariant, the prefix ends before
// the first fault after the last violating state, since that fault is unrelated to the violation.
std::size_t Classifier::count_related_events(std::size_t property, const sim::Run& run) {
  std::size_t count = run.actions.size();
  if (target_.properties[property].modality != sim::Modality::always) return count;
  continuation_->restart();
  bool is_violated = !holds(property);
  bool was_violated = is_violated;
  for (std::size_t i = 0; i < run.actions.size(); ++i) {
    if (was_violated && !is_violated && sim::is_fault(run.actions[i].kind())) {
      count = std::min(count, i);
    }
    continuation_->take(run.actions[i]);
    is_violated = !holds(property);
    if (is_violated) count = run.actions.size();
    was_violated = was_violated || is_violated;
  }
  return count;
}

// Returns the worst damage that the run has caused.
std::optional<Damage> Classifier::select_damage(const sim::Property& property,
                                                std::vector<Damage> list) const {
  const bool is_documented_loss =
      find_scope(property) == properties::Scope::data &&
      std::ranges::count(list, Damage::Kind::documented_data, &Damage::kind) > 0;
  // If a data property finds a documented loss, an unowned slot or differing views must not raise
  // its severity, provided that the check includes the property `name`, which reports that damage.
  const auto is_reported_by = [&](const char* name) {
    return is_documented_loss && std::ranges::any_of(target_.properties, [&](const auto& other) {
             return other.name == name && other.modality != sim::Modality::sometimes;
           });
  };
  // Initial damage is ignored too, and so are differing views if heartbeats are suppressed.
  std::erase_if(list, [&](const Damage& damage) {
    if (std::ranges::count(initial_damage_, damage.violation, &Damage::violation) > 0) return true;
    if (damage.kind == Damage::Kind::unowned_slot) return is_reported_by(properties::kSlotHasOwner);
    return damage.kind == Damage::Kind::views &&
           (is_reported_by(properties::kViewsAgree) ||
            !target_.scenario->network.suppressed_heartbeats.empty());
  });
  return list.empty() ? std::nullopt : std::optional(list.front());
}

// Sets the outcome and the evidence of a violating run that has become quiescent in `end`. The
// outcome is the remaining damage, or else the lasting violation, or else the recovery.
void Classifier::decide(const sim::Property& property, const properties::DamageMonitor& monitor,
                        const sim::SystemView& end, Classification& result) const {
  const properties::Scope scope = find_scope(property);
  // A property about the clients' history (too many redirections) never becomes true again. Its
  // violation counts as persistent only if the nodes still redirect in a loop.
  const bool is_history = scope == properties::Scope::history;
  const std::optional<Violation> loop =
      is_history ? properties::find_redirection_loop(*target_.roles, end) : std::nullopt;
  const bool persists = is_history ? loop.has_value() : !result.recovery;
  const std::optional<Damage> damage = select_damage(property, monitor.list_damage(end));
  result.evidence = persists ? result.onset : result.first_violation;
  if (!persists && !damage) {
    result.outcome = {.property = property.name, .kind = Violation::Kind::recovered};
    result.outcome.rate(properties::classify({.has_recovered = true}));
    return;
  }
  const bool is_data = scope == properties::Scope::data;
  const bool is_permanent = damage && damage->violation.severity == sim::Severity::permanent;
  const bool is_excused_loss = damage && is_data && damage->kind == Damage::Kind::documented_data;
  // If the violation persists, only permanent damage or an excused loss replaces it as the outcome.
  if (damage && (!persists || is_permanent || is_excused_loss)) {
    result.damage = damage->kind;
    result.outcome = damage->violation;
    // The counterexample must reach the damage, unless a lasting violation already shows it.
    const bool needs_damage_event = !persists || damage->kind == Damage::Kind::undone_failover;
    if (needs_damage_event) result.evidence = std::max(result.evidence, damage->event);
  } else {
    result.outcome = is_history ? *loop : find_lasting_violation(property, end);
    const properties::PropertyInfo* const row = properties::find_row(property);
    if (!is_data && result.outcome.excuse.empty())
      result.outcome.rate(monitor.rate_lasting_violation(row ? row->name : "", end));
  }
  result.evidence = std::max(result.evidence, find_last_promotion(result, end));
}

Classification Classifier::evaluate(std::size_t property, const sim::Run& run) {
  const std::size_t related = count_related_events(property, run);
  const auto visit = [&](const std::function<void(const sim::SystemView&)>& visitor) {
    continuation_->space().visit_state(continuation_->state().components, visitor);
  };
  continuation_->restart();
  Classification result;
  std::optional<properties::DamageMonitor> monitor;
  visit([&](const sim::SystemView& view) { monitor.emplace(*target_.roles, view); });
  record_truth(holds(property), result);
  const auto take = [&](sim::Action action) {
    continuation_->take(action);
    result.actions.push_back(action);
    visit([&](const sim::SystemView& view) { monitor->observe(view); });
    record_truth(holds(property), result);
  };
  for (std::size_t i = 0; i < related; ++i) take(run.actions[i]);

  const sim::Property& checked = target_.properties[property];
  const bool is_liveness = checked.modality != sim::Modality::always;
  bool has_ended = is_liveness && run.cycle_start != SIZE_MAX;  // A lasso is not continued.
  if (has_ended) result.recovery.reset();                       // The cycle repeats the violation.
  while (!has_ended && result.actions.size() < related + kMaxContinuationEvents) {
    const std::optional<sim::Action> action = continuation_->choose_action(is_liveness);
    if (action) take(*action);
    has_ended = !action;
  }
  result.milestones = monitor->milestones();
  if (is_liveness && result.recovery) result.is_violation = false;
  if (!has_ended) {
    result.evidence = result.first_violation;
    result.outcome = {.property = checked.name,
                      .kind = Violation::Kind::not_quiescent,
                      .values = {format_count(kMaxContinuationEvents, "further event")}};
  } else if (result.is_violation) {
    visit([&](const sim::SystemView& end) { decide(checked, *monitor, end, result); });
    result.severity = result.outcome.severity;
  }
  return result;
}

std::optional<Classification> Classifier::classify(const sim::Property& property,
                                                   const sim::Run& run) {
  const auto found = std::ranges::find_if(target_.properties, [&](const sim::Property& other) {
    return other.name == property.name && other.modality == property.modality;
  });
  SIM_ASSERT(found != target_.properties.end(), property.name);
  Classification result =
      evaluate(static_cast<std::size_t>(found - target_.properties.begin()), run);
  if (!result.is_violation) return std::nullopt;
  return result;
}

}  // namespace slotlab
