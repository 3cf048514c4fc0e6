// Tests how each client policy handles each kind of reply. The test acts as the nodes: it inspects
// the requests and supplies the replies.
#include "models/client/client.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace slotlab::client {
namespace client_test {

using protocol::Reply;

const std::string kMovedToB = "MOVED 3300 127.0.0.1:7002";
const std::string kMovedToC = "MOVED 3300 127.0.0.1:7003";
const std::string kAskB = "ASK 3300 127.0.0.1:7002";

Policy get_policy(const std::string& name) { return find_policy(name).value(); }
ProgramItem single_command(Args args) {
  return {.kind = ProgramItem::Kind::commands, .commands = {std::move(args)}};
}
const ProgramItem kGet = single_command({"GET", "{b}1"});

// One session with nodes A, B and C. By default, its slot map assigns the slot of {b} to A.
class ClientHarness {
 public:
  explicit ClientHarness(Policy policy, std::vector<ProgramItem> program = {kGet, kGet},
                         bool with_map = true, std::uint8_t reads_from = kUnknownNode) {
    ClientsConfig spec;
    for (std::uint8_t i = 0; i < 3; ++i) {
      spec.nodes.push_back({std::string(1, static_cast<char>('A' + i)), /*id=*/"", sim::ActorId{i},
                            "127.0.0.1", static_cast<std::uint16_t>(7001 + i)});
    }
    SessionConfig session;
    session.name = "c";
    session.policy = std::move(policy);
    session.program = std::move(program);
    if (with_map) session.slot_map[3300] = 0;
    session.seed_nodes = {0, 1, 2};
    session.reads_from = reads_from;
    spec.sessions = {session};
    spec.initial_keys = {"{b}1"};
    spec.max_redirects = 100;
    clients_ = std::make_unique<Clients>(std::make_shared<const ClientsConfig>(std::move(spec)));
  }

  // Takes the step whose label starts with `prefix` and returns the requests sent in that event.
  std::vector<std::string> take_step(const std::string& prefix) {
    std::vector<sim::EnabledStep> enabled_steps;
    clients_->enabled_steps(enabled_steps);
    const auto enabled =
        std::find_if(enabled_steps.begin(), enabled_steps.end(), [&](const sim::EnabledStep& each) {
          return clients_->describe_step(each.code).text().starts_with(prefix);
        });
    if (enabled == enabled_steps.end()) return {"no such step: " + prefix};
    sim::Effects effects;
    clients_->take(enabled->code, effects);
    std::vector<std::string> sent;
    collect(effects, sent);
    return sent;
  }
  std::vector<std::string> send_next() { return take_step("c -> "); }

  // Replies to the oldest outstanding request and returns the requests sent in the same event.
  std::vector<std::string> deliver_reply(Reply reply) {
    const auto [node, connection] = outstanding_.front();
    outstanding_.pop_front();
    protocol::ReplyMessage message;
    message.reply = std::move(reply);
    message.connection = connection;
    sim::Effects effects;
    clients_->receive(node, 0, message, effects);
    std::vector<std::string> sent;
    collect(effects, sent);
    return sent;
  }
  std::vector<std::string> deliver_error(const std::string& error) {
    return deliver_reply(Reply::error(error));
  }
  void drop_reply() {
    const auto [node, connection] = outstanding_.front();
    outstanding_.pop_front();
    protocol::Command request;
    request.connection = connection;
    sim::Effects effects;
    clients_->on_call_failed(node, request, effects);
  }

  // Delivers a reply from A on the given connection, regardless of the outstanding requests.
  void deliver_late_reply(Reply reply, std::uint8_t connection) {
    protocol::ReplyMessage message;
    message.reply = std::move(reply);
    message.connection = connection;
    sim::Effects effects;
    clients_->receive(sim::ActorId{0}, 0, message, effects);
  }

