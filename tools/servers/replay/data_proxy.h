// Carries the traffic between the servers' client ports: replication, MIGRATE and atomic slot
// migration (a "job"). The bytes that a server writes in an activation (one call of its model
// node's handler) are assigned to the messages that the model node sends in it. They are delivered
// when the model delivers their message, and never if the model loses it.
#pragma once

#include <deque>

#include "tools/servers/replay/server_group.h"

namespace slotlab::replay {

// One command or reply line of a byte stream.
struct Frame {
  Args args;  // in upper case; a line is a single argument
  std::string bytes;
};
// The frames cover all of `bytes`; malformed input ends up in the last one.
std::vector<Frame> split_frames(std::string_view bytes);

// A connection between two servers, as two sockets of the proxy.
struct DataConnection {
  enum class Purpose : std::uint8_t { unknown, replication, migrate, job };
  Socket initiator;                    // to the server that has connected
  Socket acceptor;                     // to the server that it wanted to reach
  Purpose purpose = Purpose::unknown;  // known from the first command
  bool is_adopted = false;             // by a sync or job of the model, which may begin later

  // Only for a job.
  protocol::JobId job = {};
  std::uint8_t attempt = 0;             // distinguishes the retries of `job`
  std::string replies_to_discard = {};  // The proxy has already sent these in the acceptor's name.

  Socket& replica_end() { return initiator; }  // These two are for replication.
  Socket& master_end() { return acceptor; }
  Socket& end_at(ActorId node) { return initiator.node == node ? initiator : acceptor; }
  const std::string& written_by(ActorId node) { return end_at(node).input; }  // not yet assigned
  bool has_end_at(ActorId node) const { return initiator.node == node || acceptor.node == node; }
  bool is_unadopted_job_of(ActorId node) const {
    return purpose == Purpose::job && !is_adopted && initiator.node == node;
  }
};

// Differences from the model go to ServerGroup::report(), which throws unless the replay continues.
class DataProxy {
 public:
  using Purpose = DataConnection::Purpose;
  DataProxy(const ModelExecutor& model, ServerGroup& servers) : model_(model), servers_(servers) {}

  // Assigns the server's output to the messages of an activation that it has executed.
  void collect(const Activation& activation);
  // Delivers the bytes of the message that the model node receives over a link.
  void deliver(const Activation& activation);
  // Whether the model node has received only part of a command or transaction that its server
  // applies at once. The keys of node and server differ until the last part is delivered.
  bool has_partial_command(ActorId node) const;
  void discard_partial_command(ActorId replica);  // of its replication stream, for a new sync

  // Returns the newest connection that satisfies `accept`, or null.
  DataConnection* find(Purpose purpose, ActorId initiator, ActorId acceptor,
                       const std::function<bool(DataConnection&)>& accept);
  DataConnection* find_replication(ActorId replica, ActorId master) {  // null before the first sync
    return find(Purpose::replication, replica, master, &DataConnection::is_adopted);
  }

  // Resets the connection of the MIGRATE in progress, and discards its unsent commands.
  void reset_migrate(ActorId source, ActorId target);
  // Closes one server's end of the connections of an atomic migration.
  void disconnect_job(ActorId node, protocol::JobId job);

 private:
  // The bytes that correspond to one message of the model.
  struct Transfer {
    std::vector<std::pair<DataConnection*, std::string>> chunks;
    bool is_partial = false;  // a later message carries the bytes
  };
  using Messages = std::vector<MessageKey>;  // each is a pair: a model's message and its receiver

  void poll();  // accepts new connections, and reads from every connection
  void assign_written_bytes(DataConnection& connection, ActorId sender, const Messages& messages);
  void collect_replication(const Activation& activation, ActorId peer);
  void collect_restore_commands(const Activation& activation, ActorId peer);
  void collect_restore_replies(const Activation& activation, ActorId peer);

  // Atomic slot migration, in data_jobs.cc.
  std::vector<DataConnection*> find_job_connections(const protocol::JobMessage& message,
                                                    ActorId sender, ActorId receiver);
  void open_job(const protocol::JobMessage& message, ActorId initiator, ActorId peer);
  DataConnection* find_unadopted_job(ActorId initiator, ActorId acceptor);
  void answer_handshake(DataConnection& connection);
  void read_acceptor(DataConnection& connection);
  void send_to_acceptor(DataConnection& connection, const std::string& bytes, bool only_handshake);
  void await_job_message(const Activation& activation, const sim::Output& output);
  void collect_jobs(const Activation& activation);
  void deliver_job(const Activation& activation, const protocol::JobMessage& message);

  const ModelExecutor& model_;
  ServerGroup& servers_;
  std::deque<DataConnection> connections_;  // oldest first; kept, as Transfers point to them
  std::map<MessageKey, Transfer> in_flight_;
  using Link = std::pair<ActorId, std::uint8_t>;  // a sender, and a stream such as kReplication
  std::map<ActorId, std::set<Link>> partial_commands_;  // by receiver
};

}  // namespace slotlab::replay
