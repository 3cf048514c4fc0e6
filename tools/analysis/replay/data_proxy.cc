#include "tools/analysis/replay/data_proxy.h"

#include <algorithm>
#include <utility>

#include "models/protocol/packet.h"
#include "models/protocol/replication.h"
#include "models/protocol/reply_reader.h"
#include "models/protocol/server_text.h"
#include "sim/base/text.h"
#include "tools/analysis/replay/comparison.h"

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

// Splits a stream into parts that each take effect at once: one command, reply or transaction,
// followed by any bookkeeping. Returns at least one part.
std::vector<std::string> split_effects(std::string_view bytes, bool is_replicated) {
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

// A server deletes the keys of a lost slot in hash table order, which may differ from the model's.
// Reorders `parts` so that parts[i] deletes the same key as messages[i].
void order_deletions(std::vector<std::string>& parts, const std::vector<MessageKey>& messages) {
  using Command = protocol::ReplicatedCommand;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    const auto* command = message_as<Command>(messages[i].first);
    if (command == nullptr || command->kind != Command::Kind::remove) continue;
    const auto deletes_key = [&](const Frame& frame) {
      return frame.args == Args{"DEL", to_upper(command->key)} ||
             frame.args == Args{"UNLINK", to_upper(command->key)};
    };
    for (std::size_t j = i; j < parts.size(); ++j) {
      if (std::ranges::none_of(split_frames(parts[j]), deletes_key)) continue;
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

using protocol::JobMessage;
using JobKind = JobMessage::Kind;

// True for Valkey, where the source starts a job. On Redis, the target does.
bool is_source_driven(const ModelRun& model) {
  return model.settings().migrations == node::AtomicMigration::by_source;
}

// Returns the kind of message with which the initiator of a job opens its connections.
JobKind find_opening_kind(const ModelRun& model) {
  return is_source_driven(model) ? JobKind::snapshot : JobKind::start;
}

bool ends_job(JobKind kind) { return kind == JobKind::close || kind == JobKind::reject; }
bool is_restart_notice(const JobMessage& sent) { return sent.job.initiator == protocol::kNoNode; }

// Returns the text that completes a message on the wire, or nothing if it has no fixed text.
std::string find_job_keyword(JobKind kind, bool by_source) {
  switch (kind) {
    case JobKind::start:
      return "RDBCHANNEL";
    case JobKind::snapshot:
      return "SNAPSHOT-EOF";
    case JobKind::reject:
      return "-ERR";
    case JobKind::ready:
      return by_source ? "REQUEST-PAUSE" : "WAIT-STREAM-EOF";
    case JobKind::paused:
      return "PAUSED";
    case JobKind::request:
      return "REQUEST-FAILOVER";
    case JobKind::grant:
      return by_source ? "FAILOVER-GRANTED" : "STREAM-EOF";
    case JobKind::wait:
      throw UnsupportedEvent{"a source that replies NOTREADY is not supported"};
    case JobKind::write:
    case JobKind::close:
      break;
  }
  return {};
}

// Returns the reply with which a peer accepts a handshake command, or nothing for other commands.
std::string find_handshake_reply(const Args& args) {
  if (args[0] == "AUTH") return "+OK\r\n";
  if (args.size() < 3 || args[1] != "SYNCSLOTS") return {};
  if (args[2] == "SYNC") return "+RDBCHANNELSYNCSLOTS\r\n";
  return args[2] == "CONF" || args[2] == "ESTABLISH" ? "+OK\r\n" : "";
}

}  // namespace

std::vector<Frame> split_frames(std::string_view bytes) {
  std::vector<Frame> frames;
  while (!bytes.empty()) {
    // Outside an array, a "$" line precedes an RDB file, which is not a string.
    const protocol::RespToken header =
        protocol::scan_token(bytes).value_or(protocol::RespToken{.line = bytes});
    std::size_t size = header.line.size() + 2;
    Args args;
    while (header.line.starts_with('*') && args.size() < header.items && size < bytes.size()) {
      const auto arg = protocol::scan_token(bytes.substr(size));
      args.push_back(arg ? to_upper(arg->data) : "");
      size += arg ? arg->size : bytes.size();
    }
    if (args.empty()) args.push_back(to_upper(header.line));
    frames.push_back({args, std::string(bytes.substr(0, size))});
    bytes.remove_prefix(frames.back().bytes.size());
  }
  return frames;
}

// Reads all connections. The first command on a new one reveals its purpose: a replica starts with
// PING, and a job with CLUSTER SYNCSLOTS or, on Redis, with AUTH "internal connection".
void DataProxy::poll() {
  for (InterceptedConnection& accepted : servers_.accept(Port::client)) {
    connections_.push_back({std::move(accepted.socket), {.node = accepted.destination}});
  }
  for (Connection& connection : connections_) {
    discard_handshake_replies(connection);
    const std::string& input = servers_.receive(connection.initiator);
    if (connection.purpose != Purpose::unknown || input.empty()) continue;
    const Args first = split_frames(input).front().args;
    const bool is_job =
        first.size() > 1 && (first[1] == "SYNCSLOTS" || first[1] == "INTERNAL CONNECTION");
    connection.purpose = is_job ? Purpose::job : Purpose::migrate;
    if (first[0] == "PING") connection.purpose = Purpose::replication;
  }
}

DataProxy::Connection* DataProxy::find(Purpose purpose, ActorId initiator, ActorId acceptor,
                                       const std::function<bool(Connection&)>& accept) {
  poll();
  for (auto each = connections_.rbegin(); each != connections_.rend(); ++each) {
    const bool has_ends = each->initiator.node == initiator && each->acceptor.node == acceptor;
    if (has_ends && each->purpose == purpose && accept(*each)) return &*each;
  }
  return nullptr;
}

DataProxy::Connection* DataProxy::find_replication(ActorId replica, ActorId master) {
  return find(Purpose::replication, replica, master, &Connection::established);
}

bool DataProxy::forward(Socket& from, const Socket& to) {
  const std::string bytes = std::exchange(servers_.receive(from), {});
  servers_.send(to, bytes);
  return !bytes.empty();
}

bool DataProxy::awaits_remainder(ActorId node) const {
  return std::ranges::any_of(awaiting_remainder_,
                             [&](const Channel& each) { return each.receiver == node; });
}

// A replica that has synchronized awaits nothing more from any of its masters.
void DataProxy::forget_remainder(ActorId replica) {
  for (const ActorId master : model_.nodes()) {
    awaiting_remainder_.erase(
        {.receiver = replica, .sender = master, .stream = protocol::kReplication});
  }
}

// Sets whether SETSLOT on the master waits for this replica. A server does so from the tick after
// it has sent the snapshot, but the model only once the replica acknowledges the snapshot. A server
// never waits for a replica older than 8.0, so the proxy reports a version on the replica's behalf.
void DataProxy::set_awaited_by_setslot(ActorId replica, ActorId master, bool is_awaited) {
  Connection* link = find_replication(replica, master);
  if (link == nullptr) return;
  std::string request;
  protocol::append_request(request, {"CLIENT", "REPLY", "SKIP"});
  protocol::append_request(request, {"REPLCONF", "VERSION", is_awaited ? "8.0.0" : "7.2.0"});
  servers_.send(link->acceptor, request);
}

// Splits the sender's output into parts, and gives each of `messages` one. With two messages, the
// parts a, b, c become (a b) and (c). If there are too few parts, as for a MULTI that the model
// sends command by command, the last message gets them all, and the others are marked as partial.
void DataProxy::assign(Connection& connection, ActorId sender, const Messages& messages) {
  std::vector<std::string> parts =
      split_effects(std::exchange(servers_.receive(connection.end_at(sender)), {}),
                    connection.purpose == Purpose::replication);
  if (parts.size() == messages.size()) order_deletions(parts, messages);
  const bool is_combined = parts.size() < messages.size();
  std::size_t next = 0;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    const std::size_t later_messages = messages.size() - 1 - i;
    Transfer& transfer = in_flight_[messages[i]];
    transfer.is_partial = is_combined && later_messages > 0;
    if (transfer.is_partial) continue;
    const std::size_t end = parts.size() - later_messages;  // leaves one per later message
    for (; next < end; ++next) transfer.chunks.emplace_back(&connection, parts[next]);
  }
}

// Assigns the node's output to `peer`: ACKs if `peer` is its master, commands if it is its replica.
void DataProxy::collect_replication(const Activation& activation, ActorId peer) {
  Messages commands;
  for (const MessageKey& key : select_messages(activation, peer, protocol::kReplication)) {
    if (message_as<protocol::ReplicationAck>(key.first) != nullptr) {
      Connection* upstream = find_replication(activation.node, peer);
      if (upstream == nullptr) continue;
      // Unless its master requests an ACK, a replica sends one each second.
      servers_.tick_until(activation.node,
                          [&] { return !servers_.receive(upstream->initiator).empty(); });
      assign(*upstream, activation.node, {key});
    } else if (message_as<protocol::ReplicaDetach>(key.first) == nullptr) {
      commands.push_back(key);
    }
  }
  Connection* downstream = commands.empty() ? nullptr : find_replication(peer, activation.node);
  if (downstream == nullptr) return;
  if (downstream->acceptor.input.empty() && !activation.after.memory.syncing.empty()) {
    // A master withholds the stream until the replica acknowledges the snapshot.
    std::string ack;
    protocol::append_request(ack, {"REPLCONF", "ACK", "0"});
    servers_.send(downstream->acceptor, ack);
  }
  assign(*downstream, activation.node, commands);
}

// Checks and assigns what the node sends to `peer` as the source, then as the target, of a MIGRATE.
void DataProxy::collect_migrate(const Activation& activation, ActorId peer) {
  const ActorId node = activation.node;
  const auto has_output = [&](Connection& each) { return !each.end_at(node).input.empty(); };
  if (const Messages commands = select_messages(activation, peer, protocol::kData);
      !commands.empty()) {
    Connection* connection = find(Purpose::migrate, node, peer, has_output);
    if (connection == nullptr) {
      throw Divergence{node, "command to " + model_.name(peer), "RESTORE-ASKING", "none"};
    }
    assign(*connection, node, commands);
  } else if (activation.is_step(node::StepKind::migrate_connect) &&
             activation.before.memory.migration->target == peer &&
             find(Purpose::migrate, node, peer, has_output) != nullptr) {
    throw Divergence{node, "command to " + model_.name(peer), "none", "RESTORE-ASKING"};
  }
  const Messages replies = select_messages(activation, peer, protocol::kDataReplies);
  if (replies.empty()) return;
  Connection* connection = find(Purpose::migrate, peer, node, has_output);
  const Reply& last = message_as<protocol::ReplyMessage>(replies.back().first)->reply;
  std::string expected;
  protocol::append_reply(expected, last, 2);  // RESP2
  const std::string sent =
      connection == nullptr ? "none yet" : split_frames(connection->acceptor.input).back().bytes;
  if (sent != expected) {
    servers_.report({node, "reply to RESTORE-ASKING", protocol::to_text(last),
                     sent.substr(0, sent.find('\r'))});
  }
  if (connection != nullptr) assign(*connection, node, replies);
}

void DataProxy::collect(const Activation& activation) {
  collect_jobs(activation);
  for (const ActorId peer : model_.nodes()) {
    collect_replication(activation, peer);
    servers_.attempt([&] { collect_migrate(activation, peer); });
  }
  // Follow the model's master as its replicas begin a full sync, complete it, or are detached.
  const node::VolatileState& after = activation.after.memory;
  if (const auto* request = message_as<protocol::SyncRequest>(activation.message)) {
    needs_full_sync_[activation.from] =
        request->is_ahead && std::ranges::any_of(activation.outputs, [](const sim::Output& output) {
          return message_as<protocol::SyncData>(output.message) != nullptr;
        });
  }
  for (const protocol::NodeId replica : activation.before.memory.syncing) {
    if (after.syncing.contains(replica) || after.without_setslot.contains(replica)) continue;
    set_awaited_by_setslot(model_.actor_of(replica), activation.node, true);
  }
  for (const protocol::NodeId replica : activation.before.memory.attached) {
    if (after.attached.contains(replica)) continue;
    Connection* connection = find_replication(model_.actor_of(replica), activation.node);
    if (connection != nullptr) servers_.close(connection->acceptor);
  }
}

void DataProxy::deliver(const Activation& activation) {
  const Transfer& transfer = in_flight_[{activation.message, activation.node}];
  const Channel channel{
      .receiver = activation.node, .sender = activation.from, .stream = activation.stream};
  if (transfer.is_partial) {
    awaiting_remainder_.insert(channel);
    return;
  }
  if (!transfer.chunks.empty()) awaiting_remainder_.erase(channel);
  if (const auto* job = message_as<protocol::JobMessage>(activation.message)) {
    return deliver_job(activation, *job);
  }
  for (const auto& [connection, bytes] : transfer.chunks) {
    Socket& socket = connection->end_at(activation.node);
    if (activation.stream == protocol::kData && !servers_.is_open(socket)) {
      socket = servers_.connect(activation.node, Port::client);
    }
    if (connection->purpose == Purpose::replication && &socket == &connection->initiator) {
      // The model's replica stops replicating if it has missed a command. TCP cannot skip bytes, so
      // the connection breaks. It also stops after a SETSLOT that moves it to another shard, but
      // that changes its config, and the server must receive that command.
      const bool has_stopped = activation.after.memory.replicating_from == protocol::kNoNode;
      if (has_stopped && activation.after.config == activation.before.config)
        servers_.close(socket);
      servers_.receive(socket).clear();  // discards the ACKs of earlier offsets
    }
    servers_.send(socket, bytes);
  }
}

void DataProxy::request_snapshot(ActorId replica, ActorId master) {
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
  while (!requests_sync()) {  // the handshake
    if (!forward(link->initiator, link->acceptor)) break;
    forward(link->acceptor, link->initiator);
  }
  if (needs_full_sync_[replica] || !model_.settings().partial_resync) {
    link->initiator.input.clear();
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
  link->snapshot = std::exchange(link->acceptor.input, {});
  if (model_.state(master).memory.syncing.contains(model_.state(replica).config.me)) {
    set_awaited_by_setslot(replica, master, false);
  }
}

void DataProxy::load_snapshot(ActorId replica, ActorId master) {
  Connection* link = find_replication(replica, master);
  servers_.send(link->initiator, std::exchange(link->snapshot, {}));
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

void DataProxy::reject_snapshot(ActorId replica, ActorId master) {
  request_snapshot(replica, master);
  Connection* link = find_replication(replica, master);
  servers_.send(link->initiator, std::exchange(link->snapshot, {}));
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

void DataProxy::resume_replication(ActorId replica, ActorId master) {
  request_snapshot(replica, master);
  Connection* link = find_replication(replica, master);
  if (!link->snapshot.starts_with("+CONTINUE")) {
    load_snapshot(replica, master);
    return acknowledge_snapshot(replica, master);
  }
  servers_.send(link->initiator, std::exchange(link->snapshot, {}));
  forget_remainder(replica);
}

bool DataProxy::flush_replication(ActorId replica) {
  const node::NodeState& state = model_.state(replica);
  if (state.memory.replicating_from == protocol::kNoNode) return false;
  const ActorId master = model_.actor_of(state.memory.replicating_from);
  const node::NodeState& upstream = model_.state(master);
  const bool has_caught_up = upstream.memory.attached.contains(state.config.me) &&
                             upstream.memory.offset == state.memory.offset &&
                             upstream.jobs.pending_trims.empty();
  Connection* link = has_caught_up ? find_replication(replica, master) : nullptr;
  return link != nullptr && forward(link->acceptor, link->initiator);
}

void DataProxy::reset_migrate(ActorId source, ActorId target) {
  Connection* connection = find(Purpose::migrate, source, target, [](Connection&) { return true; });
  if (connection != nullptr) servers_.close(connection->initiator);
}

// The rest of this file carries atomic slot migrations. Valkey's source opens one connection;
// Redis's target opens one for the stream and one for the snapshot.
// SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.

// The notice of a restart names no job, and matches all job connections between the two nodes.
std::vector<DataProxy::Connection*> DataProxy::find_job_connections(const JobMessage& message,
                                                                    ActorId sender,
                                                                    ActorId receiver) {
  poll();
  std::vector<Connection*> found;
  for (Connection& each : connections_) {
    if (each.purpose != Purpose::job || !each.established) continue;
    if (each.end_at(sender).node != sender || each.end_at(receiver).node != receiver) continue;
    const bool has_job = each.job == message.job && each.attempt == message.attempt;
    if (has_job || is_restart_notice(message)) found.push_back(&each);
  }
  return found;
}

// Replies in place of the acceptor, so that the initiator writes its whole handshake.
void DataProxy::answer_handshake(Connection& connection) {
  while (true) {
    const std::vector<Frame> frames = split_frames(servers_.receive(connection.initiator));
    if (connection.answered_commands >= frames.size()) return;
    const std::string reply = find_handshake_reply(frames[connection.answered_commands++].args);
    if (reply.empty()) return;
    connection.replies_to_discard += reply;
    servers_.send(connection.initiator, reply);
  }
}

// Reads the acceptor's output, and removes the replies that the initiator has already received.
void DataProxy::discard_handshake_replies(Connection& connection) {
  std::string& input = servers_.receive(connection.acceptor);
  std::string& expected = connection.replies_to_discard;
  const auto [in_input, in_expected] = std::ranges::mismatch(input, expected);
  input.erase(input.begin(), in_input);
  expected.erase(expected.begin(), in_expected);
}

// Runs the initiator until it has connected to `peer`, and labels the connections with the job.
void DataProxy::open_job(const JobMessage& message, ActorId initiator, ActorId peer) {
  // Attempt numbers wrap around, so an old connection may have this one's job and attempt.
  for (Connection* earlier : find_job_connections(message, initiator, peer)) earlier->job = {};
  // Redis retries an import every tenth tick, and may have connected to the slots' previous owner.
  for (Connection& each : connections_) {
    const bool is_stale = each.purpose == Purpose::job && !each.established &&
                          each.initiator.node == initiator && each.acceptor.node != peer;
    if (is_stale && !is_source_driven(model_)) servers_.close(each.initiator);
  }
  const auto adopt_oldest = [&] {
    poll();
    const auto connection = std::ranges::find_if(connections_, [&](const Connection& each) {
      return each.purpose == Purpose::job && !each.established && each.acceptor.node == peer &&
             each.initiator.node == initiator && servers_.is_open(each.initiator);
    });
    if (connection == connections_.end()) return false;
    connection->established = true;
    connection->job = message.job;
    connection->attempt = message.attempt;
    answer_handshake(*connection);
    return true;
  };
  const bool has_connected = servers_.tick_until(initiator, adopt_oldest);
  if (has_connected && !is_source_driven(model_)) adopt_oldest();  // Redis's second connection
}

// Runs the server until it has written the counterpart of the message.
void DataProxy::await_job_message(const Activation& activation, const sim::Output& output) {
  const JobMessage& message = *message_as<JobMessage>(output.message);
  const ActorId node = activation.node;
  if (message.kind == find_opening_kind(model_)) open_job(message, node, output.to);
  const std::string keyword = find_job_keyword(message.kind, is_source_driven(model_));
  const auto is_written = [&] {
    return std::ranges::any_of(find_job_connections(message, node, output.to), [&](auto* each) {
      return to_upper(each->end_at(node).input).find(keyword) != std::string::npos;
    });
  };
  if (!keyword.empty() && !servers_.tick_until(node, is_written)) {
    servers_.report({node, "migration message to " + model_.name(output.to), keyword, "none"});
  }
  // Later writes are sent only after the child that wrote the snapshot has been reaped.
  if (message.kind == JobKind::snapshot) servers_.advance(node);
}

void DataProxy::collect_jobs(const Activation& activation) {
  std::map<const Connection*, Messages> messages;
  for (const sim::Output& output : activation.outputs) {
    const auto* message = message_as<JobMessage>(output.message);
    if (message == nullptr) continue;
    await_job_message(activation, output);
    const MessageKey key{output.message, output.to};
    for (Connection* connection : find_job_connections(*message, activation.node, output.to)) {
      if (ends_job(message->kind)) {  // no bytes: deliver_job() closes the connection
        in_flight_[key].chunks.emplace_back(connection, "");
        continue;
      }
      messages[connection].push_back(key);
      // Only `start` and `snapshot` also use Redis's second connection, which carries the snapshot.
      if (message->kind != JobKind::start && message->kind != JobKind::snapshot) break;
    }
  }
  for (Connection& each : connections_) {
    if (messages.contains(&each)) assign(each, activation.node, messages[&each]);
  }
}

void DataProxy::deliver_job(const Activation& activation, const JobMessage& message) {
  const ActorId node = activation.node;
  const bool opens_job = message.kind == find_opening_kind(model_);
  if (is_restart_notice(message)) {
    // In the model, the notice of a restart also ends a connection that was opened since.
    for (Connection* each : find_job_connections(message, activation.from, node)) {
      servers_.close(each->end_at(node));
    }
  }
  // The model rejects a job for a slot that the target owns. A paused server would postpone that
  // rejection and then write the keys, so such a target gets only the handshake.
  const node::DurableState& config = activation.before.config;
  const bool is_rejected = opens_job && is_source_driven(model_) &&
                           config.owner.slots_of(config.me).overlaps(message.slots);
  for (const auto& [connection, bytes] : in_flight_[{activation.message, node}].chunks) {
    Socket& socket = connection->end_at(node);
    if (ends_job(message.kind)) servers_.close(socket);
    if (opens_job && !socket.stream) socket = servers_.connect(node, Port::client);
    if (&socket == &connection->initiator) {
      servers_.send(socket, bytes);
      continue;
    }
    for (const Frame& frame : split_frames(bytes)) {
      // The initiator would have stopped at an error.
      if (socket.input.starts_with('-')) break;
      if (is_rejected && find_handshake_reply(frame.args).empty()) break;
      // AUTH uses a secret that Redis nodes share through heartbeats, which the run need not
      // contain. The DEBUG command has the same effect without the secret.
      servers_.send(socket,
                    frame.args[0] == "AUTH" ? "DEBUG MARK-INTERNAL-CLIENT\r\n" : frame.bytes);
      discard_handshake_replies(*connection);
    }
  }
}

void DataProxy::disconnect_job(ActorId node, protocol::JobId job) {
  for (Connection& connection : connections_) {
    Socket& socket = connection.end_at(node);
    if (connection.job == job && socket.node == node) servers_.close(socket);
  }
}

}  // namespace slotlab::replay
