// The replication stream, modelled as whole snapshots and whole commands.
// SOURCE: Redis 7.0.15, replicationFeedSlaves and syncCommand in src/replication.c.
#include "models/node/replication.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "models/node/replies.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/packet.h"
#include "models/protocol/rules.h"
#include "models/protocol/slot_migration.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

using protocol::ReplicatedCommand;
using protocol::Rule;

// Forwards a write to the target of each export that covers its slot.
void feed_exports(Context& context, const protocol::KeyWrite& write) {
  for (const Job& job : context.state.jobs.list) {
    const bool streaming = job.phase == JobPhase::handshake || job.phase == JobPhase::streaming;
    if (job.is_import || !streaming || !job.slots.has(write.slot)) continue;
    auto message = std::make_shared<protocol::JobMessage>();
    message->kind = protocol::JobMessage::Kind::write;
    message->job = job.id;
    message->attempt = job.attempt;
    message->writes = {write};
    context.effects.send(context.actor_of(job.target), protocol::kMigration, std::move(message));
  }
}

template <class Message>  // ReplicatedCommand or ReplicatedJob
void propagate(Context& context, Message command) {
  VolatileState& memory = context.memory();
  command.master = context.me();
  command.offset = ++memory.offset;
  const auto message = std::make_shared<const Message>(std::move(command));
  for (const NodeId replica : memory.attached) {
    context.effects.send(context.actor_of(replica), protocol::kReplication, message);
  }
}

void detach_from(Context& context, NodeId master) {
  auto message = std::make_shared<protocol::ReplicaDetach>();
  message->replica = context.me();
  context.effects.send(context.actor_of(master), protocol::kReplication, std::move(message));
}

void enable_full_sync(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (!needs_full_sync(state)) return;
  const NodeId master = state.config.nodes.at(state.config.me).master;
  out.push_back({.code = make_step(StepKind::full_sync, master),
                 .guard = sim::Guard::reachable,
                 .peer = settings.directory[master].actor,
                 .delay_min = sim::milliseconds(100),
                 .delay_max = sim::milliseconds(1100)});
}

