// Tests plan execution, both in isolation and in a small system whose nodes send fixed replies.
#include "models/operator/operator.h"

#include <gtest/gtest.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "models/protocol/command.h"
#include "models/protocol/packet.h"
#include "sim/system/world.h"

namespace slotlab::oper {
namespace operator_test {

using protocol::Reply;
using protocol::ReplyMessage;
using sim::ActorId;

constexpr ActorId kA{0};
constexpr ActorId kB{1};
constexpr ActorId kOperator{2};
const std::string kIdOfB(40, 'b');

PlanStep make_send_step(const std::string& label, ActorId target, ErrorPolicy policy = {}) {
  PlanStep step = make_setslot_step(target == kA ? "A" : "B", 7, "NODE", "B");
  step.label.value = label;
  step.error_policy = policy;
  return step;
}

PlanStep make_move_step(const std::string& label, ErrorPolicy policy = {}) {
  PlanStep step = make_migrate_step(7, "A", "B");
  step.label.value = label;
  step.error_policy = policy;
  return step;
}

Operator make_operator(Plan plan, bool fair = false) {
  OperatorConfig config;
  config.fair = fair;
  config.binding.nodes.identities = {{.name = "A", .id = std::string(40, 'a'), .actor = kA},
                                     {.name = "B", .id = kIdOfB, .actor = kB, .port = 7002}};
  config.binding.dependencies = {{"other", {ActorId{3}, 0, "other has ended"}},
                                 {"4", {ActorId{3}, 1, "step 4 is done"}}};
  return Operator(std::move(plan), std::move(config));
}

ReplyMessage make_reply_message(Reply reply) {
  ReplyMessage message;
  message.reply = std::move(reply);
  return message;
}

std::vector<sim::EnabledStep> get_enabled_steps(const Operator& op) {
  std::vector<sim::EnabledStep> out;
  op.enabled_steps(out);
  return out;
}

// Sends the next command and delivers `reply`. Returns the arguments that were sent.
std::vector<std::string> step(Operator& op, const Reply& reply) {
  sim::Effects effects;
  op.take(Operator::kNextCommand, effects);
  SIM_ASSERT(effects.outputs.size() == 1);
  const auto& command = dynamic_cast<const protocol::Command&>(*effects.outputs[0].message);
  op.receive(effects.outputs[0].to, 0, make_reply_message(reply), effects);
  return command.args;
}

// Polls the other operator once and delivers its reply.
void poll_dependency(Operator& op, Operator& other) {
  sim::Effects query, response;
  ASSERT_EQ(get_enabled_steps(op).at(0).code, Operator::kPollDependency);
  op.take(Operator::kPollDependency, query);
  ASSERT_EQ(query.outputs.size(), 1u);
  other.receive(kOperator, 0, *query.outputs[0].message, response);
  ASSERT_EQ(response.outputs.size(), 1u);
  op.receive(ActorId{3}, 0, *response.outputs[0].message, query);
}

TEST(Operator, WaitsForProgressOfAnotherOperator) {
  for (const std::uint16_t required_steps : {std::uint16_t{1}, std::uint16_t{0}}) {
    PlanStep dependent = make_send_step("late", kA);
    dependent.wait_for.emplace().value = required_steps == 0 ? "other" : "4";
    Operator op = make_operator({dependent});
    Operator other = make_operator({make_send_step("4", kB), make_send_step("5", kB)});
    poll_dependency(op, other);
    EXPECT_EQ(get_enabled_steps(op).at(0).code, Operator::kPollDependency)
        << "dependency not met yet";
    step(other, Reply::ok());
    poll_dependency(op, other);
    EXPECT_EQ(get_enabled_steps(op).at(0).code == Operator::kNextCommand, required_steps == 1);
    if (required_steps == 1) continue;
    other.abort();  // aborting also counts as ending
    poll_dependency(op, other);
    EXPECT_EQ(get_enabled_steps(op).at(0).code, Operator::kNextCommand);
  }
}

TEST(Plan, DerivesTextAndSlotsFromArguments) {
  const PlanCommand command = *make_command_step("A", {"SET", key_arg("{foo} bar"), ""}).send;
  EXPECT_EQ(command.command_text.value, "SET \"{foo} bar\" \"\"");
  EXPECT_EQ(command.slots, (std::vector<protocol::SlotRange>{{12182, 12182}}));
}

TEST(Operator, SendsCommandsInOrder) {
  Operator op = make_operator({make_send_step("4", kB), make_send_step("5", kA)});
  EXPECT_EQ(op.phase(), 0u);
  EXPECT_EQ(format_fact(op.local_view()), std::vector<std::string>{"step 4 next"});
  EXPECT_EQ(op.describe_step(Operator::kNextCommand).description, "CLUSTER SETSLOT 7 NODE B");
  EXPECT_EQ(step(op, Reply::ok()),
            (std::vector<std::string>{"CLUSTER", "SETSLOT", "7", "NODE", kIdOfB}));
  EXPECT_EQ(op.phase(), 1u);
  ASSERT_EQ(get_enabled_steps(op).size(), 1u);
  EXPECT_EQ(get_enabled_steps(op)[0].peer, kA);
  EXPECT_EQ(get_enabled_steps(op)[0].guard, sim::Guard::reachable);
  EXPECT_FALSE(get_enabled_steps(op)[0].fair);
  step(op, Reply::ok());
  EXPECT_TRUE(op.is_done());
  EXPECT_EQ(op.phase(), 2u);
  EXPECT_TRUE(get_enabled_steps(op).empty());
  EXPECT_FALSE(op.can_abort());
  EXPECT_EQ(format_fact(op.local_view()), std::vector<std::string>{"done"});
}

TEST(Operator, InheritsFairnessFromConfig) {
  Operator op = make_operator({make_send_step("4", kB)}, true);
  EXPECT_TRUE(get_enabled_steps(op)[0].fair);
}

TEST(Operator, StopsOnErrorAndReportsNodeNames) {
  Operator op = make_operator({make_send_step("4", kB), make_send_step("5", kA)});
  step(op, Reply::ok());
  step(op, Reply::error("ERR Unknown node " + kIdOfB));
  EXPECT_TRUE(op.is_refused());
  EXPECT_EQ(op.phase(), 1u);
  EXPECT_EQ(op.format_error(), "ERR Unknown node B");
  EXPECT_EQ(format_fact(op.local_view()),
            std::vector<std::string>{"step 5 refused: ERR Unknown node B"});
  EXPECT_TRUE(get_enabled_steps(op).empty());
}

TEST(Operator, ContinuesAfterErrorIfConfigured) {
  Operator op = make_operator({make_send_step("4", kB, {.on_error = OnError::proceed})});
  step(op, Reply::error("ERR no"));
  EXPECT_TRUE(op.is_done());
}

TEST(Operator, RetriesErrorsUpToLimit) {
  Operator op =
      make_operator({make_send_step("4", kB, {.on_error = OnError::retry, .max_retries = 2})});
  step(op, Reply::error("ERR no"));
  step(op, Reply::error("ERR no"));
  EXPECT_TRUE(op.is_running());
  EXPECT_EQ(format_fact(op.local_view()),
            (std::vector<std::string>{"step 4 next", "failed attempts: 2"}));
  step(op, Reply::error("ERR still no"));
  EXPECT_TRUE(op.is_refused());
  EXPECT_EQ(op.format_error(), "ERR still no");
}

TEST(Operator, ResetsAttemptCountOnSuccess) {
  Operator op = make_operator(
      {make_send_step("4", kB, {.on_error = OnError::retry}), make_send_step("5", kA)});
  step(op, Reply::error("ERR no"));
  step(op, Reply::ok());
  EXPECT_EQ(op.state().failed_attempts, 0);
}

TEST(Operator, WaitPolicyResendsCommand) {
  Operator op = make_operator({make_send_step("4", kB)});
  OperatorState before = op.state();
  sim::Effects effects;
  op.take(Operator::kNextCommand, effects);
  op.on_call_failed(kB, *effects.outputs[0].message, effects);
  before.connection = 1;  // the reply may still arrive on the old connection
  EXPECT_TRUE(op.state() == before);
  ASSERT_EQ(effects.notes.size(), 1u);
  EXPECT_EQ(effects.notes[0].text, "no reply; will resend the command");
  EXPECT_EQ(get_enabled_steps(op).size(), 1u);  // giving up is not enabled
}

TEST(Operator, IgnoresLateReply) {
  Operator op = make_operator({make_send_step("4", kB), make_send_step("5", kB)});
  sim::Effects effects;
  op.take(Operator::kNextCommand, effects);
  op.on_call_failed(kB, *effects.outputs[0].message, effects);
  op.take(Operator::kNextCommand, effects);
  ReplyMessage late = make_reply_message(Reply::error("ERR no"));
  op.receive(kB, 0, late, effects);
  EXPECT_EQ(effects.notes.back().text, "unexpected reply ignored");
  EXPECT_TRUE(op.state().waiting);
  ReplyMessage now = make_reply_message(Reply::ok());
  now.connection = 1;
  op.receive(kB, 0, now, effects);
  EXPECT_EQ(op.phase(), 1u);
}

TEST(Operator, OtherPoliciesTimeOutOnUnreachableNode) {
  for (OnNoReply policy : {OnNoReply::stop, OnNoReply::skip, OnNoReply::retry}) {
    Operator op =
        make_operator({make_send_step("4", kB, {.on_no_reply = policy, .max_retries = 1})});
    const std::vector<sim::EnabledStep> enabled_steps = get_enabled_steps(op);
    ASSERT_EQ(enabled_steps.size(), 2u);
    EXPECT_EQ(enabled_steps[1].code, Operator::kGiveUpWaiting);
    EXPECT_EQ(enabled_steps[1].guard, sim::Guard::unreachable);
    EXPECT_EQ(op.describe_step(Operator::kGiveUpWaiting).description, "gives up waiting for B");
    sim::Effects effects;
    op.take(Operator::kGiveUpWaiting, effects);
    EXPECT_EQ(op.is_aborted(), policy == OnNoReply::stop);
    EXPECT_EQ(op.is_done(), policy == OnNoReply::skip);
    EXPECT_EQ(op.is_running(), policy == OnNoReply::retry);
    if (policy != OnNoReply::retry) continue;
    op.take(Operator::kGiveUpWaiting, effects);
    EXPECT_TRUE(op.is_aborted());
    EXPECT_EQ(format_fact(op.local_view()),
              std::vector<std::string>{"aborted before the first step"});
  }
}

Operator make_linked_operator(Plan plan) {
  OperatorConfig config = make_operator({}).config();
  config.linked_nodes = {kB};
  return Operator(std::move(plan), std::move(config));
}

TEST(Operator, AbandonsOneCommandPerStep) {
  const ErrorPolicy retry{.on_no_reply = OnNoReply::retry, .max_retries = 0};
  Operator op = make_linked_operator({make_send_step("4", kB, retry), make_send_step("5", kB)});
  EXPECT_EQ(get_enabled_steps(op).back().code, Operator::kAbandonCommand);
  EXPECT_EQ(get_enabled_steps(op).back().guard, sim::Guard::unresponsive);
  sim::Effects effects;
  op.take(Operator::kAbandonCommand, effects);
  ASSERT_EQ(effects.outputs.size(), 1u);
  EXPECT_EQ(effects.outputs[0].kind, sim::Output::Kind::send);
  EXPECT_EQ(effects.outputs[0].stream, protocol::kAbandoned);
  EXPECT_EQ(get_enabled_steps(op).back().code, Operator::kGiveUpWaiting);
  op.take(Operator::kNextCommand, effects);
  ReplyMessage reply = make_reply_message(Reply::ok());
  op.receive(kB, 0, reply, effects);  // to the abandoned command
  EXPECT_EQ(op.phase(), 0u);
  reply.connection = 1;
  op.receive(kB, 0, reply, effects);
  EXPECT_EQ(op.phase(), 1u);
  EXPECT_EQ(get_enabled_steps(op).size(), 1u);  // Step 5 waits for its reply.
}

TEST(Operator, LateReplyDoesNotMeetADependency) {
  Plan plan = {make_send_step("1", kB, {.on_no_reply = OnNoReply::skip}), make_send_step("2", kA)};
  plan[1].wait_for = {"other"};
  Operator op = make_linked_operator(plan);
  sim::Effects effects;
  op.take(Operator::kAbandonCommand, effects);
  op.receive(kB, 0, make_reply_message(Reply::ok()), effects);
  EXPECT_EQ(get_enabled_steps(op).at(0).code, Operator::kPollDependency);
}

TEST(Operator, AbortIsFinalAndClearsTransientState) {
  Operator a = make_operator({make_send_step("1", kB), make_move_step("3")});
  step(a, Reply::ok());
  Operator b = a;
  step(b, Reply::array({Reply::bulk("k1")}));  // b now has a pending batch of keys
  a.abort();
  b.abort();
  EXPECT_EQ(a.state(), b.state());
  EXPECT_EQ(sim::canonical_bytes(a.state()), sim::canonical_bytes(b.state()));
  EXPECT_TRUE(a.is_aborted());
  EXPECT_EQ(format_fact(a.local_view()), std::vector<std::string>{"aborted after step 1"});
  EXPECT_TRUE(get_enabled_steps(a).empty());
  EXPECT_FALSE(a.can_abort());
}

TEST(Operator, MigratesKeysUntilSlotIsEmpty) {
  Operator op = make_operator({make_move_step("3")});
  EXPECT_EQ(get_enabled_steps(op)[0].peer, kA);
  EXPECT_EQ(get_enabled_steps(op)[0].also_reachable, sim::kNoActor);  // only A is queried
  EXPECT_EQ(op.describe_step(Operator::kNextCommand).description, "CLUSTER GETKEYSINSLOT 7 10");
  EXPECT_EQ(step(op, Reply::array({Reply::bulk("k1"), Reply::bulk("k2")})),
            (std::vector<std::string>{"CLUSTER", "GETKEYSINSLOT", "7", "10"}));
  EXPECT_EQ(op.phase(), 0u);
  EXPECT_EQ(op.describe_step(Operator::kNextCommand).description,
            "MIGRATE B \"\" 0 60000 KEYS k1 k2");
  EXPECT_EQ(step(op, Reply::ok()), (std::vector<std::string>{"MIGRATE", "127.0.0.1", "7002", "",
                                                             "0", "60000", "KEYS", "k1", "k2"}));
  EXPECT_TRUE(op.is_running());
  step(op, Reply::array({}));
  EXPECT_TRUE(op.is_done());
}

TEST(Operator, ListsKeysAgainAfterFailedMigrate) {
  Operator op =
      make_operator({make_move_step("3", {.on_error = OnError::retry, .max_retries = 1})});
  step(op, Reply::array({Reply::bulk("k1")}));
  step(op, Reply::error("IOERR error or timeout writing to target instance"));
  EXPECT_TRUE(op.is_running());
  EXPECT_TRUE(op.state().keys.empty());
  EXPECT_EQ(op.describe_step(Operator::kNextCommand).description, "CLUSTER GETKEYSINSLOT 7 10");
}

TEST(Operator, IgnoresUnexpectedReplies) {
  Operator op = make_operator({make_send_step("4", kB)});
  const OperatorState before = op.state();
  sim::Effects effects;
  op.receive(kB, 0, make_reply_message(Reply::ok()), effects);
  EXPECT_EQ(op.state(), before);
  ASSERT_EQ(effects.notes.size(), 1u);
  EXPECT_EQ(effects.notes[0].text, "unexpected reply ignored");
  op.take(Operator::kNextCommand, effects);
  op.receive(kA, 0, make_reply_message(Reply::ok()), effects);  // from another node
  EXPECT_TRUE(op.state().waiting);
}

TEST(Operator, RejectsInvalidPlans) {
  EXPECT_THROW(make_operator({make_command_step("Z", {"PING"})}), std::invalid_argument);
  EXPECT_THROW(make_operator({make_setslot_step("A", 7, "NODE", "Z")}), std::invalid_argument);
  EXPECT_THROW(make_operator({make_migrate_step(7, "A", "Z")}), std::invalid_argument);
  EXPECT_THROW(make_operator({make_send_step("1", kA), make_send_step("1", kB)}),
               std::invalid_argument);
  EXPECT_THROW(make_operator({make_send_step("1", kA, {.max_retries = 255})}),
               std::invalid_argument);
  PlanStep both = make_send_step("1", kA);
  both.move = MigrateKeys{};
  EXPECT_THROW(make_operator({both}), std::invalid_argument);
  EXPECT_TRUE(make_operator({}).is_done());
}

// Records every command and sends a fixed reply.
class StubNode final : public sim::Actor {
 public:
  explicit StubNode(Reply reply) : reply_(std::move(reply)) {}
  std::unique_ptr<sim::Actor> clone() const override { return std::make_unique<StubNode>(*this); }
  void encode(sim::Encoder& out) const override { sim::encode(out, commands_); }
  void enabled_steps(std::vector<sim::EnabledStep>&) const override {}
  void take(sim::StepCode, sim::Effects&) override {}
  void receive(ActorId from, std::uint8_t, const sim::Message& message,
               sim::Effects& effects) override {
    const auto& command = dynamic_cast<const protocol::Command&>(message);
    commands_.push_back(protocol::to_text(command));
    auto reply = std::make_shared<ReplyMessage>();
    reply->reply = reply_;
    reply->connection = command.connection;
    effects.reply(from, std::move(reply));
  }
  sim::EventLabel describe_step(sim::StepCode) const override { return {.description = ""}; }
  const std::vector<std::string>& commands() const { return commands_; }

