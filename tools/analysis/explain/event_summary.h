// Summarizes an event by its effect if the model names one ("O takes slot 3300 (step 4)"), and
// otherwise by its label ("B crashes", "step 3 reaches A").
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/explain/explain.h"

namespace slotlab::explain {

struct EventSummary {
  std::string actor;              // Empty if `action` is a complete clause.
  std::string action;             // For example "takes slot 3300 (step 4)".
  bool has_named_effect = false;  // True if `action` describes the effect.
  // Formats the clause, using "it" for the actor if it equals `antecedent`.
  std::string text(const std::string& antecedent = {}) const;
};

class EventSummarizer {
 public:
  struct Transition {
    std::uint32_t from = 0;  // Source state.
    std::uint32_t edge = 0;  // An outgoing edge of `from`.
  };
  // REQUIRES: `explanation` was computed from `graph`, the event graph of `space`. All three must
  // outlive this object.
  EventSummarizer(const sim::Space& space, const sim::EventGraph& graph,
                  const sim::Explanation& explanation)
      : space_(space), graph_(graph), explanation_(explanation) {}

  EventSummary summarize(const Transition& transition) const;
  // Summarizes the first occurrence of `label` in the counterexample, else in the safe run, else in
  // the graph.
  EventSummary summarize_label(sim::LabelId label) const;
  std::vector<sim::Fact> local_views(std::uint32_t state) const {
    return space_.local_view(graph_.tuple(state));
  }

 private:
  Transition find_transition(sim::LabelId label) const;

  const sim::Space& space_;
  const sim::EventGraph& graph_;
  const sim::Explanation& explanation_;
};

}  // namespace slotlab::explain
