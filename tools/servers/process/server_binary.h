// Identification and validation of the server binaries that run under the deterministic scheduler.
#pragma once

#include <map>
#include <set>
#include <string>

#include "sim/parallel/budget.h"
#include "sim/process/types.h"

namespace slotlab::cluster {

struct ServerBinary {
  std::string path = {};      // absolute
  std::string cli_path = {};  // valkey-cli or redis-cli in the same directory; empty if absent
  std::string product = {};   // "redis" or "valkey"
  int major = 0, minor = 0, patch = 0;
  std::string dialect = {};  // for protocol::find_dialect(), such as "redis-7.0.15"
  // What the binary accepts. A version number does not tell that of a development build.
  std::set<std::string> directives = {};  // of redis.conf, as CONFIG GET lists them
  std::set<std::string> aux_fields = {};  // of an address in nodes.conf, such as "shard-id"
  std::shared_ptr<sim::process::Coverage> coverage = {};  // if set, it counts the executed code

  std::string version() const;      // "7.0.15"
  std::string description() const;  // "redis 7.0.15"
  bool is_at_least(int min_major, int min_minor) const {
    return std::pair(major, minor) >= std::pair(min_major, min_minor);
  }
};

// Binaries by the name that scenarios and faults use. The default binary has the empty name. A
// scenario can only select among these, and never specifies a path.
using ServerBinaries = std::map<std::string, ServerBinary>;

// The name "default" is an alias of the empty name. ERRORS: throws InputError if `name` is unknown.
const ServerBinary& find_binary(const ServerBinaries& binaries, const std::string& name);

// Runs `program --version`, and then the server, inside a simulation. A name without a slash is
// looked up in PATH.
// ERRORS: throws InputError if it is not a Redis or Valkey server that can be simulated.
ServerBinary identify_server(const std::string& program);

// Calls identify_server(), then checks that two runs of a small cluster are identical. Each has a
// full sync, a migration, a crash and an election. Takes about 0.2 s of CPU time.
// ERRORS: throws InputError as identify_server(), or if the server fails to start or runs differ.
ServerBinary validate_server(const std::string& program, const sim::Budget& budget = {});

}  // namespace slotlab::cluster
