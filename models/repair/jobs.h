// Slots that servers move themselves (Valkey 9, Redis 8): what both ends say of it when asked. No
// CLUSTER NODES text tells of such moves before they are over.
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
  bool imports = false;    // told by the destination
  bool by_target = false;  // Redis 8, where the destination is in command; else Valkey 9
};

// The question that a node of this dialect answers with its jobs; empty: it has none.
std::vector<std::string> question_for_jobs(const std::string& dialect);

// From the names and values of an answer, one after the other, whatever else is between them.
std::vector<Job> jobs_in(const std::vector<std::string>& texts);

// A migration that is not over.
struct Move {
  Job job = {};             // as the end lists it that is in command, if it does
  std::string how = {};     // "is in state replicating"
  bool hands_over = false;  // it is too late to call it off, and soon over
};
std::vector<Move> moves_under_way(const std::vector<Job>& jobs);

}  // namespace slotlab::cli
