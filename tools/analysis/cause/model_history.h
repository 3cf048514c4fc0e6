// Records a run of the model as a history of changes, and states its outcome in the terms of that
// history. Internal to this directory.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/analysis/cause/history.h"
#include "tools/analysis/cause/run_history.h"

namespace slotlab::cause {

class ModelHistory : public History {
 public:
  // Records the events until the violation's outcome is visible. "The slot" and "the key" below are
  // run.slot() and run.key(). REQUIRES: `run` violates `property`, and outlives this object.
  ModelHistory(const RunHistory& run, const sim::Property& property);

  // The violation to explain. It names the slot or the key only if that is damaged.
  const properties::Violation& violation() const { return violation_; }

  bool is_complete() const override { return true; }
  const std::vector<std::string>& keys() const override { return keys_; }
  bool is_running(const Node& node) const override { return get_state(node).is_live(); }
  bool has_automatic_failover() const override;

 private:
  using Kind = Change::Kind;
  using Reason = Change::Reason;
  using State = RunHistory::NodeState;

  sim::Instant now() const override;
  std::optional<std::set<std::string>> read_keys(const Node& node,
                                                 const std::vector<std::string>& keys) override;

  const State& get_state(const Node& node) const;
  std::optional<std::string> get_value(std::size_t position, std::size_t node) const;  // of the key
  SharedView make_view(const node::DurableState& config) const;
  protocol::SlotRanges get_slot() const;
  bool has_lost_key() const { return !violation_.key.empty(); }

  void identify_violation(const sim::Property& property);
  std::size_t find_wrong_read() const;
  void find_last_write();
  std::size_t find_end() const;

  void record_initial_state();
  void record_event();
  void record_node(std::size_t index);
  void note_reasons(std::size_t index);
  Reason find_failover_kind(std::size_t index) const;
  void record_relisting(std::size_t index, const SharedView& before);
  void record_key(std::size_t index);
  void record_client_write(std::size_t index);
  void record_redirections();
  void record_served_key();
  void record_stalls();

  const RunHistory& run_;
  properties::Violation violation_;
  std::vector<std::string> keys_;       // of the slot
  std::size_t position_ = 0;            // of the event that is being recorded
  std::size_t read_ = 0;                // the position of the wrong read of the key, or 0
  std::size_t write_ = 0, writer_ = 0;  // the position of its last write (or 0), and the node
  std::uint8_t payload_version_ = 0;    // the RDB version with which MIGRATE has last sent it
  std::map<std::size_t, sim::EventId> requests_;  // those that await a reply, by operator
};

}  // namespace slotlab::cause
