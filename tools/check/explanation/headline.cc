// select_headline_form() decides what a headline says, and describe_in_form() words it.
// A position is a number of events: 0 is the initial state, and history.size() the final one.
// Damage is lasting harm, such as a lost key.
#include "tools/check/explanation/headline.h"

#include <fmt/format.h>

#include "models/properties/violation_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/violation.h"

namespace slotlab {
namespace {

enum class HeadlineForm {
  hang,             // "the procedure never gets past step 4"
  first_violation,  // "the key k is lost"
  until_recovery,   // "slot 7 has no owner until B gets SETSLOT NODE"
  final_violation,  // "the nodes never agree on slot 7 ..."
  general,          // the outcome as other reports state it: "the failover from B to B1 is undone"
};

HeadlineForm select_headline_form(const RunHistory& history, const sim::Property& property) {
  const Classification& run = history.result();
  const properties::Scope reads = find_scope(property.name);
  if (is_hang(run, run.violation.detected_by())) return HeadlineForm::hang;
  // The general form would add the reason for a documented loss, which is left to the cause.
  if (run.has_documented_data_damage() && reads == properties::Scope::data)
    return HeadlineForm::first_violation;
  if (run.severity == sim::Severity::transient) {
    const bool fails_once = run.first_violation == run.onset;  // `onset` is where it last fails.
    const bool is_invariant = property.modality == sim::Modality::always;
    return is_invariant && fails_once ? HeadlineForm::until_recovery : HeadlineForm::general;
  }
  // Damage matters more than the violation that reveals it, unless it is a known risk to a slot.
  if (run.damage && (run.violation.excuse.empty() || history.loses_data()))
    return HeadlineForm::general;
  const bool is_about_past_events = reads == properties::Scope::history;
  return is_about_past_events ? HeadlineForm::general : HeadlineForm::final_violation;
}

std::string describe_hang(const RunHistory& history) {
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(history.size(), node);
    if (state.is_live() && state.blocked_on) {
      return fmt::format("MIGRATE blocks {} until it times out", history.name(node));
    }
  }
  const auto op = history.find_unfinished_operator(history.size());
  if (!op) return format_with_excuse(history.result());  // There is no step to name.
  return "the procedure never gets past " +
         history.format_step(*op, history.event(history.size()).operators[*op].next_step);
}

// Says what ends a transient violation, such as "A gets SETSLOT NODE".
std::optional<std::string> describe_recovery(const RunHistory& history) {
  const std::size_t position = history.result().recovery.value_or(0);  // where the violation ends
  if (position == 0 || position > history.size()) return {};
  const RunHistory::Event& event = history.event(position);
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    if (history.is_promoted(position, node)) return history.name(node) + " is promoted";
  }
  const std::string &sender = event.label.from, &receiver = event.label.to;
  if (!history.find_node(receiver)) return {};
  const bool is_command = history.find_operator(position).has_value();
  if (is_command) return fmt::format("{} gets {}", receiver, history.command_name(position));
  const bool is_message_of_node = history.find_link(position) && history.find_node(sender);
  if (is_message_of_node) return fmt::format("{} hears from {}", receiver, sender);
  return {};
}

// Returns nullopt for the general form, and if the run lacks a detail that `form` needs.
std::optional<std::string> describe_in_form(HeadlineForm form, const RunHistory& history,
                                            Classifier& classifier, const sim::Property& property) {
  const auto describe_state = [&](std::size_t position) {  // "slot 7 has no owner"
    const auto violation = find_violation_at(classifier, property, history.result(), position);
    return violation ? std::optional(format_violation(*violation)) : std::nullopt;
  };
  switch (form) {
    case HeadlineForm::hang:
      return describe_hang(history);
    case HeadlineForm::first_violation:
      return describe_state(history.result().first_violation);
    case HeadlineForm::until_recovery: {
      const auto state = describe_state(history.result().first_violation);
      const auto recovery = describe_recovery(history);
      return state && recovery ? std::optional(*state + " until " + *recovery) : std::nullopt;
    }
    case HeadlineForm::final_violation: {
      auto state = describe_state(history.size());
      if (!state) state = describe_state(history.result().onset);  // It recurs in a cycle.
      const bool is_dispute = state && properties::is_built_in(property, properties::kViewsAgree);
      return is_dispute ? "the nodes never agree on " + *state : state;
    }
    case HeadlineForm::general:
      break;
  }
  return {};
}

}  // namespace

bool is_hang(const Classification& run, const std::string& property) {
  return !run.damage && (!run.recovery || run.is_dismissed) &&
         property == properties::kProcedureTerminates;
}

std::string make_headline(const RunHistory& history, Classifier& classifier,
                          const sim::Property& property) {
  const HeadlineForm form = select_headline_form(history, property);
  const Classification& run = history.result();
  std::optional<std::string> text = describe_lasting_damage(history.target(), run);
  if (!text) text = describe_in_form(form, history, classifier, property);
  if (!text) text = format_headline(select_reported_violation(classifier, property, run));
  // That a master is out of service goes without saying only if a slot has no owner.
  const Outcome refusal{.refusing_masters = run.outcome.refusing_masters};
  const bool is_unsaid =
      run.damage && run.outcome.unowned_slots.empty() && !checks_outcome(history.target());
  return is_unsaid && !refusal.refusing_masters.empty()
             ? *text + "; " + describe_extent(refusal, /*fewer_keys=*/false)
             : *text;
}

}  // namespace slotlab
