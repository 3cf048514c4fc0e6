#include "models/node/before_sleep.h"

#include <utility>

#include "models/node/event_loop.h"
#include "models/node/failover/cluster_state.h"
#include "models/node/failover/election.h"
#include "models/node/failover/manual.h"
#include "models/node/handover_hooks.h"
#include "models/node/heartbeat.h"
#include "models/node/migration/reconcile.h"
#include "models/node/persistence/persistence.h"
#include "models/node/replication.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

bool has_work(const Todo& todo) {
  return todo.save || todo.update_state || todo.broadcast || todo.handle_failover ||
         todo.handle_manual_failover || todo.reconcile_jobs || !todo.cancel_jobs_reason.empty();
}

// `todo` is a Todo or a LoopWork.
void run_failover_work(Context& context, const auto& todo) {
  if (todo.handle_manual_failover) {
    manual_failover_step(context);
    election_step(context);
  } else if (todo.handle_failover) {
    election_step(context);
  }
}

// Redis 3.0 reads each flag just before the corresponding work and clears all flags at the end.
void before_sleep_single_pass(Context& context) {
  defer_work(context);
  run_failover_work(context, context.todo);
  if (context.todo.update_state) update_state(context);
  if (context.todo.save) save_config(context, context.todo.fsync);
  context.todo = {};
}

}  // namespace

void before_sleep(Context& context) {
  if (context.rule(Rule::todo_read_live)) {
    before_sleep_single_pass(context);
    return;
  }
  // A replica that is behind its paused master checks again in each iteration of the event loop.
  // SOURCE: Redis 7.0.15, the end of clusterHandleManualFailover.
  const ManualFailover& manual = context.memory().manual;
  if (manual.offset_known && !manual.can_start && context.rule(Rule::immediate_manual_failover) &&
      has_reached_paused_offset(context.state)) {
    context.todo.handle_manual_failover = true;
  }
  // Flags set during a pass are handled by the next pass. Each election action and each job
  // transition happens only once, so a few passes suffice.
  constexpr int kMaxPasses = 8;
  if (context.uses_handover()) handover::reconcile(context);
  resume_deferred_tasks(context);
  defer_work(context);
  for (int pass = 0; has_work(context.todo); ++pass) {
    SIM_ASSERT(pass < kMaxPasses, "deferred work keeps requesting more work");
    const Todo todo = std::exchange(context.todo, Todo{});
    const Epoch election_epoch = context.memory().election.epoch;
    run_failover_work(context, todo);
    // A save clears the request for another one, so the epoch of a new election can miss its fsync.
    // SOURCE: Redis 7.0.15, clusterSaveConfig.
    if (todo.save && context.memory().election.epoch > election_epoch) context.todo.save = false;
    if (context.uses_handover()) handover::reconcile(context);
    if (todo.reconcile_jobs || !todo.cancel_jobs_reason.empty()) reconcile_jobs(context, todo);
    if (todo.update_state) update_state(context);
    if (todo.save) save_config(context, todo.fsync);
    if (todo.broadcast) broadcast_pong(context);
    resume_deferred_tasks(context);
    defer_work(context);
  }
  context.todo = {};
}

void continue_iteration(Context& context) {
  SIM_ASSERT(context.loop != nullptr);
  EventLoopState& loop = *context.loop;
  // A timed run has no power loss, so it does not matter whether the file has been synced.
  if (std::exchange(loop.save_end, std::nullopt)) write_config(context, /*fsync=*/true);
  if (std::exchange(loop.has_read_flags, true)) return;
  LoopWork work = std::exchange(loop.work, {});
  run_failover_work(context, work);
  before_sleep(context);
  if (context.rule(Rule::todo_read_live)) work.take_flags(loop.work);
  if (work.save) begin_save(context, work.fsync);
  if (work.broadcast) broadcast_pong(context);
}

}  // namespace slotlab::node
