// Summarizes an event by its effect if the model names one ("O takes slot 3300 (step 4)"), and
// otherwise by its label ("B crashes", "step 3 reaches A").
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/explain/explain.h"

namespace slotlab::cli {

struct Deed {
  std::string who;  // Empty if `action` is a complete clause.
  std::string does;  // For example "takes slot 3300 (step 4)".
  bool named = false;  // True if `action` describes the effect.
  // Formats the clause, using "it" for the actor if it equals `antecedent`.
  std::string text(const std::string& it = {}) const;
};

class Deeds {
 public:
  struct Place {
    std::uint32_t from = 0;  // Source state.
    std::uint32_t edge = 0;  // An outgoing edge of `from`.
  };
  // REQUIRES: `explanation` was computed from `graph`, the event graph of `space`. All three must
  // outlive this object.
  Deeds(const sim::Space& space, const sim::EventGraph& graph, const sim::Explanation& why)
      : space_(space), graph_(graph), why_(why) {}

  Deed at(const Place& place) const;
  // Summarizes the first occurrence of `label` in the counterexample, else in the safe run, else in
  // the graph.
  Deed of(sim::Label label) const;
  std::vector<sim::Fact> beliefs(std::uint32_t state) const {
    return space_.beliefs(graph_.tuple(state));
  }

 private:
  Place place_of(sim::Label label) const;

  const sim::Space& space_;
  const sim::EventGraph& graph_;
  const sim::Explanation& why_;
};

}  // namespace slotlab::cli
