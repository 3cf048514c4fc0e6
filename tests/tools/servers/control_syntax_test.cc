// Tests the conversion between the control language and typed actions.
#include "tools/servers/serve/control_syntax.h"

#include <gtest/gtest.h>

namespace slotlab::serve {
namespace control_syntax_test {

const std::vector<cluster::Endpoint> kNodes = {{.name = "A", .port = 7000},
                                               {.name = "B", .port = 7001}};

TEST(ControlSyntax, ParsesFaultsAndResolvesAddresses) {
  const sim::Fault heal{
      .kind = sim::FaultKind::partition, .actor = "A", .peer = "B", .recovery = true};
  const FaultTrigger trigger = parse_trigger("5 midway heal A 127.0.0.1:7001", kNodes);
  EXPECT_EQ(trigger.command, 5u);
  EXPECT_EQ(std::get<scenario::FaultAction>(trigger.action).fault, heal);
  EXPECT_EQ(std::get<scenario::FaultAction>(trigger.action).port_state, PortState::refusing);
  EXPECT_EQ(trigger.timing, FaultTrigger::Timing::midway);
}

TEST(ControlSyntax, TriggersRoundTrip) {
  for (const char* action : {"abort",
                             "abort after",
                             "midway abort",
                             "close",
                             "hang",
                             "drop-reply",
                             "crash A",
                             "crash A hang",
                             "crash A close",
                             "delay A B 50ms",
                             "end-delay A B",
                             "delay A any 50ms one-way",
                             "crash A forever power-loss hang",
                             "midway restart B",
                             "pause A",
                             "resume A",
                             "partition A B",
                             "heal B A",
                             "step",
                             "step 2 of admin",
                             "step until 4",
                             "clock manual",
                             "clock auto",
                             "advance 2s",
                             "pace 1ms",
                             "settle",
                             "block A SET 2",
                             "unblock",
                             "intercept A GET hang times 2",
                             "intercept A * delay 3ms",
                             "intercept A GET drop-reply",
                             "intercept A GET truncate-reply 5"}) {
    const std::string text = std::string("3 ") + action;
    EXPECT_EQ(format_trigger(parse_trigger(text, kNodes)), text);
  }
  const FaultTrigger reply = parse_trigger("3 intercept A GET reply '-ERR no'", kNodes);
  const FaultTrigger reparsed = parse_trigger(format_trigger(reply), kNodes);
  EXPECT_EQ(format_trigger(reparsed), format_trigger(reply));
  EXPECT_EQ(std::get<CommandFault>(reparsed.action).bytes, "-ERR no\r\n");
}

TEST(ControlSyntax, RejectsInvalidTriggers) {
  for (const char* text : {"", "0 abort", "1", "1 at 2 abort", "1 reset", "1 midway close",
                           "1 midway abort after", "1 restart A hang", "1 clock", "1 delay A B"}) {
    EXPECT_THROW(parse_trigger(text, kNodes), InputError) << text;
  }
}

}  // namespace control_syntax_test
}  // namespace slotlab::serve
