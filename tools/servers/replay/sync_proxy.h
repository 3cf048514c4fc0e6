// Synchronizes replicas with their masters. A full sync is one message in the model, but servers
// take three steps: the master answers PSYNC, the replica loads the snapshot, and it acknowledges
// that. DataProxy then carries the replication stream. An activation is one event at a model node.
//
// A replay turns off the PINGs that a master replicates periodically. Where the model relies on
// them to advance the offset, the master gets FUNCTION FLUSH, a write that changes no key.
#pragma once

#include "tools/servers/replay/data_proxy.h"

namespace slotlab::replay {

// ERRORS: the functions throw Divergence if a server does not take the expected step.
class SyncProxy {
 public:
  SyncProxy(const ModelExecutor& model, ServerGroup& servers, DataProxy& data)
      : model_(model), servers_(servers), data_(data) {}

  void sync_initial_replicas(ActorId master);
  void sync_fully(const Activation& activation, const protocol::SyncData& message);
  // Sends the snapshot that sync_fully() has held back, if the model loads it in this activation.
  void load_pending_snapshot(const Activation& activation);
  // The servers may choose a full sync instead, since their offsets differ from the model's.
  void sync_partially(ActorId replica, ActorId master);
  // Notes whether the model's master has refused a partial resync that the servers would accept.
  void note_sync_request(const Activation& activation, const protocol::SyncRequest& request);
  // Tells a master's server which replicas have come online or were dropped in the activation.
  void update_replica_links(const Activation& activation);
  // Advances the offset of the master, in place of the PINGs that a replica misses while down.
  void make_replica_lag(const node::NodeState& restarted_replica);
  // A master also replicates commands that the model lacks, such as SELECT. This delivers them if
  // the model's replica has received everything else. Returns true if there were any.
  bool deliver_unmodelled_commands(ActorId replica);

 private:
  std::string start_sync(ActorId replica, ActorId master);             // returns the master's reply
  DataConnection* reconnect_replica(ActorId replica, ActorId master);  // stops before PSYNC
  DataConnection& require_link(ActorId replica, ActorId master);       // ERRORS: Divergence
  void load_snapshot(ActorId replica, ActorId master, const std::string& snapshot);
  void send_unreadable_snapshot(ActorId replica, ActorId master, const std::string& snapshot);
  void acknowledge_snapshot(ActorId replica, ActorId master);
  void set_awaited_by_setslot(ActorId replica, ActorId master, bool is_awaited);
  bool must_advance_offset(ActorId master);
  bool forward(Socket& from, const Socket& to);  // returns true if there were any bytes

  const ModelExecutor& model_;
  ServerGroup& servers_;
  DataProxy& data_;
  std::map<ActorId, bool> must_force_full_sync_;      // by replica; set by note_sync_request()
  std::map<ActorId, std::string> pending_snapshots_;  // by replica
};

}  // namespace slotlab::replay
