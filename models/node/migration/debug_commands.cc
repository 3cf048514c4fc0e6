// The DEBUG subcommands that the server's tests use to suspend migrations. Redis has equivalent
// switches under other names; the model uses Valkey's naming for both.
// SOURCE: Valkey 9.1.0, src/debug.c.
#include "models/node/migration/commands.h"
#include "models/node/replies.h"

namespace slotlab::node {
namespace {

struct DebugOption {
  std::string_view name;
  bool DebugFlags::* flag;
};

constexpr DebugOption kDebugOptions[] = {{"PREVENT-PAUSE", &DebugFlags::prevent_pause},
                                         {"PREVENT-FAILOVER", &DebugFlags::prevent_takeover},
                                         {"PREVENT-SNAPSHOT", &DebugFlags::prevent_snapshot},
                                         {"PREVENT-TRIM", &DebugFlags::prevent_trim}};

// Filter -1 accepts all packets and -2 drops all packets.
Reply drop_packets(Context& context, const Args& args) {
  if (args[2] != "-1" && args[2] != "-2") return not_modelled("a filter other than -1 and -2");
  context.state.jobs.debug_flags.drop_packets = args[2] == "-2";
  return Reply::ok();
}

Reply debug(Context& context, const Args& args) {
  if (context.settings.migrations == AtomicMigration::none) {
    return not_modelled("DEBUG without atomic slot migration");
  }
  if (args.size() == 3 && equals_ignore_case(args[1], "DROP-CLUSTER-PACKET-FILTER")) {
    return drop_packets(context, args);
  }
  for (const DebugOption& each : kDebugOptions) {
    if (args.size() != 4 || !equals_ignore_case(args[1], "SLOTMIGRATION")) break;
    if (!equals_ignore_case(args[2], each.name)) continue;
    context.state.jobs.debug_flags.*each.flag = args[3] != "0";
    return Reply::ok();
  }
  return not_modelled("this form of DEBUG");
}

}  // namespace

std::vector<CommandSpec> debug_commands() { return {{"debug", -2, "", debug}}; }

}  // namespace slotlab::node
