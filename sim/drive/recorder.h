// Executes actions on behalf of a driver. Records the steps and the run fingerprint, notifies the
// observer and evaluates the stop condition, so that the drivers report runs consistently.
#pragma once

#include <optional>
#include <utility>

#include "sim/drive/run.h"
#include "sim/trace/fingerprint.h"

namespace slotlab::sim {

struct RecordOptions {
  // Record the changes of local views in each event. This is slow on large systems.
  bool record_local_views = false;
  bool keep_steps = true;  // If false, keep only the count and the fingerprint.
  StopCondition until;     // Optional.
  StepObserver observer;   // Optional.
};

class Recorder {
 public:
  Recorder(World& world, RecordOptions options, Clock clock)
      : world_(world), options_(std::move(options)), clock_(clock) {}

  bool should_stop() const { return options_.until && options_.until(world_); }

  // Executes the action and returns its event, which is valid until the next call.
  const World::Event& take(Action action, Instant at = {}) {
    if (!options_.keep_steps) result_.steps.clear();
    const bool needs_notes = options_.keep_steps || options_.observer;
    const TraceLevel trace_level = options_.record_local_views ? TraceLevel::local_views
                                   : needs_notes               ? TraceLevel::notes
                                                               : TraceLevel::identity;
    result_.steps.push_back({at, world_.take(action, trace_level)});
    const RunStep& step = result_.steps.back();
    const bool timed = clock_ == Clock::virtual_time;
    fingerprint_.add(timed ? std::optional(at) : std::nullopt, step.event.label.id);
    if (options_.observer) options_.observer(world_, step);
    return step.event;
  }

  std::uint64_t events() const { return fingerprint_.events(); }

  RunResult finish(StopReason reason, Instant end = {}) {
    if (!options_.keep_steps) result_.steps.clear();
    result_.events = fingerprint_.events();
    result_.fingerprint = fingerprint_.value();
    result_.end = end;
    result_.stop_reason = reason;
    return std::move(result_);
  }

 private:
  World& world_;
  RecordOptions options_;
  Clock clock_;
  RunFingerprint fingerprint_;
  RunResult result_;
};

}  // namespace slotlab::sim
