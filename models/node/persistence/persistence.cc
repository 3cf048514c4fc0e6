// Save, crash and restart. A handler and its save are one atomic step, so torn writes are not
// modelled and config_file_atomic does not affect the state.
#include "models/node/persistence/persistence.h"

#include <algorithm>

#include "models/node/ownership/slot_table.h"
#include "models/node/serving/keyspace.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

using protocol::Rule;

Epoch greatest_config_epoch(const Durable& config) {
  Epoch max = 0;
  for (const auto& [id, record] : config.nodes) max = std::max(max, record.config_epoch);
  return max;
}

// A replica's own epoch is neither saved (7.0 and later write its master's) nor loaded.
void forget_replica_epochs(Durable& config) {
  for (auto& [id, record] : config.nodes) {
    if (record.replica && config.nodes.contains(record.master)) record.config_epoch = 0;
  }
}

// Records the clients that were waiting for a reply at the time of the crash.
void note_unanswered(NodeState& state) {
  const auto note = [&](const Caller& caller) {
    if (!caller.node) state.unanswered.insert(caller.actor);
  };
  for (const PendingSetslot& pending : state.memory.pending) {
    state.unanswered.insert(pending.caller);
  }
  for (const WaitingCommand& waiting : state.memory.waiting) note(waiting.caller);
  if (state.memory.migration) note(state.memory.migration->caller);
}

// Only Valkey imports survive in the AOF, with their outcome but without their source.
void lose_jobs(Jobs& jobs, const NodeSettings& settings) {
  const bool kept = settings.migrations == Migrations::by_source && settings.persist_keys;
  std::erase_if(jobs.list, [&](const Job& job) { return !kept || !job.imports; });
  for (Job& job : jobs.list) {
    job.source = job.target = kNoNode;
    if (!is_over(job.phase)) job.phase = JobPhase::followed;
  }
  jobs.trims = {};
  jobs.holds = {};
}

void put_back(NodeState& state, SlotClass slot, const std::string& key, const Stored& stored) {
  state.keys[slot][key] = stored.value;
  if (stored.ttl_ms != 0) state.expires[key] = {.ttl_ms = stored.ttl_ms};
}

// Restores keys whose deletion did not reach the AOF: those deleted by an unfinished MIGRATE or
// with a lost slot.
void read_back_keys(NodeState& state) {
  if (state.memory.migration) {
    const Migration& migration = *state.memory.migration;
    for (const auto& [key, stored] : migration.gone) put_back(state, migration.slot, key, stored);
  }
  for (const auto& [key, deleted] : state.unlogged) {
    put_back(state, deleted.slot, key, deleted.stored);
  }
  state.unlogged.clear();
}

}  // namespace

namespace {

// In-place implementation of to_saved_config().
void leave_out_unsaved(Durable& file, const NodeSettings& settings) {
  erase_if(file.nodes, [](const auto& entry) { return entry.second.handshake; });
  // Skip the scan when possible, because this runs after each command.
  if (!file.migrating_to.is_all(kNoNode) && !file.importing_from.is_all(kNoNode)) {
    for (std::size_t i = 0; i < file.migrating_to.size(); ++i) {
      if (file.migrating_to[i] != kNoNode) file.importing_from[i] = kNoNode;
    }
  }
  if (settings.dialect.has(Rule::replica_epoch_is_masters)) forget_replica_epochs(file);
  if (file.current_epoch <= greatest_config_epoch(file)) file.current_epoch = 0;
}

}  // namespace

Durable as_saved(const Durable& config, const NodeSettings& settings) {
  Durable file = config;
  leave_out_unsaved(file, settings);
  return file;
}

void save_config(Context& context, bool fsync) {
  if (!context.settings.can_crash) return;
  NodeState& state = context.state;
  state.written = state.config;  // reuses the existing allocation
  leave_out_unsaved(state.written, context.settings);
  if (fsync || !context.settings.power_loss) state.synced = state.written;
}

void lose_volatile(NodeState& state, const NodeSettings& settings, sim::CrashKind kind) {
  SIM_ASSERT(settings.can_crash);
  if (kind == sim::CrashKind::power_loss) state.written = state.synced;
  state.synced = state.written;
  state.config = state.written;
  note_unanswered(state);
  if (settings.persist_keys) read_back_keys(state);
  state.memory = {};
  lose_jobs(state.jobs, settings);
  if (settings.dialect.has(Rule::first_eval_counts_zero_masters)) state.memory.size = 0;
  if (settings.timed_guards) state.memory.rejoins = Rejoins::after_start;
  if (settings.persist_keys) return;
  std::fill(state.keys.begin(), state.keys.end(), Keys{});
  state.expires.clear();
}

void load_config(Context& context) {
  Durable& config = context.config();
  SIM_ASSERT(config.me != kNoNode && config.nodes.contains(config.me));
  config.current_epoch = std::max(config.current_epoch, greatest_config_epoch(config));
}

void verify_config_with_data(Context& context) {
  if (context.my_record().replica) return;
  bool changed = false;
  for (std::size_t i = 0; i < context.slot_classes(); ++i) {
    const auto slot = static_cast<SlotClass>(i);
    const NodeId owner = context.config().owner[i];
    SlotMap::Place importing_from = context.config().importing_from[i];
    if (!has_keys(context.state, slot) || owner == context.me() || importing_from != kNoNode) {
      continue;
    }
    changed = true;
    if (owner == kNoNode) {
      add_slot(context, context.me(), slot);
      context.effects.note("keys in an unassigned slot: slot claimed");
    } else if (context.rule(Rule::foreign_keys_mark_importing)) {
      importing_from = owner;
      context.effects.note("keys of another node's slot: marked importing");
    } else {
      delete_keys_in_slot(context, slot);
      context.effects.note("keys of another node's slot: deleted");
    }
  }
  if (changed) save_config(context, true);
}

}  // namespace slotlab::node