  bool is_finished() const { return clients_->is_finished(0); }
  const SessionState& session() const { return clients_->state().sessions[0]; }
  bool is_violated() const { return !clients_->state().wrong_replies.empty(); }

 private:
  void collect(const sim::Effects& effects, std::vector<std::string>& sent) {
    for (const sim::Output& output : effects.outputs) {
      const auto& command = dynamic_cast<const protocol::Command&>(*output.message);
      sent.push_back(std::string(1, "ABC"[index(output.to)]) + ": " + protocol::to_text(command));
      outstanding_.emplace_back(output.to, command.connection);
    }
  }

  std::unique_ptr<Clients> clients_;
  std::deque<std::pair<sim::ActorId, std::uint8_t>> outstanding_;
};

using Sent = std::vector<std::string>;
const Sent kToA = {"A: GET {b}1"}, kToB = {"B: GET {b}1"}, kToC = {"C: GET {b}1"};
const Sent kAskingToB = {"B: ASKING", "B: GET {b}1"};
const Reply kV0 = Reply::bulk("v0");

TEST(Client, RoutesBySlotMapAndFinishes) {
  ClientHarness harness(get_policy("careful"));
  EXPECT_EQ(harness.send_next(), kToA);
  harness.deliver_reply(kV0);
  EXPECT_EQ(harness.send_next(), kToA);
  EXPECT_FALSE(harness.is_finished());
  harness.deliver_reply(kV0);
  EXPECT_TRUE(harness.is_finished());
  EXPECT_FALSE(harness.is_violated());
  EXPECT_EQ(harness.session().peak_redirects, 0);
}

TEST(Client, MovedUpdatesSlotMap) {
  ClientHarness harness(get_policy("careful"));
  harness.send_next();
  harness.deliver_error(kMovedToB);
  EXPECT_EQ(harness.send_next(), kToB);
  harness.deliver_reply(kV0);
  EXPECT_EQ(harness.send_next(), kToB);
  EXPECT_EQ(harness.session().peak_redirects, 1);
}

TEST(Client, AskAppliesToOneCommand) {
  ClientHarness harness(get_policy("careful"));
  harness.send_next();
  harness.deliver_error(kAskB);
  EXPECT_EQ(harness.send_next(), kAskingToB);
  harness.deliver_reply(Reply::ok());
  harness.deliver_reply(kV0);
  EXPECT_EQ(harness.send_next(), kToA);
}

TEST(Client, NoAskingPolicyOmitsAsking) {
  ClientHarness harness(get_policy("no-asking"));
  harness.send_next();
  harness.deliver_error(kAskB);
  EXPECT_EQ(harness.send_next(), kToB);
}

TEST(Client, SendsUnpipelinedAskingInSeparateEvent) {
  ClientHarness harness(get_policy("unpipelined-asking"));
  harness.send_next();
  harness.deliver_error(kAskB);
  EXPECT_EQ(harness.send_next(), Sent{"B: ASKING"});
  harness.deliver_reply(Reply::ok());
  EXPECT_EQ(harness.send_next(), kToB);
}

TEST(Client, MapOnAskPolicyTreatsAskAsMoved) {
  ClientHarness harness(get_policy("map-on-ask"));
  harness.send_next();
  harness.deliver_error(kAskB);
  EXPECT_EQ(harness.send_next(), kAskingToB);
  harness.deliver_reply(Reply::ok());
  harness.deliver_reply(kV0);
  EXPECT_EQ(harness.send_next(), kToB);
}

TEST(Client, StickyPolicyStaysOnRedirectionTarget) {
  for (const char* name : {"redisc", "redis-cli"}) {
    ClientHarness harness(get_policy(name));
    harness.send_next();
    harness.deliver_error(kAskB);
    EXPECT_EQ(harness.send_next(), kAskingToB) << name;
    harness.deliver_reply(Reply::ok());
    harness.deliver_reply(kV0);
    EXPECT_EQ(harness.send_next(), kToB) << name;
  }
}

TEST(Client, RedisCliDoesNotUpdateSlotMap) {
  ClientHarness redis_cli(get_policy("redis-cli"));
  redis_cli.send_next();
  redis_cli.deliver_error(kMovedToC);
  EXPECT_EQ(redis_cli.session().slot_map.at(3300), 0);
  EXPECT_EQ(redis_cli.send_next(), kToC);
  ClientHarness redisc(get_policy("redisc"));
  redisc.send_next();
  redisc.deliver_error(kMovedToC);
  EXPECT_EQ(redisc.session().slot_map.at(3300), 2);
}

TEST(Client, KnownNodesOnlyPolicyIgnoresUnknownTarget) {
  ClientHarness harness(get_policy("known-nodes-only"));
  harness.send_next();
  harness.deliver_error(kMovedToB);
  EXPECT_EQ(harness.send_next(), kToA);
}

// A CLUSTER SLOTS reply that assigns all slots to C.
const Reply kAllAtC = Reply::array({Reply::array(
    {Reply::integer(0), Reply::integer(16383),
     Reply::array({Reply::bulk("127.0.0.1"), Reply::integer(7003), Reply::bulk("id")})})});

TEST(Client, RefreshingPolicyReloadsSlotMap) {
  ClientHarness harness(get_policy("refreshing"));
  harness.send_next();
  harness.deliver_error(kMovedToB);
  EXPECT_EQ(harness.take_step("c -> C: CLUSTER SLOTS"), Sent{"C: CLUSTER SLOTS"});
  harness.deliver_reply(kAllAtC);
  EXPECT_EQ(harness.session().slot_map.at(3300), 2);
  EXPECT_FALSE(harness.session().refresh_due);
}

TEST(Client, LoadsMissingSlotMapFirst) {
  ClientHarness harness(get_policy("careful"), {kGet}, false);
  EXPECT_EQ(harness.take_step("c -> B: CLUSTER SLOTS"), Sent{"B: CLUSTER SLOTS"});
  harness.deliver_reply(Reply::array({}));  // No slot is assigned.
  EXPECT_TRUE(harness.session().slot_map.empty());
}

TEST(Client, RetriesFromSlotMapAfterTryAgain) {
  ClientHarness harness(get_policy("careful"), {single_command({"MGET", "{b}1", "{b}2"})});
  harness.send_next();
  harness.deliver_error(kAskB);
  EXPECT_EQ(harness.send_next(), (Sent{"B: ASKING", "B: MGET {b}1 {b}2"}));
  harness.deliver_reply(Reply::ok());
  harness.deliver_error("TRYAGAIN Multiple keys request during rehashing of slot");
  EXPECT_EQ(harness.send_next(), Sent{"A: MGET {b}1 {b}2"});
}

TEST(Client, FailsAfterMaxAttempts) {
  ClientHarness harness(get_policy("careful"), {kGet});
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(harness.send_next(), kToA) << i;
    harness.deliver_error("CLUSTERDOWN The cluster is down");
  }
  EXPECT_TRUE(harness.is_finished());
  EXPECT_EQ(harness.session().errors, 1);
}

