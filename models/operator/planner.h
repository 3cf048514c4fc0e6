// Builds a tool's plan from the command sequences that the tools share. Internal to
// models/operator. Nodes are indices into Tool::nodes.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "models/operator/tool.h"

namespace slotlab::oper {

class Planner {
 public:
  Planner(const Tool& tool, const std::vector<Seen>& seen)
      : tool_(tool), seen_(seen), slot_(tool.slot) {}

  // Selects the slot for subsequent steps. The default is Tool::slot.
  void work_on(protocol::Slot slot) { slot_ = slot; }

  void send(std::size_t node, std::vector<std::string> words, OnError on_error = OnError::stop,
            std::vector<std::string> ignores = {});
  void setslot(std::size_t node, const char* what, std::size_t other,
               OnError on_error = OnError::stop, std::vector<std::string> ignores = {});
  void stable(std::size_t node);
  void move_keys(std::size_t from, std::size_t to, bool replace);
  void unassign(std::size_t node);
  // Appends MULTI, DELSLOTS, ADDSLOTS, BUMPEPOCH, EXEC. Succeeds even if the slot is unassigned.
  void set_owner(std::size_t node);
  // Like set_owner(), for a slot that no node claims.
  void cover(std::size_t node);
  // Appends a complete slot migration, including the SETSLOT commands. If `fixing`, an error from
  // the final SETSLOT NODE on the source is ignored.
  void move_slot(std::size_t from, std::size_t to, bool fixing);

  std::vector<std::size_t> masters() const;  // only those that replied
  // Returns the node's number of keys in the slot. If that query got no reply, the real tool exits
  // before changing anything, so finish() then returns its error and no steps.
  std::uint16_t keys(std::size_t node);
  bool old() const { return tool_.flavour == Flavour::redis_trib_3_0; }
  bool empty() const { return plan_.steps.empty(); }
  void complain(std::string why) { plan_.complaint = std::move(why); }
  ToolPlan take();

 private:
  Step begin(std::size_t node) const;
  std::string slot() const { return std::to_string(slot_); }
  std::string name_of(const std::string& word) const;

  const Tool& tool_;
  const std::vector<Seen>& seen_;
  protocol::Slot slot_;
  bool uncounted_ = false;  // key_count() was called for a node that did not reply
  ToolPlan plan_;
};

// Plans `--cluster fix`. Defined in fix.cc.
ToolPlan plan_fix(const Tool& tool, const std::vector<Seen>& seen);
// Plans a rebalance, or a reshard of a given number of slots. Defined in slot_selection.cc.
ToolPlan plan_shares(const Tool& tool, const std::vector<Seen>& seen);

}  // namespace slotlab::oper
