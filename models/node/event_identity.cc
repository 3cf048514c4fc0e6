#include "models/node/event_identity.h"

#include <array>
#include <iterator>

#include "models/node/step_codes.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

// Indexed by JobMessage::Kind and Reply::Type.
constexpr const char* kJobMessageNames[] = {"job-start", "job-wait",  "job-snapshot", "job-reject",
                                            "job-ready", "job-write", "job-paused",   "job-request",
                                            "job-grant", "job-close"};
static_assert(std::size(kJobMessageNames) ==
              static_cast<std::size_t>(protocol::JobMessage::Kind::close) + 1);
constexpr const char* kReplyTypeNames[] = {"status", "error", "integer", "bulk", "array", "nil"};
static_assert(std::size(kReplyTypeNames) == static_cast<std::size_t>(Reply::Type::nil) + 1);

std::string identify_node(const NodeSettings& settings, NodeId node) {
  return index(node) < settings.directory.count() ? settings.directory[node].name : "?";
}

std::string identify_slots(const NodeSettings& settings, const SlotSet& slots) {
  std::string text = "{";
  protocol::append_slots(text, settings.slots, slots);
  text += '}';
  return text;
}

void append_reply_args(EventArgs& args, const Reply& reply) {
  args.emplace_back(kReplyTypeNames[static_cast<std::size_t>(reply.type)]);
  if (reply.type == Reply::Type::array) {
    args.push_back(std::to_string(reply.items.size()));
    for (const Reply& item : reply.items) append_reply_args(args, item);
  } else if (reply.type != Reply::Type::nil) {
    args.push_back(reply.type == Reply::Type::integer ? std::to_string(reply.number) : reply.text);
  }
}

// Identifies a step by its name, followed by whatever it refers to.
struct StepIdentifier {
  const NodeState& state;
  const NodeSettings& settings;
  sim::StepCode code;
  std::uint8_t b = step_b(code);

  EventArgs with_node(const char* name) const {
    return {name, identify_node(settings, step_node(code))};
  }
  EventArgs with_reporter(const char* name) const {
    return {name, identify_node(settings, step_node(code)), identify_node(settings, NodeId{b})};
  }
  EventArgs with_job(const char* name) const {
    return {name, identify_node(settings, step_node(code)), std::to_string(b)};
  }
  EventArgs with_key(const char* name) const {
    const auto position = static_cast<std::ptrdiff_t>(step_node(code));
    return {name, std::next(state.expires.begin(), position)->first};
  }
  EventArgs with_target(const char* name) const { return {name, state.memory.migration->address}; }
  EventArgs with_target_and_keys(const char* name) const {
    const Migration& migration = *state.memory.migration;
    return {name, migration.address, std::to_string(migration.keys.size())};
  }
  EventArgs identify_step() const;
  EventArgs identify_migration_step() const;
};

EventArgs StepIdentifier::identify_step() const {
  switch (step_kind(code)) {
    case StepKind::heartbeat:
      return with_node(b == protocol::kOutbound ? "heartbeat" : "heartbeat-reply");
    case StepKind::ping:
      return with_node("ping");
    case StepKind::full_sync:
      return with_node(b == kAheadByPings ? "sync-after-ping" : "full-sync");
    case StepKind::load_snapshot:
      return {"load-snapshot", identify_node(settings, state.memory.replicating_from)};
    case StepKind::setslot_timeout:
      return {"setslot-timeout", std::to_string(b + 1)};
    case StepKind::wait_timeout:
      return {"wait-timeout", std::to_string(b + 1)};
    case StepKind::unpause:
      return {"unpause"};
    case StepKind::validity_timeout:
      return {b == kProcessEnded ? "validity-timeout" : "validity-timeout-unresponsive"};
    case StepKind::detached:
      return with_node(std::array{"replica-timeout", "replica-crashed", "master-crashed"}.at(b));
    case StepKind::end_of_save:
      return {"end-of-save"};
    case StepKind::lag:
      return {b == kSaveLate ? "save-late" : "rejoin-late"};
    case StepKind::late_work:
      return {"save"};
    case StepKind::key_expiry:
      return with_key(b == kKeyExpires ? "expire" : "delete-expired");
    case StepKind::suspect:
      return with_node(b == kReachable ? "suspect-reachable" : "suspect");
    case StepKind::report_timeout:
      return with_reporter("report-timeout");
    case StepKind::fail_undo_timeout:
      return with_node("fail-undo-timeout");
    case StepKind::vote_cooldown:
      return with_node("vote-cooldown");
    case StepKind::election_scheduled:
      return {state.memory.election.scheduled ? "election-continue" : "election-start"};
    case StepKind::election_due:
      return {"election-due"};
    case StepKind::election_timeout:
      return {b == kElectionTimeout ? "election-timeout" : "election-retry"};
    case StepKind::manual_failover_timeout:
      return {"manual-failover-timeout"};
    case StepKind::update_cluster_state:
      return {b == kRejoinDelayElapsed ? "rejoin" : "update-state"};
    case StepKind::membership_timeout:
      if (b == kUnknownNode) return with_node("meet");
      return with_node(b == kHandshake ? "handshake-timeout" : "blacklist-timeout");
    case StepKind::migrate_replica:
      return with_node("migrate-replica");
    default:
      return identify_migration_step();
  }
}

