#include "models/node/ownership/epochs.h"

#include <algorithm>

#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {

namespace {

bool keeps_epoch(Context& context) {
  return context.uses_handover() && context.rule(Rule::epochs_per_shard) &&
         !context.my_record().replica;
}

// Whether another node has this node's config epoch.
bool shares_epoch(Context& context) {
  return std::ranges::any_of(context.config().nodes, [&](const auto& entry) {
    const auto& [id, record] = entry;
    return id != context.me() && record.config_epoch == context.my_record().config_epoch;
  });
}

}  // namespace

Epoch greatest_config_epoch(const DurableState& config) {
  Epoch max = 0;
  for (const auto& [id, record] : config.nodes) max = std::max(max, record.config_epoch);
  return max;
}

bool bump_config_epoch_without_consensus(Context& context, Trigger trigger) {
  NodeRecord& mine = context.my_record();
  if (keeps_epoch(context)) return false;
  // SOURCE: Redis 7.0.15, clusterGetMaxEpoch in src/cluster.c.
  const Epoch max_epoch =
      std::max(context.config().current_epoch, greatest_config_epoch(context.config()));
  // A new term must exceed the last one, which can have this replica's epoch.
  const bool starts_term = context.uses_handover() && mine.replica;
  // SOURCE: valkey#4092, which also raises the current epoch to the greatest config epoch first.
  const bool breaks_tie = context.rule(Rule::bump_on_tie) && shares_epoch(context);
  if (!starts_term && !breaks_tie &&
      context.settings.directory.is_greatest(mine.config_epoch, max_epoch)) {
    context.record(Effect::keep_epoch, Trigger::greatest, {.epoch = mine.config_epoch});
    return false;
  }
  if (context.rule(Rule::bump_on_tie)) context.config().current_epoch = max_epoch;
  mine.config_epoch = ++context.config().current_epoch;
  context.todo.save = context.todo.fsync = true;
  context.todo.broadcast |= context.rule(Rule::epoch_change_broadcast);
  context.record(Effect::new_epoch, trigger, {.epoch = mine.config_epoch});
  return true;
}

void handle_config_epoch_collision(Context& context, NodeId sender) {
  const NodeRecord* other = context.find(sender);
  SIM_ASSERT(other != nullptr);
  NodeRecord& mine = context.my_record();
  if (!context.rule(Rule::epoch_collision_resolved) || keeps_epoch(context)) return;
  if (mine.replica || other->replica || other->config_epoch != mine.config_epoch) return;
  if (!context.settings.directory.has_smaller_id(context.me(), sender)) {
    context.record(Effect::wait, Trigger::collision);
    return;
  }
  mine.config_epoch = ++context.config().current_epoch;
  // The server saves and fsyncs immediately. The model does so within the same atomic step.
  context.todo.save = context.todo.fsync = true;
  context.todo.broadcast |= context.rule(Rule::epoch_change_broadcast);
  context.record(Effect::new_epoch, Trigger::collision,
                 {.peer = sender, .epoch = mine.config_epoch, .rival_epoch = other->config_epoch});
}

}  // namespace slotlab::node
