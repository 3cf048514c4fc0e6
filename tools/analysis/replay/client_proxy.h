// Sends the commands of the model's operators and clients to the servers. A server must reply in
// the same event as its model node, and with an equivalent value.
//
// For each activation (one call of a model node's handler, see model_run.h), call
// requeue_postponed_migrate(), then enqueue() for a command, then send_queued() and collect().
#pragma once

#include <deque>

#include "tools/analysis/replay/comparison.h"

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

class ClientProxy {
 public:
  ClientProxy(const ModelRun& model, ServerGroup& servers, Comparator& comparator)
      : model_(model), servers_(servers), comparator_(comparator) {}

  void enqueue(const Activation& activation, const protocol::Command& command) {
    if (format_command_name(command.args).starts_with("RESTORE")) {
      throw UnsupportedEvent{"a server cannot read the model's DUMP payloads"};
    }
    NodeClients& clients = clients_[activation.node];
    ClientSession& session = clients.sessions[{activation.from, command.connection}];
    if (!session.socket.stream) session.socket = servers_.connect(activation.node, Port::client);
    session.pending.push_back(command.args);
    clients.queue.emplace_back(&session, command.args);
  }

  // Handles an activation that ends a pause of writes and so starts a postponed MIGRATE. The server
  // would block in MIGRATE before writing the output of earlier commands. To prevent that, this
  // withdraws the MIGRATE and the other postponed commands by reopening their connections, and
  // queues them again. Returns false, and does nothing, for any other activation.
  bool requeue_postponed_migrate(const Activation& activation) {
    const node::VolatileState& after = activation.after.memory;
    const bool starts_migrate = !is_blocked(activation.before) && is_blocked(activation.after);
    if (!starts_migrate) return false;
    const bool was_postponed =
        std::ranges::count(activation.before.memory.waiting, after.migration->caller,
                           &node::WaitingCommand::caller) > 0;
    if (!was_postponed) return false;
    NodeClients& clients = clients_[activation.node];
    std::vector<node::Caller> callers = {after.migration->caller};  // MIGRATE must be sent first
    for (const node::WaitingCommand& waiting : after.waiting) {
      const bool is_new = std::ranges::count(callers, waiting.caller) == 0;
      if (is_new && !waiting.caller.is_node) callers.push_back(waiting.caller);
    }
    for (const node::Caller& caller : callers) {
      ClientSession& session = clients.sessions.at({caller.actor, caller.connection});
      servers_.close(session.socket);
      session.socket = servers_.connect(activation.node, Port::client);
      for (const Args& args : session.pending) clients.queue.emplace_back(&session, args);
    }
    return true;
  }

  // Sends the queued commands, except those that wait for a MIGRATE to end. A server would read
  // these in the order of its sockets, not in the order of their arrival.
  void send_queued(const Activation& activation) {
    auto& queue = clients_[activation.node].queue;
    // The model's waiting client commands are the newest in the queue. Nodes do not use the queue.
    const auto waiting = std::ranges::count_if(activation.after.memory.waiting,
                                               [](auto& each) { return !each.caller.is_node; });
    const auto held_back = is_blocked(activation.after) ? waiting : 0;
    for (; std::ssize(queue) > held_back; queue.pop_front()) {
      const auto& [session, args] = queue.front();
      std::string request;
      protocol::append_request(request, args);
      servers_.send(session->socket, servers_.to_server_ids(request));
    }
  }

  // Compares the replies of an activation, and returns their number. ERRORS: throws Divergence.
  std::size_t collect(const Activation& activation) {
    auto& sessions = clients_[activation.node].sessions;
    std::size_t count = 0;
    for (const sim::Output& output : activation.outputs) {
      const auto* reply = message_as<protocol::ReplyMessage>(output.message);
      if (reply == nullptr || model_.is_node(output.to)) continue;
      expect_reply(sessions.at({output.to, reply->connection}), *reply);
      ++count;
    }
    for (auto& [caller, session] : sessions) expect_no_reply(session);
    return count;
  }

  // Discards the connections to a server that has crashed.
  void disconnect(ActorId node) {
    for (auto& [caller, session] : clients_[node].sessions) servers_.close(session.socket);
    clients_.erase(node);
  }

 private:
  // A reply that belongs to no command, such as a Pub/Sub message, is reported as one to this.
  static inline const Args kSubscribe = {"SUBSCRIBE"};

  std::optional<Reply> read_reply(ClientSession& session) {
    session.reader.feed(servers_.take_input(session.socket));
    return session.reader.next();
  }

  void expect_reply(ClientSession& session, const protocol::ReplyMessage& expected) {
    // If no command is pending, the server has replied too early, which was reported then.
    if (expected.solicited && session.pending.empty()) return;
    const ActorId node = session.socket.node;
    const Args command = expected.solicited ? session.pending.front() : kSubscribe;
    const std::optional<Reply> reply = read_reply(session);
    if (!reply) {
      return servers_.report({node, reply_field(format_command_name(command)),
                              protocol::to_text(expected.reply), "none yet"});
    }
    if (expected.solicited) session.pending.pop_front();
    const auto difference = comparator_.compare_replies(node, command, expected.reply, *reply);
    if (difference) servers_.report(*difference);
  }

  void expect_no_reply(ClientSession& session) {
    const std::optional<Reply> reply = read_reply(session);
    if (!reply) return;
    const Args command = session.pending.empty() ? kSubscribe : session.pending.front();
    if (!session.pending.empty()) session.pending.pop_front();
    servers_.report({session.socket.node, reply_field(format_command_name(command)), "none yet",
                     protocol::to_text(*reply)});
  }

  const ModelRun& model_;
  ServerGroup& servers_;
  Comparator& comparator_;
  std::map<ActorId, NodeClients> clients_;
};

}  // namespace slotlab::replay
