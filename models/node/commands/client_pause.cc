// SOURCE: Redis 7.0.15, clientCommand and pauseClients in src/networking.c.
#include "models/node/commands/client_pause.h"

#include "models/node/commands/replicated_setslot.h"
#include "models/node/commands/wait.h"
#include "models/node/failover/manual.h"
#include "models/node/migration/reconcile.h"
#include "models/node/replies.h"

namespace slotlab::node {
namespace {

// Without clocks, a pause outlasts the manual failover during which it began.
void enable_unpause(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (!state.memory.client_pause) return;
  if (!settings.timed_guards && state.memory.manual.replica != kNoNode) return;
  out.push_back(make_timer(make_step(StepKind::unpause), state.memory.client_pause->length_ms));
}

void unpause(Context& context, sim::StepCode) {
  context.memory().client_pause.reset();
  apply_stream(context, std::exchange(context.memory().unapplied, {}));
}

Reply client_pause(Context& context, const Args& args) {
  const bool writes_only = args.size() == 4 && equals_ignore_case(args[3], "WRITE");
  if (args.size() == 4 && !writes_only && !equals_ignore_case(args[3], "ALL")) {
    return err("CLIENT PAUSE mode must be WRITE or ALL");
  }
  std::uint64_t length_ms = 0;
  if (auto rejection = read_timeout_ms(args[2], length_ms)) return *std::move(rejection);
  if (length_ms > 0) pause_clients(context, {length_ms, writes_only});
  cancel_tasks(context, "client pause requested");
  return Reply::ok();
}

Reply client_unpause(Context& context, const Args&) {
  unpause(context, {});
  return Reply::ok();
}

std::string format_unpause_step(const NodeState&, const NodeSettings&, sim::StepCode) {
  return "reaches the end of its client pause";
}

}  // namespace

std::vector<TimerHandler> client_pause_steps() {
  return {{StepKind::unpause, enable_unpause, unpause, format_unpause_step}};
}

std::vector<CommandSpec> client_pause_commands() {
  return {{.name = "client|pause", .arity = -3, .run = client_pause, .max_args = 4},
          since(Release::redis_7_0, {"client|unpause", 2, "", client_unpause})};
}

}  // namespace slotlab::node
