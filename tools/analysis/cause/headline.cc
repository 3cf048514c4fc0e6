#include "tools/analysis/cause/headline.h"

#include <fmt/format.h>

#include "models/properties/violation_kinds.h"
#include "models/properties/violation_text.h"
#include "tools/analysis/cause/condition_text.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/check/violation.h"

namespace slotlab {
namespace {

using DamageKind = properties::Damage::Kind;
using properties::Violation;

bool has_scope(const std::string& property, properties::Scope scope) {
  const properties::PropertyInfo* const info = properties::find_property(property);
  return info != nullptr && info->scope == scope;
}

// Describes the violation after the first `events` events of `run`, or returns "".
std::string explain_state(Classifier& classifier, const sim::Property& property,
                          const Classification& run, std::size_t events) {
  const std::optional<Violation> violation = find_violation_at(classifier, property, run, events);
  return violation ? format_violation(*violation) : "";
}

std::string describe_hang(const RunHistory& history) {
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(history.size(), node);
    if (state.is_live() && state.blocked_on) {
      return fmt::format("MIGRATE blocks {} until it times out", history.name(node));
    }
  }
  const auto op = history.find_unfinished_operator(history.size());
  return op ? "the procedure never gets past " +
                  resolve_mentions(describe_next_step(history, history.size(), *op))
            : format_outcome(history.run());
}

// Says what ends a transient violation, such as "A gets SETSLOT NODE", or returns "".
std::string describe_recovery(const RunHistory& history) {
  const std::size_t position = history.run().recovery.value_or(0);
  if (position == 0 || position > history.size()) return {};
  const RunHistory::Event& event = history.event(position);
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    if (history.find_replaced_master(position, node)) return history.name(node) + " is promoted";
  }
  if (!history.find_node(event.label.to)) return {};
  if (history.find_operator(position)) {
    return fmt::format("{} gets {}", event.label.to, history.command_name(position));
  }
  if (event.action.kind() != sim::ActionKind::deliver || !history.find_node(event.label.from)) {
    return {};
  }
  return fmt::format("{} hears from {}", event.label.to, event.label.from);
}

}  // namespace

bool is_hang(const Classification& run, const sim::Property& property) {
  return !run.damage && !run.recovery &&
         properties::has_row(property, properties::kProcedureTerminates);
}

std::string make_headline(const RunHistory& history, Classifier& classifier,
                          const sim::Property& property) {
  const Classification& run = history.run();
  if (is_hang(run, property)) return describe_hang(history);
  // The violation persists, and the only damage, if any, is to a slot and of severity `documented`.
  const bool is_lasting = run.severity != sim::Severity::transient &&
                          (!run.damage || run.damage == DamageKind::documented_slot);
  const bool is_about_views = properties::has_row(property, properties::kViewsAgree);
  const bool is_about_owner =
      run.damage == DamageKind::unowned_slot ||
      (is_lasting &&
       (run.damage || is_about_views || properties::has_row(property, properties::kSlotHasOwner)));
  if (is_about_owner && !history.has_owner(history.size(), history.slot())) {
    const bool is_one = history.target().roles->slots.size(history.slot()) == 1;
    return history.slot_name() + (is_one ? " is" : " are") + " left without an owner";
  }
  // Prefer a description of the violating state: the final state if the violation persists, and the
  // first one for a documented data loss or for a transient violation that occurs only once.
  std::string text;
  if (is_lasting && !has_scope(property.name, properties::Scope::history)) {
    text = explain_state(classifier, property, run, run.actions.size());
    if (is_about_views && !text.empty()) text.insert(0, "the nodes never agree on ");
  } else if (run.damage == DamageKind::documented_data &&
             has_scope(property.name, properties::Scope::data)) {
    text = explain_state(classifier, property, run, run.first_violation);
  } else if (run.severity == sim::Severity::transient && run.onset == run.first_violation &&
             property.modality == sim::Modality::always) {
    const std::string end = describe_recovery(history);
    if (!end.empty()) text = explain_state(classifier, property, run, run.first_violation);
    if (!text.empty()) text += " until " + end;
  }
  return text.empty() ? format_headline(select_outcome(classifier, property, run)) : text;
}

}  // namespace slotlab
