#include "models/node/failover/manual.h"

#include "models/node/heartbeat.h"
#include "models/node/migration/reconcile.h"
#include "models/node/replication.h"
#include "models/node/step_codes.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

void send_heartbeat_now(Context& context, NodeId to, std::uint8_t stream) {
  const PacketType type = select_heartbeat(context, PacketType::ping);
  send_packet(context, to, build_packet(context, type, to), stream);
}

}  // namespace

void reset_manual_failover(Context& context) { context.memory().manual = ManualFailover{}; }

void allow_manual_election(Context& context) {
  context.memory().manual.can_start = true;
  if (context.rule(Rule::stale_election_restarts)) {
    context.memory().election = {.epoch = context.memory().election.epoch};
  }
}

void on_mfstart(Context& context, NodeId sender) {
  if (context.my_record().replica) return context.record(Effect::ignore, Trigger::own_role);
  if (context.find(sender)->master != context.me()) {
    return context.record(Effect::ignore, Trigger::sender_role);
  }
  reset_manual_failover(context);
  // SOURCE: Redis 6.2.6, resetManualFailover, which does not end the pause.
  if (context.rule(Rule::failover_pause_persists) && context.settings.data_links) {
    pause_clients(context, {.length_ms = 10000});
  }
  ManualFailover& manual = context.memory().manual;
  manual.running = true;
  manual.replica = sender;
  // The paused offset includes the cancellation, but the trim waits for the end of the pause.
  cancel_tasks(context, "manual failover");
  context.effects.rearm(make_step(StepKind::manual_failover_timeout));
  context.record(Effect::continue_failover, Trigger::manual);
  // Reply on the connection that delivered the request.
  const bool two_streams = context.settings.streams > 1;
  send_heartbeat_now(context, sender, two_streams ? protocol::kReplies : protocol::kOutbound);
}

void on_paused_header(Context& context, const protocol::Header& header) {
  ManualFailover& manual = context.memory().manual;
  const NodeRecord& me = context.my_record();
  if (!me.replica || me.master != header.sender) {
    return context.record(Effect::ignore, Trigger::sender_role);
  }
  if (!manual.running) return context.record(Effect::ignore);
  if (manual.offset_known) return context.record(Effect::keep_state);
  manual.offset_known = true;
  manual.master_offset = header.offset;
  manual.master_has_no_stream = header.has_no_stream;
  context.record(Effect::continue_failover);
  if (context.rule(Rule::immediate_manual_failover)) {
    context.todo.handle_manual_failover = true;
  }
}

void manual_failover_step(Context& context) {
  ManualFailover& manual = context.memory().manual;
  if (!manual.running || manual.can_start) return;
  if (!manual.offset_known) {
    return context.record(Effect::wait, Trigger::manual);
  }
  if (!has_reached_paused_offset(context.state)) {
    return context.record(Effect::wait, Trigger::replication);
  }
  allow_manual_election(context);
  context.todo.handle_failover = true;
  context.record(Effect::continue_failover, Trigger::replication);
}

void on_manual_failover_timeout(Context& context) {
  reset_manual_failover(context);
  context.record(Effect::abort_failover);
  const NodeRecord& me = context.my_record();
  if (context.settings.replica_signals_failover_end() && me.replica && me.master != kNoNode) {
    send_heartbeat_now(context, me.master, protocol::kOutbound);
  }
}

void on_header_without_force_ack(Context& context, NodeId sender) {
  if (context.memory().manual.replica != sender) return;
  if (!context.settings.replica_signals_failover_end()) return;
  reset_manual_failover(context);
  context.record(Effect::end_election, Trigger::manual);
}

bool writes_are_paused(const NodeState& state) {
  const bool in_failover =
      state.memory.manual.running && !state.config.nodes.at(state.config.me).replica;
  return in_failover || pauses_writes(state.jobs) || state.memory.client_pause;
}

void pause_clients(Context& context, ClientPause pause) {
  const ClientPause earlier = context.memory().client_pause.value_or(ClientPause{});
  if (pause.length_ms >= earlier.length_ms) context.effects.rearm(make_step(StepKind::unpause));
  context.memory().client_pause = {.length_ms = std::max(pause.length_ms, earlier.length_ms),
                                   .writes_only = pause.writes_only && earlier.writes_only};
}

}  // namespace slotlab::node
