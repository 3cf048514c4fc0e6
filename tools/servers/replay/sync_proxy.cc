// The proxy has two sockets per link: replica_end() talks to the replica, so its input is what the
// replica has sent, and master_end() talks to the master. peek_input() does not consume that input.
#include "tools/servers/replay/sync_proxy.h"

#include "models/node/failover/manual.h"
#include "models/node/replication.h"
#include "models/node/replication_history.h"
#include "models/protocol/server_text.h"

namespace slotlab::replay {

void SyncProxy::sync_initial_replicas(ActorId master) {
  const protocol::NodeSet& replicas = model_.state(master).memory.attached;
  if (replicas.empty()) return;
  for (const protocol::NodeId id : replicas) {
    const ActorId replica = model_.actor_of(id);
    const std::uint8_t own = model_.settings(replica).dialect.rdb_version;
    if (!protocol::can_load_rdb(own, node::select_snapshot_version(model_.settings(master), own))) {
      throw UnsupportedEvent{model_.name(replica) +
                             " cannot load the initial snapshot of its newer master"};
    }
    load_snapshot(replica, master, start_sync(replica, master));
    acknowledge_snapshot(replica, master);
  }
  // Servers treat a replica at offset 0 as new, so advance the offset. Depending on the version,
  // one of these commands is replicated; neither changes any data.
  servers_.intervene(master, {"SCRIPT", "FLUSH"});  // intervene() lists a command in the report
  servers_.intervene(master, {"FUNCTION", "FLUSH"});
  for (const protocol::NodeId id : replicas) deliver_unmodelled_commands(model_.actor_of(id));
}

void SyncProxy::sync_fully(const Activation& activation, const protocol::SyncData& message) {
  const ActorId replica = activation.node, master = activation.from;
  std::string snapshot = start_sync(replica, master);
  if (!protocol::can_load_rdb(model_.settings(replica).dialect.rdb_version, message.rdb_version)) {
    return send_unreadable_snapshot(replica, master, snapshot);
  }
  // If the model's replica acknowledges in a later event, DataProxy carries that ACK.
  const bool acks_later = activation.after.memory.loading;
  if (acks_later && must_advance_offset(master)) {
    servers_.intervene(master, {"FUNCTION", "FLUSH"});
    snapshot = start_sync(replica, master);  // a new one, with the advanced offset
  }
  if (activation.after.memory.snapshot) {
    pending_snapshots_[replica] = std::move(snapshot);
    return;
  }
  load_snapshot(replica, master, snapshot);
  if (!acks_later) acknowledge_snapshot(replica, master);
}

void SyncProxy::load_pending_snapshot(const Activation& activation) {
  const node::VolatileState& before = activation.before.memory;
  if (!before.snapshot || activation.after.memory.snapshot) return;
  const ActorId master = model_.actor_of(before.replicating_from);
  const bool is_stream = activation.from == master && activation.stream == protocol::kReplication;
  if (is_stream || activation.is_step(node::StepKind::load_snapshot))  // or else it is discarded
    load_snapshot(activation.node, master, pending_snapshots_[activation.node]);
}

// Whether the master is a Valkey 9.1 at offset 0 that accepts writes. Its replica would stay at 0
// until it acknowledges, and so would not skip the delay of an election as the model's does.
bool SyncProxy::must_advance_offset(ActorId master) {
  if (!model_.settings(master).dialect.has(protocol::Rule::best_replica_skips_delay)) return false;
  if (node::writes_are_paused(model_.state(master))) return false;
  const Reply info = servers_.execute(master, {"INFO", "replication"});
  return protocol::find_info_field(info.text, "master_repl_offset") == "0";
}

void SyncProxy::sync_partially(ActorId replica, ActorId master) {
  const std::string reply = start_sync(replica, master);
  if (reply.starts_with("+CONTINUE"))
    return servers_.send(require_link(replica, master).replica_end(), reply);
  load_snapshot(replica, master, reply);
  acknowledge_snapshot(replica, master);
}

// Starts a sync. The master replies +FULLRESYNC and a snapshot, or +CONTINUE and missing commands.
std::string SyncProxy::start_sync(ActorId replica, ActorId master) {
  DataConnection* link = reconnect_replica(replica, master);
  if (must_force_full_sync_[replica] || !model_.settings().partial_resync) {
    servers_.take_input(link->replica_end());  // discards the replica's own PSYNC
    servers_.send_commands(link->master_end(), {{"PSYNC", "?", "-1"}});
  } else {
    forward(link->replica_end(), link->master_end());
  }
  // The master needs ticks only while it waits for an earlier child process. Extra ticks must be
  // avoided, because a tick after the snapshot puts the replica online.
  const auto has_accepted = [&] {
    servers_.advance(master, sim::milliseconds(1));  // lets the forked child write the snapshot
    return servers_.peek_input(link->master_end()).find('+') != std::string::npos;  // either reply
  };
  if (!servers_.tick_until(master, has_accepted)) {
    throw Divergence{master, reply_field("PSYNC"), "a snapshot", link->master_end().input};
  }
  const std::string reply = std::exchange(link->master_end().input, {});
  // A SETSLOT must not wait for a replica that the model's master regards as still loading.
  // update_replica_links() undoes this when the master has the replica's ACK.
  const bool is_loading =
      model_.state(master).memory.syncing.contains(model_.state(replica).config.me);
  if (is_loading) set_awaited_by_setslot(replica, master, /*is_awaited=*/false);
  return reply;
}

DataConnection* SyncProxy::reconnect_replica(ActorId replica, ActorId master) {
  data_.discard_partial_command(replica);  // The rest of the old stream never arrives.
  if (DataConnection* previous = data_.find_replication(replica, master)) {
    servers_.close(previous->replica_end());
    servers_.close(previous->master_end());
  }
  const auto find_open_link = [&] {
    return data_.find(DataConnection::Purpose::replication, replica, master,
                      [&](DataConnection& each) { return servers_.is_open(each.replica_end()); });
  };
  if (!servers_.tick_until(replica, [&] { return find_open_link() != nullptr; }))
    throw Divergence{replica, other_field("connection", "connection to", model_.name(master)),
                     "opened", "none"};
  DataConnection* link = find_open_link();
  link->is_adopted = true;  // From now on, find_replication() returns this connection.
  link->master_end() = servers_.connect(master, PortKind::client);
  const auto requests_sync = [&] {
    return servers_.peek_input(link->replica_end()).find("PSYNC") != std::string::npos;
  };
  while (!requests_sync()) {  // relays the handshake: PING and REPLCONF
    if (!forward(link->replica_end(), link->master_end())) break;
    forward(link->master_end(), link->replica_end());
  }
  return link;
}

// A server can lack a link that the model has, because `compare` goes on after a difference.
DataConnection& SyncProxy::require_link(ActorId replica, ActorId master) {
  if (DataConnection* link = data_.find_replication(replica, master)) return *link;
  throw Divergence{replica, other_field("connection", "connection to", model_.name(master)),
                   "opened", "none"};
}

void SyncProxy::load_snapshot(ActorId replica, ActorId master, const std::string& snapshot) {
  DataConnection& link = require_link(replica, master);
  servers_.send(link.replica_end(), snapshot);
  const auto has_loaded = [&] {
    // The keys survive a crash only once the replica has rewritten its AOF.
    const Reply info = servers_.execute(replica, {"INFO", "persistence"});
    return servers_.peek_input(link.replica_end()).find("ACK") != std::string::npos &&
           protocol::find_info_field(info.text, "aof_rewrite_in_progress") == "0" &&
           protocol::find_info_field(info.text, "aof_rewrite_scheduled") == "0";
  };
  if (servers_.tick_until(replica, has_loaded)) return;
  const Field field = other_field("snapshot", "snapshot from", model_.name(master));
  throw Divergence{replica, field, "loaded", "not loaded"};
}

void SyncProxy::send_unreadable_snapshot(ActorId replica, ActorId master,
                                         const std::string& snapshot) {
  DataConnection& link = require_link(replica, master);
  servers_.send(link.replica_end(), snapshot);
  const auto has_failed = [&] {
    servers_.peek_input(link.replica_end());
    return !servers_.is_open(link.replica_end());
  };
  const Field field = other_field("snapshot", "snapshot from", model_.name(master));
  if (!servers_.tick_until(replica, has_failed))
    throw Divergence{replica, field, "rejected", "loaded"};
  servers_.close(link.master_end());
}

void SyncProxy::acknowledge_snapshot(ActorId replica, ActorId master) {
  servers_.tick(master);  // reaps the child process that wrote the snapshot
  DataConnection& link = require_link(replica, master);
  forward(link.replica_end(), link.master_end());
}

// In the model, the PINGs of its old master can put a replica ahead of the new one, which then
// answers with a snapshot. The servers have sent no such PINGs, and would continue the stream.
void SyncProxy::note_sync_request(const Activation& activation,
                                  const protocol::SyncRequest& request) {
  must_force_full_sync_[activation.from] =
      request.is_ahead && activation.sends<protocol::SyncData>();
}

// Valkey's SETSLOT waits until the master's replicas have acknowledged it. A server includes a new
// replica from the tick after the snapshot, but the model only once it is loaded. To exclude the
// replica meanwhile, the proxy reports in its name a version that is too old for SETSLOT.
void SyncProxy::set_awaited_by_setslot(ActorId replica, ActorId master, bool is_awaited) {
  DataConnection* link = data_.find_replication(replica, master);
  if (link == nullptr) return;
  const std::string version = is_awaited ? "8.0.0" : "7.2.0";
  servers_.send_commands(link->master_end(),
                         {{"CLIENT", "REPLY", "SKIP"}, {"REPLCONF", "VERSION", version}});
}

void SyncProxy::update_replica_links(const Activation& activation) {
  const node::VolatileState& after = activation.after.memory;
  for (const protocol::NodeId replica : activation.before.memory.syncing) {  // loading a snapshot
    const bool is_too_old = after.without_setslot.contains(replica);  // for a replicated SETSLOT
    const bool has_loaded = !after.syncing.contains(replica);
    if (has_loaded && !is_too_old)
      set_awaited_by_setslot(model_.actor_of(replica), activation.node, /*is_awaited=*/true);
  }
  for (const protocol::NodeId replica : activation.before.memory.attached) {
    if (after.attached.contains(replica)) continue;
    DataConnection* connection = data_.find_replication(model_.actor_of(replica), activation.node);
    if (connection != nullptr) servers_.close(connection->master_end());
  }
}

bool SyncProxy::deliver_unmodelled_commands(ActorId replica) {
  const node::NodeState& state = model_.state(replica);
  if (state.memory.replicating_from == protocol::kNoNode || state.memory.snapshot) return false;
  const ActorId master = model_.actor_of(state.memory.replicating_from);
  const node::NodeState& upstream = model_.state(master);
  const bool has_caught_up = upstream.memory.attached.contains(state.config.me) &&
                             upstream.memory.offset == state.memory.offset &&
                             upstream.jobs.pending_trims.empty();  // no migrated keys to delete
  DataConnection* link = has_caught_up ? data_.find_replication(replica, master) : nullptr;
  return link != nullptr && forward(link->master_end(), link->replica_end());
}

// In the model, a restarted replica lags behind its master, because it has missed PINGs. On Redis
// 8.8 it restores its offset from the AOF, so it lags only if the master has moved on.
void SyncProxy::make_replica_lag(const node::NodeState& restarted_replica) {
  const protocol::NodeId id = find_own_record(restarted_replica).master;
  if (id == protocol::kNoNode || !model_.is_alive(model_.actor_of(id))) return;
  const node::NodeState& master = model_.state(model_.actor_of(id));
  if (node::has_zero_offset(master)) return;  // The server's offset must then stay 0 too.
  const bool can_write = !is_blocked(master) && !node::writes_are_paused(master);
  if (can_write) servers_.intervene(model_.actor_of(id), {"FUNCTION", "FLUSH"});
}

bool SyncProxy::forward(Socket& from, const Socket& to) {
  const std::string bytes = servers_.take_input(from);
  servers_.send(to, bytes);
  return !bytes.empty();
}

}  // namespace slotlab::replay
