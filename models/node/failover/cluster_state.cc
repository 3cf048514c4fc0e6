#include "models/node/failover/cluster_state.h"

#include <array>

#include "models/node/lag.h"
#include "models/node/ownership/slot_table.h"

namespace slotlab::node {

ClusterHealth evaluate_cluster(const NodeState& state, const NodeSettings& settings) {
  ClusterHealth status;
  const auto& nodes = state.config.nodes;
  std::array<bool, 256> owns{};  // indexed by NodeId
  std::size_t owners = 0;
  for (const SlotMap::Run& run : state.config.owner.runs()) {
    const auto at = nodes.find(run.node);
    if (run.node == kNoNode || at == nodes.end()) {
      if (settings.full_coverage) status.covered = false;
      continue;
    }
    if (settings.full_coverage && at->second.fail) status.covered = false;
    bool& counted = owns[protocol::index(run.node)];
    if (at->second.replica || counted) continue;
    counted = true;
    ++owners;
    if (!is_failing(at->second)) ++status.reachable;
  }
  status.size = static_cast<std::uint8_t>(owners);
  status.majority = status.reachable >= owners / 2 + 1;
  return status;
}

void update_state(Context& context) {
  VolatileState& memory = context.memory();
  const ClusterHealth status = evaluate_cluster(context.state, context.settings);
  const bool master = !context.my_record().replica;
  memory.size = status.size;
  if (!status.majority)
    require_rejoin_delay(context.state, context.settings, RejoinDelay::after_minority);
  if (!status.ok()) {
    if (memory.state_ok) {
      context.record(Effect::stop_serving, status.majority ? Trigger::unknown : Trigger::minority);
    }
    if (!master && status.size == 0) {
      context.record(Effect::skip_election, {}, {.message = "it knows of no master with slots"});
    } else if (!status.majority) {
      context.record(Effect::miss_quorum, {}, {.count = status.reachable, .total = status.size});
    }
    memory.state_ok = false;
    return;
  }
  if (memory.state_ok) return;
  if (master && memory.rejoin_delay != RejoinDelay::none) {
    context.record(Effect::wait, Trigger::minority);
    return;
  }
  memory.state_ok = true;
  memory.rejoin_delay = RejoinDelay::none;
  context.record(Effect::start_serving);
}

std::size_t quorum(const NodeState& state) { return state.memory.size / 2u + 1u; }

bool is_voter(const NodeState& state, NodeId node) {
  const auto at = state.config.nodes.find(node);
  return at != state.config.nodes.end() && !at->second.replica && owns_slots(state, node);
}

}  // namespace slotlab::node
