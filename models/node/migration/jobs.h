// Operations shared by the two atomic slot migration protocols: messaging, the snapshot, the
// ownership change without consensus, and job termination. See exchange.h for the state machine,
// reconcile.h for external changes and commands.h for starting a job.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "models/node/context.h"

namespace slotlab::node {

using protocol::JobMessage;

// True for Valkey 9, where the source pushes slots. In Redis 8 the target pulls them.
inline bool is_source_driven(const Context& context) {
  return context.settings.migrations == AtomicMigration::by_source;
}

// Returns the node that owns all of `slots` in the local view, or kNoNode if no single node does.
NodeId find_common_owner(const NodeState& state, const SlotSet& slots);
bool any_slot_open(const NodeState& state);  // in migrating or importing state

// Returns the slot classes within `ranges`.
// REQUIRES: no class is only partly covered.
SlotSet to_slot_classes(const Context& context, const std::vector<protocol::SlotRange>& ranges);
std::string format_ranges(const Context& context, const SlotSet& slots);  // "0-10 200-200"

// Removes the finished jobs that are far older than `newest`, since job numbers wrap around.
// Servers limit their lists too. Invalidates references to jobs.
void forget_old_jobs(Context& context, const JobId& newest);
JobId allocate_job_id(Context& context);
// Returns the job with this ID, preferring an unfinished one, or nullptr.
Job* find_job(Context& context, const JobId& id);

// Sends a message to the job's peer.
void send_job_message(Context& context, const Job& job, JobMessage::Kind kind,
                      std::string text = {});
void send_snapshot(Context& context, const Job& job);
void apply_writes(Context& context, const std::vector<protocol::KeyWrite>& writes);
// Replicates the job's status. Valkey replicates only imports.
void replicate_job(Context& context, const Job& job);

// Claims the slots for the target, regardless of their current owner, and bumps the config epoch
// without consensus.
void take_slots(Context& context, Job& job);
// Fails the job: closes the connection and, on a target, deletes the imported keys. Redis retries
// later. No close message is sent if `peer_notified` is set. `state` overrides the name of the
// job's state in Redis's error text.
void fail_job(Context& context, Job& job, std::string_view reason, bool peer_notified = false,
              std::string_view state = {});
// Cancels the job permanently. Redis also records `reason`.
void cancel_job(Context& context, Job& job, std::string_view reason, std::string_view state = {});
// Deletes the keys of those `slots` that this node does not own. Redis defers this while writes are
// paused or a DEBUG flag prevents it.
void trim(Context& context, const SlotSet& slots);
// Like trim(), but only for the slots that have keys.
void trim_leftover_keys(Context& context, SlotSet slots);
void drop_keys(Context& context, const SlotSet& slots);

// Returns the job state as reported by GETSLOTMIGRATIONS or MIGRATION STATUS.
std::string_view state_name(AtomicMigration mode, const Job& job);

}  // namespace slotlab::node
