// The connections of atomic slot migrations. Valkey's source opens one; Redis's target opens one
// for the stream and one for the snapshot. SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c;
// Redis 8.6.2, src/cluster_asm.c.
#include <algorithm>
#include <utility>

#include "models/protocol/packet.h"
#include "sim/base/text.h"
#include "tools/analysis/replay/comparison.h"
#include "tools/analysis/replay/data_proxy.h"

namespace slotlab::replay {
namespace {

using protocol::JobMessage;
using JobKind = JobMessage::Kind;

bool is_source_driven(const ModelRun& model) {
  return model.settings().migrations == node::AtomicMigration::by_source;
}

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

// A message without a job reports a restart, and applies to all connections between the two nodes.
std::vector<DataProxy::Connection*> DataProxy::find_job_connections(const JobMessage& message,
                                                                    ActorId sender,
                                                                    ActorId receiver) {
  poll();
  std::vector<Connection*> found;
  for (Connection& each : connections_) {
    if (each.purpose != Purpose::job || !each.established) continue;
    if (each.end_at(sender).node != sender || each.end_at(receiver).node != receiver) continue;
    const bool has_job = each.job == message.job && each.attempt == message.attempt;
    if (has_job || message.job.initiator == protocol::kNoNode) found.push_back(&each);
  }
  return found;
}

// The model sends a whole handshake as one message. To obtain it, the proxy accepts each command in
// place of the peer, and deliver_job() checks later that the peer replies the same.
void DataProxy::acknowledge_handshake(Connection& connection) {
  while (true) {
    const std::vector<Frame> frames = split_frames(servers_.receive(connection.initiator));
    if (connection.acknowledged_frames >= frames.size()) return;
    const std::string reply = find_handshake_reply(frames[connection.acknowledged_frames++].args);
    if (reply.empty()) return;
    connection.early_replies += reply;
    servers_.send(connection.initiator, reply);
  }
}

// Reads the acceptor's output, and removes the replies that the initiator has already received.
void DataProxy::drop_early_replies(Connection& connection) {
  std::string& input = servers_.receive(connection.acceptor);
  std::string& expected = connection.early_replies;
  const auto [in_input, in_expected] = std::ranges::mismatch(input, expected);
  input.erase(input.begin(), in_input);
  expected.erase(expected.begin(), in_expected);
}

void DataProxy::open_job(const JobMessage& message, ActorId initiator, ActorId peer) {
  // Attempt numbers wrap around.
  for (Connection* earlier : find_job_connections(message, initiator, peer)) earlier->job = {};
  // Redis retries an import in any tenth tick, and may have tried the previous owner of the slots.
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
    acknowledge_handshake(*connection);
    return true;
  };
  if (servers_.tick_until(initiator, adopt_oldest) && !is_source_driven(model_)) adopt_oldest();
}

// Runs the server until it has written the counterpart of the message.
void DataProxy::await_job_message(const Activation& activation, const sim::Output& output) {
  const JobMessage& message = *message_as<JobMessage>(output.message);
  const ActorId node = activation.node;
  const bool by_source = is_source_driven(model_);
  if (message.kind == (by_source ? JobKind::snapshot : JobKind::start)) {
    open_job(message, node, output.to);
  }
  const std::string keyword = find_job_keyword(message.kind, by_source);
  const auto is_written = [&] {
    return std::ranges::any_of(find_job_connections(message, node, output.to), [&](auto* each) {
      return to_upper(each->end_at(node).input).find(keyword) != std::string::npos;
    });
  };
  if (!keyword.empty() && !servers_.tick_until(node, is_written)) {
    throw Divergence{node, "migration message to " + model_.name(output.to), keyword, "none"};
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
      if (message->kind == JobKind::close || message->kind == JobKind::reject) {
        in_flight_[key].chunks.emplace_back(connection, "");
        continue;
      }
      messages[connection].push_back(key);
      const bool uses_both = message->kind == JobKind::start || message->kind == JobKind::snapshot;
      if (!uses_both) break;
    }
  }
  for (Connection& each : connections_) {
    if (messages.contains(&each)) assign(each, activation.node, messages[&each]);
  }
}

void DataProxy::deliver_job(const Activation& activation, const JobMessage& message) {
  const ActorId node = activation.node;
  const JobKind opening = is_source_driven(model_) ? JobKind::snapshot : JobKind::start;
  if (message.job.initiator == protocol::kNoNode) {
    // In the model, the notice of a restart also ends a connection that was opened since.
    for (Connection* each : find_job_connections(message, activation.from, node)) {
      servers_.close(each->end_at(node));
    }
  }
  // A paused target postpones its rejection, and would then write the keys of a slot that it owns.
  const node::DurableState& config = activation.before.config;
  const bool is_rejected = message.kind == opening && is_source_driven(model_) &&
                           config.owner.slots_of(config.me).overlaps(message.slots);
  for (const auto& [connection, bytes] : in_flight_[{activation.message, node}].chunks) {
    Socket& socket = connection->end_at(node);
    if (message.kind == JobKind::close || message.kind == JobKind::reject) servers_.close(socket);
    if (message.kind == opening && !socket.stream) socket = servers_.connect(node, Port::client);
    if (&socket == &connection->initiator) {
      servers_.send(socket, bytes);
      continue;
    }
    for (const Frame& frame : split_frames(bytes)) {
      // The initiator would have stopped at an error.
      if (socket.input.starts_with('-')) break;
      if (is_rejected && find_handshake_reply(frame.args).empty()) break;
      // Redis nodes agree on a secret through heartbeats, which the run need not contain.
      servers_.send(socket,
                    frame.args[0] == "AUTH" ? "DEBUG MARK-INTERNAL-CLIENT\r\n" : frame.bytes);
      drop_early_replies(*connection);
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
