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

std::string describe_hang(const RunHistory& history) {
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(history.size(), node);
    if (state.is_live() && state.blocked_on) {
      return fmt::format("MIGRATE blocks {} until it times out", history.name(node));
    }
  }
  const auto op = history.find_unfinished_operator(history.size());
  if (!op) return format_outcome(history.run());
  const std::string step = describe_next_step(history, history.size(), *op);
  return "the procedure never gets past " + resolve_mentions(step);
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
  const bool is_message = event.action.kind() == sim::ActionKind::deliver;
  if (!is_message || !history.find_node(event.label.from)) return {};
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
  const bool is_about_slots =
      run.damage || is_about_views || properties::has_row(property, properties::kSlotHasOwner);
  const bool is_about_owner =
      run.damage == DamageKind::unowned_slot || (is_lasting && is_about_slots);
  if (is_about_owner && !history.has_owner(history.size(), history.slot())) {
    const bool is_one = history.roles().slots.size(history.slot()) == 1;
    return history.slot_name() + (is_one ? " is" : " are") + " left without an owner";
  }
  const auto describe_state = [&](std::size_t position) {
    const auto violation = find_violation_at(classifier, property, run, position);
    return violation ? format_violation(*violation) : "";
  };
  const bool is_documented_loss = run.damage == DamageKind::documented_data;
  const bool occurs_once =
      run.severity == sim::Severity::transient && run.onset == run.first_violation;
  // A description of the violating state is more specific than the general headline.
  std::string text;
  if (is_lasting && !has_scope(property.name, properties::Scope::history)) {
    text = describe_state(run.actions.size());
    if (is_about_views && !text.empty()) text.insert(0, "the nodes never agree on ");
  } else if (is_documented_loss && has_scope(property.name, properties::Scope::data)) {
    text = describe_state(run.first_violation);
  } else if (occurs_once && property.modality == sim::Modality::always) {
    const std::string end = describe_recovery(history);
    if (!end.empty()) text = describe_state(run.first_violation);
    if (!text.empty()) text += " until " + end;
  }
  return text.empty() ? format_headline(select_outcome(classifier, property, run)) : text;
}

}  // namespace slotlab
