// Converts a run of the model (RunHistory) to a list of changes (History). Internal to `cause`.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/analysis/cause/history.h"
#include "tools/analysis/cause/run_focus.h"

namespace slotlab::cause {

class ModelHistory : public History {
 public:
  // Records the events until the violation's outcome is visible. "The slot" and "the key" below are
  // run.slot() and run.key(). REQUIRES: `run` violates `property`, and outlives this object.
  ModelHistory(const RunHistory& run, const sim::Property& property);

  // Returns the violation to explain. Its slot and key are set only if the violation concerns them.
  const properties::Violation& violation() const { return focus_.violation; }

  bool is_complete() const override { return true; }
  const std::vector<std::string>& keys() const override { return keys_; }
  bool is_running(const Node& node) const override { return get_state(node).is_live(); }
  bool has_automatic_failover() const override;

 private:
  using State = RunHistory::NodeState;

  sim::Instant now() const override;
  std::optional<std::set<std::string>> read_keys(const Node& node,
                                                 const std::vector<std::string>& keys) override;

  const State& get_state(const Node& node) const;
  SharedView make_view(const node::DurableState& config) const;
  protocol::SlotRanges get_slot() const;  // the slot, as a list of one range
  bool has_lost_key() const { return !violation().key.empty(); }

  void record_initial_state();
  void record_leftover_keys();
  void record_event();
  void record_operator_step(std::size_t op);
  void end_request(std::size_t op);
  void record_node(std::size_t index);
  void note_reasons(std::size_t index);  // why the node changes, as a server would log it
  Reason find_failover_kind(std::size_t index) const;
  void record_owner_update(std::size_t index, const SharedView& before);
  void record_key(std::size_t index);
  void record_client_write(std::size_t index);
  void record_redirections();
  void record_served_key();  // whether the node that serves the key lacks its latest value
  void record_blocked_nodes();
  void record_refusals();

  const RunHistory& run_;
  const RunFocus focus_;
  std::vector<std::string> keys_;                 // all keys that the slot has during the run
  std::size_t position_ = 0;                      // of the event that is being recorded
  std::uint8_t payload_version_ = 0;              // the RDB version of the last MIGRATE of the key
  std::map<std::size_t, sim::EventId> requests_;  // the unanswered command of each operator
};

}  // namespace slotlab::cause
