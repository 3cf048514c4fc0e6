// Job operations shared by Redis and Valkey.
// SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.
#include "models/node/migration/jobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "models/node/event_loop.h"
#include "models/node/failover/manual.h"
#include "models/node/handover_hooks.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/packet.h"

namespace slotlab::node {
namespace {

// Formats the suffix of a Redis task error: "(state: send-stream, rdb_channel_state: completed)".
std::string format_state_suffix(const Context& context, const Job& job, std::string_view state) {
  const bool copied = !job.is_import || job.has_snapshot;
  const bool awaits_reply = job.is_import && job.phase == JobPhase::handshake;
  if (state.empty()) {
    state = awaits_reply ? "syncslots-reply" : state_name(context.settings.migrations, job);
  }
  return fmt::format("(state: {}, rdb_channel_state: {})", state, copied ? "completed" : "none");
}

void record_error(const Context& context, Job& job, std::string reason) {
  if (context.settings.keep_finished_jobs) job.last_error = std::move(reason);
}

void stop_job(Context& context, Job& job, JobPhase phase, bool peer_notified) {
  if (job.pauses_writes())
    context.record(Effect::resume_writes, {}, {.peer = job.target, .slots = &job.slots});
  if (job.active() && !peer_notified) send_job_message(context, job, JobMessage::Kind::close);
  job.phase = phase;
  job.target_disconnected = job.was_stalled = false;
  context.todo.reconcile_jobs = true;
  if (!job.is_import || context.my_record().replica) return;
  // Redis replicates the end of the import before the deletions, and Valkey after them.
  if (!is_source_driven(context)) replicate_job(context, job);
  trim(context, job.slots);
  if (is_source_driven(context)) replicate_job(context, job);
}

}  // namespace

NodeId find_common_owner(const NodeState& state, const SlotSet& slots) {
  std::optional<NodeId> owner;
  for (std::size_t i = 0; i < state.config.owner.size(); ++i) {
    if (!slots.has(static_cast<SlotClass>(i))) continue;
    if (owner && *owner != state.config.owner[i]) return kNoNode;
    owner = state.config.owner[i];
  }
  return owner.value_or(kNoNode);
}

bool any_slot_open(const NodeState& state) {
  return !state.config.migrating_to.is_all(kNoNode) || !state.config.importing_from.is_all(kNoNode);
}

SlotSet to_slot_classes(const Context& context, const std::vector<SlotRange>& ranges) {
  SlotSet slots(context.slot_classes());
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    const SlotRange class_range = context.settings.slots.range(slot);
    const auto covers_class = [&](SlotRange range) { return range.contains(class_range); };
    if (std::ranges::any_of(ranges, covers_class)) slots.add(slot);
  }
  return slots;
}

std::string format_ranges(const Context& context, const SlotSet& slots) {
  std::string text;
  for (const SlotRange range : to_slot_ranges(context.settings.slots, slots)) {
    text += fmt::format("{}{}-{}", text.empty() ? "" : " ", range.first, range.last);
  }
  return text;
}

void forget_old_jobs(Context& context, const JobId& newest) {
  constexpr std::uint8_t kMaxAge = 100;
  if (context.state.jobs.list.size() < kMaxAge) return;
  std::erase_if(context.state.jobs.list, [&](const Job& job) {
    return is_finished(job.phase) && job.id.initiator == newest.initiator &&
           static_cast<std::uint8_t>(newest.number - job.id.number - 1) >= kMaxAge;
  });
}

JobId allocate_job_id(Context& context) {
  const JobId id{.initiator = context.me(), .number = ++context.state.jobs.started_count};
  forget_old_jobs(context, id);
  return id;
}

Job* find_job(Context& context, const JobId& id) {
  Job* found = nullptr;
  for (Job& job : context.state.jobs.list) {
    if (job.id == id && (found == nullptr || !is_finished(job.phase))) found = &job;
  }
  return found;
}

void send_job_message(Context& context, const Job& job, JobMessage::Kind kind, std::string text) {
  auto message = make_job_message(job, kind);
  message->text = std::move(text);
  if (context.uses_handover()) message->handover = handover::make_gossip(context.state);
  if (kind == JobMessage::Kind::start) message->slots = job.slots;
  context.effects.send(context.actor_of(job.peer()), protocol::kMigration, std::move(message));
}

void send_snapshot(Context& context, const Job& job) {
  context.record(Effect::start_job, Trigger::atomic, {.peer = job.target, .slots = &job.slots});
  auto message = make_job_message(job, JobMessage::Kind::snapshot);
  message->slots = job.slots;
  for (const SlotClass slot : to_list(job.slots)) {
    for (const auto& [key, value] : context.state.keys[slot]) {
      message->writes.push_back(
          {.slot = slot, .key = key, .value = value, .ttl_ms = get_ttl(context, key)});
    }
  }
  context.effects.send(context.actor_of(job.peer()), protocol::kMigration, std::move(message));
}

