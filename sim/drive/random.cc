#include "sim/drive/random.h"

#include "sim/base/assert.h"

namespace slotlab::sim {

RunResult run_with_chooser(World& world, Chooser& chooser, std::uint64_t max_steps,
                           const RecordOptions& record) {
  Recorder recorder(world, record);
  while (true) {
    if (recorder.should_stop()) return recorder.finish(StopReason::condition_met);
    if (recorder.events() >= max_steps) return recorder.finish(StopReason::event_limit);
    const std::vector<Action> enabled = world.enabled_actions();
    if (enabled.empty()) return recorder.finish(StopReason::no_enabled_action);
    const std::size_t chosen = chooser.choose(world, enabled);
    SIM_ASSERT(chosen < enabled.size());
    recorder.take(enabled[chosen]);
  }
}

}  // namespace slotlab::sim