TEST(Client, KeepsRetryingWithUnlimitedAttempts) {
  Policy unlimited = get_policy("careful");
  unlimited.max_attempts = 0;
  ClientHarness harness(unlimited, {kGet});
  for (int i = 0; i < 300; ++i) {
    ASSERT_EQ(harness.send_next(), i % 2 == 0 ? kToA : kToB) << i;
    harness.deliver_error(i % 2 == 0 ? kMovedToB : "MOVED 3300 127.0.0.1:7001");
  }
  EXPECT_EQ(harness.session().peak_redirects, 101);  // Saturates at the bound + 1.
}

TEST(Client, DoesNotRetryOtherErrors) {
  ClientHarness harness(get_policy("careful"), {kGet});
  harness.send_next();
  harness.deliver_error("ERR unknown");
  EXPECT_TRUE(harness.is_finished());
  EXPECT_EQ(harness.session().errors, 1);
}

TEST(Client, RetriesLostReplyOnlyWithResendingPolicy) {
  ClientHarness careful(get_policy("careful"), {single_command({"SET", "{b}1", "x"}), kGet});
  careful.send_next();
  careful.drop_reply();
  EXPECT_EQ(careful.session().errors, 1);
  EXPECT_EQ(careful.send_next(), kToA);
  careful.deliver_reply(Reply::bulk("x"));  // The SET may have been executed.
  EXPECT_FALSE(careful.is_violated());
  ClientHarness resending(get_policy("resending"), {single_command({"SET", "{b}1", "x"})});
  resending.send_next();
  resending.drop_reply();
  EXPECT_EQ(resending.send_next(), Sent{"A: SET {b}1 x"});
}

