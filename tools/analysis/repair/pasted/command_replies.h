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
#include <string>
#include <vector>

#include "models/protocol/slots.h"
#include "tools/analysis/repair/pasted/pasted_text.h"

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

struct CommandReplies {
  std::vector<KeyCountReply> keys;         // complete replies only
  std::map<std::string, NodeFacts> facts;  // by address; empty if the node is unknown
  std::size_t keyspaces = 0;               // replies to INFO with that section
  std::vector<std::string> values;  // all lines except commands, without redis-cli's formatting
};

// Whether the replies to INFO show a problem, whichever node has sent them.
bool shows_unhealthy_node(const NodeFacts& facts);

// Adds the replies in one file to `out`. Also sets View::reached_at, and adds to the evidence the
// cluster states and the first line that prevents an OK result.
// REQUIRES: the parsers of pasted_text.h have run.
void parse_command_replies(PastedText& text, CommandReplies& out);

}  // namespace slotlab::repair
