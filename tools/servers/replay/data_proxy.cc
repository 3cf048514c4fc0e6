// Example: the model's A executes SET k v and sends one message to its replica A1. collect() reads
// "SELECT 0, SET k v" from the server A, and stores these bytes for that message. When the model's
// A1 receives the message, deliver() writes them to the server A1.
#include "tools/servers/replay/data_proxy.h"

#include "sim/base/text.h"

namespace slotlab::replay {
namespace {

// Whether a command is bookkeeping: the model has no message for it. PAUSED and FAILOVER-GRANTED
// are messages of a Valkey migration, but not in the target's replication stream (`is_replicated`).
bool is_bookkeeping(const Args& args, bool is_replicated) {
  if (args.size() > 2 && args[1] == "SYNCSLOTS") {
    return args[2] == "ACK" || args[2] == "SNAPSHOT-EOF" ||
           (is_replicated && (args[2] == "PAUSED" || args[2] == "FAILOVER-GRANTED"));
  }
  return args == Args{"SELECT", "0"} || args[0] == "PING" || args[0] == "REPLCONF";
}

// Splits a stream into at least one part. A part is a command, a reply or a whole transaction, with
// any bookkeeping around it: SELECT 0, SET a, PING, DEL b gives (SELECT 0, SET a, PING), (DEL b).
std::vector<std::string> split_parts(std::string_view bytes, bool is_replicated) {
  std::vector<std::string> parts(1);
  bool has_effect = false, in_transaction = false;
  for (const Frame& frame : split_frames(bytes)) {
    const bool begins_effect = !in_transaction && !is_bookkeeping(frame.args, is_replicated);
    if (begins_effect && has_effect) parts.emplace_back();
    if (begins_effect) has_effect = true;
    if (frame.args[0] == "MULTI") in_transaction = true;
    if (frame.args[0] == "EXEC") in_transaction = false;
    parts.back() += frame.bytes;
  }
  return parts;
}

// A server sends the keys of a snapshot, and deletes those of a lost slot, in hash table order,
// which may differ from the model's. Reorders `parts` so that parts[i] writes or deletes the same
// key as messages[i].
void order_by_keys(std::span<std::string> parts, const std::vector<MessageKey>& messages) {
  using Command = protocol::ReplicatedCommand;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    const auto& [message, receiver] = messages[i];
    const auto* command = message_as<Command>(message);
    if (command == nullptr || command->kind == Command::Kind::setslot) continue;
    const auto changes_key = [&](const Frame& frame) {
      const bool is_deletion = frame.args[0] == "DEL" || frame.args[0] == "UNLINK";
      return is_deletion == (command->kind == Command::Kind::remove) && frame.args.size() > 1 &&
             frame.args[1] == to_upper(command->key) &&
             frame.bytes.find(command->key) != std::string::npos;  // exact case
    };
    for (std::size_t j = i; j < parts.size(); ++j) {
      if (std::ranges::none_of(split_frames(parts[j]), changes_key)) continue;
      std::swap(parts[i], parts[j]);
      break;
    }
  }
}

std::vector<MessageKey> select_messages(const Activation& activation, ActorId to,
                                        std::uint8_t stream) {
  std::vector<MessageKey> messages;
  for (const sim::Output& output : activation.outputs) {
    if (output.to == to && output.stream == stream) messages.emplace_back(output.message, to);
  }
  return messages;
}

// Whether the model's replica ignores a replicated command, because its link was down already or it
// has found a gap in the stream.
bool ignores_replicated_command(const Activation& activation) {
  const bool is_link_down = activation.after.memory.replicating_from == protocol::kNoNode;
  // A SETSLOT that moves the replica to another shard also ends the link, but it is applied.
  const bool is_applied = activation.after.config != activation.before.config;
  return is_link_down && !is_applied;
}

}  // namespace

void DataProxy::collect(const Activation& activation) {
  collect_jobs(activation);
  for (const ActorId peer : model_.nodes()) {
    collect_replication(activation, peer);
    collect_restore_commands(activation, peer);
    collect_restore_replies(activation, peer);
  }
}