 private:
  Reply reply_;
  std::vector<std::string> commands_;
};

sim::SystemSpec make_stub_system(Plan plan) {
  sim::SystemSpec spec;
  spec.names = {"A", "B", "operator"};
  spec.actors = {std::make_shared<const StubNode>(Reply::array({})),
                 std::make_shared<const StubNode>(Reply::ok()),
                 std::make_shared<const Operator>(make_operator(std::move(plan)))};
  return spec;
}

const Operator& get_operator(const sim::World& world) {
  return dynamic_cast<const Operator&>(world.actor(kOperator));
}

TEST(OperatorInSystem, CommandAndReplyAreOneEvent) {
  sim::World world(std::make_shared<const sim::System>(
      make_stub_system({make_send_step("4", kB), make_move_step("3")})));
  ASSERT_EQ(world.enabled_actions().size(), 1u);
  const sim::World::Event event =
      world.take(world.enabled_actions()[0], sim::TraceLevel::local_views);
  EXPECT_EQ(event.label.text(), "operator -> B: CLUSTER SETSLOT 7 NODE B");
  EXPECT_EQ(dynamic_cast<const StubNode&>(world.actor(kB)).commands(),
            std::vector<std::string>{"CLUSTER SETSLOT 7 NODE " + kIdOfB});
  EXPECT_EQ(get_operator(world).phase(), 1u);
  EXPECT_FALSE(get_operator(world).state().waiting);
  world.take(world.enabled_actions()[0]);
  EXPECT_TRUE(get_operator(world).is_done());
  EXPECT_TRUE(world.enabled_actions().empty());
}

TEST(OperatorInSystem, StopPolicyAbortsWhenNodeIsDown) {
  sim::SystemSpec spec =
      make_stub_system({make_send_step("4", kB, {.on_no_reply = OnNoReply::stop})});
  sim::FaultRule crash;
  crash.kind = sim::FaultKind::crash;
  crash.name = "crash of B";
  crash.actors = {kB};
  crash.window = sim::Window{.actor = kOperator, .first = 0, .last = 0};
  spec.faults = {crash};
  sim::World world(std::make_shared<const sim::System>(std::move(spec)));
  const std::vector<sim::Action> first = world.enabled_actions();
  ASSERT_EQ(first.size(), 2u);  // the command, the crash
  world.take(first[1]);
  std::vector<std::string> texts;
  for (sim::Action action : world.enabled_actions()) texts.push_back(world.describe(action).text());
  ASSERT_EQ(texts.size(), 2u);
  EXPECT_EQ(texts[0], "operator gives up waiting for B");
  world.take(world.enabled_actions()[0]);
  EXPECT_TRUE(get_operator(world).is_aborted());
}

TEST(OperatorInSystem, ResendsAfterDroppedReply) {
  sim::SystemSpec spec = make_stub_system({make_send_step("4", kB)});
  sim::FaultRule lost;
  lost.kind = sim::FaultKind::drop_reply;
  lost.name = "dropped reply";
  lost.actors = {kOperator};
  spec.faults = {lost};
  sim::World world(std::make_shared<const sim::System>(std::move(spec)));
  const std::vector<sim::Action> first = world.enabled_actions();
  ASSERT_EQ(first.size(), 2u);
  EXPECT_EQ(first[1].kind(), sim::ActionKind::drop_reply);
  world.take(first[1]);
  EXPECT_TRUE(get_operator(world).is_running());
  ASSERT_EQ(world.enabled_actions().size(), 1u);
  world.take(world.enabled_actions()[0]);
  EXPECT_TRUE(get_operator(world).is_done());
  EXPECT_EQ(dynamic_cast<const StubNode&>(world.actor(kB)).commands().size(), 2u);
}

Condition condition(const char* text) { return parse_condition(text).value(); }

PlanStep make_conditional_step(const std::string& label, const char* earlier, const char* text) {
  PlanStep out = make_send_step(label, kB);
  out.only_if = OnlyIf{.step = {earlier}, .condition = condition(text)};
  return out;
}

TEST(Condition, ParsesAndFormats) {
  for (const char* text : {"is 0", "is not 0", "contains a b", "lacks x", "begins with ERR",
                           "failed", "succeeded", "is not", "is  x"}) {
    EXPECT_EQ(format_condition(condition(text)), text);
  }
  EXPECT_EQ(condition("is not").test, Condition::Test::is);
  EXPECT_EQ(condition("is not 0").test, Condition::Test::is_not);
  for (const char* text : {"", "is", "is ", "contains", "failed 0", "equals 0", "isnot 0"}) {
    EXPECT_FALSE(parse_condition(text).has_value()) << text;
  }
}

TEST(Condition, MatchesStepResults) {
  using Status = StepResult::Status;
  const StepResult zero{.status = Status::ok, .text = "0"},
      error{.status = Status::error, .text = "ERR no"};
  const StepResult none;
  EXPECT_TRUE(matches(zero, condition("is 0")));
  EXPECT_FALSE(matches(zero, condition("is not 0")));
  EXPECT_TRUE(matches(error, condition("begins with ERR")));
  EXPECT_TRUE(matches(error, condition("lacks 0")));
  EXPECT_TRUE(matches(zero, condition("succeeded")));
  EXPECT_FALSE(matches(error, condition("succeeded")));
  for (const char* text : {"is 0", "is not 0", "contains 0", "lacks 0", "begins with 0"}) {
    EXPECT_FALSE(matches(none, condition(text))) << text;
  }
  EXPECT_TRUE(matches(none, condition("failed")));
}

TEST(Operator, SkipsStepsWithUnmetCondition) {
  const auto steps = [] {
    return Plan{make_send_step("count", kA), make_conditional_step("4", "count", "is 0"),
                make_conditional_step("5", "4", "succeeded"),
                make_conditional_step("undo", "count", "is not 0"),
                make_conditional_step("last", "4", "failed")};
  };
  Operator empty = make_operator(steps());
  step(empty, Reply::integer(0));
  EXPECT_EQ(empty.describe_step(Operator::kNextCommand).description, "CLUSTER SETSLOT 7 NODE B");
  EXPECT_EQ(empty.phase(), 1u);
  step(empty, Reply::ok());
  EXPECT_EQ(empty.phase(), 2u);
  step(empty, Reply::ok());
  EXPECT_TRUE(empty.is_done());  // "undo" is skipped, and step 4 did not fail
  Operator full = make_operator(steps());
  step(full, Reply::integer(2));
  EXPECT_EQ(full.phase(), 3u);
  step(full, Reply::ok());
  EXPECT_EQ(full.phase(), 4u);  // step 4 was skipped, which counts as failed
  step(full, Reply::ok());
  EXPECT_TRUE(full.is_done());
  EXPECT_TRUE(full.state().enabled_conditionals.empty());
}

TEST(Operator, ConditionsMatchNodeNamesAndToleratedErrors) {
  Operator named = make_operator(
      {make_send_step("query", kA), make_conditional_step("then", "query", "contains at B")});
  step(named, Reply::bulk("slot at " + kIdOfB));
  EXPECT_TRUE(named.is_running());
  Operator tolerant = make_operator({make_send_step("try", kA, {.on_error = OnError::proceed}),
                                     make_conditional_step("then", "try", "begins with ERR I'm")});
  step(tolerant, Reply::error("ERR I'm not the owner"));
  EXPECT_TRUE(tolerant.is_running());
  Operator other = make_operator({make_send_step("try", kA, {.on_error = OnError::proceed}),
                                  make_conditional_step("then", "try", "begins with ERR I'm")});
  step(other, Reply::error("ERR no"));
  EXPECT_TRUE(other.is_done());
}

TEST(Operator, PollsUntilReplyMatches) {
  PlanStep wait = make_send_step("wait", kA, {.max_retries = 2});
  wait.until = condition("is 0");
  Operator op = make_operator({wait, make_send_step("4", kB)});
  step(op, Reply::integer(2));
  step(op, Reply::integer(1));
  EXPECT_EQ(op.phase(), 0u);
  step(op, Reply::integer(0));
  EXPECT_EQ(op.phase(), 1u);
  Operator gives_up = make_operator({wait, make_send_step("4", kB)});
  for (int i = 0; i < 3; ++i) step(gives_up, Reply::integer(2));
  EXPECT_TRUE(gives_up.is_aborted());
  wait.error_policy.max_retries = 0;
  Operator unlimited = make_operator({wait});
  const Operator initial = unlimited;
  for (int i = 0; i < 1000; ++i) step(unlimited, Reply::integer(2));
  EXPECT_TRUE(unlimited.state() == initial.state());  // attempts are not counted
}

}  // namespace operator_test
}  // namespace slotlab::oper
