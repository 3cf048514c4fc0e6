// Ordinary runs on server binaries.
#pragma once

#include "tools/analysis/frequency/ordinary_run.h"
#include "tools/cluster/process/server_binary.h"

namespace slotlab::frequency {

// The threading rules and errors of ProcessCluster apply to the runs.
Backend make_server_backend(const cluster::ServerBinaries& binaries);

}  // namespace slotlab::frequency
