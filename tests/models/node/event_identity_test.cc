// Tests the arguments that identify steps and messages. Trace files store them, so a change to an
// expected value requires a new version of the trace format. See tests/data/walks for examples.
// Model only: no test in this file has a server as its oracle.
#include "models/node/event_identity.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "models/node/step_codes.h"
#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace event_identity_test {

using protocol::JobMessage;

std::string join(const EventArgs& args) {
  std::string text;
  for (const std::string& arg : args) text += (text.empty() ? "" : " ") + arg;
  return text;
}

std::string format_identity(const auto& message) {
  return join(identify(message, *test_settings({})));
}

protocol::Packet make_packet(PacketType type) {
  return with_type(TestNode(B).heartbeat_from(A), type);
}

TEST(EventIdentity, DistinguishesVariantsOfStep) {
  TestNode a(A);
  a.state.expires["j"] = a.state.expires["k"] = {};
  const std::pair<sim::StepCode, const char*> cases[] = {
      {make_step(StepKind::heartbeat, B, protocol::kOutbound), "heartbeat B"},
      {make_step(StepKind::heartbeat, B, protocol::kReplies), "heartbeat-reply B"},
      {make_step(StepKind::full_sync, B), "full-sync B"},
      {make_step(StepKind::full_sync, B, kAheadByPings), "sync-after-ping B"},
      {make_step(StepKind::validity_timeout, B, kProcessEnded), "validity-timeout"},
      {make_step(StepKind::validity_timeout, B, kLinkTimeout), "validity-timeout-unresponsive"},
      {make_step(StepKind::detached, A1, kProcessEnded), "replica-crashed A1"},
      {make_step(StepKind::detached, B, kMasterEnded), "master-crashed B"},
      {make_step(StepKind::detached, A1, kLinkTimeout), "replica-timeout A1"},
      {make_step(StepKind::key_expiry, 0, kKeyExpires), "expire j"},
      {make_step(StepKind::key_expiry, 1, kKeyDeleted), "delete-expired k"},
      {make_step(StepKind::suspect, B, kUnreachable), "suspect B"},
      {make_step(StepKind::suspect, B, kReachable), "suspect-reachable B"},
      {make_step(StepKind::election_timeout, 0, kElectionTimeout), "election-timeout"},
      {make_step(StepKind::election_timeout, 0, kElectionRetry), "election-retry"},
      {make_step(StepKind::update_cluster_state, 0, kRejoinDelayElapsed), "rejoin"},
      {make_step(StepKind::update_cluster_state, 0, kReevaluate), "update-state"},
      {make_step(StepKind::membership_timeout, D, kBlacklist), "blacklist-timeout D"},
      {make_step(StepKind::membership_timeout, D, kHandshake), "handshake-timeout D"},
      {make_step(StepKind::membership_timeout, D, kUnknownNode), "meet D"}};
  for (const auto& [code, text] : cases)
    EXPECT_EQ(join(identify_step(a.state, *a.settings, code)), text);
}

TEST(EventIdentity, DistinguishesNewElectionFromScheduledElection) {
  TestNode a1(A1, {.replicas = true});
  const sim::StepCode code = make_step(StepKind::election_scheduled);
  EXPECT_EQ(join(identify_step(a1.state, *a1.settings, code)), "election-start");
  a1.state.memory.election.scheduled = true;
  EXPECT_EQ(join(identify_step(a1.state, *a1.settings, code)), "election-continue");
}

TEST(EventIdentity, IncludesFlagsOfHeader) {
  protocol::Packet packet = make_packet(PacketType::ping);
  packet.header.offset = 5;
  EXPECT_EQ(format_identity(packet), "PING 3 1 {1,7}");
  packet.header.paused = true;
  EXPECT_EQ(format_identity(packet), "PING 3 1 {1,7} paused=5");
  packet = make_packet(PacketType::auth_request);
  packet.header.replica = packet.header.no_failover = packet.header.force_ack = true;
  packet.header.replica_of = A1;
  EXPECT_EQ(format_identity(packet), "AUTH_REQUEST 3 1 {1,7} master=A1 nofailover forceack");
}

TEST(EventIdentity, MarksNodeOutsideDirectory) {
  protocol::Packet packet = make_packet(PacketType::ping);
  packet.header.replica = true;
  for (const NodeId master : {kNoNode, static_cast<NodeId>(test_settings({})->directory.count())}) {
    packet.header.replica_of = master;
    EXPECT_EQ(format_identity(packet), "PING 3 1 {1,7} master=?");
  }
}

TEST(EventIdentity, IncludesSubjectOfFailAndUpdate) {
  protocol::Packet packet = make_packet(PacketType::fail);
  packet.subject = C;
  EXPECT_EQ(format_identity(packet), "FAIL 3 1 {1,7} about=C");
  packet.subject_epoch = 2;
  packet.subject_slots.add(kSlot8);
  EXPECT_EQ(format_identity(with_type(packet, PacketType::update)),
            "UPDATE 3 1 {1,7} about=C 2 {8}");
}

TEST(EventIdentity, OmitsGossipAboutHealthyNodes) {
  protocol::Packet packet = make_packet(PacketType::pong);
  packet.gossip = {{.node = B}, {.node = C, .pfail = true}, {.node = A1, .fail = true}};
  packet.forgotten = {D};
  EXPECT_EQ(format_identity(packet), "PONG 3 1 {1,7} pfail=C fail=A1 forget=D");
}

TEST(EventIdentity, FlattensNestedReply) {
  protocol::ReplyMessage message;
  message.reply =
      Reply::array({Reply::ok(), Reply::array({{.type = Reply::Type::nil}, Reply::integer(4)}),
                    Reply::bulk("v")});
  EXPECT_EQ(format_identity(message), "array 3 status OK array 2 nil integer 4 bulk v");
}

TEST(EventIdentity, IncludesReplicatedCommand) {
  protocol::ReplicatedCommand command;
  command.offset = 2;
  command.key = "k";
  command.value = "v";
  EXPECT_EQ(format_identity(command), "replicate 2 SET k v");
  command.kind = protocol::ReplicatedCommand::Kind::remove;
  EXPECT_EQ(format_identity(command), "replicate 2 DEL k");
  command.kind = protocol::ReplicatedCommand::Kind::setslot;
  command.args = {"CLUSTER", "SETSLOT", "7", "STABLE"};
  EXPECT_EQ(format_identity(command), "replicate 2 CLUSTER SETSLOT 7 STABLE");
}

TEST(EventIdentity, IncludesMigratedWritesButNotSnapshot) {
  JobMessage message;
  message.kind = JobMessage::Kind::write;
  message.writes = {{.removed = true, .key = "j"}, {.key = "k", .value = "v"}};
  EXPECT_EQ(format_identity(message), "job-write DEL j SET k v");
  message.kind = JobMessage::Kind::snapshot;
  message.slots.add(kSlot7);
  EXPECT_EQ(format_identity(message), "job-snapshot {7}");
}

TEST(EventIdentity, IncludesErrorOnlyForRejectedMigration) {
  JobMessage message;
  message.text = "error";
  EXPECT_EQ(format_identity(message), "job-close");
  message.kind = JobMessage::Kind::reject;
  EXPECT_EQ(format_identity(message), "job-reject error");
}

}  // namespace event_identity_test
}  // namespace slotlab::node
