// Tests plan execution, both in isolation and in a small system whose nodes send fixed replies.
#include "models/operator/operator.h"

#include <gtest/gtest.h>

#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "models/protocol/command.h"
#include "sim/system/world.h"

namespace slotlab::oper {
namespace {

using protocol::Command;
using protocol::Reply;
using protocol::ReplyMessage;
using sim::ActorId;

constexpr ActorId kA{0};
constexpr ActorId kB{1};
constexpr ActorId kOperator{2};
const std::string kIdOfB(40, 'b');

Step send_step(const std::string& label, ActorId target, Reaction reaction = {}) {
  Step step;
  step.label = label;
  step.target = target;
  step.target_name = target == kA ? "A" : "B";
  step.words = {"CLUSTER", "SETSLOT", "7", "NODE", kIdOfB};
  step.typed = "CLUSTER SETSLOT 7 NODE B";
  step.reaction = reaction;
  return step;
}

Step move_step(const std::string& label, Reaction reaction = {}) {
  Step step;
  step.label = label;
  step.target = kA;
  step.target_name = "A";
  step.move = MoveKeys{.slot = 7, .to = kB, .to_name = "B", .host = "127.0.0.1", .port = 7002};
  step.reaction = reaction;
  return step;
}

ProcedurePtr procedure(std::vector<Step> steps, bool fair = false) {
  Procedure out;
  out.steps = std::move(steps);
  out.fair = fair;
  out.names = {{kIdOfB, "B"}};
  return std::make_shared<const Procedure>(std::move(out));
}

ReplyMessage answer(Reply reply) {
  ReplyMessage message;
  message.reply = std::move(reply);
  return message;
}

std::vector<sim::EnabledStep> enabled_steps_of(const Operator& op) {
  std::vector<sim::EnabledStep> out;
  op.enabled_steps(out);
  return out;
}

// Sends the next command and delivers `reply`. Returns the arguments that were sent.
std::vector<std::string> step(Operator& op, const Reply& reply) {
  sim::Effects effects;
  op.take(Operator::kNextCommand, effects);
  SIM_ASSERT(effects.outputs.size() == 1);
  const auto& command = dynamic_cast<const Command&>(*effects.outputs[0].message);
  op.receive(effects.outputs[0].to, 0, answer(reply), effects);
  return command.words;
}

// Polls the other operator once and delivers its reply.
void look(Operator& op, Operator& other) {
  sim::Effects question, answered;
  ASSERT_EQ(enabled_steps_of(op).at(0).code, Operator::kLookAtOther);
  op.take(Operator::kLookAtOther, question);
  ASSERT_EQ(question.outputs.size(), 1u);
  other.receive(kOperator, 0, *question.outputs[0].message, answered);
  ASSERT_EQ(answered.outputs.size(), 1u);
  op.receive(ActorId{3}, 0, *answered.outputs[0].message, question);
}

TEST(Operator, WaitsForProgressOfAnotherOperator) {
  for (const std::uint16_t awaited : {std::uint16_t{1}, std::uint16_t{0}}) {
    Step held = send_step("late", kA);
    held.after = Awaited{.who = ActorId{3}, .finished = awaited, .text = "the dependency is met"};
    Operator op(procedure({held}));
    Operator other(procedure({send_step("4", kB), send_step("5", kB)}));
    look(op, other);
    EXPECT_EQ(enabled_steps_of(op).at(0).code, Operator::kLookAtOther) << "dependency not met yet";
    step(other, Reply::ok());
    look(op, other);
    EXPECT_EQ(enabled_steps_of(op).at(0).code == Operator::kNextCommand, awaited == 1);
    if (awaited == 1) continue;
    other.stop();  // aborting also counts as ending
    look(op, other);
    EXPECT_EQ(enabled_steps_of(op).at(0).code, Operator::kNextCommand);
  }
}

TEST(Operator, SendsCommandsInOrder) {
  Operator op(procedure({send_step("4", kB), send_step("5", kA)}));
  EXPECT_EQ(op.phase(), 0u);
  EXPECT_EQ(told(op.beliefs()), std::vector<std::string>{"step 4 next"});
  EXPECT_EQ(op.step_text(Operator::kNextCommand).what, "CLUSTER SETSLOT 7 NODE B");
  EXPECT_EQ(step(op, Reply::ok()),
            (std::vector<std::string>{"CLUSTER", "SETSLOT", "7", "NODE", kIdOfB}));
  EXPECT_EQ(op.phase(), 1u);
  ASSERT_EQ(enabled_steps_of(op).size(), 1u);
  EXPECT_EQ(enabled_steps_of(op)[0].peer, kA);
  EXPECT_EQ(enabled_steps_of(op)[0].guard, sim::Guard::reachable);
  EXPECT_FALSE(enabled_steps_of(op)[0].fair);
  step(op, Reply::ok());
  EXPECT_TRUE(op.done());
  EXPECT_EQ(op.phase(), 2u);
  EXPECT_TRUE(enabled_steps_of(op).empty());
  EXPECT_FALSE(op.can_stop());
  EXPECT_EQ(told(op.beliefs()), std::vector<std::string>{"done"});
}

TEST(Operator, InheritsFairnessFromPlan) {
  Operator op(procedure({send_step("4", kB)}, true));
  EXPECT_TRUE(enabled_steps_of(op)[0].fair);
}

TEST(Operator, StopsOnErrorAndReportsNodeNames) {
  Operator op(procedure({send_step("4", kB), send_step("5", kA)}));
  step(op, Reply::ok());
  step(op, Reply::error("ERR Unknown node " + kIdOfB));
  EXPECT_TRUE(op.refused());
  EXPECT_EQ(op.phase(), 1u);
  EXPECT_EQ(op.error_text(), "ERR Unknown node B");
  EXPECT_EQ(told(op.beliefs()), std::vector<std::string>{"step 5 refused: ERR Unknown node B"});
  EXPECT_TRUE(enabled_steps_of(op).empty());
}

TEST(Operator, ContinuesAfterErrorIfConfigured) {
  Operator op(procedure({send_step("4", kB, {.on_error = OnError::carry_on})}));
  step(op, Reply::error("ERR no"));
  EXPECT_TRUE(op.done());
}

TEST(Operator, RetriesErrorsUpToLimit) {
  Operator op(procedure({send_step("4", kB, {.on_error = OnError::retry, .retries_max = 2})}));
  step(op, Reply::error("ERR no"));
  step(op, Reply::error("ERR no"));
  EXPECT_TRUE(op.working());
  EXPECT_EQ(told(op.beliefs()), (std::vector<std::string>{"step 4 next", "failed attempts: 2"}));
  step(op, Reply::error("ERR still no"));
  EXPECT_TRUE(op.refused());
  EXPECT_EQ(op.error_text(), "ERR still no");
}

TEST(Operator, ResetsAttemptCountOnSuccess) {
  Operator op(procedure({send_step("4", kB, {.on_error = OnError::retry}), send_step("5", kA)}));
  step(op, Reply::error("ERR no"));
  step(op, Reply::ok());
  EXPECT_EQ(op.state().tries, 0);
}

TEST(Operator, WaitPolicyResendsCommand) {
  Operator op(procedure({send_step("4", kB)}));
  OperatorState before = op.state();
  sim::Effects effects;
  op.take(Operator::kNextCommand, effects);
  op.no_answer(kB, *effects.outputs[0].message, effects);
  before.connection = 1;  // the reply may still arrive on the old connection
  EXPECT_TRUE(op.state() == before);
  EXPECT_EQ(effects.notes, std::vector<std::string>{"no reply; will resend the command"});
  EXPECT_EQ(enabled_steps_of(op).size(), 1u);  // giving up is not enabled
}

TEST(Operator, IgnoresLateReply) {
  Operator op(procedure({send_step("4", kB), send_step("5", kB)}));
  sim::Effects effects;
  op.take(Operator::kNextCommand, effects);
  op.no_answer(kB, *effects.outputs[0].message, effects);
  op.take(Operator::kNextCommand, effects);
  ReplyMessage late = answer(Reply::error("ERR no"));
  op.receive(kB, 0, late, effects);
  EXPECT_EQ(effects.notes.back(), "unexpected reply ignored");
  EXPECT_TRUE(op.state().waiting);
  ReplyMessage now = answer(Reply::ok());
  now.connection = 1;
  op.receive(kB, 0, now, effects);
  EXPECT_EQ(op.phase(), 1u);
}

TEST(Operator, OtherPoliciesTimeOutOnUnreachableNode) {
  for (OnNoAnswer how : {OnNoAnswer::stop, OnNoAnswer::skip, OnNoAnswer::retry}) {
    Operator op(procedure({send_step("4", kB, {.on_no_answer = how, .retries_max = 1})}));
    const std::vector<sim::EnabledStep> enabled_steps = enabled_steps_of(op);
    ASSERT_EQ(enabled_steps.size(), 2u);
    EXPECT_EQ(enabled_steps[1].code, Operator::kGiveUpWaiting);
    EXPECT_EQ(enabled_steps[1].guard, sim::Guard::unreachable);
    EXPECT_EQ(op.step_text(Operator::kGiveUpWaiting).what, "gives up waiting for B");
    sim::Effects effects;
    op.take(Operator::kGiveUpWaiting, effects);
    EXPECT_EQ(op.stopped(), how == OnNoAnswer::stop);
    EXPECT_EQ(op.done(), how == OnNoAnswer::skip);
    EXPECT_EQ(op.working(), how == OnNoAnswer::retry);
    if (how != OnNoAnswer::retry) continue;
    op.take(Operator::kGiveUpWaiting, effects);
    EXPECT_TRUE(op.stopped());
    EXPECT_EQ(told(op.beliefs()), std::vector<std::string>{"aborted before the first step"});
  }
}

TEST(Operator, AbortIsFinalAndClearsTransientState) {
  Operator a(procedure({send_step("1", kB), move_step("3")}));
  step(a, Reply::ok());
  Operator b = a;
  step(b, Reply::array({Reply::bulk("k1")}));  // b now has a pending batch of keys
  a.stop();
  b.stop();
  EXPECT_EQ(a.state(), b.state());
  EXPECT_EQ(sim::canonical_bytes(a.state()), sim::canonical_bytes(b.state()));
  EXPECT_TRUE(a.stopped());
  EXPECT_EQ(told(a.beliefs()), std::vector<std::string>{"aborted after step 1"});
  EXPECT_TRUE(enabled_steps_of(a).empty());
  EXPECT_FALSE(a.can_stop());
}

TEST(Operator, MigratesKeysUntilSlotIsEmpty) {
  Operator op(procedure({move_step("3")}));
  EXPECT_EQ(enabled_steps_of(op)[0].peer, kA);
  EXPECT_EQ(enabled_steps_of(op)[0].also_reachable, sim::kNoActor);  // only A is queried
  EXPECT_EQ(op.step_text(Operator::kNextCommand).what, "CLUSTER GETKEYSINSLOT 7 10");
  EXPECT_EQ(step(op, Reply::array({Reply::bulk("k1"), Reply::bulk("k2")})),
            (std::vector<std::string>{"CLUSTER", "GETKEYSINSLOT", "7", "10"}));
  EXPECT_EQ(op.phase(), 0u);
  EXPECT_EQ(op.step_text(Operator::kNextCommand).what, "MIGRATE B \"\" 0 60000 KEYS k1 k2");
  EXPECT_EQ(step(op, Reply::ok()), (std::vector<std::string>{"MIGRATE", "127.0.0.1", "7002", "",
                                                             "0", "60000", "KEYS", "k1", "k2"}));
  EXPECT_TRUE(op.working());
  step(op, Reply::array({}));
  EXPECT_TRUE(op.done());
}

TEST(Operator, ListsKeysAgainAfterFailedMigrate) {
  Operator op(procedure({move_step("3", {.on_error = OnError::retry, .retries_max = 1})}));
  step(op, Reply::array({Reply::bulk("k1")}));
  step(op, Reply::error("IOERR error or timeout writing to target instance"));
  EXPECT_TRUE(op.working());
  EXPECT_TRUE(op.state().keys.empty());
  EXPECT_EQ(op.step_text(Operator::kNextCommand).what, "CLUSTER GETKEYSINSLOT 7 10");
}

TEST(Operator, IgnoresUnexpectedReplies) {
  Operator op(procedure({send_step("4", kB)}));
  const OperatorState before = op.state();
  sim::Effects effects;
  op.receive(kB, 0, answer(Reply::ok()), effects);
  EXPECT_EQ(op.state(), before);
  EXPECT_EQ(effects.notes, std::vector<std::string>{"unexpected reply ignored"});
  op.take(Operator::kNextCommand, effects);
  op.receive(kA, 0, answer(Reply::ok()), effects);  // from another node
  EXPECT_TRUE(op.state().waiting);
}

TEST(Operator, RejectsInvalidPlans) {
  EXPECT_THROW(Operator(nullptr), std::invalid_argument);
  EXPECT_THROW(Operator(procedure({send_step("1", kA), send_step("1", kB)})),
               std::invalid_argument);
  EXPECT_THROW(Operator(procedure({send_step("1", kA, {.retries_max = 255})})),
               std::invalid_argument);
  Step both = send_step("1", kA);
  both.move = MoveKeys{};
  EXPECT_THROW(Operator(procedure({both})), std::invalid_argument);
  EXPECT_TRUE(Operator(procedure({})).done());
}

// Records every command and sends a fixed reply.
class ToyNode final : public sim::Actor {
 public:
  explicit ToyNode(Reply reply) : reply_(std::move(reply)) {}
  std::unique_ptr<sim::Actor> clone() const override { return std::make_unique<ToyNode>(*this); }
  void encode(sim::Encoder& out) const override { sim::encode(out, commands_); }
  void enabled_steps(std::vector<sim::EnabledStep>&) const override {}
  void take(sim::StepCode, sim::Effects&) override {}
  void receive(ActorId from, std::uint8_t, const sim::Message& message,
               sim::Effects& effects) override {
    const auto& command = dynamic_cast<const Command&>(message);
    commands_.push_back(protocol::text(command));
    auto reply = std::make_shared<ReplyMessage>();
    reply->reply = reply_;
    reply->connection = command.connection;
    effects.reply(from, std::move(reply));
  }
  sim::Sentence step_text(sim::StepCode) const override { return {.what = ""}; }
  const std::vector<std::string>& commands() const { return commands_; }

