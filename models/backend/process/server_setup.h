// Translates a scenario into the command lines and initial files of server binaries.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/backend/cluster.h"
#include "models/backend/process/server_binary.h"
#include "models/scenario/scenario.h"
#include "sim/process/types.h"

namespace slotlab::backend {

using ServerConfig = std::map<std::string, std::string>;  // redis.conf directives

struct ServerSetup {
  Endpoint endpoint;
  std::string id;
  ServerConfig config = {};
  std::map<std::string, std::string> files = {};  // nodes.conf and the keys, by path
  std::vector<protocol::Args> commands = {};      // to execute right after the first start
};

// Returns the setup of each node, in scenario order. `overrides` take precedence over the scenario.
// ERRORS: throws InputError for an option that a scenario may not set.
std::vector<ServerSetup> make_server_setups(const scenario::Scenario& scenario,
                                            const ServerConfig& overrides = {});

// Returns the setup of a master without slots that knows no other node. `number` is its 0-based
// position in the cluster, and determines its ID.
ServerSetup make_empty_server_setup(const scenario::Scenario& scenario,
                                    const ServerConfig& overrides, Endpoint endpoint,
                                    std::size_t number);

// Adds the settings that this version needs in a simulation. The server logs to standard output.
sim::process::Program make_server_program(const ServerBinary& binary, const ServerSetup& setup);

}  // namespace slotlab::backend
