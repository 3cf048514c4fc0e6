// Exports a run as a Mermaid sequence diagram, which GitHub and most documentation tools render.
#pragma once

#include <memory>
#include <string>

#include "sim/system/system.h"
#include "sim/trace/trace.h"

namespace slotlab::sim {

// A message or call is an arrow, and any other event is a note. Further notes show the facts that
// an event adds to local views. REQUIRES: the trace is a run of the system.
std::string to_mermaid(const std::shared_ptr<const System>& system, const Trace& trace,
                       const std::string& title);

}  // namespace slotlab::sim
