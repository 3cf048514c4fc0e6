// Reads a live server's local view of the cluster from CLUSTER NODES, CLUSTER INFO and INFO.
// simulated_view.h derives the same fields from a simulated node's state.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/analysis/conformance/name_map.h"
#include "models/backend/live/server_process.h"
#include "models/node/persistence/nodes_text.h"

namespace slotlab::conform {

struct NodeTable {
  std::map<std::string, node::NodeLine> rows;  // CLUSTER NODES, by node name
  std::map<std::string, std::string> info;     // CLUSTER INFO
  const node::NodeLine& me() const;
};

// ERRORS: throws live::ConnectionError if there is no reply, and InputError if it is malformed.
NodeTable query_node_table(live::ServerProcess& server, const NameMap& names);
// Parses the "key:value" lines of an INFO or CLUSTER INFO reply.
std::map<std::string, std::string> parse_info_fields(const protocol::Reply& reply);
// Formats slot ranges as "0-99,101".
std::string format_ranges(const std::vector<protocol::SlotRange>& slots);

// Returns the server's view in transcript format. ERRORS: throws live::ConnectionError.
Json query_live_view(live::ServerProcess& server, const NameMap& names,
                     const std::vector<protocol::Slot>& watched_slots);

}  // namespace slotlab::conform
