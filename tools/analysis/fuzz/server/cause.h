// Derives the cause of a violation on server binaries from the changes of its run.
#pragma once

#include "tools/analysis/fuzz/server/run_violation.h"
#include "tools/analysis/fuzz/server/timeline.h"

namespace slotlab::fuzz::server {

// Returns an empty cause if no known sequence of changes leads to the violation.
// REQUIRES: the run has ended, and `timeline` has recorded it.
Cause find_server_cause(const Timeline& timeline, const cluster::Cluster& cluster,
                        const RunViolation& violation);

// Returns the text that identifies a violation across runs and builds, or "". If the run is that of
// a file, it includes the other violated checks, so that a known lost slot hides no lost key.
std::string describe_failure(const RunViolation& violation, bool is_from_file);

// Returns the text of a cause for a report, with its entry in the documentation.
std::string format_cause(const Cause& cause);

}  // namespace slotlab::fuzz::server
