// The master and replica sides of a manual failover.
#include "models/node/failover/manual.h"

#include "models/node/heartbeat.h"
#include "models/node/migration/reconcile.h"
#include "models/node/replication.h"
#include "models/node/step_codes.h"

namespace slotlab::node {
namespace {

void send_heartbeat_at_once(Context& context, NodeId to, std::uint8_t stream) {
  const bool merged = context.settings.heartbeats == Heartbeats::merged;
  const auto type = merged ? protocol::PacketType::heartbeat : protocol::PacketType::ping;
  send_packet(context, to, build_packet(context, type, to), stream);
}

}  // namespace

void reset_manual_failover(Context& context) { context.memory().manual = ManualFailover{}; }

void on_mfstart(Context& context, NodeId sender) {
  if (context.my_record().replica) return context.effects.note("MFSTART ignored: this node is a replica");
  if (context.find(sender)->master != context.me()) {
    return context.effects.note("MFSTART ignored: not from a replica of this node");
  }
  reset_manual_failover(context);
  if (context.settings.migrations == Migrations::by_target) {
    // Cancel jobs before pausing, so that the paused offset includes the resulting writes.
    settle_jobs(context, {.end_jobs = "manual failover"});
  }
  ManualFailover& manual = context.memory().manual;
  manual.running = true;
  manual.replica = sender;
  context.effects.rearm(make_step(StepKind::manual_ends));
  context.effects.note("pauses writes for a manual failover");
  // Reply on the connection that delivered the request.
  const bool two = context.settings.streams > 1;
  send_heartbeat_at_once(context, sender, two ? protocol::kReplies : protocol::kOutbound);
}

void on_paused_header(Context& context, NodeId sender, std::uint64_t offset) {
  ManualFailover& manual = context.memory().manual;
  const NodeRecord& me = context.my_record();
  if (!me.replica || me.master != sender) {
    return context.effects.note("pause ignored: not from this node's master");
  }
  if (!manual.running) return context.effects.note("pause ignored: no manual failover in progress");
  if (manual.offset_known) return context.effects.note("pause ignored: the offset is already known");
  manual.offset_known = true;
  manual.master_offset = offset;
  context.effects.note("the master has paused writes");
  if (context.rule(protocol::Rule::manual_failover_at_once)) {
    context.todo.handle_manual_failover = true;
  }
}

void manual_failover_step(Context& context) {
  ManualFailover& manual = context.memory().manual;
  if (!manual.running || manual.can_start) return;
  if (!manual.offset_known) {
    return context.effects.note("manual failover: the master has not paused");
  }
  if (wants_copy(context.state) || context.memory().offset != manual.master_offset) {
    return context.effects.note("manual failover: behind the master's offset");
  }
  manual.can_start = true;
  context.todo.handle_failover = true;
  context.effects.note("manual failover: caught up with the master");
}

void manual_failover_times_out(Context& context) {
  reset_manual_failover(context);
  context.effects.note("manual failover timed out");
  const NodeRecord& me = context.my_record();
  if (context.settings.replica_tells_its_end() && me.replica && me.master != kNoNode) {
    send_heartbeat_at_once(context, me.master, protocol::kOutbound);
  }
}

void on_calm_header(Context& context, NodeId sender) {
  if (context.memory().manual.replica != sender) return;
  if (!context.settings.replica_tells_its_end()) return;
  reset_manual_failover(context);
  context.effects.note("manual failover ended: writes resume");
}

bool writes_are_paused(const NodeState& state) {
  const bool fails_over =
      state.memory.manual.running && !state.config.nodes.at(state.config.me).replica;
  return fails_over || pauses_writers(state.jobs);
}

}  // namespace slotlab::node
