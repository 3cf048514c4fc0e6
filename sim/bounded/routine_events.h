// Distinguishes the few significant events of a run from the routine ones, such as most gossip. An
// event is routine if it sends a heartbeat, or delivers a message that keeps the server's feature
// (BoundedModel::encode_feature) and makes it send nothing. Most walks omit routine gossip, and
// levels omit some deviations at routine events. See docs/internals/search.md.
#pragma once

#include <vector>

#include "sim/bounded/bounded_search.h"
#include "sim/bounded/delay_scheduler.h"

namespace slotlab::sim {

class RoutineEvents {
 public:
  // Both arguments must outlive the object.
  RoutineEvents(const BoundedModel& model, DelayScheduler& scheduler);

  // Returns a hash of `server` and its feature. REQUIRES: the model has features.
  Fingerprint hash_feature(const GlobalState& state, ActorId server) {
    return hash_feature(server, stepper_.local_id(state, server));
  }
  // Whether `choice` is a default action that sends a heartbeat or delivers a routine message.
  bool is_routine(const GlobalState& state, const Choice& choice);
  // Whether the delivery that causes `transition` on the server `receiver` is routine.
  bool is_routine(const GlobalState& state, ActorId receiver, const CompactTransition& transition);
  // Whether reduce_choices() leaves only the default action `delivery`.
  bool is_forced(const GlobalState& state, const Choice& delivery);
  // Removes from the result of DelayScheduler::list_choices() the deviations that concern only a
  // bystander, and the resumptions that can wait. Does nothing in a model without bystanders.
  void reduce_choices(const ScheduledState& state, std::vector<Choice>& choices);

 private:
  Fingerprint hash_feature(ActorId server, Id local);
  bool has_bystander(const LinkSpec& link) const {
    return is_bystander_[index(link.from)] || is_bystander_[index(link.to)];
  }
  bool can_wait(Suspension suspension, ActorId receiver) const;

  const BoundedModel& model_;
  DelayScheduler& scheduler_;
  Stepper& stepper_;
  const std::vector<LinkSpec>& links_;
  std::vector<bool> is_server_, is_bystander_;      // by actor
  std::vector<std::vector<Fingerprint>> features_;  // by actor and local state; 0 if not computed
};

}  // namespace slotlab::sim
