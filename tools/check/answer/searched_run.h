// Prepares a run of the search for a report.
#pragma once

#include "tools/check/answer/ending.h"
#include "tools/check/counterexample/timeline.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/run_summary.h"

namespace slotlab {

// Shrinks a failure, and with `tells` adds the causes, the needs and the story. `asked` is the
// target of the question. REQUIRES, for all functions: the example is a searched run.
void explain_example(const CheckTarget& asked, const sim::Budget& budget, bool tells,
                     Example& example);
// The search files a run under the first invariant that it violates, which may hold again in the
// end. This files it under the property that its lasting damage violates.
void report_by_damage(Example& example);

Timeline make_example_timeline(const Example& example);
// The trace of a failure ends with its violation, and any other goes on to the end.
sim::Trace make_searched_trace(const Example& example);
// Returns the trace of `run` and its continuation, as far as the scenario's bounds allow that.
sim::Trace make_whole_trace(const CheckTarget& target, std::size_t property, const sim::Run& run);
// A continuation may retry more often than the scenario allows, so this can omit its end.
sim::Trace make_fitting_trace(const CheckTarget& target, sim::Run run);

}  // namespace slotlab
