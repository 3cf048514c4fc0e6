// Carries the traffic between the servers' client ports: replication, MIGRATE and atomic slot
// migration (a "job"). The bytes that a server writes in an activation (one call of its model
// node's handler) are assigned to the messages that the model node sends in it. They are delivered
// when the model delivers their message, and never if the model loses it.
#pragma once

#include <compare>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "tools/analysis/replay/server_group.h"

namespace slotlab::replay {

// One command or reply line of a byte stream.
struct Frame {
  Args args;  // in upper case; a line is a single argument
  std::string bytes;
};
// The frames cover all of `bytes`; malformed input ends up in the last one.
std::vector<Frame> split_frames(std::string_view bytes);

// ERRORS: the functions throw Divergence if a server does not send what the model does.
class DataProxy {
 public:
  DataProxy(const ModelRun& model, ServerGroup& servers) : model_(model), servers_(servers) {}

  // Assigns the server's output to the messages of an activation that it has executed.
  void collect(const Activation& activation);
  // Delivers the bytes of the message that the model node receives over a link.
  void deliver(const Activation& activation);
  // Whether the model node has received only part of a command or transaction that its server
  // applies at once. The keys of node and server differ until the last part is delivered.
  bool awaits_remainder(ActorId node) const;

  void attach_replicas(ActorId master);  // performs the full syncs of the initial state
  void synchronize(const Activation& activation, const protocol::SyncData& message);  // a full sync
  // Advances the master's offset, so that its restarted replica is behind, as the model assumes.
  void outdate_saved_offset(const node::NodeState& replica);
  // A partial resync. The servers may choose a full sync instead, since their offsets also count
  // commands that the model lacks, such as SELECT. The proxy then carries that out.
  void resume_replication(ActorId replica, ActorId master);
  // If the model's replica has caught up with its master, delivers the commands that the model
  // lacks, such as SELECT. Returns true if there were any.
  bool flush_replication(ActorId replica);

  // Resets the connection of the MIGRATE in progress, and discards its unsent commands.
  void reset_migrate(ActorId source, ActorId target);
  // Closes one server's end of the connections of an atomic migration.
  void disconnect_job(ActorId node, protocol::JobId job);

 private:
  enum class Purpose : std::uint8_t { unknown, replication, migrate, job };
  // Two sockets of the proxy: to the server that has connected, and to the one it wanted to reach.
  struct Connection {
    Socket initiator, acceptor;
    Purpose purpose = Purpose::unknown;  // known from the first command
    bool established = false;  // The model has begun its sync or job. A server may connect earlier.
    protocol::JobId job = {};
    std::uint8_t attempt = 0;  // distinguishes the retries of `job`
    // A job's handshake is one message in the model, but several round trips between servers. So
    // the proxy answers each command itself, and later discards the acceptor's own replies.
    std::size_t answered_commands = 0;
    std::string replies_to_discard = {};

    Socket& end_at(ActorId node) { return initiator.node == node ? initiator : acceptor; }
    bool is_new_job_of(ActorId node) const {
      return purpose == Purpose::job && !established && initiator.node == node;
    }
  };
  // The bytes that correspond to one message of the model.
  struct Transfer {
    std::vector<std::pair<Connection*, std::string>> chunks;
    bool is_partial = false;  // a later message carries the bytes
  };
  struct Channel {
    ActorId receiver, sender;
    std::uint8_t stream;
    auto operator<=>(const Channel&) const = default;
  };
  using Messages = std::vector<MessageKey>;  // each is a pair: a model's message and its receiver

  void poll();  // accepts new connections, and reads from every connection
  // Returns the newest connection that satisfies `accept`, or null.
  Connection* find(Purpose purpose, ActorId initiator, ActorId acceptor,
                   const std::function<bool(Connection&)>& accept);
  // Stores what `sender` has written in `in_flight_`. The collect functions choose the messages.
  void assign(Connection& connection, ActorId sender, const Messages& messages);
  void collect_replication(const Activation& activation, ActorId peer);
  void collect_restore_commands(const Activation& activation, ActorId peer);
  void collect_restore_replies(const Activation& activation, ActorId peer);

  // data_sync.cc
  std::string request_snapshot(ActorId replica, ActorId master);   // returns the reply to PSYNC
  Connection* reconnect_replica(ActorId replica, ActorId master);  // stops before PSYNC
  void load_snapshot(ActorId replica, ActorId master, const std::string& snapshot);
  void reject_snapshot(ActorId replica, ActorId master, const std::string& snapshot);
  void acknowledge_snapshot(ActorId replica, ActorId master);
  void forget_remainder(ActorId replica);             // after a sync; see awaits_remainder()
  void track_replicas(const Activation& activation);  // mirrors a master's syncs and detaches
  // Sets whether SETSLOT on a Valkey master waits for this replica.
  void set_awaited_by_setslot(ActorId replica, ActorId master, bool is_awaited);
  bool advance_zero_offset(ActorId master);  // replicates a no-op if its offset is 0; true if so
  Connection* find_replication(ActorId replica, ActorId master);  // null before the first sync
  bool forward(Socket& from, const Socket& to);  // returns true if there were any bytes

  // data_jobs.cc
  std::vector<Connection*> find_job_connections(const protocol::JobMessage& message, ActorId sender,
                                                ActorId receiver);
  void open_job(const protocol::JobMessage& message, ActorId initiator, ActorId peer);
  void answer_handshake(Connection& connection);
  void discard_handshake_replies(Connection& connection);
  void await_job_message(const Activation& activation, const sim::Output& output);
  void collect_jobs(const Activation& activation);
  void deliver_job(const Activation& activation, const protocol::JobMessage& message);

  const ModelRun& model_;
  ServerGroup& servers_;
  std::deque<Connection> connections_;  // oldest first; never removed, as Transfers point to them
  std::map<MessageKey, Transfer> in_flight_;
  std::set<Channel> awaiting_remainder_;  // see awaits_remainder()
  // By replica: the model has refused its partial resync, as the old master's periodic PINGs put it
  // ahead of the new one. A replay turns those PINGs off, so the servers would accept the resync.
  std::map<ActorId, bool> needs_full_sync_;
};

}  // namespace slotlab::replay
