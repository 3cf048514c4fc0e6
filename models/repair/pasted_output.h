// Parses the output of read-only commands that users paste along with CLUSTER NODES. Each command
// line identifies its node. Replies are matched to commands in order, whether they follow each
// command or a whole group of commands.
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

namespace slotlab::repair {

// A node's reply to CLUSTER COUNTKEYSINSLOT or CLUSTER GETKEYSINSLOT.
struct KeyCountReply {
  std::string file;
  std::size_t line = 0;  // line number of the command
  std::string address;
  protocol::Slot slot = 0;
  std::optional<std::uint64_t> count = {};
  std::vector<std::string> names = {};
  bool has_all_names = false;
};

struct PastedOutput {
  std::vector<KeyCountReply> keys;            // complete replies only
  std::map<std::string, std::string> epochs;  // cluster_current_epoch, by address
  std::set<std::string> jobs_listed;          // addresses whose list of migrations is complete
  std::vector<std::string> values;     // all lines except commands, without redis-cli's formatting
  std::set<std::string> cluster_down;  // FILE:LINE of cluster_state:fail and CLUSTERDOWN
  std::set<std::string> with_keys;     // addresses whose INFO keyspace may list keys
  bool other_databases = false;        // INFO keyspace lists a database other than 0
  // For each file, the first line that prevents an OK result, with the reason.
  std::vector<std::string> anomalies;
};

// The server versions in INFO output, such as "redis-7.0.15" or "valkey-9.1.0".
std::set<std::string> parse_versions(std::string_view info);

// Parses one file and adds its contents to `out`.
void parse_pasted_output(const scenario::NodesDump& pasted, PastedOutput& out);

}  // namespace slotlab::repair
