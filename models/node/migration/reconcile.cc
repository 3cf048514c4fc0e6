// Reconciliation of jobs with the slot table and the node's role.
// SOURCE: Valkey 9.1.0, clusterUpdateSlotExportsOnOwnershipChange and related functions in
// src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.
#include "models/node/migration/reconcile.h"

#include <algorithm>
#include <memory>

#include "models/node/migration/jobs.h"
#include "models/protocol/packet.h"

namespace slotlab::node {
namespace {

// Valkey only. On a replica, the replication stream determines the outcome of an import.
void settle_import(Context& context, Job& job) {
  const bool replica = context.my_record().replica;
  if (job.phase == JobPhase::followed) {
    if (!replica) give_up(context, job, "A failover occurred during slot import", true);
    return;
  }
  if (replica) {
    tell(context, job, JobMessage::Kind::close);
    job.phase = JobPhase::followed;
    job.source = job.target = kNoNode;
    return;
  }
  const NodeId owner = owner_of_all(context.state, job.slots);
  if (owner == job.source) return;
  give_up(context, job,
          owner == context.me() ? "Slots were unexpectedly assigned to myself during import"
                                : "Slots are no longer owned by source node");
}

void settle_export(Context& context, Job& job) {
  const NodeId owner = owner_of_all(context.state, job.slots);
  if (owner == context.me()) return;
  if (owner != job.target) return give_up(context, job, "Slots are no longer owned by myself");
  job.phase = JobPhase::done;
  job.deserted = false;
}

bool owns_any(const Context& context, const SlotSet& slots) {
  for (std::size_t i = 0; i < context.slot_classes(); ++i) {
    const bool mine = context.state.config.owner[i] == context.state.config.me;
    if (mine && slots.has(static_cast<SlotClass>(i))) return true;
  }
  return false;
}

// Redis only.
void settle_task(Context& context, Job& job) {
  const bool replica = context.my_record().replica;
  if (job.phase == JobPhase::followed) {
    if (replica) return;
    job.phase = JobPhase::cancelled;  // no message is sent
    return trim(context, job.slots);
  }
  const bool any = owns_any(context, job.slots);
  if (!job.imports && !any && job.phase == JobPhase::granted) {
    job.phase = JobPhase::done;
    job.deserted = false;
    tell_replicas(context, job);
    if (!replica) trim(context, job.slots);
    return;
  }
  const bool all = owner_of_all(context.state, job.slots) == context.me();
  if (job.imports ? any : !all) return cancel(context, job, "slots configuration updated");
  if (replica) cancel(context, job, "switching to replica");
}

// A full sync from a different replication history replaces the job list.
bool is_forgotten(const Job& job, const Todo& todo) {
  return todo.left_shard || (todo.demoted && job.peer() == kNoNode);
}

}  // namespace

void settle_jobs(Context& context, const Todo& todo) {
  std::vector<Job>& list = context.state.jobs.list;
  const bool valkey = source_sends(context);
  for (Job& job : list) {
    if (is_over(job.phase)) continue;
    if (!todo.end_jobs.empty() && job.phase != JobPhase::followed) {
      valkey ? give_up(context, job, "Data was flushed") : cancel(context, job, todo.end_jobs);
    } else if (!valkey) {
      settle_task(context, job);
    } else if (job.imports) {
      settle_import(context, job);
    } else {
      settle_export(context, job);
    }
  }
  std::erase_if(list, [&](const Job& job) {
    const bool listed = context.settings.lists_migrations &&
                        (valkey ? !is_forgotten(job, todo) : job.peer() != kNoNode);
    return is_over(job.phase) && !listed;
  });
}

void revive_jobs(Context& context) {
  if (context.settings.migrations == Migrations::none) return;
  if (!context.my_record().replica) {
    for (Job& job : context.state.jobs.list) {
      if (job.phase == JobPhase::followed) give_up(context, job, "Process restarted", true);
    }
  }
  const auto closed = std::make_shared<const JobMessage>();
  for (const auto& [id, record] : context.config().nodes) {
    if (id != context.me()) {
      context.effects.send(context.actor_of(id), protocol::kMigration, closed);
    }
  }
}

}  // namespace slotlab::node
