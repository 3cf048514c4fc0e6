// Save, crash and restart. A save replaces the file in one step, so torn writes are not modelled
// and config_file_atomic does not affect the state.
#include "models/node/persistence/persistence.h"

#include <algorithm>

#include "models/node/event_loop.h"
#include "models/node/lag.h"
#include "models/node/ownership/epochs.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/persistence/snapshot.h"
#include "models/node/replica_validity.h"
#include "models/node/replication_history.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

// A replica's own epoch is neither saved (7.0 and later write its master's) nor loaded.
void reset_replica_epochs(DurableState& config, const NodeSettings& settings) {
  const bool reloads = settings.dialect.has(Rule::replica_reloads_masters_epoch);
  // Stale records can make a replica the master of another one.
  const auto before = reloads ? config.nodes : decltype(config.nodes){};
  for (auto& [id, record] : config.nodes) {
    if (!record.replica || !config.nodes.contains(record.master)) continue;
    record.config_epoch = reloads ? before.at(record.master).config_epoch : 0;
  }
}

// Records the clients that were waiting for a reply at the time of the crash.
void record_interrupted_clients(NodeState& state) {
  const auto record = [&](const Caller& caller) {
    if (!caller.is_node) state.interrupted_clients.insert(caller.actor);
  };
  for (const PendingSetslot& pending : state.memory.pending) {
    if (pending.caller.actor != sim::kNoActor) record(pending.caller);
  }
  for (const WaitingCommand& waiting : state.memory.waiting) record(waiting.caller);
  for (const auto& [number, wait] : state.memory.waits) record(wait.caller);
  if (state.memory.migration) record(state.memory.migration->caller);
}

// Only Valkey imports survive in the AOF, with their outcome but without their source.
void discard_volatile_jobs(Jobs& jobs, const NodeSettings& settings) {
  const bool kept = settings.migrations == AtomicMigration::by_source && settings.persist_keys;
  std::erase_if(jobs.list, [&](const Job& job) { return !kept || !job.is_import; });
  for (Job& job : jobs.list) {
    job.source = job.target = kNoNode;
    if (!is_finished(job.phase)) job.phase = JobPhase::replicated;
  }
  jobs.pending_trims = {};
  jobs.debug_flags = {};
}

void restore_key(NodeState& state, const NodeSettings& settings, SlotClass slot,
                 const std::string& key, const StoredValue& stored) {
  state.keys.set(slot, key, stored.value);
  if (stored.ttl_ms != 0) state.expires[key] = make_expiry(settings, stored.ttl_ms);
}

// Restores keys whose deletion did not reach the AOF: those deleted by an unfinished MIGRATE or
// with a lost slot.
void restore_unlogged_keys(NodeState& state, const NodeSettings& settings) {
  if (state.memory.migration) {
    const Migration& migration = *state.memory.migration;
    for (const auto& [key, stored] : migration.deleted_keys)
      restore_key(state, settings, migration.slot, key, stored);
  }
  for (const auto& [key, deleted] : state.unlogged) {
    restore_key(state, settings, deleted.slot, key, deleted.stored);
  }
  state.unlogged.clear();
}

}  // namespace

DurableState to_saved_config(DurableState file, const NodeSettings& settings) {
  erase_if(file.nodes, [](const auto& entry) { return entry.second.handshake; });
  // Skip the scan when possible, because this runs after each command.
  if (!file.migrating_to.is_all(kNoNode) && !file.importing_from.is_all(kNoNode)) {
    for (std::size_t i = 0; i < file.migrating_to.size(); ++i) {
      if (file.migrating_to[i] != kNoNode) file.importing_from[i] = kNoNode;
    }
  }
  if (settings.dialect.has(Rule::replica_epoch_is_masters)) reset_replica_epochs(file, settings);
  if (file.current_epoch <= greatest_config_epoch(file)) file.current_epoch = 0;
  return file;
}

void save_config(Context& context, bool fsync) {
  context.loop != nullptr ? begin_save(context, fsync) : write_config(context, fsync);
}

void write_config(Context& context, bool fsync) {
  if (!context.settings.can_crash) return;
  NodeState& state = context.state;
  state.written = to_saved_config(state.config, context.settings);
  if (fsync || !context.settings.power_loss) state.synced = state.written;
}

