// Replication links, syncs and the replica's side of the stream. propagation.cc produces the
// stream. SOURCE: Redis 7.0.15, syncCommand and readSyncBulkPayload in src/replication.c.
#include "models/node/replication.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "models/node/blocked_clients.h"
#include "models/node/handover_hooks.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/persistence/snapshot.h"
#include "models/node/replication_history.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/packet.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

using protocol::ReplicatedCommand;

// True if SETSLOT, WAIT or the times of a timed run may depend on the attached replicas.
bool counts_replicas(const NodeSettings& settings) {
  return settings.uses_wait || settings.reports_link || settings.random_seed ||
         settings.mixed_versions || settings.dialect.has(Rule::setslot_replicated_first);
}

void detach_from_master(Context& context) {
  const NodeId master = context.memory().replicating_from;
  close_master_link(context);
  if (master == kNoNode) return;
  auto message = std::make_shared<protocol::ReplicaDetach>();
  message->connection = context.memory().master_connection++;
  // A search must see the cycle of repeated promotions; see kMaxHistories.
  constexpr std::uint8_t kUntimedConnections = 8;
  if (!context.settings.clock) context.memory().master_connection %= kUntimedConnections;
  message->replica = context.me();
  context.effects.send(context.actor_of(master), protocol::kReplication, std::move(message));
}

bool can_resume(const NodeState& state, const NodeSettings& settings) {
  return settings.partial_resync && state.memory.history.id.is_set();
}

void enable_sync(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (!needs_full_sync(state)) return;
  const NodeId master = state.config.nodes.at(state.config.me).master;
  // A replica connects at once, and a partial resync needs no snapshot. Real programs can act
  // within the second that the other drivers allow. SOURCE: Redis 6.2.6, replicationSetMaster.
  const bool is_prompt = settings.served && can_resume(state, settings) &&
                         settings.dialect.descends_from(Release::redis_7_0);
  out.push_back({.code = make_step(StepKind::full_sync, master),
                 .guard = sim::Guard::reachable,
                 .peer = settings.directory[master].actor,
                 .delay_min = sim::milliseconds(is_prompt ? 2 : 100),
                 .delay_max = sim::milliseconds(is_prompt ? 20 : 1100)});
  if (settings.clock && can_resume(state, settings) && state.memory.history.id.creator != master &&
      settings.dialect.descends_from(Release::redis_7_0)) {
    // SOURCE: in 12 failovers of Redis 8.8.0 and Valkey 9.1.0, the link was up in 1.6 to 4.5 ms.
    out.back().delay_min = sim::microseconds(1300);
    out.back().delay_max = sim::microseconds(4200);
  }
  if (state.memory.awaits_snapshot && settings.sync_delay.us > 0) {
    // The master compares whole seconds, once per second. With the wait for the first request, the
    // snapshot is thus due within a second of the delay.
    // SOURCE: Redis 7.0.15, shouldStartChildReplication.
    out.back().delay_max = {settings.sync_delay.us - sim::milliseconds(100).us};
    out.back().delay_min = {std::max(settings.sync_delay.us, sim::milliseconds(1100).us) -
                            sim::milliseconds(1100).us};
  }
  // A master that is cut off keeps sending PINGs, so it and the replicas that it reaches can be
  // ahead of its successor without any write. That matters if they cannot load a full sync.
  // SOURCE: Redis 7.0.15, replicationCron.
  if (settings.mixed_versions && can_resume(state, settings) &&
      state.memory.history.id.creator != master) {
    out.push_back(sim::EnabledStep(out.back()));
    out.back().code = make_step(StepKind::full_sync, master, kAheadByPings);
  }
}

void request_sync(Context& context, sim::StepCode code) {
  auto request = std::make_shared<protocol::SyncRequest>();
  if (can_resume(context.state, context.settings)) {
    request->history = context.memory().history.id;
    request->offset = context.memory().offset;
    request->is_ahead = step_b(code) == kAheadByPings;
  }
  request->connection = context.memory().master_connection;
  request->has_waited = std::exchange(context.memory().awaits_snapshot, false);
  request->rdb_version = context.settings.dialect.rdb_version;
  request->executes_setslot = context.rule(Rule::setslot_replicated_first);
  if (context.uses_handover()) request->handover = handover::make_gossip(context.state);
  request->replica = context.me();
  request->master = context.my_record().master;
  const sim::ActorId master = context.actor_of(request->master);
  context.effects.call(master, std::move(request));
}

