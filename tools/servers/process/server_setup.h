// Translates a scenario into the command lines and initial files of server binaries.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "sim/process/types.h"
#include "tools/cluster/cluster.h"
#include "tools/servers/process/server_binary.h"

namespace slotlab::cluster {

using ServerConfig = std::map<std::string, std::string>;  // redis.conf directives

struct ServerSetup {
  Endpoint endpoint;  // at the first start
  ServerConfig config = {};
  std::map<std::string, std::string> files = {};  // nodes.conf and the keys, by path
  std::vector<protocol::Args> commands = {};      // to execute right after the first start
  std::size_t key_count = 0;                      // the number of keys in `files`
  std::string binary = {};                        // a key of ServerBinaries, for the first start
  bool upgrade = false;                           // a restart switches to the default binary
};

// Returns the setup of each node, in scenario order. `overrides` take precedence over the scenario.
// ERRORS: throws InputError for a binary that is not in `binaries` or not of the node's dialect, an
// unsupported option, or a replica whose keys differ from those of its master.
std::vector<ServerSetup> make_server_setups(const scenario::Scenario& scenario,
                                            const ServerBinaries& binaries,
                                            const ServerConfig& overrides = {});

// make_server_setups() turns cluster-require-full-coverage off unless all slots are assigned. This
// keeps it on if `servers` requires it.
void keep_full_coverage(scenario::ServerSpec& servers);

// Returns true if no node knows another, or has an ID, an epoch, slots or keys.
bool starts_empty(const scenario::Scenario& scenario);

// ERRORS: throws InputError, with its place in the file, if the scenario names an unknown binary.
void require_bound_binaries(const scenario::Scenario& scenario, const ServerBinaries& binaries);

// Returns the server's command line, with the settings that it needs in a simulation. The
// server logs to standard output.
sim::process::Program make_server_program(const ServerBinary& binary, const Endpoint& node,
                                          ServerConfig config);

}  // namespace slotlab::cluster
