// Converts runs to self-contained traces, which can be replayed without the scenario file.
#pragma once

#include <string>

#include "sim/trace/trace.h"
#include "tools/analysis/check/check.h"

namespace slotlab {

// Returns a trace with the target's scenario and dialect, and the events of `timeline` without
// their times. `driver` records what has chosen the events, such as "exhaustive" or "random".
sim::Trace make_trace(const CheckTarget& target, const std::string& driver,
                      const Timeline& timeline = {});

// Returns the trace of the counterexample or witness of a property. REQUIRES: it has one.
sim::Trace make_trace(const CheckTarget& target, const CheckResult& result, std::size_t index);

}  // namespace slotlab
