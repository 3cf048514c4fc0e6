#include "tools/servers/campaign/reduction.h"

#include "sim/base/shrink_list.h"

namespace slotlab::run {
namespace {

// With at most so many removable operations, other seeds are not worth their cost.
constexpr std::size_t kFewOperations = 4;

scenario::Scenario replace_steps(scenario::Scenario scenario, std::vector<scenario::Step> steps) {
  if (scenario.script) scenario.script = std::make_shared<scenario::Script>(std::move(steps));
  return scenario;
}

// The next step gets the wait of a removed one, so that the later ones keep their times.
scenario::Scenario remove_operation(scenario::Scenario scenario, std::size_t index) {
  std::vector<scenario::Step> steps = scenario::script_steps(scenario);
  if (index >= steps.size()) {
    scenario.faults = sim::omit_items(scenario.faults, index - steps.size(), 1);
    return scenario;
  }
  if (index + 1 < steps.size()) {
    sim::Duration& wait = steps[index + 1].after;
    wait = std::min(wait + steps[index].after, scenario::kMaxScriptDuration);
  }
  for (scenario::Step& step : steps) {  // Such a step searches the log from the step `since` on.
    auto* const log = std::get_if<scenario::LogAction>(&step.action);
    if (log != nullptr && log->since > index) --log->since;
  }
  return replace_steps(std::move(scenario), sim::omit_items(steps, index, 1));
}

}  // namespace

std::size_t count_operations(const scenario::Scenario& scenario) {
  return scenario::script_steps(scenario).size() + scenario.faults.size();
}

void reduce_scenario(SeededScenario& best, bool keeps_script,
                     const std::function<bool(const SeededScenario&)>& fails) {
  const std::size_t fixed = keeps_script ? scenario::script_steps(best.scenario).size() : 0;
  const auto count_removable = [&] { return count_operations(best.scenario) - fixed; };
  const auto adopt = [&](const SeededScenario& candidate) {
    const bool is_adopted = fails(candidate);
    if (is_adopted) best = candidate;
    return is_adopted;
  };
  std::uint64_t seed_offset = 0;
  const auto try_remove = [&](std::size_t first, std::size_t count) {
    SeededScenario fewer = best;
    fewer.seed += (best.seed + seed_offset) % kSeedsPerGroup - best.seed % kSeedsPerGroup;
    while (count-- > 0) fewer.scenario = remove_operation(std::move(fewer.scenario), fixed + first);
    return adopt(fewer);
  };
  // Removing a step shifts all later latencies, so a race may need another seed.
  do {
    const bool has_shrunk = sim::remove_chunks(count_removable, try_remove);
    seed_offset = has_shrunk ? 0 : seed_offset + kProfilesPerGroup;
    // Long waits make all later candidates expensive, and are rarely needed.
    for (std::size_t i = fixed; i < scenario::script_steps(best.scenario).size(); ++i) {
      std::vector<scenario::Step> steps = scenario::script_steps(best.scenario);
      if (std::exchange(steps[i].after, sim::milliseconds(200)) > sim::seconds(1))
        adopt({replace_steps(best.scenario, std::move(steps)), best.seed});
    }
  } while (seed_offset == 0 ||
           (seed_offset < kSeedsPerGroup && count_removable() > kFewOperations));
}

}  // namespace slotlab::run
