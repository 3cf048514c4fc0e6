// Config epoch changes outside elections.
#include "models/node/ownership/epochs.h"

#include <algorithm>

#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {

using protocol::Rule;

namespace {

Epoch max_config_epoch(const NodeState& state) {
  Epoch max = 0;
  for (const auto& [id, record] : state.config.nodes) max = std::max(max, record.config_epoch);
  return max;
}

}  // namespace

Epoch max_epoch(const NodeState& state) {
  return std::max(state.config.current_epoch, max_config_epoch(state));
}

bool bump_config_epoch_without_consensus(Context& context) {
  NodeRecord& mine = context.my_record();
  // The current epoch may be that of an election whose result this node does not know yet.
  const bool ignores_current = context.rule(Rule::election_outranks_bump);
  const Epoch max = ignores_current ? max_config_epoch(context.state) : max_epoch(context.state);
  if (mine.config_epoch != 0 && mine.config_epoch == max) {
    context.effects.note("epoch kept: already the greatest");
    return false;
  }
  Epoch& current = context.config().current_epoch;
  mine.config_epoch = (ignores_current ? max : current) + 1;
  current = std::max(current, mine.config_epoch);
  context.todo.save = context.todo.fsync = true;
  context.todo.broadcast |= context.rule(Rule::epoch_change_broadcast);
  context.effects.note_routine("epoch bumped");
  return true;
}

void handle_config_epoch_collision(Context& context, NodeId sender) {
  const NodeRecord* other = context.find(sender);
  SIM_ASSERT(other != nullptr);
  NodeRecord& mine = context.my_record();
  if (!context.rule(Rule::epoch_collision_resolved)) return;
  if (mine.replica || other->replica || other->config_epoch != mine.config_epoch) return;
  if (!context.settings.directory.has_smaller_id(context.me(), sender)) {
    context.effects.note("epoch collision: the node with the smaller ID resolves it");
    return;
  }
  mine.config_epoch = ++context.config().current_epoch;
  // The server saves and fsyncs immediately. The model does so within the same atomic step.
  context.todo.save = context.todo.fsync = true;
  context.todo.broadcast |= context.rule(Rule::epoch_change_broadcast);
  context.effects.note("epoch collision: moved to a new epoch");
}

void defend_recent_imports(Context& context, NodeId claimant, Epoch epoch, const SlotSet& slots) {
  auto& imports = context.memory().recent_imports;
  if (imports.empty()) return;
  std::erase_if(imports, [&](const auto& entry) {
    const auto [slot, source] = entry;
    return context.config().owner[slot] != context.me() || (source == claimant && !slots.has(slot));
  });
  const bool is_contested =
      std::ranges::any_of(imports, [&](const auto& entry) { return entry.second == claimant; });
  // Equal epochs are left to collision resolution. If both nodes bumped, they could tie forever.
  if (!is_contested || context.my_record().config_epoch >= epoch) return;
  context.config().current_epoch = max_epoch(context.state) + 1;
  context.my_record().config_epoch = context.config().current_epoch;
  context.todo.save = context.todo.fsync = context.todo.broadcast = true;
  context.effects.note("epoch bumped: the source of an import still claims the slot");
}

}  // namespace slotlab::node
