// Reads saved CLUSTER NODES output and nodes.conf files. No other text is interpreted: logs and the
// reports of other tools omit state, so conclusions from them would be guesses.
#pragma once

#include <vector>

#include "models/scenario/import.h"
#include "tools/analysis/diagnose/evidence/evidence.h"

namespace slotlab::repair {

// A file may hold the output of several nodes, each optionally after its command line.
// REQUIRES: the file names are safe to print.
// ERRORS: throws InputError, with file and line, for any other text, for an incomplete output and
// for a second output of the same node.
Evidence parse_saved_views(const std::vector<scenario::NodesDump>& files);

}  // namespace slotlab::repair