TEST(Client, IgnoresLateReplyOnDroppedConnection) {
  ClientHarness harness(get_policy("resending"), {single_command({"SET", "{b}1", "x"})});
  harness.send_next();
  harness.drop_reply();
  EXPECT_EQ(harness.send_next(), Sent{"A: SET {b}1 x"});
  harness.deliver_late_reply(Reply::error("ERR late reply to the first attempt"), 0);
  EXPECT_FALSE(harness.is_finished());
  harness.deliver_reply(Reply::ok());
  EXPECT_TRUE(harness.is_finished());
  EXPECT_EQ(harness.session().errors, 0);
}

TEST(Client, LostReplyFailsWholePipeline) {
  ClientHarness harness(
      get_policy("careful"),
      {{.kind = ProgramItem::Kind::commands, .commands = {{"GET", "{b}1"}, {"SET", "{b}1", "x"}}},
       kGet});
  harness.send_next();
  harness.drop_reply();
  EXPECT_EQ(harness.session().errors, 2);
  EXPECT_EQ(harness.session().item, 1);
}

TEST(Client, PipelineRetriesOnlyRedirectedCommands) {
  ClientHarness harness(
      get_policy("careful"),
      {{.kind = ProgramItem::Kind::commands, .commands = {{"GET", "{b}1"}, {"SET", "{b}2", "x"}}}});
  EXPECT_EQ(harness.send_next(), (Sent{"A: GET {b}1", "A: SET {b}2 x"}));
  harness.deliver_reply(kV0);
  harness.deliver_error(kAskB);
  EXPECT_EQ(harness.send_next(), (Sent{"B: ASKING", "B: SET {b}2 x"}));
}

TEST(Client, ReadsGoToTheReplicaFirstAndWritesToTheMaster) {
  ClientHarness harness(get_policy("careful"), {kGet, single_command({"SET", "{b}1", "x"}), kGet},
                        true, 2);
  EXPECT_EQ(harness.send_next(), (Sent{"C: READONLY", "C: GET {b}1"}));
  harness.deliver_reply(Reply::ok());
  harness.deliver_error("LOADING the data set");
  EXPECT_EQ(harness.send_next(), Sent{"A: GET {b}1"});
  harness.deliver_reply(kV0);
  EXPECT_EQ(harness.send_next(), Sent{"A: SET {b}1 x"});
  harness.deliver_reply(Reply::ok());
  EXPECT_EQ(harness.send_next(), (Sent{"C: READONLY", "C: GET {b}1"}));
  harness.deliver_reply(Reply::ok());
  harness.deliver_reply(kV0);  // The replica returns a stale value.
  EXPECT_TRUE(harness.is_violated());
}

