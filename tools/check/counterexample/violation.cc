// A Violation is reported under the `property` that the user has asked for, but may have been
// detected_by() another. If Redis documents the loss as a risk, its `excuse` gives the reason.
#include "tools/check/counterexample/violation.h"

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "models/properties/violation_kinds.h"
#include "models/properties/violation_text.h"
#include "models/protocol/key_slot.h"
#include "sim/drive/run.h"
#include "sim/shrink.h"
#include "tools/check/counterexample/run_clock.h"

namespace slotlab {
namespace {

// Shrinks each counterexample to a short run with the same outcome. The outcome is what remains
// when a Classifier has continued the run without faults, such as a lost key, and its severity.

// Moves the first fault as late in the procedure as the outcome allows: "crash, step 1, step 2"
// becomes "step 1, step 2, crash". The fault does not pass a command that makes a node send a
// message, because the run would then also depend on that message being late.
sim::Run postpone_fault(const CheckTarget& target, sim::Run run,
                        const std::function<bool(const sim::Run&)>& keeps_outcome) {
  const auto is_command = [&](sim::Action action) {
    return action.kind() == sim::ActionKind::step &&
           contains(target.roles->operators, action.actor());
  };
  while (true) {
    sim::Run next = run;
    const auto fault = std::ranges::find(next.actions, sim::ActionKind::fault, &sim::Action::kind);
    const auto command = std::find_if(fault, next.actions.end(), is_command);
    if (command == next.actions.end()) return run;
    const auto moved_fault = std::rotate(fault, command, command + 1);  // now after the command
    if (!fits_scenario(target, next) || !keeps_outcome(next)) return run;
    sim::World world(target.system);
    const auto steps = sim::execute_actions(world, {next.actions.begin(), moved_fault});
    if (!steps.back().event.sent_on.empty()) return run;
    // A message that the fault loses would then have to be on its way for longer.
    if (!world.take(*moved_fault).lost_on.empty()) return run;
    run = std::move(next);
  }
}

// Classifies a run. Its outcome shows only once the nodes reach its extent by themselves, without
// any further command or recovery.
Classification classify_with_extent(const CheckTarget& target, Classifier& classifier,
                                    std::size_t property, const sim::Run& run) {
  Classification result = classifier.evaluate_untimed(property, run);
  Continuation& replay = classifier.continuation();
  replay.restart();
  for (std::size_t i = 0; i < result.actions.size() && result.is_violation; ++i) {
    const sim::Action action = result.actions[i];
    const bool is_command =
        action.kind() == sim::ActionKind::step && !contains(target.roles->nodes, action.actor());
    if (i >= std::max(run.actions.size(), result.shown_at) &&
        result.outcome.kind() >= OutcomeKind::outage &&
        (is_command || action.kind() == sim::ActionKind::recovery)) {
      const Outcome now = RunObserver(*target.roles, replay).judge().outcome;
      if (now.extent() != result.outcome.extent()) result.shown_at = i + 1;
    }
    replay.take(action);
  }
  return result;
}

// Returns the links on which a command, fault or timer overtakes a change of a slot, key or role.
std::set<sim::LinkId> list_delayed_links(const CheckTarget& target, Continuation& replay,
                                         const sim::Run& run) {
  sim::Stepper& stepper = replay.scheduler().stepper();
  const auto has_update = [&](sim::LinkId link) {
    const sim::ActorId receiver = target.system->spec().links[link].to;
    const sim::Action delivery = sim::Action::make(sim::ActionKind::deliver, link);
    sim::GlobalState state = replay.state();
    const auto encode = [&] {
      sim::Encoder out;
      replay.space().visit_state(state.components, [&](const sim::SystemView& view) {
        properties::encode_slots_and_keys(view.actor(receiver), out);
      });
      return std::string(out.str());
    };
    const std::string before = encode();
    while (stepper.is_enabled(state, delivery)) stepper.take(state, delivery);
    return encode() != before;
  };
  std::set<sim::LinkId> delayed;
  replay.restart();
  for (const sim::Action action : run.stem()) {
    const bool overtakes = action.kind() != sim::ActionKind::deliver;
    for (sim::LinkId link = 0; overtakes && link < target.system->link_count(); ++link) {
      if (stepper.has_message(replay.state(), link) && !delayed.contains(link) && has_update(link))
        delayed.insert(link);
    }
    replay.take(action);
  }
  return delayed;
}

// One delay of the search can hold back all links of a node. Returns the run without the delays
// that only add to its loss, such as a lag of replication in a failure that needs late gossip.
sim::Run remove_incidental_delays(const CheckTarget& target, Classifier& classifier,
                                  std::size_t property, sim::Run run) {
  Continuation& replay = classifier.continuation();
  Classification known = classifier.evaluate_untimed(property, run);
  for (const sim::LinkId link : list_delayed_links(target, replay, run)) {
    sim::Run prompt;
    const auto try_take = [&](sim::Action action) {
      if (!replay.scheduler().stepper().is_enabled(replay.state(), action)) return false;
      replay.take(prompt.actions.emplace_back(action));
      return true;
    };
    replay.restart();
    for (const sim::Action action : run.actions) {
      try_take(action);
      while (try_take(sim::Action::make(sim::ActionKind::deliver, link))) continue;
    }
    Classification other = classifier.evaluate_untimed(property, prompt);
    if (other.is_violation && other.violation == known.violation &&
        other.outcome.permanent == known.outcome.permanent &&
        other.outcome.rank() < known.outcome.rank() &&
        other.first_violation <= prompt.actions.size() && fits_scenario(target, prompt))
      std::tie(run, known) = std::pair(std::move(prompt), std::move(other));
  }
  return run;
}

// Whether the run is long enough for a reader to see its outcome.
bool shows_outcome(const sim::Run& run, const Classification& classified) {
  return run.actions.size() >= classified.shown_at;
}

// A run ends as soon as slot 7 has two owners, but its outcome, a lost key, comes five events
// later. `classified.actions` is the run with those further events, and the first `shown_at` of
// them show the outcome. Returns that longer run, if it is needed and the scenario allows it.
sim::Run extend_to_outcome(const CheckTarget& target, const sim::Run& run,
                           const Classification& classified) {
  if (shows_outcome(run, classified)) return run;
  const sim::Run extended = make_prefix(classified.actions, classified.shown_at);
  return fits_scenario(target, extended) ? extended : run;
}

// Returns the sum of the times of all commands of the operators, in units of kMaxRaceTime.
std::uint64_t sum_command_times(const CheckTarget& target, Continuation& replay,
                                const std::vector<sim::Action>& actions) {
  const std::vector<sim::Duration> times = list_times(target, replay, actions);
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < actions.size(); ++i) {
    if (actions[i].kind() == sim::ActionKind::step &&
        contains(target.roles->operators, actions[i].actor()))
      sum += times[i + 1].us / kMaxRaceTime.us;
  }
  return sum;
}

// Returns why `property` is false in `state`, the first violating one of a run with `outcome`.
// Falls back on `search_text`, the explanation that the search has given.
std::string explain_state(const sim::Property& property, const sim::World& state,
                          const properties::Violation& outcome, const std::string& search_text) {
  // explain() says why P is false, which is not what violates "P leads to Q".
  if (!property.explain || property.modality == sim::Modality::leads_to) return search_text;
  if (property.holds(state)) return search_text;
  // A report is about one slot. If slot 3 fails first, but slot 7 in the end, describe slot 7.
  const auto first = properties::find_violation(property, state);
  const bool is_comparable = first && first->detected_by() == outcome.detected_by();
  const bool ends_in_other_slot = is_comparable && outcome.slots && first->slots != outcome.slots;
  return ends_in_other_slot ? format_violation(outcome) : property.explain(state);
}

Outcome select_loss(const Outcome& outcome) {
  Outcome loss{.keys = outcome.keys};
  loss.lost_slots = outcome.lost_slots;
  loss.lost_masters = outcome.lost_masters;
  for (properties::SlotKeys& each : loss.keys) each.unreadable = 0;
  return loss;
}

}  // namespace

