// Loads trace files and maps their events to the actions of a state space.
#pragma once

#include <string>

#include "sim/explorer.h"
#include "sim/trace/trace.h"
#include "tools/check/counterexample/timeline.h"
#include "tools/check/target/target.h"

namespace slotlab {

// Returns true if the file is readable and starts with the trace header.
bool is_trace_file(const std::string& path);

// ERRORS: throws InputError for an unreadable or malformed trace, or an unknown `driver` header.
sim::Trace read_trace_file(const std::string& path);

// Returns the source location of `event`, such as "run.trace:14:3", or just `path` if the event was
// not read from a file.
std::string locate_trace_event(const std::string& path, const sim::TraceEvent& event);

// Compiles the scenario or textbook model that the trace was recorded from.
// ERRORS: throws InputError for an invalid scenario or property, or a run of `serve` or binaries.
CheckTarget load_trace_target(const sim::Trace& trace, SearchKind search);

// Returns the actions that correspond to the trace's events.
// REQUIRES: `space` is the unreduced state space of the trace's target.
// ERRORS: throws InputError if an event is not enabled, with its location and the enabled events.
sim::Run resolve_trace_actions(const sim::Space& space, const sim::Trace& trace,
                               const std::string& path);

// Returns the index of the property named in the trace, or else of the first that `run` violates.
// ERRORS: throws InputError that names `path` if the run is not such a counterexample.
std::size_t find_violated_property(const sim::Space& space, const sim::Run& run,
                                   const sim::Trace& trace, const std::string& path);

// ERRORS: throws InputError if there is none. Its message starts with `flag`, the name's origin.
std::size_t find_property_index(const sim::Space& space, const std::string& name,
                                const std::string& flag);

// Converts runs to self-contained traces, which can be replayed without the scenario file.

// Returns a trace with the target's scenario and dialect, and the events of `timeline` without
// their times. `driver` records what has chosen the events, such as "exhaustive" or "random".
sim::Trace make_trace(const CheckTarget& target, const std::string& driver,
                      const Timeline& timeline = {});

}  // namespace slotlab
