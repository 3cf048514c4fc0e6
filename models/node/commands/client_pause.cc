// SOURCE: Redis 7.0.15, clientCommand and pauseClients in src/networking.c.
#include "models/node/commands/client_pause.h"

namespace slotlab::node {
namespace {

// Without clocks, a pause outlasts the manual failover during which it began.
void enable_unpause(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (!state.memory.client_pause) return;
  if (!settings.timed_guards && state.memory.manual.replica != kNoNode) return;
  const sim::Duration length = sim::milliseconds(state.memory.client_pause->length_ms);
  out.push_back({.code = make_step(StepKind::unpause), .delay_min = length, .delay_max = length});
}

void unpause(Context& context, sim::StepCode) { context.memory().client_pause.reset(); }

std::string format_unpause_step(const NodeState&, const NodeSettings&, sim::StepCode) {
  return "reaches the end of its client pause";
}

}  // namespace

std::span<const TimerHandler> client_pause_steps() {
  static constexpr TimerHandler kHandlers[] = {
      {StepKind::unpause, enable_unpause, unpause, format_unpause_step}};
  return kHandlers;
}

}  // namespace slotlab::node