Finding summarize_outcome(const CheckTarget& target, const Classification& run) {
  return {.violation = run.violation,
          .outcome = run.outcome,
          .headline = describe_lasting_damage(target, run).value_or(format_headline(run.violation)),
          .reason = format_with_excuse(run),
          .names_outcome = checks_outcome(target),
          .faults = sim::count_faults({.actions = run.actions}),
          .has_client = !target.scenario->clients.sessions.empty()};
}

sim::Run shrink_violation(const CheckTarget& target, Classifier& classifier, std::size_t property,
                          const sim::Run& given, const sim::Budget& budget) {
  Continuation& replay = classifier.continuation();
  const Classification original = classify_with_extent(target, classifier, property, given);
  const bool is_finite = is_invariant(target, property);
  sim::Run run = is_finite ? extend_to_outcome(target, given, original) : given;
  const bool must_show_outcome = is_finite && shows_outcome(run, original);
  const auto delayed = list_delayed_links(target, replay, run);
  const std::uint64_t command_times = sum_command_times(target, replay, original.actions);
  const auto keeps_outcome = [&](const sim::Run& candidate) {
    if (!std::ranges::includes(delayed, list_delayed_links(target, replay, candidate)))
      return false;
    const Classification classified = classify_with_extent(target, classifier, property, candidate);
    if (must_show_outcome && !shows_outcome(candidate, classified)) return false;
    if (is_finite && classified.first_violation > candidate.actions.size()) return false;
    return classified.has_same_outcome(original) && fits_scenario(target, candidate) &&
           (command_times > 0 || sum_command_times(target, replay, classified.actions) == 0);
  };
  // Without a property, only the outcome decides, so the shrinker gets one that is never true.
  const sim::Property never{"", sim::Modality::always, [](auto&) { return false; }, nullptr};
  const sim::SystemSpace space(target.system,
                               {property == kNoProperty ? never : target.properties[property]});
  run = sim::shrink(space, run,
                    {.system = target.system.get(), .budget = budget, .accept = keeps_outcome});
  // Reordering is safe only in a finite run that contains its outcome.
  if (must_show_outcome)
    sim::run_within(budget, [&] { run = postpone_fault(target, run, keeps_outcome); });
  return run;
}

