// Exports traces in Apalache's Informal Trace Format (ITF), a JSON format for trace viewers. Each
// state holds an event label and the local view of each actor after that event. The remaining trace
// fields are stored under "#meta".
#pragma once

#include "sim/export/annotated_run.h"
#include "sim/trace/trace.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

Json trace_to_itf(const sim::Trace& trace, const sim::AnnotatedRun& run);

}  // namespace slotlab::cli
