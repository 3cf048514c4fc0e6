// Generates scenarios with scripts for server binaries.
//
// Each script uses a random subset of the kinds of operation, on few slots and nodes. Omitting
// kinds makes long sequences of the others likely, and removes those that would mask a bug. SOURCE:
// Groce et al., "Swarm Testing", ISSTA 2012.
#pragma once

#include <cstdint>

#include "models/scenario/scenario.h"
#include "tools/servers/process/server_binary.h"

namespace slotlab::fuzz {

// Each 32 consecutive seeds differ only in the script. Every step runs in the background and
// includes its own recovery, if it has one, so any subset of the steps is a valid test.
scenario::Scenario generate_script(std::uint64_t seed, const cluster::ServerBinaries& binaries);

}  // namespace slotlab::fuzz
