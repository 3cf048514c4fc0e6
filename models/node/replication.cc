// The replication stream, modelled as whole snapshots and whole commands.
// SOURCE: Redis 7.0.15, replicationFeedSlaves and syncCommand in src/replication.c.
#include "models/node/replication.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "models/node/serving/keyspace.h"
#include "models/protocol/packet.h"
#include "models/protocol/slot_migration.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

using protocol::Replicated;
using protocol::Rule;

// Forwards a write to the target of each export that covers its slot.
void feed_exports(Context& context, const protocol::KeyWrite& write) {
  for (const Job& job : context.state.jobs.list) {
    const bool copies = job.phase == JobPhase::asks || job.phase == JobPhase::streams;
    if (job.imports || !copies || !job.slots.has(write.slot)) continue;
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
  Volatile& memory = context.memory();
  command.master = context.me();
  command.offset = ++memory.offset;
  const auto message = std::make_shared<const Message>(std::move(command));
  for (const NodeId replica : memory.attached) {
    context.effects.send(context.actor_of(replica), protocol::kReplication, message);
  }
}

void detach_from(Context& context, NodeId master) {
  auto message = std::make_shared<protocol::Detached>();
  message->replica = context.me();
  context.effects.send(context.actor_of(master), protocol::kReplication, std::move(message));
}

void offer_copy(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (!wants_copy(state)) return;
  const NodeId master = state.config.nodes.at(state.config.me).master;
  out.push_back({.code = make_step(StepKind::copies, master),
                 .guard = sim::Guard::reachable,
                 .peer = settings.directory[master].actor,
                 .delay_min = sim::milliseconds(100),
                 .delay_max = sim::milliseconds(1100)});
}

void request_copy(Context& context, sim::StepCode) {
  auto request = std::make_shared<protocol::SyncRequest>();
  request->replica = context.me();
  request->master = context.my_record().master;
  const sim::ActorId master = context.actor_of(request->master);
  context.effects.call(master, std::move(request));
}

void offer_loading(const NodeState& state, const NodeSettings&, EnabledSteps& out) {
  if (!state.memory.loading) return;
  out.push_back({.code = make_step(StepKind::loads),
                 .delay_min = sim::milliseconds(100),
                 .delay_max = sim::milliseconds(1100)});
}

// Applies the open slots from the snapshot. Slots that are already open are never closed.
void finish_loading(Context& context) {
  if (!context.memory().loading) return;
  const OpenSlots marks = *std::exchange(context.memory().loading, std::nullopt);
  for (std::size_t i = 0; i < context.slot_classes(); ++i) {
    if (marks.migrating_to[i] != kNoNode) context.config().migrating_to[i] = marks.migrating_to[i];
    if (marks.importing_from[i] != kNoNode) {
      context.config().importing_from[i] = marks.importing_from[i];
    }
  }
}

void load(Context& context, sim::StepCode) {
  finish_loading(context);
  acknowledge(context, context.memory().replicating_from, context.memory().offset);
}

std::string loading_text(const NodeState& state, const NodeSettings& settings, sim::StepCode) {
  return fmt::format("loads the snapshot from {}",
                     settings.directory[state.memory.replicating_from].name);
}

std::string copy_text(const NodeState&, const NodeSettings& settings, sim::StepCode code) {
  return fmt::format("requests a full sync from {}", settings.directory[step_node(code)].name);
}

constexpr sim::Duration kResetNoticed = sim::milliseconds(1);

// Enabled only in dialects where SETSLOT waits for the attached replicas.
void offer_detached(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (!settings.dialect.has(Rule::setslot_replicated_first)) return;
  for (const NodeId replica : state.memory.attached) {
    // A crash closes the connection and is detected immediately. A partition needs a timeout.
    const sim::ActorId peer = settings.directory[replica].actor;
    out.push_back({.code = make_step(StepKind::detached, replica, kBroken),
                   .guard = sim::Guard::cut_off,
                   .peer = peer,
                   .delay_max = settings.replication_timeout});
    out.push_back({.code = make_step(StepKind::detached, replica, kProcessEnded),
                   .guard = sim::Guard::dead,
                   .peer = peer,
                   .delay_max = kResetNoticed});
  }
}

void detach(Context& context, NodeId replica) {
  context.memory().attached.erase(replica);
  context.memory().copying.erase(replica);
  context.effects.note("a replica disconnected");
}

std::string detached_text(const NodeState&, const NodeSettings& settings, sim::StepCode code) {
  const std::string& name = settings.directory[step_node(code)].name;
  return step_b(code) == kProcessEnded
             ? fmt::format("detects that replica {} crashed", name)
             : fmt::format("connection to replica {} times out", name);
}

// Replies with a snapshot if this node is the requested master and is not blocked.
void on_sync_request(Context& context, Sender from, const protocol::SyncRequest& request) {
  if (context.memory().migration) {
    context.effects.note("blocked in MIGRATE: full sync refused");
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
  for (const auto& [key, expiry] : context.state.expires) data->ttl_ms[key] = expiry.ttl_ms;
  if (context.rule(Rule::setslot_replicated_first)) {
    context.memory().copying.insert(request.replica);
    data->migrating_to = context.config().migrating_to;
    data->importing_from = context.config().importing_from;
  }
  context.effects.reply(from.actor, std::move(data));
  for (const Job& job : context.state.jobs.list) {  // the snapshot includes active imports
    if (job.imports && !is_over(job.phase)) propagate_job(context, job);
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
  for (const auto& [key, ttl_ms] : data.ttl_ms) context.state.expires[key] = {.ttl_ms = ttl_ms};
  context.state.unlogged.clear();  // a full sync rewrites the AOF
  std::erase_if(context.state.jobs.list, [](const Job& job) { return !is_over(job.phase); });
  if (context.rule(Rule::setslot_replicated_first)) {
    context.memory().loading = {data.migrating_to, data.importing_from};
  }
}

void on_detached(Context& context, Sender, const protocol::Detached& message) {
  detach(context, message.replica);
}

}  // namespace

void end_following(Context& context) {
  // A replica finishes loading its snapshot before it is promoted.
  if (!context.my_record().replica) finish_loading(context);
  context.memory().loading.reset();
  context.memory().replicating_from = kNoNode;
}

void leave_replication(Context& context) {
  const NodeId master = context.memory().replicating_from;
  if (master != kNoNode) detach_from(context, master);
  end_following(context);
  context.memory().attached.clear();
  context.memory().copying.clear();
}

void propagate_set(Context& context, SlotClass slot, const std::string& key, const Stored& stored) {
  feed_exports(context, {.slot = slot, .key = key, .value = stored.value, .ttl_ms = stored.ttl_ms});
  if (context.memory().attached.empty()) return;
  Replicated command;
  command.slot = slot;
  command.key = key;
  command.value = stored.value;
  command.ttl_ms = stored.ttl_ms;
  propagate(context, std::move(command));
}

void propagate_delete(Context& context, SlotClass slot, const std::string& key) {
  feed_exports(context, {.slot = slot, .removed = true, .key = key});
  if (context.memory().attached.empty()) return;
  Replicated command;
  command.kind = Replicated::Kind::remove;
  command.slot = slot;
  command.key = key;
  propagate(context, std::move(command));
}

void propagate_job(Context& context, const Job& job) {
  if (context.memory().attached.empty()) return;
  protocol::ReplicatedJob told;
  told.job = job.id;
  told.slots = job.slots;
  told.imports = job.imports;
  told.phase = static_cast<std::uint8_t>(is_over(job.phase) ? job.phase : JobPhase::followed);
  told.why = job.why;
  propagate(context, std::move(told));
}

std::uint64_t propagate_setslot(Context& context, const std::vector<std::string>& words) {
  if (!context.memory().attached.empty()) {
    Replicated command;
    command.kind = Replicated::Kind::setslot;
    command.words = words;
    propagate(context, std::move(command));
  }
  return context.memory().offset;
}

bool wants_copy(const NodeState& state) {
  const NodeRecord& mine = state.config.nodes.at(state.config.me);
  return mine.replica && mine.master != kNoNode && state.memory.replicating_from != mine.master;
}

std::size_t online_replicas(const NodeState& state) {
  return state.memory.attached.size() - state.memory.copying.size();
}

std::span<const StepRow> replication_steps() {
  static constexpr StepRow kRows[] = {
      {StepKind::copies, offer_copy, request_copy, copy_text},
      {StepKind::loads, offer_loading, load, loading_text},
      {StepKind::detached, offer_detached,
       [](Context& context, sim::StepCode code) { detach(context, step_node(code)); },
       detached_text}};
  return kRows;
}

std::vector<MessageRow> replication_messages() {
  return {message_row<protocol::SyncRequest, on_sync_request>(),
          message_row<protocol::SyncData, on_sync_data>(),
          message_row<protocol::Detached, on_detached>()};
}

bool follows_on(Context& context, NodeId master, std::uint64_t offset) {
  Volatile& memory = context.memory();
  if (memory.replicating_from != master) {
    context.effects.note("replicated command ignored: not from this node's master");
    detach_from(context, master);
    return false;
  }
  if (offset != memory.offset + 1) {
    end_following(context);
    detach_from(context, master);
    context.effects.note("replication broken: a command is missing");
    return false;
  }
  finish_loading(context);  // the snapshot precedes the stream
  memory.offset = offset;
  return true;
}

Arrival follow(Context& context, const protocol::Replicated& command) {
  if (!follows_on(context, command.master, command.offset)) return Arrival::ignored;
  switch (command.kind) {
    case Replicated::Kind::set:
      store_key_in(context, command.slot, command.key,
                   {.value = command.value, .ttl_ms = command.ttl_ms});
      return Arrival::applied;
    case Replicated::Kind::remove:
      remove_key_from(context, command.slot, command.key);
      return Arrival::applied;
    case Replicated::Kind::setslot:
      break;
  }
  return Arrival::run_setslot;
}

void acknowledge(Context& context, NodeId master, std::uint64_t offset) {
  auto ack = std::make_shared<protocol::Acknowledged>();
  ack->replica = context.me();
  ack->offset = offset;
  context.effects.send(context.actor_of(master), protocol::kReplication, std::move(ack));
}

}  // namespace slotlab::node
