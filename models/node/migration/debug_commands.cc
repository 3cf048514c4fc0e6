// The DEBUG subcommands that the server's tests use to suspend migrations. Redis has equivalent
// switches under other names; the model uses Valkey's naming for both.
// SOURCE: Valkey 9.1.0, src/debug.c.
#include "models/node/migration/commands.h"
#include "models/node/replies.h"

namespace slotlab::node {
namespace {

struct Switch {
  std::string_view word;
  bool Holds::*held;
};

constexpr Switch kSwitches[] = {{"PREVENT-PAUSE", &Holds::pause},
                                {"PREVENT-FAILOVER", &Holds::takeover},
                                {"PREVENT-SNAPSHOT", &Holds::copy},
                                {"PREVENT-TRIM", &Holds::trim}};

// Filter -1 accepts all packets and -2 drops all packets.
Reply drop_packets(Context& context, const Words& words) {
  if (words[2] != "-1" && words[2] != "-2") return err("only -1 and -2 are modelled");
  context.state.jobs.holds.bus = words[2] == "-2";
  return Reply::ok();
}

Reply debug(Context& context, const Words& words) {
  if (context.settings.migrations == Migrations::none) {
    return err("DEBUG is only modelled in scenarios that use atomic slot migration");
  }
  if (words.size() == 3 && same_word(words[1], "DROP-CLUSTER-PACKET-FILTER")) {
    return drop_packets(context, words);
  }
  for (const Switch& each : kSwitches) {
    if (words.size() != 4 || !same_word(words[1], "SLOTMIGRATION")) break;
    if (!same_word(words[2], each.word)) continue;
    context.state.jobs.holds.*each.held = words[3] != "0";
    return Reply::ok();
  }
  return err("unknown subcommand or wrong number of arguments for DEBUG");
}

}  // namespace

std::vector<CommandRow> test_commands() {
  return {since(protocol::Release::redis_8, {"debug", -2, "", debug}),
          since(protocol::Release::valkey_9, {"debug", -2, "", debug})};
}

}  // namespace slotlab::node
