// Reconciliation of jobs with the slot table and the node's role.
// SOURCE: Valkey 9.1.0, clusterUpdateSlotExportsOnOwnershipChange and related functions in
// src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.
#include "models/node/migration/reconcile.h"

#include <memory>
#include <utility>

#include "models/node/failover/manual.h"
#include "models/node/migration/exchange.h"
#include "models/node/migration/jobs.h"
#include "models/node/ownership/slot_table.h"
#include "models/protocol/packet.h"

namespace slotlab::node {
namespace {

// Valkey only. On a replica, the replication stream determines the outcome of an import.
void reconcile_import(Context& context, Job& job, bool checks_owner) {
  const bool replica = context.my_record().replica;
  if (job.phase == JobPhase::replicated) {
    if (!replica) fail_job(context, job, "A failover occurred during slot import", true);
    return;
  }
  if (replica) {
    send_job_message(context, job, JobMessage::Kind::close);
    job.phase = JobPhase::replicated;
    job.source = job.target = kNoNode;
    return;
  }
  const NodeId owner = find_common_owner(context.state, job.slots);
  if (!checks_owner || owner == job.source) return;
  fail_job(context, job,
           owner == context.me() ? "Slots were unexpectedly assigned to myself during import"
                                 : "Slots are no longer owned by source node");
}

void reconcile_export(Context& context, Job& job) {
  const NodeId owner = find_common_owner(context.state, job.slots);
  if (owner == context.me()) return;
  if (owner != job.target) return fail_job(context, job, "Slots are no longer owned by myself");
  // Without a grant, the target has taken the slots by other means and may still be importing.
  if (job.phase != JobPhase::granted) send_job_message(context, job, JobMessage::Kind::close);
  job.phase = JobPhase::done;
  job.target_disconnected = false;
}

// Redis only.
void reconcile_task(Context& context, Job& job) {
  const bool replica = context.my_record().replica;
  if (job.phase == JobPhase::replicated) {
    if (replica) return;
    job.phase = JobPhase::cancelled;  // no message is sent
    return trim_leftover_keys(context, job.slots);
  }
  const bool any = context.config().owner.slots_of(context.me()).overlaps(job.slots);
  if (!job.is_import && !any && job.phase == JobPhase::granted) {
    job.phase = JobPhase::done;
    job.target_disconnected = false;
    replicate_job(context, job);
    if (!replica) trim(context, job.slots);
    return;
  }
  const bool all = find_common_owner(context.state, job.slots) == context.me();
  if (job.is_import ? any : !all) return cancel_job(context, job, "slots configuration updated");
  if (replica) cancel_job(context, job, "switching to replica");
}

// Redis: whether the job is a master's cancelled import or completed export, whose deletions this
// node has not received. A promoted replica deletes the keys itself.
bool awaits_trim(Context& context, const Job& job) {
  const JobPhase leaves_keys = job.is_import ? JobPhase::cancelled : JobPhase::done;
  if (is_source_driven(context) || job.phase != leaves_keys || job.peer() != kNoNode) return false;
  return has_keys_in_slots(context.state, job.slots);
}

}  // namespace

void reconcile_jobs(Context& context, const Todo& todo) {
  std::vector<Job>& list = context.state.jobs.list;
  const bool valkey = is_source_driven(context);
  const bool replica = context.my_record().replica;
  for (Job& job : list) {
    if (!replica && awaits_trim(context, job)) trim_leftover_keys(context, job.slots);
    if (is_finished(job.phase)) continue;
    if (!todo.cancel_jobs_reason.empty() && job.phase != JobPhase::replicated) {
      valkey ? fail_job(context, job, "Data was flushed")
             : cancel_job(context, job, todo.cancel_jobs_reason);
    } else if (!valkey) {
      reconcile_task(context, job);
    } else if (job.is_import) {
      reconcile_import(context, job, todo.check_imports);
    } else if (todo.check_exports || replica || job.phase == JobPhase::granted) {
      reconcile_export(context, job);
    }
  }
  std::erase_if(list, [&](const Job& job) {
    const bool listed = context.settings.keep_finished_jobs && (valkey || job.peer() != kNoNode);
    return is_finished(job.phase) && !listed && !(replica && awaits_trim(context, job));
  });
}

// SOURCE: Redis 8.6.2, asmBeforeSleep and asmTrimJobProcessPending.
void resume_deferred_tasks(Context& context) {
  if (context.settings.migrations != AtomicMigration::by_target) return;
  Jobs& jobs = context.state.jobs;
  if (!jobs.pending_trims.empty() && !jobs.debug_flags.prevent_trim) {
    if (context.my_record().replica) {
      jobs.pending_trims = {};
    } else if (!writes_are_paused(context.state)) {
      drop_keys(context, std::exchange(jobs.pending_trims, {}));
    }
  }
  for (Job& job : jobs.list) {
    if (job.phase == JobPhase::pending && job.attempt == 0) begin_import(context, job);
  }
}

void cancel_tasks(Context& context, std::string_view reason,
                  const std::function<bool(const Job&)>& is_affected) {
  if (is_source_driven(context)) return;
  for (Job& job : context.state.jobs.list) {
    if (is_finished(job.phase) || job.phase == JobPhase::replicated) continue;
    if (!is_affected || is_affected(job)) cancel_job(context, job, reason);
  }
}

void cancel_overlapping_tasks(Context& context, const SlotSet& lost) {
  cancel_tasks(context, "slots configuration updated",
               [&](const Job& job) { return job.slots.overlaps(lost) && job.slots != lost; });
}

void recover_jobs(Context& context) {
  if (context.settings.migrations == AtomicMigration::none) return;
  if (!context.my_record().replica) {
    for (Job& job : context.state.jobs.list) {
      if (job.phase == JobPhase::replicated) fail_job(context, job, "Process restarted", true);
    }
  }
  const auto closed = std::make_shared<const JobMessage>();
  for (std::size_t i = 0; i < context.settings.directory.count(); ++i) {
    const auto id = static_cast<NodeId>(i);
    if (context.actor_of(id) == context.actor_of(context.me())) continue;
    if (context.find(id) == nullptr) continue;
    context.effects.send(context.actor_of(id), protocol::kMigration, closed);
  }
}

}  // namespace slotlab::node