void request_full_sync(Context& context, sim::StepCode) {
  auto request = std::make_shared<protocol::SyncRequest>();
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

// Applies the open slots from the snapshot. Slots that are already open are never closed.
void finish_loading(Context& context) {
  if (!context.memory().loading) return;
  const OpenSlots loaded = *std::exchange(context.memory().loading, std::nullopt);
  for (std::size_t i = 0; i < context.slot_classes(); ++i) {
    if (loaded.migrating_to[i] != kNoNode)
      context.config().migrating_to[i] = loaded.migrating_to[i];
    if (loaded.importing_from[i] != kNoNode) {
      context.config().importing_from[i] = loaded.importing_from[i];
    }
  }
}

void load(Context& context, sim::StepCode) {
  finish_loading(context);
  acknowledge(context, context.memory().replicating_from, context.memory().offset);
}

std::string format_loading_step(const NodeState& state, const NodeSettings& settings,
                                sim::StepCode) {
  return fmt::format("loads the snapshot from {}",
                     settings.directory[state.memory.replicating_from].name);
}

std::string format_full_sync_step(const NodeState&, const NodeSettings& settings,
                                  sim::StepCode code) {
  return fmt::format("requests a full sync from {}", settings.directory[step_node(code)].name);
}

constexpr sim::Duration kResetDetectionDelay = sim::milliseconds(1);

// Enabled only if SETSLOT or WAIT depends on the attached replicas.
void enable_detach(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  const bool setslot_waits = settings.dialect.has(Rule::setslot_replicated_first);
  if (!setslot_waits && !settings.uses_wait) return;
  for (const NodeId replica : state.memory.attached) {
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

void detach(Context& context, NodeId replica) {
  context.memory().attached.erase(replica);
  context.memory().syncing.erase(replica);
  context.memory().acknowledged.erase(replica);
  context.effects.note("a replica disconnected");
}

// A replica that is still alive must learn that its link is closed, or it would never reconnect.
void drop_replica(Context& context, sim::StepCode code) {
  const NodeId replica = step_node(code);
  detach(context, replica);
  context.effects.reply(context.actor_of(replica), std::make_shared<protocol::Disconnected>());
}

std::string format_detach_step(const NodeState&, const NodeSettings& settings, sim::StepCode code) {
  const std::string& name = settings.directory[step_node(code)].name;
  return step_b(code) == kProcessEnded ? fmt::format("detects that replica {} crashed", name)
                                       : fmt::format("times out waiting for replica {}", name);
}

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
  context.memory().data_too_old = true;
}

std::string format_validity_step(const NodeState&, const NodeSettings& settings,
                                 sim::StepCode code) {
  return fmt::format("has been disconnected from {} for too long to replace it",
                     settings.directory[step_node(code)].name);
}

// Replies with a snapshot if this node is the requested master and is not blocked.
void on_sync_request(Context& context, Sender from, const protocol::SyncRequest& request) {
  if (context.memory().migration) {
    context.effects.note_routine("blocked in MIGRATE: full sync refused");
    return;
  }
  if (request.master != context.me() || context.my_record().replica) {
    context.effects.note("full sync refused: not a master");
    return;
  }
  context.memory().attached.insert(request.replica);
  auto data = std::make_shared<protocol::SyncData>();
  data->master = context.me();
  data->offset = context.memory().offset;
  data->keys = context.state.keys;
  for (const auto& [key, expiry] : context.state.expires) data->ttl_ms[key] = get_ttl(context, key);
  if (context.rule(Rule::setslot_replicated_first)) {
    context.memory().syncing.insert(request.replica);
    data->migrating_to = context.config().migrating_to;
    data->importing_from = context.config().importing_from;
  }
  context.effects.reply(from.actor, std::move(data));
  record_replica_offset(context, request.replica, context.memory().offset);
  for (const Job& job : context.state.jobs.list) {  // the snapshot includes active imports
    if (job.is_import && !is_finished(job.phase)) propagate_job(context, job);
  }
}

void on_sync_data(Context& context, Sender, const protocol::SyncData& data) {
  const NodeRecord& mine = context.my_record();
  if (!mine.replica || mine.master != data.master) {
    context.effects.note("snapshot ignored: no longer a replica of the sender");
    return;
  }
  context.memory().replicating_from = data.master;
  context.memory().offset = data.offset;
  touch_all_watched(context);
  context.state.keys = data.keys;
  context.state.expires.clear();
  for (const auto& [key, ttl_ms] : data.ttl_ms)
    context.state.expires[key] = make_expiry(context.settings, ttl_ms);
  context.state.unlogged.clear();  // a full sync rewrites the AOF
  const bool lists_own_jobs = context.settings.migrations == AtomicMigration::by_target;
  std::erase_if(context.state.jobs.list,
                [&](const Job& job) { return !lists_own_jobs || !is_finished(job.phase); });
  if (context.rule(Rule::setslot_replicated_first)) {
    context.memory().loading = {data.migrating_to, data.importing_from};
  }
}

void on_detached(Context& context, Sender, const protocol::ReplicaDetach& message) {
  detach(context, message.replica);
}

}  // namespace

void close_master_link(Context& context) {
  // A replica finishes loading its snapshot before it is promoted.
  if (!context.my_record().replica) finish_loading(context);
  context.memory().loading.reset();
  context.memory().replicating_from = kNoNode;
}

void leave_replication(Context& context) {
  const NodeId master = context.memory().replicating_from;
  if (master != kNoNode) detach_from(context, master);
  close_master_link(context);
  context.memory().attached.clear();
  context.memory().syncing.clear();
  context.memory().acknowledged.clear();
  // SOURCE: Redis 7.0.15, disconnectAllBlockedClients.
  for (const auto& [number, wait] : std::exchange(context.memory().waits, {})) {
    send_reply(context, wait.caller,
               Reply::error("UNBLOCKED force unblock from blocking operation, instance state "
                            "changed (master -> replica?)"));
  }
}

void propagate_set(Context& context, SlotClass slot, const std::string& key,
                   const StoredValue& stored) {
  feed_exports(context, {.slot = slot, .key = key, .value = stored.value, .ttl_ms = stored.ttl_ms});
  if (context.memory().attached.empty()) return;
  ReplicatedCommand command;
  command.slot = slot;
  command.key = key;
  command.value = stored.value;
  command.ttl_ms = stored.ttl_ms;
  propagate(context, std::move(command));
}

void propagate_delete(Context& context, SlotClass slot, const std::string& key) {
  feed_exports(context, {.slot = slot, .removed = true, .key = key});
  if (context.memory().attached.empty()) return;
  ReplicatedCommand command;
  command.kind = ReplicatedCommand::Kind::remove;
  command.slot = slot;
  command.key = key;
  propagate(context, std::move(command));
}

void propagate_job(Context& context, const Job& job) {
  if (context.memory().attached.empty()) return;
  protocol::ReplicatedJob message;
  message.job = job.id;
  message.slots = job.slots;
  message.imports = job.is_import;
  message.phase =
      static_cast<std::uint8_t>(is_finished(job.phase) ? job.phase : JobPhase::replicated);
  message.reason = job.last_error;
  propagate(context, std::move(message));
}

std::uint64_t propagate_setslot(Context& context, const std::vector<std::string>& args) {
  if (!context.memory().attached.empty()) {
    ReplicatedCommand command;
    command.kind = ReplicatedCommand::Kind::setslot;
    command.args = args;
    propagate(context, std::move(command));
  }
  return context.memory().offset;
}

bool needs_full_sync(const NodeState& state) {
  const NodeRecord& mine = state.config.nodes.at(state.config.me);
  return mine.replica && mine.master != kNoNode && state.memory.replicating_from != mine.master;
}

std::size_t online_replicas(const NodeState& state) {
  return state.memory.attached.size() - state.memory.syncing.size();
}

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
    if (count < wait.needed) {
      memory.waits[number] = wait;
    } else {
      send_reply(context, wait.caller, Reply::integer(static_cast<std::int64_t>(count)));
    }
  }
}

