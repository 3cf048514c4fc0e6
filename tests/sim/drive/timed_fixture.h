// Helpers for the driver tests: run formatting, fixed-latency options and fault rules.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/time/time_text.h"
#include "sim/trace/event_text.h"
#include "tests/sim/drive/timed_run.h"
#include "tests/sim/toy_actors.h"

namespace slotlab::sim::toys {

using Lines = std::vector<std::string>;

// Formats each event like "+1.200ms A -> B: ball 2".
inline Lines format_events(const RunResult& run) {
  Lines out;
  for (const RunStep& step : run.steps)
    out.push_back(to_text(step.at) + " " + step.event.label.text());
  return out;
}

inline TimedRun fixed_latency(Duration latency) {
  TimedRun options;
  options.latency_min = options.latency_max = latency;
  return options;
}

inline FaultRule fault(FaultKind kind, std::vector<ActorId> actors) {
  FaultRule rule;
  rule.kind = kind;
  rule.name = "fault";
  rule.actors = std::move(actors);
  return rule;
}

inline FaultRule partition_a_b() {
  FaultRule rule;
  rule.kind = FaultKind::partition;
  rule.name = "partition";
  rule.pairs = {{id(0), id(1)}};
  return rule;
}

inline Fault inject(FaultKind kind, std::string actor, std::string peer = {}) {
  return {.kind = kind, .actor = std::move(actor), .peer = std::move(peer)};
}

inline Fault recover(FaultKind kind, std::string actor, std::string peer = {}) {
  return {.kind = kind, .actor = std::move(actor), .peer = std::move(peer), .recovery = true};
}

inline EventId make_event_id(std::string_view text) { return parse_event_id(text).value(); }

inline RunResult run(SystemSpec spec, const TimedRun& options) {
  World world(make_system(std::move(spec)));
  return run_timed(world, options);
}

}  // namespace slotlab::sim::toys
