// Sends the commands of the model's operators and clients to the servers. A server must reply in
// the same event as its model node, and with an equivalent value.
//
// For each activation (one call of a model node's handler, see model_run.h), call
// withdraw_migrate(), then enqueue() if the input is a command, then flush() and collect().
#pragma once

#include <deque>
#include <map>

#include "models/protocol/reply_reader.h"
#include "tools/analysis/replay/comparison.h"

namespace slotlab::replay {

class ClientProxy {
 public:
  ClientProxy(const ModelRun& model, ServerGroup& servers, Comparator& comparator)
      : model_(model), servers_(servers), comparator_(comparator) {}

  void enqueue(const Activation& activation, const protocol::Command& command);  // for flush()
  // Handles an activation that ends a pause of writes and so starts a postponed MIGRATE. The server
  // would block in MIGRATE before writing the output of earlier commands. To prevent that, this
  // withdraws the MIGRATE and the other postponed commands by reopening their connections, and
  // queues them again for flush(). Returns false, and does nothing, for any other activation.
  bool withdraw_migrate(const Activation& activation);
  // Sends the queued commands, except those that wait for a MIGRATE to end. A server would read
  // these in the order of its sockets, not in the order of their arrival.
  void flush(const Activation& activation);
  // Compares the replies of an activation, and returns their number. ERRORS: throws Divergence.
  std::size_t collect(const Activation& activation);
  // Discards the connections to a server that has crashed.
  void disconnect(ActorId node);

 private:
  struct Session {
    Socket socket;
    protocol::ReplyReader reader;
    std::deque<Args> pending;  // commands without a reply, oldest first
  };
  struct NodeClients {
    std::map<std::pair<ActorId, std::uint32_t>, Session> sessions;  // by caller and connection
    std::deque<std::pair<Session*, Args>> queue;  // commands that flush() has not sent yet
  };

  void connect(Session& session, ActorId node);
  void compare_next_reply(Session& session, const protocol::ReplyMessage* expected);

  const ModelRun& model_;
  ServerGroup& servers_;
  Comparator& comparator_;
  std::map<ActorId, NodeClients> clients_;
};

}  // namespace slotlab::replay