std::span<const TimerHandler> replication_steps() {
  static constexpr TimerHandler kHandlers[] = {
      {StepKind::full_sync, enable_full_sync, request_full_sync, format_full_sync_step},
      {StepKind::load_snapshot, enable_loading, load, format_loading_step},
      {StepKind::validity_timeout, enable_validity_timeout, expire_data, format_validity_step},
      {StepKind::detached, enable_detach, drop_replica, format_detach_step}};
  return kHandlers;
}

std::vector<MessageHandler> replication_messages() {
  return {make_message_handler<protocol::SyncRequest, on_sync_request>(),
          make_message_handler<protocol::SyncData, on_sync_data>(),
          make_message_handler<protocol::ReplicaDetach, on_detached>()};
}

bool advance_replication_offset(Context& context, NodeId master, std::uint64_t offset) {
  VolatileState& memory = context.memory();
  if (memory.replicating_from != master) {
    context.effects.note("replicated command ignored: not from this node's master");
    detach_from(context, master);
    return false;
  }
  if (offset != memory.offset + 1) {
    close_master_link(context);
    detach_from(context, master);
    context.effects.note("replication broken: a command is missing");
    return false;
  }
  finish_loading(context);  // the snapshot precedes the stream
  memory.offset = offset;
  if (context.settings.uses_wait) acknowledge(context, master, offset);
  return true;
}

ApplyResult apply_replicated(Context& context, const protocol::ReplicatedCommand& command) {
  if (!advance_replication_offset(context, command.master, command.offset))
    return ApplyResult::ignored;
  switch (command.kind) {
    case ReplicatedCommand::Kind::set:
      store_key_in(context, command.slot, command.key,
                   {.value = command.value, .ttl_ms = command.ttl_ms});
      return ApplyResult::applied;
    case ReplicatedCommand::Kind::remove:
      remove_key_from(context, command.slot, command.key);
      return ApplyResult::applied;
    case ReplicatedCommand::Kind::setslot:
      break;
  }
  return ApplyResult::run_setslot;
}

void acknowledge(Context& context, NodeId master, std::uint64_t offset) {
  auto ack = std::make_shared<protocol::ReplicationAck>();
  ack->replica = context.me();
  ack->offset = offset;
  context.effects.send(context.actor_of(master), protocol::kReplication, std::move(ack));
}

}  // namespace slotlab::node