void enable_loading(const NodeState& state, const NodeSettings&, EnabledSteps& out) {
  if (!state.memory.loading) return;
  out.push_back({.code = make_step(StepKind::load_snapshot),
                 .delay_min = sim::milliseconds(100),
                 .delay_max = sim::milliseconds(1100)});
}

// Whether the replica takes an open slot from this snapshot.
bool has_open_slots(const Context& context, const protocol::SyncData& data) {
  if (!data.awaits_ack || !context.rule(Rule::setslot_replicated_first) || context.uses_handover())
    return false;
  for (std::size_t i = 0; i < context.slot_classes(); ++i) {
    if (data.migrating_to[i] != kNoNode || data.importing_from[i] != kNoNode) return true;
  }
  return false;
}

// Slots that are already open are never closed. An unknown node is added; a server lacks its
// address until its next PING. SOURCE: Valkey 9.1.0, clusterDecodeOpenSlotsAuxField.
void load_open_slots(Context& context, const SlotMap& loaded, const auto& open) {
  for (SlotClass i = 0; i < context.slot_classes(); ++i) {
    if (loaded[i] == kNoNode) continue;
    open(context, i, loaded[i], Trigger::sync);
    if (context.config().nodes.emplace(loaded[i], NodeRecord{}).second) {
      context.memory().peers[loaded[i]].no_link = true;
    }
  }
}

void load_snapshot(Context& context, const protocol::SyncData& data) {
  context.memory().history = {.id = data.history};
  context.memory().offset = data.offset;
  touch_all_watched(context);
  context.record(Effect::sync, {}, {.peer = data.master});
  record_replaced_keys(context, context.state.keys, data.keys, Trigger::sync);
  context.state.keys = data.keys;
  context.state.expires.clear();
  for (const auto& [key, ttl_ms] : data.ttl_ms)
    context.state.expires[key] = make_expiry(context.settings, ttl_ms);
  context.state.unlogged.clear();  // a full sync rewrites the AOF
  const bool lists_own_jobs = context.settings.migrations == AtomicMigration::by_target;
  std::erase_if(context.state.jobs.list, [&](const Job& job) {
    if (lists_own_jobs && is_finished(job.phase)) return false;
    context.record(Effect::forget_job, {}, {.peer = data.master, .slots = &job.slots});
    return true;
  });
  context.memory().data_too_old = false;
  save_dump(context.state, context.settings);
  if (context.uses_handover()) return handover::apply_update(context, *data.handover);
  if (has_open_slots(context, data)) {
    load_open_slots(context, data.migrating_to, set_migrating);
    load_open_slots(context, data.importing_from, set_importing);
  }
}

void load_pending_snapshot(Context& context) {
  if (const auto pending = std::exchange(context.memory().snapshot, std::nullopt))
    load_snapshot(context, static_cast<const protocol::SyncData&>(*pending->message));
}

void finish_loading(Context& context, sim::StepCode) {
  load_pending_snapshot(context);
  context.memory().loading = false;
  acknowledge(context, context.memory().replicating_from, context.memory().offset);
}

std::string format_loading_step(const NodeState& state, const NodeSettings& settings,
                                sim::StepCode) {
  return fmt::format("{} the snapshot from {}", state.memory.snapshot ? "loads" : "acknowledges",
                     settings.directory[state.memory.replicating_from].name);
}

std::string format_sync_step(const NodeState& state, const NodeSettings& settings,
                             sim::StepCode code) {
  return fmt::format("requests a {} from {}{}",
                     can_resume(state, settings) ? "partial resync" : "full sync",
                     settings.directory[step_node(code)].name,
                     step_b(code) == kAheadByPings ? ", ahead by a replication PING" : "");
}

constexpr sim::Duration kResetDetectionDelay = sim::milliseconds(1);

void enable_detach(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  const bool setslot_waits = settings.dialect.has(Rule::setslot_replicated_first);
  const NodeId master = state.memory.replicating_from;
  if (settings.reports_link && master != kNoNode && !state.memory.is_link_reset) {
    out.push_back({.code = make_step(StepKind::detached, master, kMasterEnded),
                   .guard = sim::Guard::dead,
                   .peer = settings.directory[master].actor,
                   .delay_max = kResetDetectionDelay});
  }
  if (!counts_replicas(settings)) return;
  NodeSet replicas = state.memory.attached;
  for (const NodeId replica : state.memory.announced) replicas.insert(replica);
  for (const NodeId replica : replicas) {
    // A crash closes the connection and is detected immediately. A partition needs a timeout.
    const sim::ActorId peer = settings.directory[replica].actor;
    if (setslot_waits) {
      out.push_back({.code = make_step(StepKind::detached, replica, kLinkTimeout),
                     .guard = sim::Guard::unresponsive,
                     .peer = peer,
                     .delay_max = settings.replication_timeout});
    }
    out.push_back({.code = make_step(StepKind::detached, replica, kProcessEnded),
                   .guard = sim::Guard::dead,
                   .peer = peer,
                   .delay_max = kResetDetectionDelay});
  }
}