void apply_writes(Context& context, const std::vector<protocol::KeyWrite>& writes) {
  for (const protocol::KeyWrite& write : writes) {
    if (write.removed) {
      remove_key_from(context, write.slot, write.key, Trigger::atomic);
    } else {
      store_key_in(context, write.slot, write.key, {.value = write.value, .ttl_ms = write.ttl_ms},
                   Trigger::atomic);
    }
  }
}

void replicate_job(Context& context, const Job& job) {
  if (job.is_import || !is_source_driven(context)) propagate_job(context, job);
}

void take_slots(Context& context, Job& job) {
  for (const SlotClass slot : to_list(job.slots))
    set_owner(context, slot, context.me(), Trigger::atomic);
  bump_config_epoch_without_consensus(context, Trigger::import);
  context.todo.save = context.todo.fsync = true;
  // Redis keeps the old cluster size, and thus the old quorum, until another event updates it.
  context.todo.update_state |= is_source_driven(context);
  context.todo.broadcast = context.todo.reconcile_jobs = true;
  // SOURCE: Valkey 9.1.0, where clusterBeforeSleep itself calls performSlotImportJobFailover.
  if (is_source_driven(context)) defer_work_to_next_iteration(context);
  job.phase = JobPhase::done;
  job.last_error.clear();
  replicate_job(context, job);
}

void fail_job(Context& context, Job& job, std::string_view reason, bool peer_notified,
              std::string_view state) {
  const bool permanent = is_source_driven(context);
  record_error(context, job,
               permanent ? std::string(reason)
                         : fmt::format("{} {}", reason, format_state_suffix(context, job, state)));
  context.record(Effect::abort_job, {},
                 {.peer = job.peer(), .slots = &job.slots, .message = reason});
  stop_job(context, job, permanent ? JobPhase::failed : JobPhase::retry_pending, peer_notified);
}

void cancel_job(Context& context, Job& job, std::string_view reason, std::string_view state) {
  if (!is_source_driven(context)) {
    record_error(
        context, job,
        fmt::format("Cancelled due to {} {}", reason, format_state_suffix(context, job, state)));
  }
  context.record(
      Effect::abort_job, {},
      {.peer = job.peer(), .slots = &job.slots, .message = fmt::format("cancelled: {}", reason)});
  stop_job(context, job, JobPhase::cancelled, false);
}

void drop_keys(Context& context, const SlotSet& slots) {
  for (const SlotClass slot : to_list(slots)) {
    if (context.uses_handover() && handover::keeps_keys(context.state, slot)) continue;
    if (context.config().owner[slot] != context.me())
      delete_keys_in_slot(context, slot, Trigger::atomic);
  }
}

void trim(Context& context, const SlotSet& slots) {
  Jobs& jobs = context.state.jobs;
  const bool prevented = jobs.debug_flags.prevent_trim;  // deletions are still replicated
  const bool deferred =
      !is_source_driven(context) && (prevented || writes_are_paused(context.state));
  if (!deferred) return drop_keys(context, slots);
  for (const SlotClass slot : to_list(slots)) {
    // A pause defers the trim even if there are no keys.
    const bool is_needed = has_keys(context.state, slot) || !prevented;
    if (context.config().owner[slot] == context.me() || !is_needed) continue;
    jobs.pending_trims.add(slot);
    if (!prevented) continue;
    propagate_delete(context, slot,
                     map_to_vector(context.state.keys[slot], &Keys::value_type::first));
  }
}

// SOURCE: Redis 8.6.2, asmTrimSlotsIfNotOwned.
void trim_leftover_keys(Context& context, SlotSet slots) {
  for (const SlotClass slot : to_list(slots)) {
    if (!has_keys(context.state, slot)) slots.remove(slot);
  }
  trim(context, slots);
}

std::string_view state_name(AtomicMigration mode, const Job& job) {
  const bool valkey = mode == AtomicMigration::by_source;
  switch (job.phase) {
    case JobPhase::pending:
      return job.attempt == 0 ? "none" : "send-syncslots";
    case JobPhase::handshake:
      if (valkey) return "reading-establish-response";
      return job.is_import ? "send-syncslots" : "send-bulk-and-stream";
    case JobPhase::streaming:
      if (valkey) return job.is_import ? "waiting-for-paused" : "waiting-to-pause";
      return job.is_import ? "wait-stream-eof" : "send-stream";
    case JobPhase::paused:
      return job.is_import ? "failover-requested" : "failover-paused";
    case JobPhase::granted:
      if (valkey) return "failover-granted";
      return job.is_import ? "wait-stream-eof" : "stream-eof";
    case JobPhase::replicated:
      return "occurring-on-primary";
    case JobPhase::done:
      return valkey ? "success" : "completed";
    case JobPhase::retry_pending:
    case JobPhase::failed:
      return "failed";
    case JobPhase::cancelled:
      return valkey ? "cancelled" : "canceled";
  }
  return "?";
}

}  // namespace slotlab::node
