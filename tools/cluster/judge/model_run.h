// Observes a run of the search, of which every state is known, for the recorder and the judge.
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "sim/property/history.h"
#include "tools/cluster/judge/judge.h"

namespace slotlab::cluster {

// Copies share their tables, and so must stay on one thread.
class ModelRun final : public sim::HistoryVariable {
 public:
  // `roles` must outlive the run and its copies.
  ModelRun(const properties::ActorRoles& roles, const sim::SystemView& initial);

  // Records the event that leads from `before`, the last observed state, to `after`.
  // REQUIRES: an actor that the event has not changed is the same object in both.
  void observe(const sim::SystemView& before, const sim::SystemView& after);
  // See Recorder. observe() calls this too.
  void record_repair(const sim::SystemView& state, const SlotRanges& slots);
  // `end` is the last observed state, and `violations` are as in EndSnapshot.
  Judgement judge(const sim::SystemView& end, std::vector<Violation> violations = {}) const;
  const Recorder& recorder() const { return recorder_; }

  std::unique_ptr<HistoryVariable> advance(const sim::SystemView& before,
                                           const sim::SystemView& after) const override;
  void encode(sim::Encoder& out) const override;

 private:
  struct Tables;
  class StateObserver;
  void observe_fault(const sim::SystemView& before, const sim::SystemView& after, NodeIndex node);
  void read_keys(EndSnapshot& end) const;

  const properties::ActorRoles* roles_;
  std::shared_ptr<Tables> tables_;
  Recorder recorder_;
};

// Describes the facts of a ModelRun to a search. `roles` must outlive the result.
sim::HistoryModel make_history_model(const properties::ActorRoles& roles);

// A projection: all that ModelRun::judge() and the default properties read of an end.
void encode_judged_state(const sim::Actor& actor, sim::Encoder& out);

}  // namespace slotlab::cluster
