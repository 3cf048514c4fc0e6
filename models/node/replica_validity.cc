#include "models/node/replica_validity.h"

#include <fmt/format.h>

#include "models/node/replication.h"

namespace slotlab::node {
namespace {

// Needs clocks: a search would let this timer, the longest of all, prevent every election.
// SOURCE: Redis 7.0.15, data_age in clusterHandleSlaveFailover.
void enable_validity_timeout(const NodeState& state, const NodeSettings& settings,
                             EnabledSteps& out) {
  if (!settings.timed_guards || settings.replica_validity_factor == 0) return;
  const NodeId master = state.config.nodes.at(state.config.me).master;
  if (master == kNoNode || state.memory.data_too_old) return;
  constexpr sim::Duration kPingPeriod = sim::seconds(10);  // repl-ping-replica-period
  const sim::Duration limit{kPingPeriod.us +
                            settings.node_timeout.us * (settings.replica_validity_factor + 1u)};
  const auto enable = [&](std::uint32_t cause, sim::Guard guard, sim::Duration delay) {
    out.push_back({.code = make_step(StepKind::validity_timeout, master, cause),
                   .guard = guard,
                   .peer = settings.directory[master].actor,
                   .delay_min = delay,
                   .delay_max = delay});
  };
  enable(kProcessEnded, sim::Guard::dead, limit);
  // The age starts again from zero when a silent link times out.
  const sim::Duration timeout = settings.replication_timeout;
  enable(kLinkTimeout, sim::Guard::unresponsive, timeout < limit ? timeout + limit : limit);
}

void expire_data(Context& context, sim::StepCode) {
  close_master_link(context);
  invalidate_replica_data(context.state, context.settings);
}

std::string format_validity_step(const NodeState&, const NodeSettings& settings,
                                 sim::StepCode code) {
  return fmt::format("has been disconnected from {} for too long to replace it",
                     settings.directory[step_node(code)].name);
}

}  // namespace

void invalidate_replica_data(NodeState& state, const NodeSettings& settings) {
  state.memory.data_too_old = settings.replica_validity_factor != 0;
}

std::vector<TimerHandler> replica_validity_steps() {
  return {{StepKind::validity_timeout, enable_validity_timeout, expire_data, format_validity_step}};
}

}  // namespace slotlab::node
