// Executes single actions on the tables of a SystemSpace. Unlike Space::expand(), it computes only
// the transitions that are asked for. It takes no locks, so the space must not be shared between
// threads. Returned spans stay valid as long as the space.
// ERRORS: all functions that compute transitions propagate BudgetExceeded from the WorkMeter.
#pragma once

#include <span>
#include <vector>

#include "sim/bounded/work_meter.h"
#include "sim/statespace/system_tables.h"

namespace slotlab::sim {

class SuccessorBuilder;

struct GlobalState {
  std::vector<Id> components;  // see SystemSpace
  Fingerprint fingerprint = 0;
};

class Stepper {
 public:
  // REQUIRES: the tables do not drop inert messages.
  Stepper(SystemTables& tables, WorkMeter& meter) : tables_(tables), meter_(meter) {}

  const SystemTables& tables() const { return tables_; }
  const EnvironmentInfo& environment(const GlobalState& state) const {
    return tables_.environments[state.components[0]];
  }
  Id local_id(const GlobalState& state, ActorId actor) const {
    return state.components[tables_.state_component(actor)];
  }
  const LocalState& local_state(const GlobalState& state, ActorId actor) const {
    return tables_.cache.state(actor, local_id(state, actor));
  }
  bool has_message(const GlobalState& state, LinkId link) const {
    return state.components[tables_.link_component(link)] != 0;
  }
  // Whether the receiver would accept a message from `link`.
  bool can_receive(const GlobalState& state, LinkId link) const;
  bool has_capacity(const GlobalState& state, const EnabledAction& step);

  // Returns the steps of `actor` that are enabled if has_capacity() is true.
  std::span<const EnabledAction> list_steps(const GlobalState& state, ActorId actor);
  // Returns the enabled faults and recoveries.
  std::span<const EnabledFault> list_faults(const GlobalState& state);
  // Whether the step's only effect is to enqueue `step.message` on `step.send`.
  // REQUIRES: `step` is an element of list_steps(state, actor).
  bool is_heartbeat(const GlobalState& state, ActorId actor, const EnabledAction& step);
  CompactTransition compute_transition(const GlobalState& state, ActorId actor, Id input);

  // REQUIRES: `action` is not a drop_reply.
  bool is_enabled(const GlobalState& state, Action action);
  // REQUIRES: `action` is enabled.
  void take(GlobalState& state, Action action);

 private:
  void compute(const CacheMiss& miss, const GlobalState& state);
  void compute_path(const GlobalState& state, ActorId actor, const EnabledAction& step);
  bool build(SuccessorBuilder& builder, const GlobalState& state, Action action);

  SystemTables& tables_;
  WorkMeter& meter_;
  Successors scratch_;
};

}  // namespace slotlab::sim
