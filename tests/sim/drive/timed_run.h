// A whole timed run for the tests of the driver, with faults at given or at arbitrary times.
#pragma once

#include <variant>
#include <vector>

#include "sim/base/ranges.h"
#include "sim/drive/replay.h"
#include "sim/drive/timed.h"
#include "sim/random/log_uniform.h"

namespace slotlab::sim {

struct PlannedEvent {
  Instant at;
  std::variant<Fault, EventId> event;
};

struct TimedRun : TimedOptions {
  Duration horizon = seconds(60);
  std::vector<PlannedEvent> plan = {};  // Their times ascend, and each is enabled when it is due.
  bool random_faults = false;           // Any enabled fault or recovery can occur at any time.
  RecordOptions record = {};
};

inline TimedRun make_faulty_run(std::uint64_t seed, Duration horizon) {
  return {{.seed = seed}, horizon, /*plan=*/{}, /*random_faults=*/true};
}

inline RunResult run_timed(World& world, TimedRun options) {
  options.advances_when_idle = !options.plan.empty();
  TimedDriver driver(world, options);
  RunResult all;
  const auto advance = [&](Duration length) {
    const RunResult part = driver.run(length, options.record);
    append_range(all.steps, part.steps);
    all = {std::move(all.steps), all.events + part.events, part.end, part.stop_reason};
  };
  const auto take = [&](Action action) {
    const RunStep step{driver.now(), driver.take(action)};
    ++all.events;
    if (options.record.observer) options.record.observer(world, step);
    if (options.record.keep_steps) all.steps.push_back(step);
  };
  const auto get_time_left = [&] { return Instant{options.horizon.us} - driver.now(); };
  for (const PlannedEvent& each : options.plan) {
    advance(each.at - driver.now());
    take(std::visit([&](auto& event) { return find_action(world, event); }, each.event).value());
  }
  Random random(options.seed);
  while (options.random_faults && get_time_left().us > 0 && all.events < options.max_events) {
    advance(sample_duration(random, microseconds(1), std::min(get_time_left(), seconds(10))));
    const std::vector<Action> faults = world.enabled_faults();
    if (faults.empty()) break;
    take(faults[random.below(faults.size())]);
  }
  advance(get_time_left());
  return all;
}

}  // namespace slotlab::sim