void erase_replica(Context& context, NodeId replica) {
  context.memory().attached.erase(replica);
  context.memory().announced.erase(replica);
  context.memory().syncing.erase(replica);
  context.memory().without_setslot.erase(replica);
  context.memory().acknowledged.erase(replica);
  context.memory().replica_connections.erase(replica);
  // SOURCE: Valkey 9.1.0, replicationCountAcksByOffset, which counts connected replicas.
  for (PendingSetslot& pending : context.memory().pending) pending.acknowledged.erase(replica);
}

void detach(Context& context, NodeId replica) {
  erase_replica(context, replica);
  context.record(Effect::end_stream);
}

void drop_link(Context& context, sim::StepCode code) {
  if (step_b(code) == kMasterEnded) {
    context.memory().is_link_reset = true;
    return context.record(Effect::end_stream);
  }
  // A replica that is still alive must learn that its link is closed, or it would never reconnect.
  const NodeId replica = step_node(code);
  detach(context, replica);
  context.effects.reply(context.actor_of(replica), std::make_shared<protocol::Disconnected>());
}

std::string format_detach_step(const NodeState&, const NodeSettings& settings, sim::StepCode code) {
  const std::string& name = settings.directory[step_node(code)].name;
  if (step_b(code) == kMasterEnded) return fmt::format("detects that its master {} crashed", name);
  return step_b(code) == kProcessEnded ? fmt::format("detects that replica {} crashed", name)
                                       : fmt::format("times out waiting for replica {}", name);
}

void attach(Context& context, const protocol::SyncRequest& request) {
  erase_replica(context, request.replica);
  context.memory().attached.insert(request.replica);
  if (context.rule(Rule::setslot_replicated_first) && !request.executes_setslot) {
    context.memory().without_setslot.insert(request.replica);
  }
  if (request.connection == 0) return;
  context.memory().replica_connections[request.replica] = request.connection;
}

bool try_partial_resync(Context& context, Sender from, const protocol::SyncRequest& request) {
  auto missed = read_backlog(context.state, request);
  if (!missed) return false;
  auto reply = std::make_shared<protocol::SyncContinue>();
  reply->master = context.me();
  reply->history = context.memory().history.id;
  reply->commands = *std::move(missed);
  attach(context, request);
  context.effects.reply(from.actor, std::move(reply));
  return true;
}

// Replies if this node is the requested master and is not blocked.
void on_sync_request(Context& context, Sender from, const protocol::SyncRequest& request) {
  if (context.memory().migration) {
    context.record(Effect::refuse_sync, Trigger::migrate);
    return;
  }
  if (request.master != context.me() || context.my_record().replica) {
    context.record(Effect::refuse_sync);
    return;
  }
  if (context.uses_handover() &&
      !handover::accept_sync(context, request.replica, *request.handover)) {
    return context.record(Effect::refuse_sync);
  }
  if (try_partial_resync(context, from, request)) return;
  auto data = std::make_shared<protocol::SyncData>();
  data->master = context.me();
  // Before Redis 7.0, a sync is not diskless by default.
  const bool has_delay = context.settings.sync_delay.us > 0 &&
                         context.settings.dialect.descends_from(Release::redis_7_0);
  data->is_delayed = !request.has_waited && (has_delay || context.settings.defers_snapshots);
  if (data->is_delayed && context.settings.reports_link) {
    erase_replica(context, request.replica);
    context.memory().announced.insert(request.replica);
  }
  if (data->is_delayed) return context.effects.reply(from.actor, std::move(data));
  attach(context, request);
  create_history(context);
  data->history = context.memory().history.id;
  data->offset = context.memory().offset;
  data->rdb_version = select_snapshot_version(context.settings, request.rdb_version);
  data->keys = context.state.keys;
  for (const auto& [key, expiry] : context.state.expires) data->ttl_ms[key] = get_ttl(context, key);
  // A snapshot omits the slots that await a trim. SOURCE: Redis 8.6.2, rdbSaveDb.
  for (const SlotClass slot : to_list(context.state.jobs.pending_trims)) {
    for (const auto& [key, value] : data->keys[slot]) data->ttl_ms.erase(key);
    data->keys.assign(slot, {});
  }
  if (context.rule(Rule::setslot_replicated_first)) {
    context.memory().syncing.insert(request.replica);
    data->awaits_ack = true;
    data->migrating_to = context.config().migrating_to;
    data->importing_from = context.config().importing_from;
  }
  if (context.uses_handover()) data->handover = handover::make_snapshot(context.state);
  context.effects.reply(from.actor, std::move(data));
  record_replica_offset(context, request.replica, context.memory().offset);
  for (const Job& job : context.state.jobs.list) {  // the snapshot includes active imports
    if (job.is_import && !is_finished(job.phase)) propagate_job(context, job);
  }
}

