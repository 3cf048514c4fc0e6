// Builds a tool's plan from the command sequences that the tools share. Internal to
// models/operator. Nodes are indices into Tool::nodes.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "models/operator/slot_selection.h"
#include "models/operator/tool.h"

namespace slotlab::oper {

class Planner {
 public:
  Planner(const Tool& tool, const std::vector<NodeReport>& snapshots, const Precedence& precedence)
      : tool_(tool), snapshots_(snapshots), precedence_(precedence), slot_(tool.slot) {}

  void select_slot(protocol::Slot slot) { slot_ = slot; }  // for the following steps
  PlanStep& send(std::size_t node, std::vector<CommandArg> args, OnError on_error = OnError::stop,
                 std::vector<std::string> ignored_errors = {});
  void setslot(std::size_t node, const char* action, std::size_t other,
               OnError on_error = OnError::stop, std::vector<std::string> ignored_errors = {});
  void set_stable(std::size_t node);
  void migrate_keys(std::size_t from, std::size_t to, bool replace);
  void unassign(std::size_t node);
  // Appends MULTI, DELSLOTS, ADDSLOTS, BUMPEPOCH, EXEC. Succeeds even if the slot is unassigned.
  // `closes_slot` adds SETSLOT STABLE to that transaction.
  void set_owner(std::size_t node, bool closes_slot = false);
  // Like set_owner(), for a slot that no node claims.
  void cover(std::size_t node, bool closes_slot);
  // Appends SETSLOT NODE for the destination, the source and the other masters.
  void announce_owner(std::size_t from, std::size_t to, OnError at_source = OnError::stop);
  // Appends a complete slot migration, including the SETSLOT commands. If `fixing`, an error from
  // the final SETSLOT NODE on the source is ignored.
  void move_slot(std::size_t from, std::size_t to, bool fixing);
  // Appends the migrations of reshard or rebalance: one per slot, or one atomic migration for each
  // run of moves between the same nodes.
  void move_slots(const std::vector<SlotMove>& moves);

  std::vector<std::size_t> masters() const;  // only those that replied
  // Returns the node's number of keys in the slot. If that query got no reply, the real tool exits
  // before changing anything, so finish() then returns its error and no steps.
  std::uint16_t key_count(std::size_t node);
  // Returns the first of `nodes` that no other is known to precede, and sets ToolPlan::tied_nodes
  // if there are several. REQUIRES: `nodes` is not empty.
  std::size_t break_tie(const std::vector<std::size_t>& nodes);
  bool is_redis_trib() const { return tool_.version == ToolVersion::redis_trib_3_0; }
  ToolPlan& plan() { return plan_; }
  bool empty() const { return plan_.steps.empty(); }
  void fail(std::string message) { plan_.error = std::move(message); }
  void do_nothing(std::string reason) { plan_.idle_reason = std::move(reason); }
  ToolPlan finish();

 private:
  CommandArg slot() const { return slot_arg(slot_); }

  const Tool& tool_;
  const std::vector<NodeReport>& snapshots_;
  const Precedence& precedence_;
  protocol::Slot slot_;
  bool key_count_missing_ = false;  // key_count() was called for a node that did not reply
  ToolPlan plan_;
};

// Plans `--cluster fix`. Defined in fix.cc.
void plan_fix(const Tool& tool, Planner& planner, const std::vector<NodeReport>& snapshots);
// Plans the procedure of slotlab-resume. Defined in resume.cc.
void plan_resume(const Tool& tool, Planner& planner, const std::vector<NodeReport>& snapshots);
// Plans a rebalance, or a reshard of a given number of slots. Defined in slot_selection.cc.
void plan_multi_slot(const Tool& tool, Planner& planner, const std::vector<NodeReport>& snapshots);

}  // namespace slotlab::oper
