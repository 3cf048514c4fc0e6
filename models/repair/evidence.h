// The facts that were read from a cluster or from pasted output, and the queries that failed.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/repair/migration_jobs.h"
#include "models/repair/pasted_output.h"
#include "models/repair/slot_status.h"

namespace slotlab::repair {

// Assumed if the server version is neither reported nor specified.
inline constexpr const char* kDefaultDialect = "redis-7.0";

// From INFO memory, in bytes.
struct MemoryUse {
  std::uint64_t used = 0;
  std::uint64_t evicts_above = 0;  // maxmemory; 0 without a limit or with noeviction
};

// All strings except `dumps`, `jobs` and key names have been escaped for printing.
struct Evidence {
  bool live = false;                            // read from the nodes, not from files
  std::vector<scenario::NodesDump> dumps = {};  // CLUSTER NODES, at most one per node
  std::string dialect = {};                     // the rules that the model uses
  bool dialect_guessed = false;                 // neither reported nor specified
  std::set<std::string> versions = {};          // as reported: "redis-7.0.15"
  // nodes with cluster_state:fail; ids if live, else FILE:LINE
  std::set<std::string> cluster_down = {};
  std::vector<protocol::SlotRange> suspect_slots = {};  // slots that may have keys on a non-owner
  std::vector<MigrationJob> jobs = {};                  // atomic slot migrations
  PastedOutput pasted = {};                             // empty if live

  // Live only, by node id.
  std::map<std::string, std::string> failures = {};    // the query that failed, and why
  std::map<std::string, NodeKeys> keys = {};           // masters; summed over all databases
  std::map<std::string, std::int64_t> uncounted = {};  // INFO keyspace minus the slot counts; not 0
  std::map<std::string, MemoryUse> memory = {};        // nodes that report it
  std::set<std::string> other_databases = {};          // masters with keys outside database 0
  std::set<std::string> disconnected_replicas = {};    // replicas with master_link_status:down
  std::vector<std::string> migrate_auth = {};          // MIGRATE arguments: AUTH <password>

  // Whether the dialect has databases other than 0 in cluster mode.
  bool supports_databases() const;
};

// Parses pasted terminal output. Each file may hold the replies of several nodes.
// REQUIRES: `files` is not empty.
// ERRORS: throws InputError for an empty file, and for input that has neither CLUSTER NODES output
// nor a failed cluster state.
Evidence parse_evidence(const std::vector<scenario::NodesDump>& files);

// Imports all views as a scenario that also models `slots` individually.
// ERRORS: throws InputError if there is no view, and as scenario::import_dumps().
scenario::ImportResult import_views(const Evidence& evidence,
                                    const std::vector<protocol::SlotRange>& slots);

// Returns `version` ("redis-7.0.15") if the model accepts it as a dialect, else the newest dialect
// of that product that is not newer, else the oldest.
std::string find_nearest_dialect(const std::string& version);

}  // namespace slotlab::repair
