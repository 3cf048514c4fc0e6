// The headline describes a concrete state of the run if it can: "slot 7 is left without an owner".
// Otherwise it is the general outcome in the run's Classification, which is history.result().
//
// A position is a number of events: 0 is the initial state, and history.size() the final one.
// Damage is lasting harm, such as a lost key or an unowned slot. Its `documented_` kinds are risks
// that Redis documents. has_row(property, NAME) tests which built-in property is being checked.
#include "tools/analysis/cause/headline.h"

#include <fmt/format.h>

#include "models/properties/violation_text.h"
#include "tools/analysis/cause/condition_text.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/check/violation.h"

namespace slotlab {
namespace {

using DamageKind = properties::Damage::Kind;

std::string describe_hang(const RunHistory& history) {
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(history.size(), node);
    if (state.is_live() && state.blocked_on) {
      return fmt::format("MIGRATE blocks {} until it times out", history.name(node));
    }
  }
  const auto op = history.find_unfinished_operator(history.size());
  if (!op) return format_outcome(history.result());  // There is no step to name.
  const std::string step = describe_next_step(history, history.size(), *op);  // has marked names
  return "the procedure never gets past " + resolve_mentions(step);
}

// Says what ends a transient violation, such as "A gets SETSLOT NODE", or returns "".
std::string describe_recovery(const RunHistory& history) {
  const std::size_t position = history.result().recovery.value_or(0);  // where the violation ends
  if (position == 0 || position > history.size()) return {};
  const RunHistory::Event& event = history.event(position);
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    if (history.find_replaced_master(position, node)) return history.name(node) + " is promoted";
  }
  const std::string &sender = event.label.from, &receiver = event.label.to;
  if (!history.find_node(receiver)) return {};
  const bool is_command = history.find_operator(position).has_value();
  if (is_command) return fmt::format("{} gets {}", receiver, history.command_name(position));
  const bool is_message_of_node = history.find_link(position) && history.find_node(sender);
  return is_message_of_node ? fmt::format("{} hears from {}", receiver, sender) : "";
}

// Whether the outcome concerns the ownership of a slot, rather than keys, replies or a failover.
bool is_about_ownership(const Classification& run, const sim::Property& property) {
  if (run.damage)
    return run.damage == DamageKind::unowned_slot || run.damage == DamageKind::documented_slot;
  if (run.severity == sim::Severity::transient) return false;
  return properties::has_row(property, properties::kViewsAgree) ||
         properties::has_row(property, properties::kSlotHasOwner);
}

// For example "slot 7 has no owner". Returns "" if there is nothing to say about that state.
std::string describe_violation_at(std::size_t position, const Classification& run,
                                  Classifier& classifier, const sim::Property& property) {
  const auto violation = find_violation_at(classifier, property, run, position);
  return violation ? format_violation(*violation) : "";
}

// Returns "VIOLATION until A gets SETSLOT NODE" for an invariant that fails only once, or else "".
std::string describe_transient_state(const RunHistory& history, Classifier& classifier,
                                     const sim::Property& property) {
  const Classification& run = history.result();
  const std::size_t start_of_last_violation = run.onset;
  const bool occurs_once = start_of_last_violation == run.first_violation;
  if (!occurs_once || property.modality != sim::Modality::always) return {};
  const std::string state = describe_violation_at(run.first_violation, run, classifier, property);
  const std::string end = describe_recovery(history);
  return state.empty() || end.empty() ? "" : state + " until " + end;
}

// Describes the violation in the final state, or returns "" if the general outcome says more.
std::string describe_final_state(const Classification& run, Classifier& classifier,
                                 const sim::Property& property) {
  // Damage matters more than the violation that reveals it, unless it is a known risk to a slot.
  if (run.damage && run.damage != DamageKind::documented_slot) return {};
  if (find_scope(property.name) == properties::Scope::history) return {};  // about past events
  const std::size_t final_position = run.actions.size();
  const std::string state = describe_violation_at(final_position, run, classifier, property);
  // If the views differ, `state` starts with the slot in dispute.
  const bool is_about_views = properties::has_row(property, properties::kViewsAgree);
  return is_about_views && !state.empty() ? "the nodes never agree on " + state : state;
}

}  // namespace

bool is_hang(const Classification& run, const sim::Property& property) {
  return !run.damage && !run.recovery &&
         properties::has_row(property, properties::kProcedureTerminates);
}

std::string make_headline(const RunHistory& history, Classifier& classifier,
                          const sim::Property& property) {
  const Classification& run = history.result();
  if (is_hang(run, property)) return describe_hang(history);
  if (is_about_ownership(run, property) && !history.has_owner(history.size(), history.slot())) {
    const bool is_one_slot = history.roles().slots.size(history.slot()) == 1;
    return history.slot_name() + (is_one_slot ? " is" : " are") + " left without an owner";
  }
  std::string text;  // stays empty if no state is worth describing
  const bool is_about_keys = find_scope(property.name) == properties::Scope::data;
  if (run.damage == DamageKind::documented_data && is_about_keys) {
    text = describe_violation_at(run.first_violation, run, classifier, property);
  } else if (run.severity == sim::Severity::transient) {
    text = describe_transient_state(history, classifier, property);
  } else {
    text = describe_final_state(run, classifier, property);
  }
  if (!text.empty()) return text;
  return format_headline(select_outcome(classifier, property, run));  // the general outcome
}

}  // namespace slotlab