// A replica discards its keys before it reads the snapshot's header, and then retries indefinitely.
// SOURCE: Redis 7.0.15, readSyncBulkPayload in src/replication.c.
void reject_snapshot(Context& context, const protocol::SyncData& data) {
  touch_all_watched(context);
  const auto keys = std::exchange(context.state.keys, DataSet(context.slot_classes()));
  record_replaced_keys(context, keys, context.state.keys, Trigger::sync);
  context.state.expires.clear();
  context.memory().history = {};
  context.memory().offset = 0;
  context.record(Effect::reject_key, Trigger::sync, {.peer = data.master});
}

void on_sync_data(Context& context, Sender, const protocol::SyncData& data) {
  const NodeRecord& mine = context.my_record();
  if (!mine.replica || mine.master != data.master) {
    context.record(Effect::ignore, Trigger::sender_role);
    return;
  }
  context.memory().awaits_snapshot = data.is_delayed;
  if (data.is_delayed) return;
  if (!protocol::can_load_rdb(context.settings.dialect.rdb_version, data.rdb_version)) {
    return reject_snapshot(context, data);
  }
  context.memory().replicating_from = data.master;
  context.memory().loading = data.awaits_ack;
  if (!has_open_slots(context, data)) return load_snapshot(context, data);
  context.memory().snapshot = {std::make_shared<protocol::SyncData>(data)};
}

void on_detached(Context& context, Sender, const protocol::ReplicaDetach& message) {
  const auto& connections = context.memory().replica_connections;
  const auto entry = connections.find(message.replica);
  const int current = entry == connections.end() ? 0 : entry->second;
  if (message.connection == current) detach(context, message.replica);  // else it has reconnected
}

}  // namespace

std::uint8_t select_snapshot_version(const NodeSettings& master, std::uint8_t replica_version) {
  const std::uint8_t own = master.dialect.rdb_version;
  const bool adapts = master.dialect.has(Rule::snapshot_matches_replica) && replica_version < own;
  return adapts ? std::min(own, protocol::kLastCommonRdbVersion) : own;
}

void resume_replication(Context& context, const protocol::SyncContinue& reply) {
  context.record(Effect::sync, Trigger::replication, {.peer = reply.master});
  context.memory().replicating_from = reply.master;
  context.memory().data_too_old = false;
  adopt_history(context.state, reply.history);
  if (context.settings.uses_wait) acknowledge(context, reply.master, context.memory().offset);
}

void close_master_link(Context& context) {
  context.memory().loading = context.memory().awaits_snapshot = false;
  context.memory().is_link_reset = false;
  context.memory().snapshot.reset();
  context.memory().unapplied.clear();
  context.memory().replicating_from = kNoNode;
}

void leave_replication(Context& context) {
  detach_from_master(context);
  context.memory().attached.clear();
  context.memory().announced.clear();
  context.memory().syncing.clear();
  context.memory().without_setslot.clear();
  context.memory().acknowledged.clear();
  context.memory().replica_connections.clear();
  for (PendingSetslot& pending : context.memory().pending) pending.acknowledged.clear();
  unblock_clients(context);
}

void stop_replicating(Context& context) {
  counts_replicas(context.settings) ? detach_from_master(context) : close_master_link(context);
  fork_history(context);
  context.memory().data_too_old = false;
  // Replicas from an earlier term as master must reconnect.
  for (const auto& [node, record] : context.config().nodes) {
    if (record.master != context.me()) continue;
    context.effects.reply(context.actor_of(node), std::make_shared<protocol::Disconnected>());
  }
}

