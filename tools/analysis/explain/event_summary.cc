#include "tools/analysis/explain/event_summary.h"

#include <fmt/format.h>

#include <optional>

#include "tools/analysis/check/event_clause.h"

namespace slotlab::explain {

std::string EventSummary::text(const std::string& antecedent) const {
  if (actor.empty()) return action;
  return (actor == antecedent ? "it" : actor) + " " + action;
}

EventSummary EventSummarizer::summarize(const Transition& transition) const {
  const sim::LabelId label = graph_.label[transition.edge];
  const sim::EventLabel& event = graph_.event_labels[label];
  if (graph_.fault[label] != 0) return {.actor = {}, .action = event.text()};
  const std::vector<sim::Fact> before = local_views(transition.from);
  const std::vector<sim::Fact> after = local_views(graph_.target[transition.edge]);
  EventSummary summary;
  const auto use_effect = [&](const std::string& actor, const std::string& action) {
    if (!summary.has_named_effect && !action.empty())
      summary = {.actor = actor, .action = action, .has_named_effect = true};
  };
  for (const sim::Fact& fact : sim::find_new_facts(before, after))
    use_effect(fact.actor, fact.gained_text);
  for (const sim::Fact& fact : sim::find_new_facts(after, before))
    use_effect(fact.actor, fact.lost_text);
  const bool is_delivery = graph_.kind[label] == sim::ActionKind::deliver;
  if (!summary.has_named_effect) {
    if (is_delivery) return {.actor = event.to, .action = "receives a message from " + event.from};
    return {.actor = {}, .action = format_event_clause(event, graph_.kind[label])};
  }
  if (is_delivery) summary.action += " on a message from " + event.from;
  if (!event.step.empty()) summary.action += fmt::format(" ({})", format_operator_step(event));
  return summary;
}

EventSummary EventSummarizer::summarize_label(sim::LabelId label) const {
  return summarize(find_transition(label));
}

EventSummarizer::Transition EventSummarizer::find_transition(sim::LabelId label) const {
  const auto find_in_run = [&](const std::vector<std::uint32_t>& run) -> std::optional<Transition> {
    std::uint32_t state = 0;
    for (const std::uint32_t edge : run) {
      if (graph_.label[edge] == label) return Transition{state, edge};
      state = graph_.target[edge];
    }
    return std::nullopt;
  };
  if (const auto transition = find_in_run(explanation_.run)) return *transition;
  if (explanation_.safe_run) {
    if (const auto transition = find_in_run(*explanation_.safe_run)) return *transition;
  }
  Transition transition;
  while (graph_.label[transition.edge] != label) ++transition.edge;
  while (graph_.first_edge[transition.from + 1] <= transition.edge) ++transition.from;
  return transition;
}

}  // namespace slotlab::explain
