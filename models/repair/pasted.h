// Besides CLUSTER NODES texts people paste what other read-only commands said. A question is known
// by its line, which names the node; answers come in the order of the questions, whether a terminal
// has them between the questions or after all of them.
//
//   $ redis-cli -h 10.0.0.1 -p 7001 CLUSTER COUNTKEYSINSLOT 38        10.0.0.1:7001> CLUSTER INFO
//   (integer) 5                                                       cluster_state:ok
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/slots.h"
#include "models/scenario/import.h"

namespace slotlab::cli {

// Keys of a slot at a node, as it told.
struct TellsOfKeys {
  std::string file;
  std::size_t line = 0;  // of the question
  std::string address;
  protocol::Slot slot = 0;
  std::optional<std::uint64_t> count = {};
  std::vector<std::string> names = {};
  bool all_named = false;
};

struct Pasted {
  std::vector<TellsOfKeys> keys;              // what was answered
  std::map<std::string, std::string> epochs;  // cluster_current_epoch, by address
  std::set<std::string> told_jobs;            // addresses whose list of migrations is complete
  std::vector<std::string> texts;             // all else, without what terminals put around it
  std::set<std::string> refusing;             // FILE:LINE of cluster_state:fail and CLUSTERDOWN
  std::set<std::string> with_keys;            // addresses whose INFO keyspace may list keys
  bool other_databases = false;               // INFO keyspace lists a database other than 0
  std::vector<std::string> doubts;  // per file, the first line that rules out an all-clear, and why
};

// The server versions in INFO output, such as "redis-7.0.15" or "valkey-9.1.0".
std::set<std::string> versions_in(std::string_view info);

// Adds what `pasted` holds, a file with its text.
void read_pasted(const scenario::NodesDump& pasted, Pasted& out);

}  // namespace slotlab::cli
