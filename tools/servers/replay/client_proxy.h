// Sends the commands of the model's operators and clients to the servers. A server must reply in
// the same event as its model node, and with an equivalent value.
//
// For each activation (one call of a model node's handler, see model_run.h), call enqueue() if its
// input is a command, and then send_queued() and collect().
#pragma once

#include <deque>

#include "tools/servers/replay/comparison.h"

namespace slotlab::replay {

struct ClientSession {  // one connection of an operator or client
  Socket socket;
  protocol::ReplyReader reader;
  std::deque<Args> pending;  // commands without a reply, oldest first
};
struct NodeClients {
  std::map<std::pair<ActorId, std::uint32_t>, ClientSession> sessions;  // by caller and connection
  std::deque<std::pair<ClientSession*, Args>> queue;  // commands that have not been sent yet
};

// Whether the activation ends a pause of writes, and so starts a MIGRATE that was postponed.
bool starts_postponed_migrate(const Activation& activation);

class ClientProxy {
 public:
  ClientProxy(const ModelExecutor& model, ServerGroup& servers, Comparator& comparator)
      : model_(model), servers_(servers), comparator_(comparator) {}

  void enqueue(const Activation& activation, const protocol::Command& command);
  // Call this first if starts_postponed_migrate(). The server would block in MIGRATE before writing
  // the output of earlier commands. To prevent that, this withdraws the MIGRATE and the other
  // postponed commands by reopening their connections, and queues them again.
  void requeue_postponed_migrate(const Activation& activation);
  // Sends the queued commands, except those that wait for a MIGRATE to end. A server would read
  // these in the order of its sockets, not in the order of their arrival.
  void send_queued(const Activation& activation);
  // Compares the replies of an activation, and returns their number. ERRORS: throws Divergence.
  std::size_t collect(const Activation& activation);
  void disconnect(ActorId node);  // discards the connections to a server that has crashed

 private:
  std::optional<Reply> read_reply(ClientSession& session);
  void expect_reply(ClientSession& session, const protocol::ReplyMessage& expected);
  void expect_no_reply(ClientSession& session);

  const ModelExecutor& model_;
  ServerGroup& servers_;
  Comparator& comparator_;
  std::map<ActorId, NodeClients> clients_;
};

}  // namespace slotlab::replay
