// Distinguishes the few significant events of a run from the routine ones, such as most gossip. A
// delivery is routine if it keeps the server's feature (BoundedModel::encode_feature) and makes it
// send nothing. Only samples use this distinction.
#pragma once

#include <vector>

#include "sim/bounded/bounded_search.h"
#include "sim/statespace/stepper.h"

namespace slotlab::sim {

// REQUIRES: the model has features, if any member function is called.
class RoutineEvents {
 public:
  // Both arguments must outlive the object.
  RoutineEvents(const BoundedModel& model, Stepper& stepper)
      : model_(model), stepper_(stepper), features_(model.system->actor_count()) {}

  // Returns a hash of `server` and its feature.
  Fingerprint hash_feature(const GlobalState& state, ActorId server) {
    return hash_feature(server, stepper_.local_id(state, server));
  }
  // Whether the delivery that causes `transition` on the server `receiver` is routine.
  bool is_routine(const GlobalState& state, ActorId receiver, const CompactTransition& transition) {
    return transition.outputs == kUnknown &&
           hash_feature(receiver, transition.state) == hash_feature(state, receiver);
  }
  // REQUIRES: `action` is enabled.
  bool changes_feature(const GlobalState& state, Action action);

 private:
  Fingerprint hash_feature(ActorId server, Id local);

  const BoundedModel& model_;
  Stepper& stepper_;
  std::vector<std::vector<Fingerprint>> features_;  // by actor and local state; 0 if not computed
  GlobalState lookahead_;                           // scratch
};

}  // namespace slotlab::sim