void reset_replication_links(Context& context, sim::ActorId peer) {
  const NodeId master = context.memory().replicating_from;
  if (master != kNoNode && context.actor_of(master) == peer) close_master_link(context);
  if (!counts_replicas(context.settings)) return;
  for (const NodeId replica : NodeSet(context.memory().attached)) {
    if (context.actor_of(replica) == peer) detach(context, replica);
  }
}

bool needs_full_sync(const NodeState& state) {
  const NodeRecord& mine = state.config.nodes.at(state.config.me);
  return mine.replica && mine.master != kNoNode && state.memory.replicating_from != mine.master;
}

bool has_reached_paused_offset(const NodeState& state) {
  const ManualFailover& manual = state.memory.manual;
  if (manual.master_has_no_stream && has_zero_offset(state)) return true;
  const ReplicationHistory& history = state.memory.history;
  return !state.memory.snapshot && state.memory.offset == manual.master_offset &&
         (!needs_full_sync(state) || (history.id.is_set() && !history.from_disk));
}

std::size_t count_setslot_replicas(const NodeState& state) {
  const VolatileState& memory = state.memory;
  std::size_t count = 0;
  for (const NodeId replica : memory.attached) {
    if (!memory.syncing.contains(replica) && !memory.without_setslot.contains(replica)) ++count;
  }
  return count;
}

std::vector<TimerHandler> replication_steps() {
  return {{StepKind::full_sync, enable_sync, request_sync, format_sync_step},
          {StepKind::load_snapshot, enable_loading, finish_loading, format_loading_step},
          {StepKind::detached, enable_detach, drop_link, format_detach_step}};
}

std::vector<MessageHandler> replication_messages() {
  return {make_message_handler<protocol::SyncRequest, on_sync_request>(),
          make_message_handler<protocol::SyncData, on_sync_data>(),
          make_message_handler<protocol::ReplicaDetach, on_detached>()};
}

bool advance_replication_offset(Context& context, NodeId master, std::uint64_t offset,
                                sim::MessagePtr message) {
  VolatileState& memory = context.memory();
  if (memory.replicating_from != master) {
    context.record(Effect::ignore, Trigger::sender_role);
    return false;
  }
  load_pending_snapshot(context);  // the snapshot precedes the stream
  if (memory.client_pause) {
    memory.unapplied.push_back({std::move(message)});
    context.record(Effect::wait);
    return false;
  }
  if (offset <= memory.offset) {
    context.record(Effect::ignore, Trigger::late);
    return false;
  }
  if (offset != memory.offset + 1) {
    detach_from_master(context);
    context.record(Effect::end_stream, Trigger::lost);
    return false;
  }
  memory.loading = false;
  memory.offset = offset;
  append_to_backlog(context, std::move(message));
  if (context.settings.uses_wait) acknowledge(context, master, offset);
  return true;
}

ApplyResult apply_replicated(Context& context, const protocol::ReplicatedCommand& command) {
  if (!advance_replication_offset(context, command.master, command.offset, command.share()))
    return ApplyResult::ignored;
  switch (command.kind) {
    case ReplicatedCommand::Kind::set:
      // An error in the stream is only logged. SOURCE: Redis 7.0.15, afterErrorReply.
      if (!protocol::can_load_rdb(context.settings.dialect.rdb_version, command.rdb_version)) {
        context.record(Effect::reject_key, Trigger::replication,
                       {.slot = command.slot, .key = command.key});
        return ApplyResult::applied;
      }
      store_key_in(context, command.slot, command.key,
                   {.value = command.value, .ttl_ms = command.ttl_ms}, Trigger::replication);
      return ApplyResult::applied;
    case ReplicatedCommand::Kind::remove:
      remove_key_from(context, command.slot, command.key, Trigger::replication);
      for (const std::string& key : command.args)
        remove_key_from(context, command.slot, key, Trigger::replication);
      return ApplyResult::applied;
    case ReplicatedCommand::Kind::setslot:
      break;
  }
  return ApplyResult::run_setslot;
}

// Supersedes any earlier acknowledgement of the same event.
void acknowledge(Context& context, NodeId master, std::uint64_t offset) {
  std::erase_if(context.effects.outputs, [](const sim::Output& output) {
    return dynamic_cast<const protocol::ReplicationAck*>(&handover::get_body(*output.message)) !=
           nullptr;
  });
  auto ack = std::make_shared<protocol::ReplicationAck>();
  ack->replica = context.me();
  ack->offset = offset;
  handover::send_in_stream(context, master, std::move(ack));
}

}  // namespace slotlab::node