EventArgs StepIdentifier::identify_migration_step() const {
  switch (step_kind(code)) {
    case StepKind::migrate_connect:
      return with_target_and_keys("migrate-connect");
    case StepKind::migrate_refused:
      return with_target("migrate-refused");
    case StepKind::migrate_connect_timeout:
      return with_target("migrate-connect-timeout");
    case StepKind::migrate_read_timeout:
      return with_target("migrate-read-timeout");
    case StepKind::migrate_slow_target:
      return with_target("migrate-slow-target");
    case StepKind::migrate_reset:
      return with_target("migrate-reset");
    case StepKind::job_resume:
      return with_job("job-resume");
    case StepKind::job_pause_timeout:
      return with_job("job-pause-timeout");
    case StepKind::job_disconnect:
      return with_job("job-disconnect");
    case StepKind::job_timeout:
      return with_job("job-timeout");
    case StepKind::job_start:
      return with_job("job-start");
    default:
      SIM_ASSERT(false, "invalid step kind");
  }
}

}  // namespace

EventArgs identify_step(const NodeState& state, const NodeSettings& settings, sim::StepCode code) {
  return StepIdentifier{state, settings, code}.identify_step();
}

// Hot path: a timed run identifies every packet to compute its fingerprint.
EventArgs identify(const protocol::Packet& packet, const NodeSettings& settings) {
  const protocol::Header& header = packet.header;
  EventArgs args;
  args.reserve(6);
  const auto add_node = [&](const char* key, NodeId node) {
    args.push_back(std::string(key).append(identify_node(settings, node)));
  };
  args.emplace_back(protocol::packet_name(header.type));
  args.push_back(std::to_string(header.current_epoch));
  args.push_back(std::to_string(header.config_epoch));
  args.push_back(identify_slots(settings, header.slots));
  if (packet.subject != kNoNode) add_node("about=", packet.subject);
  if (header.type == PacketType::update) {
    args.push_back(std::to_string(packet.subject_epoch));
    args.push_back(identify_slots(settings, packet.subject_slots));
  }
  if (header.replica) add_node("master=", header.replica_of);
  if (header.no_failover) args.emplace_back("nofailover");
  if (header.paused) args.push_back("paused=" + std::to_string(header.offset));
  if (header.force_ack) args.emplace_back("forceack");
  for (const protocol::GossipEntry& entry : packet.gossip) {
    if (entry.fail || entry.pfail) add_node(entry.fail ? "fail=" : "pfail=", entry.node);
  }
  for (const NodeId node : packet.forgotten) add_node("forget=", node);
  return args;
}

EventArgs identify(const protocol::Command& command, const NodeSettings&) { return command.args; }

EventArgs identify(const protocol::ReplyMessage& message, const NodeSettings&) {
  EventArgs args;
  append_reply_args(args, message.reply);
  return args;
}

EventArgs identify(const protocol::ConnectionClosed& closed, const NodeSettings&) {
  return {"closed", std::to_string(closed.connection)};
}

EventArgs identify(const protocol::Disconnected&, const NodeSettings&) { return {"disconnected"}; }

EventArgs identify(const protocol::SyncRequest& request, const NodeSettings& settings) {
  return {"sync-request", identify_node(settings, request.replica)};
}

EventArgs identify(const protocol::SyncContinue& reply, const NodeSettings& settings) {
  return {"sync-continue", identify_node(settings, reply.master),
          std::to_string(reply.commands.size())};
}

EventArgs identify(const protocol::SyncData& data, const NodeSettings& settings) {
  return {"sync-data", identify_node(settings, data.master), std::to_string(data.offset)};
}

EventArgs identify(const protocol::ReplicatedCommand& command, const NodeSettings&) {
  using CommandKind = protocol::ReplicatedCommand::Kind;
  const std::string offset = std::to_string(command.offset);
  if (command.kind == CommandKind::set)
    return {"replicate", offset, "SET", command.key, command.value};
  if (command.kind == CommandKind::remove) return {"replicate", offset, "DEL", command.key};
  EventArgs args = {"replicate", offset};
  append_range(args, command.args);
  return args;
}

EventArgs identify(const protocol::ReplicationAck& ack, const NodeSettings& settings) {
  return {"ack", identify_node(settings, ack.replica), std::to_string(ack.offset)};
}

EventArgs identify(const protocol::ReplicaDetach& message, const NodeSettings& settings) {
  return {"detach", identify_node(settings, message.replica)};
}

EventArgs identify(const protocol::JobMessage& message, const NodeSettings& settings) {
  EventArgs args = {kJobMessageNames[static_cast<std::size_t>(message.kind)]};
  if (!message.slots.empty()) args.push_back(identify_slots(settings, message.slots));
  if (message.kind == protocol::JobMessage::Kind::reject) args.push_back(message.text);
  if (message.kind != protocol::JobMessage::Kind::write) return args;
  for (const protocol::KeyWrite& write : message.writes) {
    args.emplace_back(write.removed ? "DEL" : "SET");
    args.push_back(write.key);
    if (!write.removed) args.push_back(write.value);
  }
  return args;
}

EventArgs identify(const protocol::ReplicatedJob& job, const NodeSettings& settings) {
  return {"replicate-job", std::to_string(job.offset), identify_slots(settings, job.slots)};
}

}  // namespace slotlab::node