TEST(Client, SplitsBatchByNode) {
  const std::vector<Args> commands = {{"GET", "{b}1"}, {"GET", "foo"}, {"SET", "{b}2", "x"}};
  ClientHarness harness(get_policy("careful"),
                        {{.kind = ProgramItem::Kind::batch, .commands = commands}});
  EXPECT_EQ(harness.send_next(), (Sent{"A: GET {b}1", "A: SET {b}2 x"}));
  harness.deliver_reply(kV0);
  harness.deliver_error(kAskB);
  // The slot of foo is not in the map.
  EXPECT_EQ(harness.take_step("c -> B: CLUSTER"), Sent{"B: CLUSTER SLOTS"});
  harness.deliver_reply(kAllAtC);
  EXPECT_EQ(harness.send_next(), Sent{"C: GET foo"});
  harness.deliver_reply(Reply::nil());
  EXPECT_EQ(harness.send_next(), (Sent{"B: ASKING", "B: SET {b}2 x"}));
  harness.deliver_reply(Reply::ok());
  harness.deliver_reply(Reply::ok());
  EXPECT_TRUE(harness.is_finished());
}

TEST(Client, RetriesWholeTransaction) {
  ClientHarness harness(get_policy("careful"), {{.kind = ProgramItem::Kind::transaction,
                                                 .commands = {{"SET", "{b}1", "x"}}}});
  EXPECT_EQ(harness.send_next(), Sent{"A: MULTI"});
  harness.deliver_reply(Reply::ok());
  EXPECT_EQ(harness.send_next(), Sent{"A: SET {b}1 x"});
  EXPECT_EQ(harness.deliver_error(kMovedToB), Sent{"A: DISCARD"});
  harness.deliver_reply(Reply::ok());
  EXPECT_EQ(harness.send_next(), Sent{"B: MULTI"});
  harness.deliver_reply(Reply::ok());
  EXPECT_EQ(harness.send_next(), Sent{"B: SET {b}1 x"});
  harness.deliver_reply(Reply::status("QUEUED"));
  EXPECT_EQ(harness.send_next(), Sent{"B: EXEC"});
  harness.deliver_reply(Reply::array({Reply::ok()}));
  EXPECT_TRUE(harness.is_finished());
  EXPECT_FALSE(harness.is_violated());
}

TEST(Client, DetectsNonLinearizableReply) {
  ClientHarness harness(get_policy("careful"), {kGet});
  harness.send_next();
  harness.deliver_reply(Reply::bulk("never written"));
  EXPECT_TRUE(harness.is_violated());
}

TEST(Clients, AbandonsAWriteOnceAndKeepsItPending) {
  const auto make_clients = [](const ProgramItem& item) {
    ClientsConfig spec;
    spec.nodes = {{"A", /*id=*/"", sim::ActorId{0}, "127.0.0.1", 7001}};
    spec.linked_nodes = {sim::ActorId{0}};
    SessionConfig& session = spec.sessions.emplace_back();
    session.policy = get_policy("resending");
    session.program = {item};
    session.slot_map[3300] = 0;
    return Clients(std::make_shared<const ClientsConfig>(std::move(spec)));
  };
  const auto find_last_step = [](const Clients& clients) {
    std::vector<sim::EnabledStep> steps;
    clients.enabled_steps(steps);
    return steps.back();
  };
  EXPECT_EQ(find_last_step(make_clients(kGet)).guard, sim::Guard::unreachable);
  Clients clients = make_clients(single_command({"SET", "{b}1", "v"}));
  ASSERT_EQ(find_last_step(clients).guard, sim::Guard::unresponsive);
  sim::Effects effects;
  clients.take(find_last_step(clients).code, effects);
  ASSERT_EQ(effects.outputs.size(), 1u);
  EXPECT_EQ(effects.outputs[0].kind, sim::Output::Kind::send);
  EXPECT_TRUE(clients.state().outstanding.empty());
  EXPECT_EQ(format_value(clients.state().registers.at("{b}1").possible_values()), "nothing or v");
  EXPECT_EQ(find_last_step(clients).guard, sim::Guard::unreachable);
}

}  // namespace client_test
}  // namespace slotlab::client
