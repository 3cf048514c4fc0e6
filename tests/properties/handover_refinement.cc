#include "tests/properties/handover_refinement.h"

namespace slotlab::generators {

using AbstractStep = textbook::handover::Transition;

Refinement::Refinement(const std::vector<const node::NodeState*>& nodes, protocol::SlotClass slot,
                       std::string key)
    : slot_(slot), key_(std::move(key)) {
  std::uint8_t shard = 0;
  for (const node::NodeState* each : nodes) {
    if (!rosters_.empty() && rosters_.back() != each->config.handover->roster) ++shard;
    spec_.shard_of.push_back(shard);
    rosters_.push_back(each->config.handover->roster);
  }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    state_.nodes.at(i) = abstract(*nodes[i]);
    if (state_.nodes[i].is_master) history_.push_back(state_.nodes[i]);
  }
}

// The refinement mapping.
Refinement::Node Refinement::abstract(const node::NodeState& state) const {
  const protocol::HandoverState& mine = *state.config.handover;
  const protocol::SlotState& slot = mine.slots[slot_];
  const protocol::Term term = mine.terms.at(mine.shard);
  const bool is_owner = slot.record.shard == mine.shard;
  // MIGRATE logs its deletions when it ends. A key outside an owned or open slot is never served.
  const auto& migration = state.memory.migration;
  const bool is_stored =
      state.keys[slot_].contains(key_) || (migration && migration->deleted_keys.contains(key_));
  Node node{.term = static_cast<std::uint16_t>(term.epoch * rosters_.size() + index(term.master)),
            .is_master = !state.config.nodes.at(state.config.me).replica,
            .version = static_cast<std::uint8_t>(slot.record.version - 1),
            .owner = spec_.shard_of[index(slot.record.shard)],
            .has_key = is_stored && (is_owner || slot.source != protocol::kNoShard)};
  if (is_owner && slot.target != protocol::kNoShard)
    node.target = spec_.shard_of[index(slot.target)];
  return node;
}

// Searches for `depth` steps of node `i` that lead to `goal`, and keeps the result.
bool Refinement::find_steps(const State& from, std::uint8_t i, const Node& goal, int depth) {
  using enum AbstractStep::Kind;
  if (depth == 0) {
    if (from.nodes[i] == goal) state_ = from;
    return from.nodes[i] == goal;
  }
  const bool has_target = goal.target != textbook::handover::kNone;
  const AbstractStep steps[] = {{goal.is_master ? promote : follow, i, 0, goal.term},
                                {learn, i, goal.owner, goal.version},
                                {pin, i, has_target ? goal.target : goal.owner},
                                {restore, i},
                                {remove, i},
                                {hand_over, i}};
  for (const AbstractStep step : steps) {
    State next = from;
    if (spec_.take(next, step) && find_steps(next, i, goal, depth - 1)) return true;
  }
  for (std::size_t h = copied_[i]; depth == 1 && h < history_.size(); ++h) {
    if (from.nodes[i].is_master || history_[h].term != from.nodes[i].term) continue;
    State next = from;
    next.nodes[i] = spec_.copy(from.nodes[i], i, history_[h]);
    if (!find_steps(next, i, goal, 0)) continue;
    copied_[i] = h;
    return true;
  }
  return false;
}

// Takes the enabled steps that only send acknowledgements and receipts.
void Refinement::acknowledge() {
  using enum AbstractStep::Kind;
  for (const AbstractStep::Kind kind : {copy, confirm}) {
    for (std::uint8_t i = 0; i < rosters_.size(); ++i) {
      State next = state_;
      if (spec_.take(next, {kind, i}) && (kind == confirm || next.nodes[i] == state_.nodes[i]))
        state_ = next;
    }
  }
}

bool Refinement::observe(std::uint8_t i, const node::NodeState& state) {
  has_fixed_members_ = has_fixed_members_ && state.config.handover->roster == rosters_[i];
  if (!has_fixed_members_) return true;
  const Node goal = abstract(state);
  Node before = state_.nodes[i];
  before.acks = 0;
  if (before == goal) return true;
  if (before.term != goal.term) copied_[i] = 0;
  constexpr int kMaxSteps = 5;
  for (int depth = 1; depth <= kMaxSteps; ++depth) {
    if (!find_steps(State(state_), i, goal, depth)) continue;
    if (goal.is_master) history_.push_back(goal);
    acknowledge();
    ++checked_changes_;
    return true;
  }
  return false;
}

}  // namespace slotlab::generators
