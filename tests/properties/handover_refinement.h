// Checks that a run of the full model is a run of models/textbook/handover.h, for one key.
//
// Each change of a node must be a sequence of its enabled abstract steps. One step is generalized:
// a replica may copy an earlier state of its master, in order. That is the abstract step at the
// time of that state, since the replica can only receive records in between.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/node/state.h"
#include "models/textbook/handover.h"

namespace slotlab::generators {

class Refinement {
 public:
  // REQUIRES: `nodes` are initial states of the dialect `handover`, ordered by shard.
  Refinement(const std::vector<const node::NodeState*>& nodes, protocol::SlotClass slot,
             std::string key);

  // Returns false if the abstract model does not permit this next state of node `i`. After a
  // member is forgotten, which that model lacks, nothing is checked.
  bool observe(std::uint8_t i, const node::NodeState& state);
  std::size_t checked_changes() const { return checked_changes_; }

 private:
  using Node = textbook::handover::Participant;
  using State = textbook::handover::State;

  Node abstract(const node::NodeState& state) const;
  bool find_steps(const State& from, std::uint8_t i, const Node& goal, int depth);
  void acknowledge();

  protocol::SlotClass slot_;
  std::string key_;
  textbook::handover::Specification spec_;
  State state_;
  std::vector<protocol::Roster> rosters_;       // the initial ones, by node
  std::vector<Node> history_;                   // the states of all masters; terms are unique
  std::map<std::uint8_t, std::size_t> copied_;  // by node, an index into `history_`
  bool has_fixed_members_ = true;
  std::size_t checked_changes_ = 0;
};

}  // namespace slotlab::generators