 private:
  Reply reply_;
  std::vector<std::string> commands_;
};

sim::SystemSpec toy_system(ProcedurePtr steps) {
  sim::SystemSpec spec;
  spec.names = {"A", "B", "operator"};
  spec.actors = {std::make_shared<const ToyNode>(Reply::array({})),
                 std::make_shared<const ToyNode>(Reply::ok()),
                 std::make_shared<const Operator>(std::move(steps))};
  return spec;
}

const Operator& operator_in(const sim::World& world) {
  return dynamic_cast<const Operator&>(world.actor(kOperator));
}

TEST(OperatorInSystem, CommandAndReplyAreOneEvent) {
  sim::World world(std::make_shared<const sim::System>(
      toy_system(procedure({send_step("4", kB), move_step("3")}))));
  ASSERT_EQ(world.possible().size(), 1u);
  const sim::World::Event event = world.take(world.possible()[0], sim::Telling::beliefs);
  EXPECT_EQ(event.sentence.text(), "operator -> B: CLUSTER SETSLOT 7 NODE B");
  EXPECT_EQ(dynamic_cast<const ToyNode&>(world.actor(kB)).commands(),
            std::vector<std::string>{"CLUSTER SETSLOT 7 NODE " + kIdOfB});
  EXPECT_EQ(operator_in(world).phase(), 1u);
  EXPECT_FALSE(operator_in(world).state().waiting);
  world.take(world.possible()[0]);
  EXPECT_TRUE(operator_in(world).done());
  EXPECT_TRUE(world.possible().empty());
}

TEST(OperatorInSystem, StopPolicyAbortsWhenNodeIsDown) {
  sim::SystemSpec spec =
      toy_system(procedure({send_step("4", kB, {.on_no_answer = OnNoAnswer::stop})}));
  sim::FaultRule crash;
  crash.kind = sim::FaultKind::crash;
  crash.name = "crash of B";
  crash.actors = {kB};
  crash.window = sim::Window{.actor = kOperator, .first = 0, .last = 0};
  spec.faults = {crash};
  sim::World world(std::make_shared<const sim::System>(std::move(spec)));
  const std::vector<sim::Action> first = world.possible();
  ASSERT_EQ(first.size(), 2u);  // the command, the crash
  world.take(first[1]);
  std::vector<std::string> texts;
  for (sim::Action action : world.possible()) texts.push_back(world.describe(action).text());
  ASSERT_EQ(texts.size(), 2u);
  EXPECT_EQ(texts[0], "operator gives up waiting for B");
  world.take(world.possible()[0]);
  EXPECT_TRUE(operator_in(world).stopped());
}

TEST(OperatorInSystem, ResendsAfterDroppedReply) {
  sim::SystemSpec spec = toy_system(procedure({send_step("4", kB)}));
  sim::FaultRule lost;
  lost.kind = sim::FaultKind::lose_reply;
  lost.name = "dropped reply";
  lost.actors = {kOperator};
  spec.faults = {lost};
  sim::World world(std::make_shared<const sim::System>(std::move(spec)));
  const std::vector<sim::Action> first = world.possible();
  ASSERT_EQ(first.size(), 2u);
  EXPECT_EQ(first[1].kind(), sim::ActionKind::lose_reply);
  world.take(first[1]);
  EXPECT_TRUE(operator_in(world).working());
  ASSERT_EQ(world.possible().size(), 1u);
  world.take(world.possible()[0]);
  EXPECT_TRUE(operator_in(world).done());
  EXPECT_EQ(dynamic_cast<const ToyNode&>(world.actor(kB)).commands().size(), 2u);
}

Condition condition(const char* text) { return condition_of(text).value(); }

Step if_step(const std::string& label, std::uint16_t step, const char* text) {
  Step out = send_step(label, kB);
  out.only_if = OnlyIf{.step = step, .condition = condition(text)};
  return out;
}

TEST(Condition, ParsesAndFormats) {
  for (const char* text : {"is 0", "is not 0", "contains a b", "lacks x", "begins with ERR",
                           "failed", "succeeded", "is not", "is  x"}) {
    EXPECT_EQ(condition_text(condition(text)), text);
  }
  EXPECT_EQ(condition("is not").test, Condition::Test::is);
  EXPECT_EQ(condition("is not 0").test, Condition::Test::is_not);
  for (const char* text : {"", "is", "is ", "contains", "failed 0", "equals 0", "isnot 0"}) {
    EXPECT_FALSE(condition_of(text).has_value()) << text;
  }
}

TEST(Condition, MatchesStepResults) {
  using How = Answered::How;
  const Answered zero{.how = How::well, .text = "0"}, error{.how = How::error, .text = "ERR no"};
  const Answered none;
  EXPECT_TRUE(meets(zero, condition("is 0")));
  EXPECT_FALSE(meets(zero, condition("is not 0")));
  EXPECT_TRUE(meets(error, condition("begins with ERR")));
  EXPECT_TRUE(meets(error, condition("lacks 0")));
  EXPECT_TRUE(meets(zero, condition("succeeded")));
  EXPECT_FALSE(meets(error, condition("succeeded")));
  for (const char* text : {"is 0", "is not 0", "contains 0", "lacks 0", "begins with 0"}) {
    EXPECT_FALSE(meets(none, condition(text))) << text;
  }
  EXPECT_TRUE(meets(none, condition("failed")));
}

TEST(Operator, SkipsStepsWithUnmetCondition) {
  const auto steps = [] {
    return std::vector<Step>{send_step("count", kA), if_step("4", 0, "is 0"),
                             if_step("5", 1, "succeeded"), if_step("undo", 0, "is not 0"),
                             if_step("last", 1, "failed")};
  };
  Operator empty(procedure(steps()));
  step(empty, Reply::integer(0));
  EXPECT_EQ(empty.step_text(Operator::kNextCommand).what, "CLUSTER SETSLOT 7 NODE B");
  EXPECT_EQ(empty.phase(), 1u);
  step(empty, Reply::ok());
  EXPECT_EQ(empty.phase(), 2u);
  step(empty, Reply::ok());
  EXPECT_TRUE(empty.done());  // "undo" is skipped, and step 4 did not fail
  Operator full(procedure(steps()));
  step(full, Reply::integer(2));
  EXPECT_EQ(full.phase(), 3u);
  step(full, Reply::ok());
  EXPECT_EQ(full.phase(), 4u);  // step 4 was skipped, which counts as failed
  step(full, Reply::ok());
  EXPECT_TRUE(full.done());
  EXPECT_TRUE(full.state().wanted.empty());
}

TEST(Operator, ConditionsMatchNodeNamesAndToleratedErrors) {
  Operator named(procedure({send_step("query", kA), if_step("then", 0, "contains at B")}));
  step(named, Reply::bulk("slot at " + kIdOfB));
  EXPECT_TRUE(named.working());
  Operator carried(procedure({send_step("try", kA, {.on_error = OnError::carry_on}),
                              if_step("then", 0, "begins with ERR I'm")}));
  step(carried, Reply::error("ERR I'm not the owner"));
  EXPECT_TRUE(carried.working());
  Operator other(procedure({send_step("try", kA, {.on_error = OnError::carry_on}),
                            if_step("then", 0, "begins with ERR I'm")}));
  step(other, Reply::error("ERR no"));
  EXPECT_TRUE(other.done());
}

TEST(Operator, PollsUntilReplyMatches) {
  Step wait = send_step("wait", kA, {.retries_max = 2});
  wait.until = condition("is 0");
  Operator op(procedure({wait, send_step("4", kB)}));
  step(op, Reply::integer(2));
  step(op, Reply::integer(1));
  EXPECT_EQ(op.phase(), 0u);
  step(op, Reply::integer(0));
  EXPECT_EQ(op.phase(), 1u);
  Operator gives_up(procedure({wait, send_step("4", kB)}));
  for (int i = 0; i < 3; ++i) step(gives_up, Reply::integer(2));
  EXPECT_TRUE(gives_up.stopped());
  wait.reaction.retries_max = 0;
  Operator patient(procedure({wait}));
  const Operator at_first = patient;
  for (int i = 0; i < 1000; ++i) step(patient, Reply::integer(2));
  EXPECT_TRUE(patient.state() == at_first.state());  // attempts are not counted
}

}  // namespace
}  // namespace slotlab::oper
