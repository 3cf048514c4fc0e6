// Maps the events of a trace to the actions of a state space, and back.
#pragma once

#include <string>

#include "sim/explorer.h"
#include "sim/trace/trace.h"
#include "tools/check/counterexample/timeline.h"
#include "tools/check/target/target.h"

namespace slotlab {

// Returns the source location of `event`, such as "run.trace:14:3", or just `path` if the event was
// not read from a file.
std::string locate_trace_event(const std::string& path, const sim::TraceEvent& event);

// Returns an error of the loader, whose line counts from the start of a trace's scenario, as such.
InputError locate_in_trace(const InputError& error);

// Compiles the scenario or textbook model that the trace was recorded from.
// ERRORS: throws InputError for an invalid scenario or property, or a run of `serve` or binaries.
CheckTarget load_trace_target(const sim::Trace& trace, SearchKind search);

struct FollowedTrace {
  sim::Run run;  // the actions that correspond to the events, as far as they are enabled
  std::optional<sim::TraceDifference> difference = {};  // with the events that are enabled instead
};
// REQUIRES: `space` is the unreduced state space of the trace's target.
FollowedTrace follow_trace(const sim::Space& space, const sim::Trace& trace);
// Likewise. ERRORS: throws InputError, with its location, if an event is not enabled.
sim::Run resolve_trace_actions(const sim::Space& space, const sim::Trace& trace,
                               const std::string& path);

// Returns the index of the property that the trace names, or kNoProperty. ERRORS: as below.
std::size_t find_trace_property(const sim::Space& space, const sim::Trace& trace);

// ERRORS: throws InputError if there is none. Its message starts with `flag`, the name's origin.
std::size_t find_property_index(const sim::Space& space, const std::string& name,
                                const std::string& flag);

// Converts runs to self-contained traces, which can be replayed without the scenario file.

// Returns a trace with the target's scenario and dialect, and the events of `timeline` without
// their times. `driver` records what has chosen the events, such as "exhaustive" or "random".
sim::Trace make_trace(const CheckTarget& target, const std::string& driver,
                      const Timeline& timeline = {});

}  // namespace slotlab