Classification set_counterexample(const CheckTarget& target, Classifier& classifier,
                                  std::size_t property, sim::Run run, sim::PropertyResult& result) {
  const Classification classification = classifier.evaluate(property, run);
  const bool is_invariant = result.modality == sim::Modality::always;
  const std::size_t depth = is_invariant ? classification.first_violation : run.stem().size();
  sim::World world(classifier.continuation().system());
  for (std::size_t i = 0; i < depth; ++i)
    world.take(classification.actions[i], sim::TraceLevel::none);
  if (property != kNoProperty)
    result.explanation = explain_state(target.properties[property], world, classification.violation,
                                       result.explanation);
  result.depth = static_cast<std::uint32_t>(depth);
  result.severity = classification.severity;
  result.run = std::move(run);
  return classification;
}

Finding shrink_and_summarize(const CheckTarget& target, std::size_t property,
                             const sim::Budget& budget, sim::PropertyResult& result) {
  Classifier classifier(target);
  const bool is_invariant = result.modality == sim::Modality::always;
  const bool is_shortest = result.found_by == sim::SearchStage::exhaustive;
  sim::Run run = *result.run;
  if (is_invariant && !is_shortest)
    run = remove_incidental_delays(target, classifier, property, run);
  // A run of the breadth-first search is already the shortest, unless it must be extended.
  if (!is_shortest || (is_invariant && !shows_outcome(run, classify_with_extent(target, classifier,
                                                                                property, run))))
    run = shrink_violation(target, classifier, property, run, budget);
  // The variants were compared without clocks.
  if (classifier.evaluate(property, run).severity < result.severity) run = *result.run;
  return summarize_outcome(target, set_counterexample(target, classifier, property, run, result));
}

std::optional<properties::Violation> find_violation_at(Classifier& classifier,
                                                       const sim::Property& property,
                                                       const Classification& classified,
                                                       std::size_t events) {
  Continuation& continuation = classifier.continuation();  // Executes events, with a cache.
  continuation.restart();
  for (std::size_t i = 0; i < events; ++i) continuation.take(classified.actions[i]);
  std::optional<properties::Violation> violation;
  continuation.visit(
      [&](const auto& view) { violation = properties::find_violation(property, view); });
  const bool has_details = violation && has_message(*violation);
  if (!has_details) return std::nullopt;
  // A headline does not name the property, so it needs "the key k is lost", not just "k is lost".
  if (violation->property == properties::kNoKeyLoss)
    violation->kind = properties::Violation::Kind::lost_key;
  return violation;
}

properties::Violation select_reported_violation(Classifier& classifier,
                                                const sim::Property& property,
                                                const Classification& classified) {
  const properties::Violation& at_end = classified.violation;
  const bool prefers_first =
      classified.severity == sim::Severity::transient || classified.has_documented_data_damage();
  const bool has_violating_state = property.modality != sim::Modality::leads_to;
  properties::Violation reported = at_end;
  if (prefers_first && has_violating_state) {
    // A dismissed run is at its worst where the timers take over.
    reported = find_violation_at(
                   classifier, property, classified,
                   classified.is_dismissed ? classified.actions.size() : classified.first_violation)
                   .value_or(at_end);
    reported.set_rating({classified.severity, at_end.excuse});  // Only the end shows the severity.
    reported.key_outcome = at_end.key_outcome;
  }
  reported.report_as(property.name);  // Another property may have found the damage.
  return reported;
}

