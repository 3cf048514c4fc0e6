#include "tools/analysis/replay/client_proxy.h"

#include <algorithm>

namespace slotlab::replay {

void ClientProxy::connect(Session& session, ActorId node) {
  if (!session.socket.stream) session.socket = servers_.connect(node, Port::client);
}

void ClientProxy::enqueue(const Activation& activation, const protocol::Command& command) {
  if (format_command_name(command.args).starts_with("RESTORE")) {
    throw UnsupportedEvent{"a server cannot read the model's DUMP payloads"};
  }
  NodeClients& clients = clients_[activation.node];
  Session& session = clients.sessions[{activation.from, command.connection}];
  connect(session, activation.node);
  session.pending.push_back(command.args);
  clients.queue.emplace_back(&session, command.args);
}

bool ClientProxy::withdraw_migrate(const Activation& activation) {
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
    Session& session = clients.sessions.at({caller.actor, caller.connection});
    servers_.close(session.socket);
    connect(session, activation.node);
    for (const Args& args : session.pending) clients.queue.emplace_back(&session, args);
  }
  return true;
}

void ClientProxy::flush(const Activation& activation) {
  auto& queue = clients_[activation.node].queue;
  const std::size_t postponed =  // the newest commands, which wait in the model too
      is_blocked(activation.after) ? activation.after.memory.waiting.size() : 0;
  for (; queue.size() > postponed; queue.pop_front()) {
    const auto& [session, args] = queue.front();
    std::string request;
    protocol::append_request(request, args);
    servers_.send(session->socket, servers_.to_server_ids(request));
  }
}

// Reports a divergence unless the server's next reply matches `expected`. Null expects no reply.
void ClientProxy::compare_next_reply(Session& session, const protocol::ReplyMessage* expected) {
  session.reader.feed(servers_.take_input(session.socket));
  const std::optional<Reply> reply = session.reader.next();
  const bool expects_push = expected != nullptr && !expected->solicited;  // a Pub/Sub message
  const bool answers_command = !expects_push && !session.pending.empty();
  // If the model replies but no command is pending, the server has replied earlier than the model.
  // That was reported then, so the missing reply is not reported again.
  const bool is_due = expects_push || (expected != nullptr && answers_command);
  if (!reply && !is_due) return;
  Args command = {"SUBSCRIBE"};  // a push is reported as a reply to this
  if (answers_command) {
    command = session.pending.front();
    if (reply) session.pending.pop_front();
  }
  const ActorId node = session.socket.node;
  if (!reply || expected == nullptr) {
    servers_.report({node, "reply to " + format_command_name(command),
                     expected == nullptr ? "none yet" : protocol::to_text(expected->reply),
                     reply ? protocol::to_text(*reply) : "none yet"});
    return;
  }
  const auto difference = comparator_.compare_replies(node, command, expected->reply, *reply);
  if (difference) servers_.report(*difference);
}

std::size_t ClientProxy::collect(const Activation& activation) {
  auto& sessions = clients_[activation.node].sessions;
  std::size_t count = 0;
  for (const sim::Output& output : activation.outputs) {
    const auto* reply = message_as<protocol::ReplyMessage>(output.message);
    if (reply == nullptr || model_.is_node(output.to)) continue;
    compare_next_reply(sessions.at({output.to, reply->connection}), reply);
    ++count;
  }
  for (auto& [caller, session] : sessions) compare_next_reply(session, nullptr);  // no extra reply
  return count;
}

void ClientProxy::disconnect(ActorId node) {
  for (auto& [caller, session] : clients_[node].sessions) servers_.close(session.socket);
  clients_.erase(node);
}

}  // namespace slotlab::replay
