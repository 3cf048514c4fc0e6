// Drives one run in virtual time, on model nodes or on binaries: the operators, clients and faults
// until all are idle, and then the final checks.
#pragma once

#include <functional>
#include <vector>

#include "sim/system/world.h"
#include "tools/analysis/fuzz/server/participants.h"
#include "tools/analysis/fuzz/server/random_faults.h"

namespace slotlab::fuzz::server {

class Execution {
 public:
  // The operators and clients start in their states in `model`. `max_actor_pause` limits the random
  // time between their steps, unless the timing is ordinary.
  Execution(RunContext& context, const sim::World& model, sim::Duration max_actor_pause = {});

  void start();  // schedules the first steps and faults
  // Advances time until they have ended, and `is_other_work_done` holds if it is set.
  void finish_work(const std::function<bool()>& is_other_work_done = {});
  void judge();  // see check_end_state()

  const ActorGroup& actors() const { return actors_; }
  bool is_permanent(const sim::Fault& fault) const { return faults_.is_permanent(fault); }

 private:
  void on_progress();
  StepTimes& record_phase(const std::string& actor);

  RunContext& context_;
  ActorGroup actors_;
  RandomFaults faults_;
  RunParticipants participants_;
  std::vector<properties::Violation> sampled_violations_;  // the first of each invariant
};

scenario::Scenario remove_random_faults(scenario::Scenario scenario);

// Whether gossip leaves the initial state alone: no special view, replica migration or epoch clash.
bool has_stable_start(const scenario::Scenario& scenario, cluster::Cluster& cluster);

}  // namespace slotlab::fuzz::server
