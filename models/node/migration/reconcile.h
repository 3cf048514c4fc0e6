// Updates atomic slot migration jobs after an ownership change, role change, restart or flush.
#pragma once

#include <functional>
#include <string_view>

#include "models/node/context.h"

namespace slotlab::node {

// Ends the jobs that no longer match the slot table or the node's role. Removes finished jobs
// unless keep_finished_jobs is set.
void reconcile_jobs(Context& context, const Todo& todo);

// Redis: runs the trims and starts the import that a write pause has deferred, if it has ended.
void resume_deferred_tasks(Context& context);

// Redis: cancels the current task, even a failed one, if `is_affected` is empty or accepts it.
// Has no effect on Valkey's jobs. SOURCE: Redis 8, clusterAsmCancel in src/cluster_asm.c.
void cancel_tasks(Context& context, std::string_view reason,
                  const std::function<bool(const Job&)>& is_affected = {});

// Redis: cancels a task that has some of the `lost` slots, unless it migrates exactly these.
void cancel_overlapping_tasks(Context& context, const SlotSet& lost);

// After a restart, fails a master's interrupted imports and notifies peers that their migration
// connections are closed.
void recover_jobs(Context& context);

}  // namespace slotlab::node
