// Tests that a step means the same wherever it is accepted, and that an error says what to write.
#include "models/scenario/step_syntax.h"

#include <gmock/gmock.h>

namespace slotlab::scenario {
namespace step_syntax_test {

using testing::ElementsAre;

constexpr StepPlace kPlaces[] = {kInSession, kInDirectedRun, kInServe, kInTimedRun, kInTest};

Step parse(std::string_view text, StepPlace place = kInTest) {
  return parse_step(text, make_step_scope(place, {"A", "B"}));
}

auto is_rejected_with(const std::string& text) {
  return testing::ThrowsMessage<InputError>(testing::HasSubstr(text));
}

TEST(StepSyntax, CommonStepsAreTheSameInAllPlaces) {
  for (const char* text : {"crash B", "crash B forever", "restart B", "pause A", "resume A",
                           "partition A B", "heal A any", "advance 2s", "settle"}) {
    for (const StepPlace place : kPlaces) EXPECT_EQ(format_action(parse(text, place).action), text);
  }
}

TEST(StepSyntax, NoWordIsARedisCommand) {
  for (const StepPlace place : kPlaces) {
    for (const StepHelp& word : list_step_words(place)) {
      for (const std::string& command : list_redis_commands())
        EXPECT_STRCASENE(std::string(word.name).c_str(), command.c_str());
    }
  }
}

TEST(StepSyntax, ParsesCommands) {
  const Step step = parse("try  A/&1>CLUSTER SETSLOT 7 NODE B");
  EXPECT_TRUE(step.is_optional);
  EXPECT_EQ(step.text, "try A/&1> CLUSTER SETSLOT 7 NODE B");
  const auto& send = std::get<SendAction>(step.action);
  EXPECT_EQ(send.node(), "A");
  EXPECT_EQ(send.reply_name, "&1");
  EXPECT_EQ(send.command.args.back(), oper::id_arg("B"));
  EXPECT_FALSE(std::get<SendAction>(parse("A> SET k B").action).command.args.back().is_node());
}

TEST(StepSyntax, SplitsOutsideQuotes) {
  EXPECT_THAT(split_steps(" A> SET k \"a;b\"; ;crash A\n A> SET it's 'x\ny';"),
              ElementsAre("A> SET k \"a;b\"", "crash A", "A> SET it's 'x\ny'"));
}

TEST(StepSyntax, ErrorsSayWhatToWrite) {
  EXPECT_THAT([] { parse("advanse 5s"); }, is_rejected_with("did you mean 'advance'?"));
  EXPECT_THAT([] { parse("crash A permanently"); }, is_rejected_with("'crash NODE [forever]"));
  EXPECT_THAT([] { parse("crash A hang"); }, is_rejected_with("only in 'slotlab serve'"));
  EXPECT_THAT([] { parse("take A crashes"); }, is_rejected_with("only in 'slotlab step'"));
  EXPECT_THAT([] { parse("hold A A"); }, is_rejected_with("two different nodes"));
  EXPECT_THAT([] { parse("await converged"); }, is_rejected_with("'A is master'"));
  EXPECT_THAT([] { parse("try try settle"); }, is_rejected_with("expected 'try STEP'"));
}

}  // namespace step_syntax_test
}  // namespace slotlab::scenario
