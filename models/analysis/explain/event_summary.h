// What an event does, as people tell it: by its effect where that has a name ("O takes slot 3300
// (step 4)"), else by itself ("B crashes", "step 3 reaches A").
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/explain/explain.h"

namespace slotlab::cli {

struct Deed {
  std::string who;     // whom the clause is about; empty: `does` says it
  std::string does;    // "takes slot 3300 (step 4)"
  bool named = false;  // told by its effect
  // `it`: who was named just before.
  std::string text(const std::string& it = {}) const;
};

class Deeds {
 public:
  struct Place {
    std::uint32_t from = 0;  // a state
    std::uint32_t edge = 0;  // that leaves it
  };
  // REQUIRES: `why` was read off `graph`, the graph of `space`. All outlive it.
  Deeds(const sim::Space& space, const sim::EventGraph& graph, const sim::Explanation& why)
      : space_(space), graph_(graph), why_(why) {}

  Deed at(const Place& place) const;
  // As it happens in the run, else in the safe one, else anywhere.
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
