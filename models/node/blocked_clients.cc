#include "models/node/blocked_clients.h"

#include <utility>

#include "models/node/replies.h"
#include "models/node/serving/routing.h"
#include "models/protocol/rules.h"

namespace slotlab::node {

void update_write_offset(Context& context, const Caller& caller, bool has_propagated) {
  VolatileState& memory = context.memory();
  if (!context.settings.uses_wait || caller.is_node || memory.offset == 0) return;
  if (!has_propagated && context.rule(Rule::wait_covers_own_writes)) return;
  memory.connections[caller].write_offset = memory.offset;
}

std::size_t count_acknowledgements(const NodeState& state, std::uint64_t offset) {
  const VolatileState& memory = state.memory;
  std::size_t count = 0;
  for (const NodeId replica : memory.attached) {
    const auto entry = memory.acknowledged.find(replica);
    const std::uint64_t reached = entry == memory.acknowledged.end() ? 0 : entry->second;
    if (reached >= offset && !memory.syncing.contains(replica)) ++count;
  }
  return count;
}

void record_replica_offset(Context& context, NodeId replica, std::uint64_t offset) {
  VolatileState& memory = context.memory();
  if (!context.settings.uses_wait || !memory.attached.contains(replica)) return;
  if (offset != 0) memory.acknowledged[replica] = offset;
  for (auto& [number, wait] : std::exchange(memory.waits, {})) {
    const std::size_t count = count_acknowledgements(context.state, wait.offset);
    if (wait.slot || count < wait.needed) {
      memory.waits[number] = wait;
    } else {
      send_reply(context, wait.caller, Reply::integer(static_cast<std::int64_t>(count)));
    }
  }
}

void unblock_clients(Context& context) {
  if (context.rule(Rule::demotion_keeps_blocked_clients)) return;
  for (const auto& [number, wait] : std::exchange(context.memory().waits, {})) {
    send_reply(context, wait.caller,
               Reply::error("UNBLOCKED force unblock from blocking operation, instance state "
                            "changed (master -> replica?)"));
  }
}

void redirect_blocked_clients(Context& context) {
  std::erase_if(context.memory().waits, [&](const auto& entry) {
    const PendingWait& wait = entry.second;
    const auto redirection = wait.slot ? route_blocked_client(context, *wait.slot) : std::nullopt;
    if (redirection) send_reply(context, wait.caller, *redirection);
    return redirection.has_value();
  });
}

}  // namespace slotlab::node