// Assigns the node's output to `peer`: ACKs if `peer` is its master, commands if it is its replica.
// Servers that have never synced have no connection. SyncProxy reports a sync that fails.
void DataProxy::collect_replication(const Activation& activation, ActorId peer) {
  Messages commands;
  for (const auto& [message, to] : select_messages(activation, peer, protocol::kReplication)) {
    if (message_as<protocol::ReplicationAck>(message) != nullptr) {
      DataConnection* upstream = find_replication(activation.node, peer);
      if (upstream == nullptr) continue;
      // Unless its master requests an ACK, a replica sends one each second.
      servers_.tick_until(activation.node,
                          [&] { return !servers_.peek_input(upstream->replica_end()).empty(); });
      assign_written_bytes(*upstream, activation.node, {{message, to}});
    } else if (message_as<protocol::ReplicaDetach>(message) == nullptr) {  // a detach has no bytes
      commands.emplace_back(message, to);
    }
  }
  DataConnection* downstream = commands.empty() ? nullptr : find_replication(peer, activation.node);
  if (downstream == nullptr) return;
  if (downstream->master_end().input.empty() && !activation.after.memory.syncing.empty()) {
    // A master withholds the stream until the snapshot is acknowledged, so do that for the replica.
    servers_.send_commands(downstream->master_end(), {{"REPLCONF", "ACK", "0"}});
  }
  assign_written_bytes(*downstream, activation.node, commands);
}

// Checks and assigns what the source of a MIGRATE sends to the target `peer`.
void DataProxy::collect_restore_commands(const Activation& activation, ActorId peer) {
  const ActorId node = activation.node;
  const auto has_output = [&](DataConnection& each) { return !each.written_by(node).empty(); };
  const Messages commands = select_messages(activation, peer, protocol::kData);
  const bool connects = activation.is_step(node::StepKind::migrate_connect) &&
                        activation.before.memory.migration->target == peer;
  if (commands.empty() && !connects) return;  // if it only connects, the server must send nothing
  DataConnection* connection = find(Purpose::migrate, node, peer, has_output);
  const bool model_sends = !commands.empty(), server_sends = connection != nullptr;
  if (model_sends != server_sends) {
    return servers_.report({node, other_field("command", "command to", model_.name(peer)),
                            model_sends ? "RESTORE-ASKING" : "none",
                            server_sends ? "RESTORE-ASKING" : "none"});
  }
  if (server_sends) assign_written_bytes(*connection, node, commands);
}

// Checks and assigns what the target of a MIGRATE replies to the source `peer`.
void DataProxy::collect_restore_replies(const Activation& activation, ActorId peer) {
  const ActorId node = activation.node;
  const auto has_output = [&](DataConnection& each) { return !each.written_by(node).empty(); };
  const Messages replies = select_messages(activation, peer, protocol::kDataReplies);
  if (replies.empty()) return;
  DataConnection* connection = find(Purpose::migrate, peer, node, has_output);
  const auto& [last_message, receiver] = replies.back();
  const Reply& last = message_as<protocol::ReplyMessage>(last_message)->reply;
  std::string expected;
  protocol::append_reply(expected, last, 2);  // RESP2
  const std::string sent =
      connection == nullptr ? "none yet" : split_frames(connection->written_by(node)).back().bytes;
  if (sent != expected) {
    servers_.report({node, reply_field("RESTORE-ASKING"), protocol::to_text(last),
                     sent.substr(0, sent.find('\r'))});
  }
  if (connection != nullptr) assign_written_bytes(*connection, node, replies);
}

// Splits the sender's output into parts, and distributes them over the model's messages.
void DataProxy::assign_written_bytes(DataConnection& connection, ActorId sender,
                                     const Messages& messages) {
  const std::string bytes = servers_.take_input(connection.end_at(sender));
  std::vector<std::string> parts = split_parts(bytes, connection.purpose == Purpose::replication);
  const auto assign = [&](const std::string& part, const MessageKey& message) {
    in_flight_[message].chunks.emplace_back(&connection, part);
    in_flight_[message].is_partial = false;
  };
  if (parts.size() < messages.size()) {  // as with one MULTI for two messages: the last gets it all
    for (const MessageKey& message : messages) in_flight_[message].is_partial = true;
    for (const std::string& part : parts) assign(part, messages.back());
    return;
  }
  order_by_keys(std::span(parts).last(messages.size()), messages);
  // The first message also gets any surplus: a, b, c for two messages gives (a, b), (c).
  const std::size_t surplus = parts.size() - messages.size();
  for (std::size_t i = 0; i < surplus; ++i) assign(parts[i], messages.front());
  for (std::size_t i = 0; i < messages.size(); ++i) assign(parts[surplus + i], messages[i]);
}