properties::Violation select_reported_violation(const CheckTarget& target, std::size_t index,
                                                const sim::Run& run) {
  Classifier classifier(target);
  Classification classified = classifier.evaluate(index, run);
  if (index != kNoProperty)
    return select_reported_violation(classifier, target.properties[index], classified);
  classified.violation.report_as(name_property(target, index));
  return classified.violation;
}

// The forms are, with the text of format_violation() in brackets:
//   for a while, [slot 7 has no owner], but nothing is lost
//   the nodes never agree on [slot 7 ...]
//   [the key k is lost]: B crashed and does not persist k
//   [slot 7 has no owner], because ...
std::string format_headline(const properties::Violation& reported) {
  const std::string text = format_violation(reported);
  const bool text_mentions_recovery = reported.kind == properties::Violation::Kind::recovered;
  if (reported.severity == sim::Severity::transient && !text_mentions_recovery) {
    // A property of the history records a past event, which cannot be true only "for a while".
    const bool is_record = find_scope(reported.property) == properties::Scope::history;
    return (is_record ? "" : "for a while, ") + text + ", but nothing is lost";
  }
  const bool names_slot = reported.slots.has_value();
  if (reported.detected_by() == properties::kViewsAgree && names_slot && reported.excuse.empty()) {
    return "the nodes never agree on " + text;
  }
  if (reported.excuse.empty()) return text;
  const bool is_about_key = !reported.excuse.key.empty();
  return text + (is_about_key ? ": " : ", because ") + format_excuse(reported.excuse);
}

std::string describe_end(const Outcome& outcome, const properties::Violation& violation,
                         bool fewer_keys) {
  const std::string extent = describe_extent(outcome, fewer_keys);
  if (extent.empty()) return format_headline(violation);
  constexpr const char* kExcused = "; also, as Redis Cluster permits, ";
  if (outcome.permanent == OutcomeKind::unfinished)
    return format_headline(violation) + kExcused + extent;
  if (outcome.permanent == OutcomeKind::outage && outcome.kind() > outcome.permanent) {
    Outcome outage = outcome;
    outage.lost_slots.clear();
    outage.lost_masters.clear();
    for (properties::SlotKeys& each : outage.keys) each.lost = each.lost_writes = 0;
    return describe_end(outage, violation, fewer_keys) + kExcused +
           describe_extent(select_loss(outcome), fewer_keys);
  }
  const bool is_evident = violation.outcome() >= OutcomeKind::outage ||
                          violation.detected_by() == properties::kViewsAgree ||
                          violation.detected_by() == properties::kStateOk;
  return extent + (is_evident ? "" : "; also, " + format_headline(violation));
}

std::optional<std::string> describe_lasting_damage(const CheckTarget& target,
                                                   const Classification& run) {
  const Outcome& outcome = run.outcome;
  const bool is_sample =
      target.has_fewer_slots && outcome.down_master.empty() && outcome.damages_slots_or_keys();
  const std::string prefix = is_sample ? "among the few slots that were searched, " : "";
  if (checks_outcome(target) && outcome.kind() >= OutcomeKind::outage)
    return prefix + describe_end(outcome, run.violation, target.has_fewer_keys);
  if (!outcome.damages_slots_or_keys()) return std::nullopt;
  // The properties that a user names are about slots and keys, and must appear in the headline.
  const Outcome damage{.unowned_slots = outcome.unowned_slots,
                       .down_master = outcome.down_master,
                       .keys = outcome.keys};
  return prefix + describe_extent(damage, target.has_fewer_keys) +
         (is_shown_by(outcome, run.violation) ? "" : "; also, " + format_headline(run.violation));
}

bool is_shown_by(const Outcome& outcome, const properties::Violation& violation) {
  if (!violation.key.empty())
    return outcome.keys_of(protocol::key_slot(violation.key)).is_damaged();
  return violation.slots && contains_slot(outcome.unowned_slots, violation.slots->first);
}

bool fits_scenario(const CheckTarget& target, const sim::Run& run) {
  sim::World world(target.system);
  for (const sim::Action action : run.stem()) {
    if (!world.is_enabled(action)) return false;
    world.take(action, sim::TraceLevel::none);
  }
  return !world.capacity_hit();
}

sim::Run make_prefix(const std::vector<sim::Action>& actions, std::size_t events) {
  sim::Run run{.actions = actions};
  run.actions.resize(std::min(events, actions.size()));
  return run;
}

}  // namespace slotlab
