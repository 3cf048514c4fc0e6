// Prints traces whose events are not those of a search, or that cannot be replayed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tools/cli/report/report.h"
#include "tools/cluster/cause/finding.h"

namespace slotlab::cli {

// Returns a numbered line for each of the last `max_count` events.
std::string format_trace_events(const sim::Trace& trace, std::size_t max_count = SIZE_MAX);
Json trace_events_to_json(const sim::Trace& trace);

// Format a trace whose driver is kServerDriver, as it was recorded.
std::string format_server_trace(const sim::Trace& trace, const std::string& path);
Json server_trace_to_json(const sim::Trace& trace, const std::string& path);

CommandReport make_timed_run_report(const sim::Trace& trace,
                                    const Finding& told);  // for a result of make_timed_trace()

// These two are inconclusive, and have the trace as it was recorded.
CommandReport make_changed_run_report(const sim::Trace& trace, const std::string& path,
                                      const sim::TraceDifference& difference);
CommandReport make_unreplayed_report(const sim::Trace& trace, const std::string& reason);

}  // namespace slotlab::cli
