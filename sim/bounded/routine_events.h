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
  // With BoundedModel::is_detection_timer, the fault of a bystander is fully searched only at
  // `level` 0. Above that, its timers precede all commands. At level 1, it is a run's only fault.
  void reduce_choices(const ScheduledState& state, std::uint32_t level,
                      std::vector<Choice>& choices);
  // Like DelayScheduler::take(), but with BoundedModel::is_detection_timer it may go on:
  //   - after such a timer, with those that are no longer, and with routine gossip;
  //   - above `level` 0, after a command that changes no server, with further such commands.
  void take(ScheduledState& state, const Choice& choice, std::uint32_t level,
            std::vector<Action>& path);

 private:
  Fingerprint hash_feature(ActorId server, Id local);
  bool has_bystander(const LinkSpec& link) const {
    return is_bystander_[index(link.from)] || is_bystander_[index(link.to)];
  }
  bool has_duplicate(const LinkSpec& link) const {
    return is_duplicate_[index(link.from)] || is_duplicate_[index(link.to)];
  }
  bool has_bystander_fault(const GlobalState& state) const;
  bool is_second_fault(const GlobalState& state, const Choice& choice) const;
  bool concerns(Suspension suspension, ActorId actor) const;
  bool is_command(const Choice& choice) const;
  bool is_idle_command(const GlobalState& state, Action command);
  const ScheduledTimer* find_timer(const GlobalState& state, const Choice& choice);
  std::optional<std::uint64_t> find_detection_wait(const GlobalState& state, const Choice& choice);
  void finish_detection(ScheduledState& state, std::uint64_t wait_us, std::vector<Action>& path);
  void reduce_at_timer(const ScheduledState& state, std::uint32_t level,
                       std::vector<Choice>& choices);
  bool can_wait(Suspension suspension, ActorId receiver) const;

  const BoundedModel& model_;
  DelayScheduler& scheduler_;
  Stepper& stepper_;
  const std::vector<LinkSpec>& links_;
  std::vector<bool> is_server_, is_bystander_, is_duplicate_;  // by actor
  std::vector<std::vector<Fingerprint>> features_;  // by actor and local state; 0 if not computed
  std::vector<std::size_t> bystander_faults_;       // indices of rules
  GlobalState lookahead_;                           // scratch
  std::vector<Choice> choices_;                     // scratch
};

}  // namespace slotlab::sim
