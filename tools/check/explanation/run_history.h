// The state of every node after every event of a run. Causes and stories are derived from it.
// Internal to tools/check/explanation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "models/node/state.h"
#include "models/protocol/reason.h"
#include "models/protocol/resp.h"
#include "sim/base/ranges.h"
#include "sim/system/world.h"
#include "tools/check/counterexample/classifier.h"

namespace slotlab {

protocol::Reply get_reply_value(const sim::World::Event::Reply& reply);  // nil: connection closed

// Position N is the Nth event and the state after it; 0 is the initial state. A node is its index
// in the scenario. A slot class is a range of slots that the model treats as one.
class RunHistory {
 public:
  struct NodeState {
    sim::Status status = sim::Status::up;
    node::DurableState config;
    node::DataSet keys;
    std::optional<sim::ActorId> blocked_on = {};  // the target of the MIGRATE that blocks it
    bool has_atomic_job = false;                  // It takes part in an atomic slot migration.
    bool operator==(const NodeState&) const = default;

    bool is_live() const { return status <= sim::Status::paused; }  // up or paused
    bool claims(protocol::SlotClass slot) const { return config.owner[slot] == config.me; }
    bool is_open(protocol::SlotClass slot) const;  // It is migrating or importing the slot.
  };

  struct OperatorState {
    std::uint32_t step_index = 0;  // in its plan; the number of finished steps
    std::string next_step;         // the label of the step that runs or was refused, or empty
    std::string step_name;         // that label without a node or slot: "6" for "6 (C)"
    std::string error;             // the reply that ended the procedure, or empty
  };

  struct Event : sim::World::Event {
    std::vector<protocol::Args> commands = {};  // of an operator or a client; nodes are named
    std::size_t abandoned_at = 0;  // If it delivers an abandoned command: where that was sent.
    std::vector<sim::LinkId> queued_on = {};  // the links that have a message after it
    std::vector<std::shared_ptr<const NodeState>> nodes = {};  // shared while unchanged
    std::vector<OperatorState> operators = {};
  };

  // `run` is a result of `classifier`, whose target is `target`. Both must outlive the history.
  RunHistory(const CheckTarget& target, Classifier& classifier, const Classification& run);

  const CheckTarget& target() const { return target_; }
  const scenario::Scenario& scenario() const { return *target_.scenario; }
  const properties::ActorRoles& roles() const { return *target_.roles; }
  bool has_slots() const { return roles().slots.count() > 0; }  // If false, slot() is not valid.
  bool loses_data() const;  // The run's damage is to keys, whether or not that is documented.
  const Classification& result() const { return run_; }
  std::size_t size() const { return events_.size() - 1; }
  std::size_t node_count() const { return events_.front().nodes.size(); }
  const Event& event(std::size_t position) const { return events_[position]; }
  const NodeState& state(std::size_t position, std::size_t node) const {
    return *events_[position].nodes[node];
  }
  const OperatorState& operator_before(std::size_t position, std::size_t op) const {
    return events_[position - 1].operators[op];
  }
  // The position at which the outcome is visible. This is the end of the run or, if the violation
  // ends without damage, the position at which the violation last began.
  std::size_t outcome_position() const;
  // The slot class that is most affected by the violation, or else by the operators.
  protocol::SlotClass slot() const { return slot_; }
  // A key of slot() that is misread, lost or unreadable, or else any of its keys, or "".
  const std::string& key() const { return key_; }
  // Whether a client gets a wrong reply for key().
  bool has_wrong_reply() const { return has_wrong_reply_; }

  const std::string& name(std::size_t node) const;
  std::string name(protocol::NodeId id) const;  // "none" for kNoNode
  // The operator that acts in the event, as an index of Scenario::operators.
  std::optional<std::size_t> find_operator(std::size_t position) const;
  bool is_operator_command(std::size_t position) const;  // as opposed to its timeout or poll
  // An operator that has steps left after the event, and has not been refused.
  std::optional<std::size_t> find_unfinished_operator(std::size_t position) const;
  // For example "step 4", or "NAME's step 4" with the operator's name if there are several.
  std::string format_step(std::size_t op, const std::string& label) const;
  bool is_promoted(std::size_t position, std::size_t node) const;
  bool has_owner(std::size_t position, protocol::SlotClass slot) const;
  bool is_step_of(std::size_t position, sim::ActorId actor) const;  // its command or timer
  bool is_client(std::size_t position) const { return is_step_of(position, roles().clients); }
  bool is_fault_or_recovery(std::size_t position) const;
  const sim::FaultRule* find_fault(std::size_t position) const;  // that the event injects, or null
  const sim::LinkSpec* find_link(std::size_t position) const;    // on which it delivers, or null
  // Whether the live nodes list different owners for the slot.
  bool is_disputed(std::size_t position, protocol::SlotClass slot) const;
  // The first command of the event, such as "SETSLOT NODE", or "" if it sends none.
  std::string command_name(std::size_t position) const;
  std::optional<std::size_t> find_node(const std::string& node_name) const;

  // Returns the last position in [1, end] at which `test` is true, or 0.
  template <class Test>
  static std::size_t find_last(std::size_t end, const Test& test) {
    while (end > 0 && !test(end)) --end;
    return end;
  }

 private:
  void record(const sim::World& world, Event event);

  const CheckTarget& target_;
  const Classification& run_;
  std::vector<Event> events_;
  protocol::SlotClass slot_ = 0;
  std::string key_;
  bool has_wrong_reply_ = false;
};

}  // namespace slotlab
