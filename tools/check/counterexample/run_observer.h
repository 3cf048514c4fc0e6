// Follows a run on a Continuation, for the judge and for the story that a report tells.
#pragma once

#include <string>
#include <vector>

#include "models/node/state.h"
#include "tools/check/counterexample/continuation.h"
#include "tools/cluster/judge/model_run.h"

namespace slotlab {

using cluster::Damage;

// A change in a node's role, in the slots that it claims, in its keys or in its open slots.
struct Milestone {
  enum class Kind : std::uint8_t { promotion, demotion, claim, data, open_slot };
  Kind kind = Kind::claim;
  std::size_t event = 0;  // 1-based
  std::string text = {};  // "B1 replaces B as master"
};

class RunObserver {
 public:
  // Starts in the present state of `run`. Both arguments must outlive the observer.
  RunObserver(const properties::ActorRoles& roles, Continuation& run);

  void observe();  // Call after each event of the run.
  // Judges the present state. `violations` are as in cluster::EndSnapshot.
  cluster::Judgement judge(std::vector<properties::Violation> violations = {}) const;
  // Returns the number of events after which the damage is visible.
  std::size_t locate(const Damage& damage) const;
  const cluster::ModelRun& recorded() const { return recorded_; }
  const std::vector<Milestone>& milestones() const { return milestones_; }

 private:
  void add_milestones(const node::NodeState& before, const node::NodeState& after);

  const properties::ActorRoles& roles_;
  Continuation& run_;
  const sim::SystemTables& tables_;
  std::vector<sim::Id> state_;  // the last observed one
  cluster::ModelRun recorded_;
  std::size_t events_ = 0;
  std::vector<std::size_t> violation_events_;  // of each of Recorder::past_violations()
  std::vector<Milestone> milestones_;
};

}  // namespace slotlab
