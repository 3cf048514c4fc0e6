#include "models/node/migration/admission.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/protocol/rules.h"

namespace slotlab::node {

std::string check_migration_allowed(const Context& context) {
  const NodeState& state = context.state;
  if (state.config.nodes.at(context.me()).replica) {
    return "Slot migration can only be used on primary nodes.";
  }
  if (!state.config.importing_from.is_all(kNoNode)) {
    return "Slots are being manually imported";
  }
  return any_slot_open(state) ? "Slots are being manually migrated" : "";
}

std::string check_import(const Context& context, const SlotSet& slots, NodeId source) {
  const NodeState& state = context.state;
  if (std::string reason = check_migration_allowed(context); !reason.empty()) return reason;
  if (!state.config.nodes.contains(source)) return "Target node does not know the source node";
  if (source == context.me()) return "Source node is target node itself";
  const bool overlaps = std::ranges::any_of(state.jobs.list, [&](const Job& job) {
    return job.is_import && !is_finished(job.phase) && job.slots.overlaps(slots);
  });
  if (overlaps) return "Slot is already being imported on the target by a different migration";
  if (find_common_owner(state, slots) != source) {
    return "Target node does not agree about current slot ownership";
  }
  return {};
}

std::string check_task_slots(const Context& context, const SlotSet& slots) {
  const DurableState& config = context.state.config;
  if (config.nodes.at(config.me).replica) return "slot migration not allowed on replica.";
  if (any_slot_open(context.state)) {
    return "all slot states must be STABLE to start a slot migration task.";
  }
  const std::size_t first = slots.next(0);
  for (std::size_t c = first; c != SlotSet::kNone; c = slots.next(c + 1)) {
    if (config.owner[c] == kNoNode) {
      return fmt::format("slot has no owner: {}",
                         context.settings.slots.range(static_cast<SlotClass>(c)).first);
    }
    if (config.owner[c] != config.owner[first]) return "slots belong to different source nodes";
  }
  return {};
}

std::string format_unknown_target(const Context& context, NodeId target) {
  return fmt::format("Node {} not found in cluster", context.settings.directory[target].id);
}

std::string check_export(const Context& context, const JobMessage& message) {
  const NodeState& state = context.state;
  const NodeId target = message.job.initiator;
  if (!state.config.nodes.contains(target)) return format_unknown_target(context, target);
  if (std::string reason = check_task_slots(context, message.slots); !reason.empty()) return reason;
  if (find_common_owner(state, message.slots) != context.me()) {
    return "This node is not the owner of the slots";
  }
  if (state.config.nodes.at(target).replica) {
    return fmt::format("Destination node {} is not a master",
                       context.settings.directory[target].id);
  }
  if (context.rule(Rule::export_waits_for_trim) &&
      state.jobs.pending_trims.overlaps(message.slots)) {
    return "Trim job in progress for the slots";
  }
  const bool busy = std::ranges::any_of(state.jobs.list, [&](const Job& job) {
    // A source that has granted the slots does not notice that its target has started again.
    const bool is_replaced = job.id == message.job && job.phase != JobPhase::granted;
    return (job.active() || job.phase == JobPhase::pending) && !is_replaced;
  });
  return busy ? "Another ASM task is already in progress" : "";
}

}  // namespace slotlab::node
