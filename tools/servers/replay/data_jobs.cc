// Carries the messages of an atomic slot migration (a job) between two servers. The initiator of a
// job connects to the proxy, which connects to the acceptor. When a model node sends a message in
// an activation (one call of its handler), its server runs until it has written the corresponding
// bytes. They are kept until the model delivers the message. The order of the messages is:
//   Valkey  snapshot, ready, paused, request, grant. The source initiates, with one connection.
//   Redis   start, snapshot, ready, grant. The target initiates, and opens a main connection and
//           then one for the snapshot.
// SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.

#include "sim/base/text.h"
#include "tools/servers/replay/data_proxy.h"

namespace slotlab::replay {
namespace {

using protocol::JobMessage;
using JobKind = JobMessage::Kind;

bool is_valkey(const ModelExecutor& model) {
  return model.settings().migrations == node::AtomicMigration::by_source;
}

// Returns the kind of message with which the initiator of a job opens its connections.
JobKind find_opening_kind(const ModelExecutor& model) {
  return is_valkey(model) ? JobKind::snapshot : JobKind::start;
}

bool ends_job(JobKind kind) { return kind == JobKind::close || kind == JobKind::reject; }
// A restarted node announces that all its jobs have ended, with a message that names no job.
bool is_restart_notice(const JobMessage& sent) { return sent.job.initiator == protocol::kNoNode; }

// Returns the text that completes a message on the wire, or nothing if it has no fixed text.
std::string find_job_keyword(JobKind kind, const ModelExecutor& model) {
  if (kind == JobKind::wait)
    throw UnsupportedEvent{"a source that replies NOTREADY is not supported"};
  const std::map<JobKind, std::string> keywords = {
      {JobKind::start, "RDBCHANNEL"},
      {JobKind::snapshot, "SNAPSHOT-EOF"},
      {JobKind::reject, "-ERR"},
      {JobKind::ready, is_valkey(model) ? "REQUEST-PAUSE" : "WAIT-STREAM-EOF"},
      {JobKind::paused, "PAUSED"},
      {JobKind::request, "REQUEST-FAILOVER"},
      {JobKind::grant, is_valkey(model) ? "FAILOVER-GRANTED" : "STREAM-EOF"}};
  return find_or_default(keywords, kind);
}

bool is_handshake_command(const Args& args) {
  if (args.size() < 3 || args[1] != "SYNCSLOTS") return args[0] == "AUTH";
  return args[2] == "CONF" || args[2] == "ESTABLISH" || args[2] == "SYNC";
}

// Returns those of a job's connections that carry a message of this kind: all, or the main one.
std::vector<DataConnection*> select_carriers(JobKind kind,
                                             const std::vector<DataConnection*>& all) {
  if (kind == JobKind::start || kind == JobKind::snapshot || all.empty()) return all;
  return {all.front()};
}

}  // namespace

// Returns the connections that carry the message's job, the main one first.
std::vector<DataConnection*> DataProxy::find_job_connections(const JobMessage& message,
                                                             ActorId sender, ActorId receiver) {
  poll();
  std::vector<DataConnection*> found;
  for (DataConnection& each : connections_) {
    if (each.purpose != Purpose::job || !each.is_adopted) continue;
    if (!each.has_end_at(sender) || !each.has_end_at(receiver)) continue;
    const bool has_job = each.job == message.job && each.attempt == message.attempt;
    if (has_job || is_restart_notice(message)) found.push_back(&each);
  }
  return found;
}

// Stores in `in_flight_` the bytes that the server writes for each job message of the model node.
// Several messages may share a connection, so its bytes are divided only after all are written.
void DataProxy::collect_jobs(const Activation& activation) {
  std::map<const DataConnection*, std::vector<MessageKey>> carried_by;
  for (const sim::Output& output : activation.outputs) {
    const auto* message = message_as<JobMessage>(output.message);
    if (message == nullptr) continue;
    await_job_message(activation, output);
    const MessageKey key{output.message, output.to};
    const auto of_job = find_job_connections(*message, activation.node, output.to);
    if (ends_job(message->kind)) {  // It has no bytes. Note the connections that it will close.
      for (DataConnection* each : of_job) in_flight_[key].chunks.emplace_back(each, "");
    } else {
      for (DataConnection* each : select_carriers(message->kind, of_job))
        carried_by[each].push_back(key);
    }
  }
  for (DataConnection& each : connections_) {
    if (carried_by.contains(&each)) assign_written_bytes(each, activation.node, carried_by[&each]);
  }
}

// Runs the server until it has written the counterpart of the message.
void DataProxy::await_job_message(const Activation& activation, const sim::Output& output) {
  const JobMessage& message = *message_as<JobMessage>(output.message);
  const ActorId node = activation.node;
  if (message.kind == find_opening_kind(model_)) open_job(message, node, output.to);
  const std::string keyword = find_job_keyword(message.kind, model_);
  const auto is_written = [&] {
    return std::ranges::any_of(find_job_connections(message, node, output.to), [&](auto* each) {
      return to_upper(each->written_by(node)).find(keyword) != std::string::npos;
    });
  };
  if (!keyword.empty() && !servers_.tick_until(node, is_written)) {
    servers_.report({node, other_field("migration", "migration message to", model_.name(output.to)),
                     keyword, "none"});
  }
  // Later writes are sent only after the child that wrote the snapshot has been reaped.
  if (message.kind == JobKind::snapshot) servers_.tick(node);
}

// Runs the initiator until it has connected to `peer`. Adopting a connection assigns it to the job.
void DataProxy::open_job(const JobMessage& message, ActorId initiator, ActorId peer) {
  // Attempt numbers wrap around, so an old connection may have this one's job and attempt.
  for (DataConnection* earlier : find_job_connections(message, initiator, peer)) earlier->job = {};
  // Redis retries an import by itself, and may have connected to the slots' previous owner. Closing
  // that connection ends the attempt, so that the next one goes to `peer`.
  for (DataConnection& each : connections_) {
    const bool is_stale = each.is_unadopted_job_of(initiator) && each.acceptor.node != peer;
    if (is_stale && !is_valkey(model_)) servers_.close(each.initiator);
  }
  servers_.tick_until(initiator, [&] { return find_unadopted_job(initiator, peer) != nullptr; });
  const int connection_count = is_valkey(model_) ? 1 : 2;
  for (int i = 0; i < connection_count; ++i) {
    DataConnection* connection = find_unadopted_job(initiator, peer);
    if (connection == nullptr) return;  // await_job_message() reports the missing message.
    connection->is_adopted = true;
    connection->job = message.job;
    connection->attempt = message.attempt;
    answer_handshake(*connection);
  }
}

DataConnection* DataProxy::find_unadopted_job(ActorId initiator, ActorId acceptor) {
  poll();
  return find_first_if(connections_, [&](const DataConnection& each) {
    return each.is_unadopted_job_of(initiator) && each.acceptor.node == acceptor &&
           servers_.is_open(each.initiator);
  });
}

// The handshake takes several round trips, but is part of one message in the model. Therefore:
// 1. When the message is sent, the proxy accepts each command, so that the initiator writes all.
void DataProxy::answer_handshake(DataConnection& connection) {
  for (std::size_t next = 0;; ++next) {  // The answered commands stay in the input.
    const std::vector<Frame> commands = split_frames(servers_.peek_input(connection.initiator));
    if (next >= commands.size() || !is_handshake_command(commands[next].args)) return;
    const Args& args = commands[next].args;
    const bool is_sync = args[0] != "AUTH" && args[2] == "SYNC";
    const std::string reply = is_sync ? "+RDBCHANNELSYNCSLOTS\r\n" : "+OK\r\n";
    connection.replies_to_discard += reply;
    servers_.send(connection.initiator, reply);
  }
}

// 2. When it is delivered, the acceptor gets one command at a time, until it replies with an error.
void DataProxy::send_to_acceptor(DataConnection& connection, const std::string& bytes,
                                 bool only_handshake) {
  for (const Frame& frame : split_frames(bytes)) {
    if (connection.acceptor.input.starts_with('-')) return;
    if (only_handshake && !is_handshake_command(frame.args)) return;
    // AUTH uses a secret that Redis nodes share through heartbeats, which the run need not
    // contain. The DEBUG command has the same effect without the secret.
    servers_.send(connection.acceptor,
                  frame.args[0] == "AUTH" ? "DEBUG MARK-INTERNAL-CLIENT\r\n" : frame.bytes);
    read_acceptor(connection);
  }
}

// 3. The replies that the initiator has had in step 1 are removed from the acceptor's output.
void DataProxy::read_acceptor(DataConnection& connection) {
  std::string& input = servers_.peek_input(connection.acceptor);  // the socket's own buffer
  std::string& expected = connection.replies_to_discard;
  const auto [in_input, in_expected] = std::ranges::mismatch(input, expected);
  input.erase(input.begin(), in_input);
  expected.erase(expected.begin(), in_expected);
}

void DataProxy::deliver_job(const Activation& activation, const JobMessage& message) {
  const ActorId node = activation.node;
  const bool opens_job = message.kind == find_opening_kind(model_);
  if (is_restart_notice(message)) {
    // In the model, the notice of a restart also ends a connection that was opened since.
    for (DataConnection* each : find_job_connections(message, activation.from, node)) {
      servers_.close(each->end_at(node));
    }
  }
  // A Valkey target rejects the handshake for a slot that it owns, and so never gets a snapshot.
  // Here the source has written one, as the proxy accepts every handshake. It must be withheld:
  // a target with paused writes would send no error in time to stop it, and later store the keys.
  const node::DurableState& config = activation.before.config;
  const bool is_rejected =
      opens_job && is_valkey(model_) && config.owner.slots_of(config.me).overlaps(message.slots);
  for (const auto& [connection, bytes] : in_flight_[{activation.message, node}].chunks) {
    Socket& socket = connection->end_at(node);
    if (opens_job && !socket.stream) socket = servers_.connect(node, PortKind::client);
    if (ends_job(message.kind)) {
      servers_.close(socket);
    } else if (node == connection->initiator.node) {
      servers_.send(socket, bytes);
    } else {
      send_to_acceptor(*connection, bytes, /*only_handshake=*/is_rejected);
    }
  }
}

void DataProxy::disconnect_job(ActorId node, protocol::JobId job) {
  for (DataConnection& connection : connections_) {
    if (connection.job == job && connection.has_end_at(node))
      servers_.close(connection.end_at(node));
  }
}

}  // namespace slotlab::replay
