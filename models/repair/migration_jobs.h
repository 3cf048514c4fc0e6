// Parses the status of atomic slot migrations (Valkey 9, Redis 8) as their sources and targets
// report it. CLUSTER NODES does not show such a migration until it is complete.
#pragma once

#include <string>
#include <vector>

#include "models/protocol/slots.h"

namespace slotlab::cli {

// A migration as one of its two nodes lists it.
struct Job {
  std::string id = {};
  std::string source = {}, target = {};  // ids
  std::vector<protocol::SlotRange> slots = {};
  std::string state = {}, why = {};
  bool imports = false;  // reported by the target
  bool by_target = false;  // true on Redis 8; on Valkey 9 the source coordinates
};

// Returns the command that lists migration jobs; empty if the dialect has no atomic slot migration.
std::vector<std::string> question_for_jobs(const std::string& dialect);

// Extracts the jobs from a flat sequence of field names and values. Skips text between jobs.
std::vector<Job> jobs_in(const std::vector<std::string>& texts);

// A migration that has not finished.
struct Move {
  Job job = {};  // the coordinating node's entry, if it has an unfinished one
  std::string how = {};     // "is in state replicating"
  bool hands_over = false;  // about to complete; too late to cancel
};
std::vector<Move> moves_under_way(const std::vector<Job>& jobs);

}  // namespace slotlab::cli
