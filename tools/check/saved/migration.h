// Reads what was saved without its defaults: traces of format 2, and links without a version.
#pragma once

#include <string_view>

#include "sim/trace/trace.h"

namespace slotlab {

// Returns the defaults of commit 822612aa, in the form of scenario::list_defaults().
std::string_view get_unrecorded_defaults();

// Returns the trace in the present format.
sim::Trace migrate_trace(sim::Trace trace);

}  // namespace slotlab
