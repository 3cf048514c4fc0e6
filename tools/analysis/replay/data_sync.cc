// Synchronizes a replica with its master. That is one message in the model, but servers take three
// steps: the master answers PSYNC, the replica loads the snapshot, and it acknowledges that.
// The `initiator` of a replication link is the replica, and its `acceptor` is the master.
#include <algorithm>

#include "models/node/failover/manual.h"
#include "models/node/replication.h"
#include "models/node/replication_history.h"
#include "models/protocol/server_text.h"
#include "tools/analysis/replay/data_proxy.h"

namespace slotlab::replay {

void DataProxy::attach_replicas(ActorId master) {
  const protocol::NodeSet& replicas = model_.state(master).memory.attached;
  if (replicas.empty()) return;
  for (const protocol::NodeId id : replicas) {
    const ActorId replica = model_.actor_of(id);
    const std::uint8_t own = model_.settings(replica).dialect.rdb_version;
    if (!protocol::can_load_rdb(own, node::select_snapshot_version(model_.settings(master), own))) {
      throw UnsupportedEvent{model_.name(replica) +
                             " cannot load the initial snapshot of its newer master"};
    }
    load_snapshot(replica, master, request_snapshot(replica, master));
    acknowledge_snapshot(replica, master);
  }
  // Servers treat a replica at offset 0 as new, so advance the offset. Depending on the version,
  // one of these commands is replicated; neither changes any data.
  servers_.intervene(master, {"SCRIPT", "FLUSH"});
  servers_.intervene(master, {"FUNCTION", "FLUSH"});
  for (const protocol::NodeId id : replicas) flush_replication(model_.actor_of(id));
}

void DataProxy::synchronize(const Activation& activation, const protocol::SyncData& message) {
  const ActorId replica = activation.node, master = activation.from;
  std::string snapshot = request_snapshot(replica, master);
  if (!protocol::can_load_rdb(model_.settings(replica).dialect.rdb_version, message.rdb_version)) {
    return reject_snapshot(replica, master, snapshot);
  }
  const bool acks_later = activation.after.memory.loading;  // in another event of the model
  if (acks_later && advance_zero_offset(master)) snapshot = request_snapshot(replica, master);
  load_snapshot(replica, master, snapshot);
  if (!acks_later) acknowledge_snapshot(replica, master);
}

void DataProxy::resume_replication(ActorId replica, ActorId master) {
  const std::string reply = request_snapshot(replica, master);
  if (!reply.starts_with("+CONTINUE")) {
    load_snapshot(replica, master, reply);
    return acknowledge_snapshot(replica, master);
  }
  servers_.send(find_replication(replica, master)->initiator, reply);
  forget_remainder(replica);
}

// Relays PSYNC, and returns the master's reply: a snapshot, or +CONTINUE and the missing commands.
std::string DataProxy::request_snapshot(ActorId replica, ActorId master) {
  Connection* link = reconnect_replica(replica, master);
  if (needs_full_sync_[replica] || !model_.settings().partial_resync) {
    link->initiator.input.clear();  // replace the replica's PSYNC with one that forces a full sync
    protocol::append_request(link->initiator.input, {"PSYNC", "?", "-1"});
  }
  forward(link->initiator, link->acceptor);
  // The master needs ticks only while it waits for an earlier child process. Extra ticks must be
  // avoided, because a tick after the snapshot puts the replica online.
  const auto has_accepted = [&] {
    servers_.advance(master, sim::milliseconds(1));  // lets the forked child write the snapshot
    return servers_.receive(link->acceptor).find('+') != std::string::npos;
  };
  if (!servers_.tick_until(master, has_accepted)) {
    throw Divergence{master, "reply to PSYNC", "a snapshot", link->acceptor.input};
  }
  const std::string reply = std::exchange(link->acceptor.input, {});
  if (model_.state(master).memory.syncing.contains(model_.state(replica).config.me)) {
    set_awaited_by_setslot(replica, master, /*is_awaited=*/false);
  }
  return reply;
}

DataProxy::Connection* DataProxy::reconnect_replica(ActorId replica, ActorId master) {
  if (Connection* previous = find_replication(replica, master)) {
    servers_.close(previous->initiator);
    servers_.close(previous->acceptor);
  }
  Connection* link = nullptr;
  const auto has_connected = [&] {
    link = find(Purpose::replication, replica, master,
                [&](const Connection& each) { return servers_.is_open(each.initiator); });
    return link != nullptr;
  };
  if (!servers_.tick_until(replica, has_connected)) {
    throw Divergence{replica, "connection to " + model_.name(master), "opened", "none"};
  }
  link->established = true;
  link->acceptor = servers_.connect(master, Port::client);
  const auto requests_sync = [&] {
    return servers_.receive(link->initiator).find("PSYNC") != std::string::npos;
  };
  while (!requests_sync()) {
    if (!forward(link->initiator, link->acceptor)) break;
    forward(link->acceptor, link->initiator);
  }
  return link;
}

void DataProxy::load_snapshot(ActorId replica, ActorId master, const std::string& snapshot) {
  Connection* link = find_replication(replica, master);
  servers_.send(link->initiator, snapshot);
  const auto has_loaded = [&] {
    // The keys survive a crash only once the replica has rewritten its AOF.
    const Reply info = servers_.execute(replica, {"INFO", "persistence"});
    return servers_.receive(link->initiator).find("ACK") != std::string::npos &&
           protocol::find_info_field(info.text, "aof_rewrite_in_progress") == "0" &&
           protocol::find_info_field(info.text, "aof_rewrite_scheduled") == "0";
  };
  if (!servers_.tick_until(replica, has_loaded)) {
    throw Divergence{replica, "snapshot from " + model_.name(master), "loaded", "not loaded"};
  }
  forget_remainder(replica);
}

void DataProxy::reject_snapshot(ActorId replica, ActorId master, const std::string& snapshot) {
  Connection* link = find_replication(replica, master);
  servers_.send(link->initiator, snapshot);
  const auto has_failed = [&] {
    servers_.receive(link->initiator);
    return !servers_.is_open(link->initiator);
  };
  if (!servers_.tick_until(replica, has_failed)) {
    throw Divergence{replica, "snapshot from " + model_.name(master), "rejected", "loaded"};
  }
  servers_.close(link->acceptor);
  forget_remainder(replica);
}

void DataProxy::acknowledge_snapshot(ActorId replica, ActorId master) {
  servers_.advance(master);  // reaps the child process that wrote the snapshot
  if (Connection* link = find_replication(replica, master))
    forward(link->initiator, link->acceptor);
}

void DataProxy::forget_remainder(ActorId replica) {
  std::erase_if(awaiting_remainder_, [&](const Channel& each) {
    return each.receiver == replica && each.stream == protocol::kReplication;
  });
}

void DataProxy::track_replicas(const Activation& activation) {
  const node::VolatileState& after = activation.after.memory;
  if (const auto* request = message_as<protocol::SyncRequest>(activation.message)) {
    needs_full_sync_[activation.from] =
        request->is_ahead && std::ranges::any_of(activation.outputs, [](const sim::Output& output) {
          return message_as<protocol::SyncData>(output.message) != nullptr;
        });
  }
  for (const protocol::NodeId replica : activation.before.memory.syncing) {  // loading a snapshot
    const bool is_too_old = after.without_setslot.contains(replica);  // for a replicated SETSLOT
    if (after.syncing.contains(replica) || is_too_old) continue;
    set_awaited_by_setslot(model_.actor_of(replica), activation.node, /*is_awaited=*/true);
  }
  for (const protocol::NodeId replica : activation.before.memory.attached) {
    if (after.attached.contains(replica)) continue;
    Connection* connection = find_replication(model_.actor_of(replica), activation.node);
    if (connection != nullptr) servers_.close(connection->acceptor);
  }
}

// A server waits for a replica from the tick after the snapshot, but the model only from its ACK.
// No server waits for a replica older than 8.0, so the proxy reports a version on its behalf.
void DataProxy::set_awaited_by_setslot(ActorId replica, ActorId master, bool is_awaited) {
  Connection* link = find_replication(replica, master);
  if (link == nullptr) return;
  const std::string version = is_awaited ? "8.0.0" : "7.2.0";
  servers_.send_commands(link->acceptor,
                         {{"CLIENT", "REPLY", "SKIP"}, {"REPLCONF", "VERSION", version}});
}

bool DataProxy::flush_replication(ActorId replica) {
  const node::NodeState& state = model_.state(replica);
  if (state.memory.replicating_from == protocol::kNoNode) return false;
  const ActorId master = model_.actor_of(state.memory.replicating_from);
  const node::NodeState& upstream = model_.state(master);
  const bool has_caught_up = upstream.memory.attached.contains(state.config.me) &&
                             upstream.memory.offset == state.memory.offset &&
                             upstream.jobs.pending_trims.empty();  // no migrated keys to delete
  Connection* link = has_caught_up ? find_replication(replica, master) : nullptr;
  return link != nullptr && forward(link->acceptor, link->initiator);
}

// Valkey 9.1 does not let a replica at offset 0 skip the election delay. A master's periodic PING
// soon advances its offset, but the replay disables that.
bool DataProxy::advance_zero_offset(ActorId master) {
  if (!model_.settings(master).dialect.has(protocol::Rule::best_replica_skips_delay) ||
      node::writes_are_paused(model_.state(master))) {
    return false;
  }
  const Reply info = servers_.execute(master, {"INFO", "replication"});
  if (protocol::find_info_field(info.text, "master_repl_offset") != "0") return false;
  servers_.intervene(master, {"FUNCTION", "FLUSH"});
  return true;
}

// A real replica misses at least the periodic PING, which the replay disables. Redis 8.8 restores
// its offset from the AOF and would be up to date, so the master replicates a no-op.
void DataProxy::outdate_saved_offset(const node::NodeState& replica) {
  const protocol::NodeId id = find_own_record(replica).master;
  if (id == protocol::kNoNode || !model_.is_alive(model_.actor_of(id))) return;
  const node::NodeState& master = model_.state(model_.actor_of(id));
  if (is_blocked(master) || node::writes_are_paused(master) || node::has_zero_offset(master)) {
    return;  // it cannot execute a write now, or its offset must stay 0 as in the model
  }
  servers_.intervene(model_.actor_of(id), {"FUNCTION", "FLUSH"});
}

DataProxy::Connection* DataProxy::find_replication(ActorId replica, ActorId master) {
  return find(Purpose::replication, replica, master, &Connection::established);
}

bool DataProxy::forward(Socket& from, const Socket& to) {
  const std::string bytes = servers_.take_input(from);
  servers_.send(to, bytes);
  return !bytes.empty();
}

}  // namespace slotlab::replay