void discard_volatile_state(NodeState& state, const NodeSettings& settings, sim::CrashKind kind) {
  SIM_ASSERT(settings.can_crash);
  if (kind == sim::CrashKind::power_loss) state.written = state.synced;
  state.synced = state.written;
  state.config = *state.written;
  record_interrupted_clients(state);
  if (settings.persist_keys) restore_unlogged_keys(state, settings);
  // Under `handover`, the reply to an interrupted MIGRATE can be sent after the restart.
  const auto unused_connection = state.memory.data_connection + (state.memory.migration ? 1u : 0u);
  state.memory = {};
  if (state.config.handover) state.memory.data_connection = unused_connection;
  discard_volatile_jobs(state.jobs, settings);
  if (settings.dialect.has(Rule::first_eval_counts_zero_masters)) state.memory.size = 0;
  require_rejoin_delay(state, settings, RejoinDelay::after_start);
  if (state.config.nodes.at(state.config.me).replica) invalidate_replica_data(state, settings);
  state.pending_dump.reset();
  if (settings.loads_dump()) load_dump(state, settings);
}

void record_discarded_state(const Context& context, const NodeState& before) {
  const DurableState &old = before.config, &now = context.state.config;
  const auto record = [&](Effect effect, const ReasonFacts& facts) {
    context.record(effect, Trigger::disk, facts);
  };
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    const auto compare = [&](const SlotMap DurableState::* map, Effect effect) {
      const NodeId former = (old.*map)[slot], peer = (now.*map)[slot];
      if (peer != former) record(effect, {.peer = peer, .former = former, .slot = slot});
    };
    const Effect loss = old.owner[slot] == old.me ? Effect::give_up_slot : Effect::list_owner;
    compare(&DurableState::owner, now.owner[slot] == now.me ? Effect::take_slot : loss);
    compare(&DurableState::importing_from,
            now.importing_from[slot] == kNoNode ? Effect::end_import : Effect::start_import);
    compare(&DurableState::migrating_to,
            now.migrating_to[slot] == kNoNode ? Effect::end_migration : Effect::start_migration);
  }
  const NodeRecord& mine = context.my_record();
  if (!mine.replica && mine.config_epoch != old.nodes.at(old.me).config_epoch)
    record(Effect::new_epoch, {.epoch = mine.config_epoch});
  if (now.last_vote_epoch < old.last_vote_epoch)
    record(Effect::forget_vote, {.epoch = old.last_vote_epoch});
  record_replaced_keys(context, before.keys, context.state.keys, Trigger::disk);
}

void load_config(Context& context) {
  DurableState& config = context.config();
  SIM_ASSERT(config.me != kNoNode && config.nodes.contains(config.me));
  config.current_epoch = std::max(config.current_epoch, greatest_config_epoch(config));
  // A file from before Redis 7.2 has no shard IDs. SOURCE: Redis 7.2.11, clusterLoadConfig.
  if (context.settings.mixed_versions && context.rule(Rule::shard_ids) &&
      context.my_record().shard == kNoNode) {
    for (auto& [id, record] : config.nodes) {
      record.shard = record.master == kNoNode ? id : record.master;
    }
  }
  // A restart undoes CONFIG SET. SOURCE: Redis 7.0.15, clusterUpdateMyselfFlags in clusterInit.
  context.my_record().no_failover =
      std::ranges::count(context.settings.no_failover, context.actor_of(config.me)) > 0;
}

void verify_config_with_data(Context& context) {
  if (context.my_record().replica || context.uses_handover()) return;
  bool changed = false;
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    const NodeId owner = context.config().owner[slot];
    const NodeId importing_from = context.config().importing_from[slot];
    if (!has_keys(context.state, slot) || owner == context.me() || importing_from != kNoNode) {
      continue;
    }
    changed = true;
    if (owner == kNoNode) {
      set_owner(context, slot, context.me(), Trigger::stored_keys);
    } else if (context.rule(Rule::foreign_keys_mark_importing)) {
      set_importing(context, slot, owner, Trigger::stored_keys);
    } else {
      delete_keys_in_slot(context, slot, Trigger::stored_keys);
    }
  }
  if (changed) save_config(context, true);
}

}  // namespace slotlab::node
