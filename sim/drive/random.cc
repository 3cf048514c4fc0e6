#include "sim/drive/random.h"

#include <memory>

#include "sim/base/assert.h"

namespace slotlab::sim {
namespace {

std::unique_ptr<Chooser> make_chooser(const RandomOptions& options) {
  switch (options.chooser_kind) {
    case ChooserKind::by_kind:
      return std::make_unique<KindChooser>(options.seed, options.weights);
    case ChooserKind::uniform:
      return std::make_unique<UniformChooser>(options.seed);
  }
  SIM_ASSERT(false, std::string("invalid chooser kind"));
}

}  // namespace

RunResult run_random(World& world, const RandomOptions& options) {
  return run_with_chooser(world, *make_chooser(options), options.max_steps, options.record);
}

RunResult run_with_chooser(World& world, Chooser& chooser, std::uint64_t max_steps,
                           const RecordOptions& record) {
  Recorder recorder(world, record, Clock::none);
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
