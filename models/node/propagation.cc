// The master's side of the replication stream, which consists of whole commands; see replication.h.
// SOURCE: Redis 7.0.15, replicationFeedSlaves in src/replication.c.
#include <memory>
#include <utility>

#include "models/node/handover_hooks.h"
#include "models/node/replication.h"
#include "models/node/replication_history.h"
#include "models/protocol/packet.h"
#include "models/protocol/slot_migration.h"

namespace slotlab::node {
namespace {

using protocol::ReplicatedCommand;

// Forwards a write to the target of each export that covers its slot. Null is a deletion.
void feed_exports(Context& context, SlotClass slot, const std::string& key,
                  const StoredValue* stored) {
  // Valkey ends the export of a slot that another node has taken before it deletes the keys.
  if (context.todo.check_exports && context.settings.migrations == AtomicMigration::by_source &&
      context.config().owner[slot] != context.me()) {
    return;
  }
  for (const Job& job : context.state.jobs.list) {
    const bool streaming = job.phase == JobPhase::handshake || job.phase == JobPhase::streaming;
    if (job.is_import || !streaming || !job.slots.has(slot)) continue;
    auto message = make_job_message(job, protocol::JobMessage::Kind::write);
    protocol::KeyWrite& write = message->writes.emplace_back(
        protocol::KeyWrite{.slot = slot, .removed = stored == nullptr, .key = key});
    if (stored) std::tie(write.value, write.ttl_ms) = std::tie(stored->value, stored->ttl_ms);
    context.effects.send(context.actor_of(job.target), protocol::kMigration, std::move(message));
  }
}

// A master that has had a replica keeps feeding its backlog.
bool produces_stream(Context& context) {
  return !context.memory().attached.empty() ||
         (context.settings.partial_resync && context.memory().history.id.is_set() &&
          !context.my_record().replica);
}

// Since 7.2, a write advances the offset even without a backlog, if there is an AOF. Only a manual
// failover depends on that. SOURCE: Redis 7.2.4, replicationFeedSlaves.
void count_unreplicated_write(Context& context) {
  const NodeSettings& settings = context.settings;
  if (settings.manual_failover && settings.persist_keys && has_zero_offset(context.state) &&
      settings.dialect.descends_from(Release::redis_7_2)) {
    context.memory().offset = 1;
  }
}

template <class Message>  // ReplicatedCommand or ReplicatedJob
void propagate(Context& context, Message command) {
  VolatileState& memory = context.memory();
  command.master = context.me();
  command.offset = ++memory.offset;
  const auto message = std::make_shared<const Message>(std::move(command));
  append_to_backlog(context, message);
  for (const NodeId replica : memory.attached) handover::send_in_stream(context, replica, message);
}

// Keeps an import that is retried indefinitely from making the backlog, and a search, infinite.
bool repeats_last_entry(const ReplicationHistory& history, const protocol::ReplicatedJob& update) {
  if (history.backlog.empty()) return false;
  const auto* last =
      dynamic_cast<const protocol::ReplicatedJob*>(history.backlog.back().message.get());
  return last != nullptr && last->job == update.job && last->phase == update.phase;
}

}  // namespace

void propagate_command(Context& context, ReplicatedCommand command) {
  if (!produces_stream(context)) return count_unreplicated_write(context);
  propagate(context, std::move(command));
}

void propagate_set(Context& context, SlotClass slot, const std::string& key,
                   const StoredValue& stored, std::uint8_t rdb_version) {
  feed_exports(context, slot, key, &stored);
  if (!produces_stream(context)) return count_unreplicated_write(context);
  ReplicatedCommand command;
  command.slot = slot;
  command.key = key;
  command.value = stored.value;
  command.ttl_ms = stored.ttl_ms;
  command.rdb_version = rdb_version;
  command.is_restore = context.settings.timed_guards && context.command == "restore-asking";
  propagate(context, std::move(command));
}

void propagate_delete(Context& context, SlotClass slot, const std::vector<std::string>& keys) {
  for (const std::string& key : keys) feed_exports(context, slot, key, nullptr);
  replicate_delete(context, slot, keys);
}

void replicate_delete(Context& context, SlotClass slot, const std::vector<std::string>& keys) {
  SIM_ASSERT(!keys.empty());
  if (!produces_stream(context)) return count_unreplicated_write(context);
  ReplicatedCommand command;
  command.kind = ReplicatedCommand::Kind::remove;
  command.slot = slot;
  command.key = keys.front();
  command.args.assign(keys.begin() + 1, keys.end());
  propagate(context, std::move(command));
}

void propagate_job(Context& context, const Job& job) {
  if (!produces_stream(context)) return;
  protocol::ReplicatedJob message;
  message.job = job.id;
  message.slots = job.slots;
  message.imports = job.is_import;
  message.phase =
      static_cast<std::uint8_t>(is_finished(job.phase) ? job.phase : JobPhase::replicated);
  message.reason = job.last_error;
  const VolatileState& memory = context.memory();
  if (memory.attached.empty() && repeats_last_entry(memory.history, message)) return;
  propagate(context, std::move(message));
}

}  // namespace slotlab::node
