// Job operations shared by Redis and Valkey.
// SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.
#include "models/node/migration/jobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "models/node/failover/manual.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/packet.h"

namespace slotlab::node {
namespace {

template <class Do>
void for_each_slot(const Context& context, const SlotSet& slots, Do act) {
  for (std::size_t i = 0; i < context.slot_classes(); ++i) {
    const auto slot = static_cast<SlotClass>(i);
    if (slots.has(slot)) act(slot);
  }
}

// Formats the suffix of a Redis task error: "(state: send-stream, rdb_channel_state: completed)".
std::string where(const Context& context, const Job& job) {
  const bool copied = !job.imports || job.phase > JobPhase::asks;
  const bool asked = job.imports && job.phase == JobPhase::asks;
  return fmt::format("(state: {}, rdb_channel_state: {})",
                     asked ? "syncslots-reply" : state_name(context.settings.migrations, job),
                     copied ? "completed" : "none");
}

void remember_why(const Context& context, Job& job, std::string why) {
  if (context.settings.lists_migrations) job.why = std::move(why);
}

void stop(Context& context, Job& job, JobPhase phase, bool told) {
  if (job.active() && !told) tell(context, job, JobMessage::Kind::close);
  job.phase = phase;
  job.deserted = false;
  context.todo.settle_jobs = true;
  if (!job.imports || context.my_record().replica) return;
  trim(context, job.slots);
  tell_replicas(context, job);
}

std::shared_ptr<JobMessage> message_about(const Job& job, JobMessage::Kind kind) {
  auto message = std::make_shared<JobMessage>();
  message->kind = kind;
  message->job = job.id;
  message->attempt = job.attempt;
  return message;
}

}  // namespace

NodeId owner_of_all(const NodeState& state, const SlotSet& slots) {
  std::optional<NodeId> owner;
  for (std::size_t i = 0; i < state.config.owner.size(); ++i) {
    if (!slots.has(static_cast<SlotClass>(i))) continue;
    if (owner && *owner != state.config.owner[i]) return kNoNode;
    owner = state.config.owner[i];
  }
  return owner.value_or(kNoNode);
}

bool any_slot_open(const NodeState& state) {
  const auto marked = [](NodeId node) { return node != kNoNode; };
  return std::ranges::any_of(state.config.migrating_to, marked) ||
         std::ranges::any_of(state.config.importing_from, marked);
}

SlotSet classes_of(const Context& context, const std::vector<protocol::SlotRange>& ranges) {
  SlotSet slots(context.slot_classes());
  for (std::size_t i = 0; i < context.slot_classes(); ++i) {
    const auto slot = static_cast<SlotClass>(i);
    const protocol::SlotRange own = context.settings.slots.range(slot);
    const bool named = std::ranges::any_of(ranges, [&](const protocol::SlotRange& range) {
      return range.first <= own.first && own.last <= range.last;
    });
    if (named) slots.add(slot);
  }
  return slots;
}

std::string ranges_text(const Context& context, const SlotSet& slots) {
  std::vector<protocol::SlotRange> ranges;
  for_each_slot(context, slots, [&](SlotClass slot) {
    const protocol::SlotRange range = context.settings.slots.range(slot);
    if (!ranges.empty() && ranges.back().last + 1 == range.first) {
      ranges.back().last = range.last;
    } else {
      ranges.push_back(range);
    }
  });
  std::string text;
  for (const protocol::SlotRange& range : ranges) {
    text += fmt::format("{}{}-{}", text.empty() ? "" : " ", range.first, range.last);
  }
  return text;
}

JobId next_job(Context& context) {
  return {.maker = context.me(), .number = ++context.state.jobs.begun};
}

Job* find_job(Context& context, const JobId& id) {
  Job* found = nullptr;
  for (Job& job : context.state.jobs.list) {
    if (job.id == id && (found == nullptr || !is_over(job.phase))) found = &job;
  }
  return found;
}

void tell(Context& context, const Job& job, JobMessage::Kind kind, std::string text) {
  auto message = message_about(job, kind);
  message->text = std::move(text);
  if (kind == JobMessage::Kind::ask) message->slots = job.slots;
  context.effects.send(context.actor_of(job.peer()), protocol::kMigration, std::move(message));
}

void send_copy(Context& context, const Job& job) {
  auto message = message_about(job, JobMessage::Kind::copy);
  message->slots = job.slots;
  for_each_slot(context, job.slots, [&](SlotClass slot) {
    for (const auto& [key, value] : context.state.keys[slot]) {
      message->writes.push_back(
          {.slot = slot, .key = key, .value = value, .ttl_ms = ttl_of(context, key)});
    }
  });
  context.effects.send(context.actor_of(job.peer()), protocol::kMigration, std::move(message));
}

void apply_writes(Context& context, const std::vector<protocol::KeyWrite>& writes) {
  for (const protocol::KeyWrite& write : writes) {
    if (write.removed) {
      remove_key_from(context, write.slot, write.key);
    } else {
      store_key_in(context, write.slot, write.key, {.value = write.value, .ttl_ms = write.ttl_ms});
    }
  }
}

void tell_replicas(Context& context, const Job& job) {
  if (job.imports || !source_sends(context)) propagate_job(context, job);
}

void take_slots(Context& context, Job& job) {
  for_each_slot(context, job.slots, [&](SlotClass slot) {
    del_slot(context, slot);
    add_slot(context, context.me(), slot);
  });
  bump_config_epoch_without_consensus(context);
  context.todo.save = context.todo.fsync = context.todo.update_state = true;
  context.todo.broadcast = context.todo.settle_jobs = true;
  job.phase = JobPhase::done;
  job.why.clear();
  tell_replicas(context, job);
  context.effects.note("takes the migrated slots");
}

void give_up(Context& context, Job& job, std::string_view why, bool told) {
  const bool for_good = source_sends(context);
  remember_why(context, job,
               for_good ? std::string(why) : fmt::format("{} {}", why, where(context, job)));
  context.effects.note(fmt::format("the migration fails: {}", why));
  stop(context, job, for_good ? JobPhase::failed : JobPhase::broken, told);
}

void cancel(Context& context, Job& job, std::string_view why) {
  if (!source_sends(context)) {
    remember_why(context, job, fmt::format("Cancelled due to {} {}", why, where(context, job)));
  }
  context.effects.note(fmt::format("the migration is cancelled: {}", why));
  stop(context, job, JobPhase::cancelled, false);
}

void drop_keys(Context& context, const SlotSet& slots) {
  for_each_slot(context, slots, [&](SlotClass slot) {
    if (context.config().owner[slot] != context.me()) delete_keys_in_slot(context, slot);
  });
}

void trim(Context& context, const SlotSet& slots) {
  Jobs& jobs = context.state.jobs;
  const bool held = jobs.holds.trim;  // deletions are still replicated
  const bool waits = !source_sends(context) && (held || writes_are_paused(context.state));
  if (!waits) return drop_keys(context, slots);
  for_each_slot(context, slots, [&](SlotClass slot) {
    if (context.config().owner[slot] == context.me() || !has_keys(context.state, slot)) return;
    jobs.trims.add(slot);
    if (!held) return;
    for (const auto& [key, value] : context.state.keys[slot]) propagate_delete(context, slot, key);
  });
}

std::string_view state_name(Migrations driven, const Job& job) {
  const bool valkey = driven == Migrations::by_source;
  switch (job.phase) {
    case JobPhase::waits:
      return job.attempt == 0 ? "none" : "send-syncslots";
    case JobPhase::asks:
      if (valkey) return "reading-establish-response";
      return job.imports ? "send-syncslots" : "send-bulk-and-stream";
    case JobPhase::streams:
      if (valkey) return job.imports ? "waiting-for-paused" : "waiting-to-pause";
      return job.imports ? "wait-stream-eof" : "send-stream";
    case JobPhase::paused:
      return job.imports ? "failover-requested" : "failover-paused";
    case JobPhase::granted:
      if (valkey) return "failover-granted";
      return job.imports ? "wait-stream-eof" : "stream-eof";
    case JobPhase::followed:
      return "occurring-on-primary";
    case JobPhase::done:
      return valkey ? "success" : "completed";
    case JobPhase::broken:
    case JobPhase::failed:
      return "failed";
    case JobPhase::cancelled:
      return valkey ? "cancelled" : "canceled";
  }
  return "?";
}

}  // namespace slotlab::node
