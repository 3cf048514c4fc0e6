// Parses the status of atomic slot migrations (Valkey 9, Redis 8) as their sources and targets
// report it. CLUSTER NODES does not show such a migration until it is complete.
#pragma once

#include <string>
#include <vector>

#include "models/protocol/slots.h"

namespace slotlab::repair {

// A migration as one of its two nodes lists it.
struct MigrationJob {
  std::string id = {};
  std::string source = {}, target = {};  // ids
  std::vector<protocol::SlotRange> slots = {};
  std::string state = {}, error = {};
  bool imports = false;        // reported by the target
  bool target_driven = false;  // true on Redis 8; on Valkey 9 the source coordinates
};

// Returns the command that lists migration jobs; empty if the dialect has no atomic slot migration.
std::vector<std::string> make_job_query(const std::string& dialect);

// Extracts the jobs from a flat sequence of field names and values. Skips text between jobs.
std::vector<MigrationJob> parse_jobs(const std::vector<std::string>& values);

// A migration that has not finished.
struct ActiveMigration {
  MigrationJob job = {};         // the coordinating node's entry, if it has an unfinished one
  std::string description = {};  // "is in state replicating"
  bool in_handover = false;      // about to complete; too late to cancel
};
std::vector<ActiveMigration> find_active_migrations(const std::vector<MigrationJob>& jobs);

}  // namespace slotlab::repair
