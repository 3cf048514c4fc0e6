// Executes actions on behalf of a driver. Records the steps, notifies the observer and evaluates
// the stop condition, so that the drivers report runs consistently.
#pragma once

#include <utility>

#include "sim/drive/run.h"

namespace slotlab::sim {

struct RecordOptions {
  bool keep_steps = true;  // If false, keep only the count.
  StopCondition until;     // Optional.
  StepObserver observer;   // Optional.
};

class Recorder {
 public:
  Recorder(World& world, RecordOptions options) : world_(world), options_(std::move(options)) {}

  bool should_stop() const { return options_.until && options_.until(world_); }

  // Executes the action and returns its event, which is valid until the next call.
  const World::Event& take(Action action, Instant at = {}) {
    if (!options_.keep_steps) result_.steps.clear();
    const bool needs_notes = options_.keep_steps || options_.observer;
    const TraceLevel trace_level = needs_notes ? TraceLevel::notes : TraceLevel::none;
    result_.steps.push_back({at, world_.take(action, trace_level)});
    const RunStep& step = result_.steps.back();
    ++result_.events;
    if (options_.observer) options_.observer(world_, step);
    return step.event;
  }

  std::uint64_t events() const { return result_.events; }

  RunResult finish(StopReason reason, Instant end = {}) {
    if (!options_.keep_steps) result_.steps.clear();
    result_.end = end;
    result_.stop_reason = reason;
    return std::move(result_);
  }

 private:
  World& world_;
  RecordOptions options_;
  RunResult result_;
};

}  // namespace slotlab::sim
