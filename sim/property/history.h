// The severity of a violation can depend on the past of its run, as when a crash excuses the loss
// of a key. A search may then merge two runs only if they agree on both the state and these facts.
// SOURCE: Stateright 0.30, `history` in src/actor/model_state.rs.
#pragma once

#include <functional>
#include <memory>

#include "sim/property/projection.h"

namespace slotlab::sim {

// An immutable set of facts about the past of a run. A run that repeats a cycle must eventually
// stop adding any.
class HistoryVariable {
 public:
  virtual ~HistoryVariable() = default;
  // Returns the facts after an event that leads from `before` to `after`. The actors of both views
  // outlive all histories.
  virtual std::unique_ptr<HistoryVariable> advance(const SystemView& before,
                                                   const SystemView& after) const = 0;
  virtual void encode(Encoder& out) const = 0;  // canonical
};

// HistoryVariable::advance() is too slow to call for each event. The projections say what it reads,
// so that its results can be cached. It may also read the environment.
struct HistoryModel {
  std::function<std::unique_ptr<HistoryVariable>(const SystemView& initial)> make_initial;
  // What it reads of any actor. An event that changes neither a summary nor the environment adds no
  // fact. If the summary of an actor other than a server changes, it may read everything.
  Projection summary = nullptr;
  Projection detail = nullptr;  // What else it reads of a server whose state has changed.
};

}  // namespace slotlab::sim
