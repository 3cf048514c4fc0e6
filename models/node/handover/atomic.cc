// Atomic slot migration. After the snapshot and the stream of writes, it takes the steps of a
// manual migration for all keys at once: IMPORTING, MIGRATING, the deletion on the source, and
// NODE.
#include "models/node/handover/shard.h"
#include "models/node/migration/jobs.h"
#include "models/node/serving/keyspace.h"

namespace slotlab::node::handover {
namespace {

constexpr const char* kRecordChanged = "The record of a slot has changed";

// Fails the job unless both nodes have the same records, and no slot has a target yet.
bool verify_records(Context& context, Job& job, const HandoverGossip& peer) {
  for (const SlotClass slot : to_list(job.slots)) {
    const SlotState& mine = own(context).slots[slot];
    if (mine.record == peer.records[slot] && mine.target == kNoShard) continue;
    fail_job(context, job, kRecordChanged);
    return false;
  }
  return true;
}

}  // namespace

Job* find_active_job(Context& context, const SlotSet& slots) {
  return find_first_if(context.state.jobs.list,
                       [&](const Job& job) { return job.active() && job.slots.overlaps(slots); });
}

void prepare_import(Context& context, Job& job, const HandoverGossip& source) {
  if (!verify_records(context, job, source)) return;
  for (const SlotClass slot : to_list(job.slots)) {
    own(context).slots[slot].source = source.shard;
    own(context).slots[slot].is_atomic = true;
  }
  replicate(context, job.slots);
  wait_for_shard(context, Purpose::prepare, job.slots, kWaitMs);
}

void commit_export(Context& context, Job& job, const HandoverGossip& target) {
  if (!verify_records(context, job, target)) return;
  job.phase = JobPhase::granted;
  for (const SlotClass slot : to_list(job.slots)) {
    own(context).slots[slot].target = target.shard;
    own(context).slots[slot].is_confirmed = true;
    own(context).slots[slot].is_atomic = true;
  }
  replicate(context, job.slots);
  for (const SlotClass slot : to_list(job.slots))
    delete_keys_in_slot(context, slot, Trigger::record);
  wait_for_shard(context, Purpose::hand_over, job.slots, kWaitMs);
}

void end_outdated_job(Context& context, SlotClass slot) {
  Job* const job = find_active_job(context, make_set(slot));
  if (job == nullptr || job->phase == JobPhase::granted) return;
  const bool has_arrived = job->is_import && is_ours(context, slot);
  if (!has_arrived) return fail_job(context, *job, kRecordChanged);
  job->phase = JobPhase::done;
  replicate_job(context, *job);
  context.schedule_job_reconciliation();
}

}  // namespace slotlab::node::handover
