// Exports a run as a Mermaid sequence diagram.
#include <fmt/format.h>

#include <algorithm>

#include "sim/export/annotated_run.h"
#include "sim/export/escape.h"

namespace slotlab::sim {

std::string to_mermaid(const AnnotatedRun& run, const std::string& title) {
  std::string text = fmt::format("---\ntitle: {}\n---\nsequenceDiagram\n", quote_json(title));
  std::vector<std::uint8_t> used(run.actors.size(), 0);
  for (const AnnotatedEvent& event : run.events) {
    used[event.actor] = 1;
    if (event.from) used[*event.from] = 1;
  }
  for (std::size_t i = 0; i < run.actors.size(); ++i) {
    if (used[i] != 0) {
      text += fmt::format("  participant p{} as {}\n", i, escape_mermaid(run.actors[i]));
    }
  }
  for (std::size_t i = 0; i < run.events.size(); ++i) {
    const AnnotatedEvent& event = run.events[i];
    const std::string description = escape_mermaid(fmt::format("{}. {}", i + 1, event.description));
    if (event.from) {
      text += fmt::format("  p{}{}p{}: {}\n", *event.from, event.call ? "->>" : "-)", event.actor,
                          description);
    } else {
      text += fmt::format("  Note over p{}: {}\n", event.actor, description);
    }
    for (const Fact& fact : event.gained) {
      const auto at = std::find(run.actors.begin(), run.actors.end(), fact.actor);
      text += fmt::format("  Note right of p{}: {}\n", at - run.actors.begin(),
                          escape_mermaid(fact.text));
    }
  }
  return text;
}

}  // namespace slotlab::sim
