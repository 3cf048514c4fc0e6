// What a real server says of the cluster, read from CLUSTER NODES, CLUSTER INFO and INFO: the same
// as a virtual node's state, from outside.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/analysis/conformance/names.h"
#include "models/backend/live/server_process.h"
#include "models/node/persistence/nodes_text.h"

namespace slotlab::conform {

struct Table {
  std::map<std::string, node::NodeLine> rows;  // by name
  std::map<std::string, std::string> info;     // CLUSTER INFO
  const node::NodeLine& me() const;
};

// ERRORS: throws live::ConnectionError if the server does not answer, InputError if not with this.
Table table_of(live::Server& server, const Names& names);
// The lines "key:value" of a reply.
std::map<std::string, std::string> lines_of(const protocol::Reply& reply);
// "0-99,101"
std::string ranges_text(const std::vector<protocol::SlotRange>& slots);

// The view as a transcript has it. ERRORS: throws live::ConnectionError.
Json real_view(live::Server& server, const Names& names, const std::vector<protocol::Slot>& watch);

}  // namespace slotlab::conform
