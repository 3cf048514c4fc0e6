// The edge at which traces are saved and opened. One that leaves is complete, and one that enters
// has the present format.
#pragma once

#include <string>
#include <string_view>

#include "sim/trace/trace.h"

namespace slotlab {

// Returns true if the file is readable and starts like a trace.
bool is_trace_file(const std::string& path);

// ERRORS: these throw InputError for an unreadable or malformed trace, or an unknown driver.
sim::Trace read_trace_file(const std::string& path);
sim::Trace parse_trace_file(std::string_view bytes, const std::string& path);

// Returns the file for `trace`, with the version of this program and all defaults in force.
std::string format_trace_file(sim::Trace trace);
// Writes it atomically; on failure an existing file is unchanged.
// ERRORS: throws InputError on an I/O error, or if the file would exceed kMaxTraceBytes.
void write_trace_file(const sim::Trace& trace, const std::string& path);

// Returns those defaults of the trace that this version does not have, or "".
std::string list_other_defaults(const sim::Trace& trace);

}  // namespace slotlab
