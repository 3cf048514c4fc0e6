// Exports traces in Apalache's Informal Trace Format (ITF), a JSON format for trace viewers. Each
// state holds an event label and the local view of each actor after that event. The remaining trace
// fields are stored under "#meta".
#pragma once

#include "cli/report/json_report.h"
#include "sim/export/annotated_run.h"
#include "sim/trace/trace.h"

namespace slotlab::cli {

Json trace_to_itf(const sim::Trace& trace, const sim::AnnotatedRun& run);

}  // namespace slotlab::cli
