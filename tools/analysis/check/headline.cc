#include "tools/analysis/check/headline.h"

#include <fmt/format.h>

#include "tools/analysis/check/cause_text.h"
#include "tools/analysis/check/continuation.h"

namespace slotlab {
namespace {

using DamageKind = properties::Damage::Kind;

bool has_scope(const sim::Property& property, properties::Scope scope) {
  const properties::PropertyInfo* const info = properties::find_property(property.name);
  return info != nullptr && info->scope == scope;
}

// Returns the property's own description of the state after `events` events of `run`, or "".
std::string explain_state(Classifier& classifier, const sim::Property& property,
                          const Classification& run, std::size_t events) {
  if (!property.explain) return {};
  Continuation& continuation = classifier.continuation();
  continuation.restart();
  for (std::size_t i = 0; i < events; ++i) continuation.take(run.actions[i]);
  std::string text;
  continuation.space().visit_state(continuation.state().components,
                                   [&](const auto& view) { text = property.explain(view); });
  return text.empty() || !property.name.ends_with("no-key-loss") ? text : "the key " + text;
}

std::string describe_hang(const RunHistory& history) {
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(history.size(), node);
    if (state.is_live() && state.is_blocked) {
      return fmt::format("MIGRATE blocks {} until it times out", history.name(node));
    }
  }
  const auto op = history.find_unfinished_operator(history.size());
  return op ? "the procedure never gets past " + describe_next_step(history, history.size(), *op)
            : history.run().outcome;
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
  return !run.damage && !run.recovery && property.name.ends_with("procedure-terminates");
}

std::string describe_outcome(Classifier& classifier, const sim::Property& property,
                             const Classification& run) {
  if (run.damage == DamageKind::views) return "the nodes never agree on " + run.outcome;
  const bool is_transient = run.severity == sim::Severity::transient;
  if ((!is_transient && run.damage != DamageKind::documented_data) ||
      property.modality == sim::Modality::leads_to) {
    return run.outcome;
  }
  const std::string first = explain_state(classifier, property, run, run.first_violation);
  if (first.empty()) return run.outcome;
  if (!is_transient) return first + ": " + run.outcome;
  return (has_scope(property, properties::Scope::history) ? "" : "for a while, ") + first +
         ", but nothing is lost";
}

std::string make_headline(const RunHistory& history, Classifier& classifier,
                          const sim::Property& property) {
  const Classification& run = history.run();
  if (is_hang(run, property)) return describe_hang(history);
  const bool is_lasting = run.severity != sim::Severity::transient &&
                          (!run.damage || run.damage == DamageKind::documented_slot);
  const bool is_about_views = property.name.ends_with("views-agree");
  const bool is_about_owner =
      run.damage == DamageKind::unowned_slot ||
      (is_lasting && (run.damage || is_about_views || property.name.ends_with("slot-has-owner")));
  if (is_about_owner && !history.has_owner(history.size(), history.slot())) {
    const bool is_one = history.target().roles->slots.size(history.slot()) == 1;
    return history.slot_name() + (is_one ? " is" : " are") + " left without an owner";
  }
  std::string text;
  if (is_lasting && !has_scope(property, properties::Scope::history)) {
    text = explain_state(classifier, property, run, run.actions.size());
    if (is_about_views && !text.empty()) text.insert(0, "the nodes never agree on ");
  } else if (run.damage == DamageKind::documented_data &&
             has_scope(property, properties::Scope::data)) {
    text = explain_state(classifier, property, run, run.first_violation);
  } else if (run.severity == sim::Severity::transient && run.onset == run.first_violation &&
             property.modality == sim::Modality::always) {
    const std::string end = describe_recovery(history);
    if (!end.empty()) text = explain_state(classifier, property, run, run.first_violation);
    if (!text.empty()) text += " until " + end;
  }
  return text.empty() ? describe_outcome(classifier, property, run) : text;
}

}  // namespace slotlab
