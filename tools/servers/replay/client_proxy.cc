#include "tools/servers/replay/client_proxy.h"

namespace slotlab::replay {

// A reply that belongs to no command, such as a Pub/Sub message, is reported as one to this.
const Args kSubscribe = {"SUBSCRIBE"};

void ClientProxy::enqueue(const Activation& activation, const protocol::Command& command) {
  if (format_command_name(command.args).starts_with("RESTORE")) {
    throw UnsupportedEvent{"a server cannot read the model's DUMP payloads"};
  }
  NodeClients& clients = clients_[activation.node];
  ClientSession& session = clients.sessions[{activation.from, command.connection}];
  if (!session.socket.stream) session.socket = servers_.connect(activation.node, PortKind::client);
  session.pending.push_back(command.args);
  clients.queue.emplace_back(&session, command.args);
}

bool starts_postponed_migrate(const Activation& activation) {
  if (is_blocked(activation.before) || !is_blocked(activation.after)) return false;
  const node::Caller& caller = activation.after.memory.migration->caller;
  return contains(activation.before.memory.waiting, caller, &node::WaitingCommand::caller);
}

void ClientProxy::requeue_postponed_migrate(const Activation& activation) {
  const node::VolatileState& after = activation.after.memory;
  NodeClients& clients = clients_[activation.node];
  std::vector<node::Caller> callers = {after.migration->caller};  // MIGRATE must be sent first
  for (const node::WaitingCommand& waiting : after.waiting) {
    if (!waiting.caller.is_node) append_if_absent(callers, waiting.caller);
  }
  for (const node::Caller& caller : callers) {
    ClientSession& session = clients.sessions.at({caller.actor, caller.connection});
    servers_.close(session.socket);
    session.socket = servers_.connect(activation.node, PortKind::client);
    for (const Args& args : session.pending) clients.queue.emplace_back(&session, args);
  }
}

void ClientProxy::send_queued(const Activation& activation) {
  auto& queue = clients_[activation.node].queue;
  // If the model has n client commands that wait for MIGRATE, the newest n stay in the queue.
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

std::size_t ClientProxy::collect(const Activation& activation) {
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

void ClientProxy::disconnect(ActorId node) {
  for (auto& [caller, session] : clients_[node].sessions) servers_.close(session.socket);
  clients_.erase(node);
}

std::optional<Reply> ClientProxy::read_reply(ClientSession& session) {
  session.reader.feed(servers_.take_input(session.socket));
  return session.reader.next();
}

void ClientProxy::expect_reply(ClientSession& session, const protocol::ReplyMessage& expected) {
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

void ClientProxy::expect_no_reply(ClientSession& session) {
  const std::optional<Reply> reply = read_reply(session);
  if (!reply) return;
  const Args command = session.pending.empty() ? kSubscribe : session.pending.front();
  if (!session.pending.empty()) session.pending.pop_front();
  servers_.report({session.socket.node, reply_field(format_command_name(command)), "none yet",
                   protocol::to_text(*reply)});
}

}  // namespace slotlab::replay
