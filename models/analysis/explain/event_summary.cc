#include "models/analysis/explain/event_summary.h"

#include <fmt/format.h>

#include <optional>

#include "models/analysis/explain/event_clause.h"

namespace slotlab::cli {

std::string Deed::text(const std::string& it) const {
  if (who.empty()) return does;
  return (who == it ? "it" : who) + " " + does;
}

Deed Deeds::at(const Place& place) const {
  const sim::Label label = graph_.label[place.edge];
  const sim::Sentence& sentence = graph_.sentences[label];
  if (graph_.fault[label] != 0) return {.who = {}, .does = sentence.text()};
  const std::vector<sim::Fact> before = beliefs(place.from);
  const std::vector<sim::Fact> after = beliefs(graph_.target[place.edge]);
  Deed deed;
  const auto name = [&](const std::string& who, const std::string& does) {
    if (!deed.named && !does.empty()) deed = {.who = who, .does = does, .named = true};
  };
  for (const sim::Fact& fact : sim::missing_in(before, after)) name(fact.who, fact.begins);
  for (const sim::Fact& fact : sim::missing_in(after, before)) name(fact.who, fact.ends);
  const bool heard = graph_.kind[label] == sim::ActionKind::deliver;
  if (!deed.named) {
    if (heard) return {.who = sentence.to, .does = "receives a message from " + sentence.from};
    return {.who = {}, .does = clause(sentence, graph_.kind[label])};
  }
  if (heard) deed.does += " on a message from " + sentence.from;
  if (!sentence.step.empty()) deed.does += fmt::format(" ({})", step_text(sentence));
  return deed;
}

Deed Deeds::of(sim::Label label) const { return at(place_of(label)); }

Deeds::Place Deeds::place_of(sim::Label label) const {
  const auto along = [&](const std::vector<std::uint32_t>& run) -> std::optional<Place> {
    std::uint32_t state = 0;
    for (const std::uint32_t edge : run) {
      if (graph_.label[edge] == label) return Place{state, edge};
      state = graph_.target[edge];
    }
    return std::nullopt;
  };
  if (const auto place = along(why_.run)) return *place;
  if (why_.safe_run) {
    if (const auto place = along(*why_.safe_run)) return *place;
  }
  Place place;
  while (graph_.label[place.edge] != label) ++place.edge;
  while (graph_.first_edge[place.from + 1] <= place.edge) ++place.from;
  return place;
}

}  // namespace slotlab::cli
