// Reads the state of a cluster from terminal output, logs and nodes.conf files.
#pragma once

#include <vector>

#include "models/scenario/import.h"
#include "tools/analysis/repair/evidence/evidence.h"

namespace slotlab::repair {

// Each file may hold the replies of several nodes. Of several views of one node, the last is used.
// Input that is skipped is listed in Evidence::unknown or Evidence::anomalies.
// REQUIRES: `files` is not empty, and the file names are safe to print.
// ERRORS: throws InputError, with file and line, for an empty file, for a key count from a node
// that no view lists, and for input without any cluster state.
Evidence parse_evidence(const std::vector<scenario::NodesDump>& files);

}  // namespace slotlab::repair