void DataProxy::deliver(const Activation& activation) {
  const Transfer& transfer = in_flight_[{activation.message, activation.node}];
  const Link link{activation.from, activation.stream};
  if (transfer.is_partial) {
    partial_commands_[activation.node].insert(link);
    return;
  }
  // A message without bytes, such as a detach, does not complete a partial command.
  if (!transfer.chunks.empty()) partial_commands_[activation.node].erase(link);
  if (const auto* job = message_as<protocol::JobMessage>(activation.message)) {
    return deliver_job(activation, *job);
  }
  for (const auto& [connection, bytes] : transfer.chunks) {
    Socket& socket = connection->end_at(activation.node);
    // The source of a MIGRATE has connected only to the proxy, which reaches the target on demand.
    if (activation.stream == protocol::kData && !servers_.is_open(socket)) {
      socket = servers_.connect(activation.node, PortKind::client);
    }
    const bool is_to_replica = connection->purpose == Purpose::replication &&
                               connection->replica_end().node == activation.node;
    if (is_to_replica && ignores_replicated_command(activation)) {
      servers_.close(socket);  // TCP cannot skip bytes.
      continue;
    }
    if (is_to_replica) servers_.take_input(socket);  // discards its ACKs of earlier offsets
    servers_.send(socket, bytes);
  }
}

bool DataProxy::has_partial_command(ActorId node) const {
  return !find_or_default(partial_commands_, node).empty();
}

void DataProxy::discard_partial_command(ActorId replica) {
  std::erase_if(partial_commands_[replica],
                [](const Link& link) { return link.second == protocol::kReplication; });
}

void DataProxy::reset_migrate(ActorId source, ActorId target) {
  DataConnection* connection =
      find(Purpose::migrate, source, target, [](DataConnection&) { return true; });
  if (connection != nullptr) servers_.close(connection->initiator);
}

DataConnection* DataProxy::find(Purpose purpose, ActorId initiator, ActorId acceptor,
                                const std::function<bool(DataConnection&)>& accept) {
  poll();
  return find_last_if(connections_, [&](DataConnection& each) {
    const bool has_ends = each.initiator.node == initiator && each.acceptor.node == acceptor;
    return has_ends && each.purpose == purpose && accept(each);
  });
}

// The first command on a connection reveals its purpose: a replica starts with PING, and a job with
// CLUSTER SYNCSLOTS or, on Redis, with AUTH "internal connection".
void DataProxy::poll() {
  for (InterceptedConnection& accepted : servers_.accept(PortKind::client)) {
    connections_.push_back({std::move(accepted.socket), {.node = accepted.destination}});
  }
  for (DataConnection& connection : connections_) {
    read_acceptor(connection);
    const std::string& input = servers_.peek_input(connection.initiator);
    if (connection.purpose != Purpose::unknown || input.empty()) continue;
    const Args first = split_frames(input).front().args;
    const bool is_job =
        first.size() > 1 && (first[1] == "SYNCSLOTS" || first[1] == "INTERNAL CONNECTION");
    connection.purpose = is_job ? Purpose::job : Purpose::migrate;
    if (first[0] == "PING") connection.purpose = Purpose::replication;
  }
}

std::vector<Frame> split_frames(std::string_view bytes) {
  std::vector<Frame> frames;
  while (!bytes.empty()) {
    // Only an array extends beyond its first line. An RDB file is thus split into lines.
    const protocol::RespToken header =
        protocol::scan_token(bytes).value_or(protocol::RespToken{.line = bytes});
    std::size_t size = header.line.size() + 2;  // with CRLF
    Args args;
    while (header.line.starts_with('*') && args.size() < header.items && size < bytes.size()) {
      const auto arg = protocol::scan_token(bytes.substr(size));
      args.push_back(arg ? to_upper(arg->data) : "");
      size = arg ? size + arg->size : bytes.size();  // A truncated argument takes the rest.
    }
    if (args.empty()) args.push_back(to_upper(header.line));
    frames.push_back({args, std::string(bytes.substr(0, size))});
    bytes.remove_prefix(frames.back().bytes.size());
  }
  return frames;
}

}  // namespace slotlab::replay
