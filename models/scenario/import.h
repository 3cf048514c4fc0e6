// Converts CLUSTER NODES dumps into the initial state of a scenario: the nodes, each node's view of
// slot ownership, and the open slots. Dumps omit replication offsets, failure reports and keys, so
// the scenario has synchronized replicas and no keys. A node without a dump of its own gets the
// view of its master, or else of the first dump that lists it, and no open slots.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/protocol/slots.h"
#include "models/scenario/pasted_dump.h"

namespace slotlab::scenario {

struct ImportOptions {
  std::string dialect;
  // Slots to model individually, in addition to open slots and slots on which the dumps disagree.
  std::vector<protocol::SlotRange> slots = {};
  // Node names by id, for all nodes or for none. Default: A, A1, B and so on.
  std::map<std::string, std::string> names = {};
  bool keep_unassigned = false;  // also model those of `slots` that no dump assigns
};

// Lines with the flag `handshake` are ignored. The scenario has the default properties.
// ERRORS: throws InputError with file and line if a dump does not have exactly one `myself` line
// or comes from the same node as another, or if there are more than kMaxNodes.
Scenario import_tables(std::vector<NodesTable> tables, const ImportOptions& options);

// Reads one dump. "-" is standard input. ERRORS: as parse_pasted_dump(), and past kMaxDumpNodes.
NodesTable read_nodes_table(const std::string& file);

// Returns the whole cluster of one dump, with its slots, replicas, config epochs and IDs, and no
// keys. Masters are A, B, C in the order of their lowest slots, and those without slots come last.
// The replicas of A are A1, A2 in the order of their addresses. Shortened IDs are left open.
// ERRORS: throws InputError with the line that shows that the cluster is not healthy, and as
// import_tables() does. The result can have more than kMaxNodes.
Scenario import_cluster(NodesTable table);

// Returns the names of the imported nodes that have this address, host name or IP address, with or
// without the port and the bus port.
std::vector<std::string> list_nodes_at(const Scenario& cluster, std::string_view address);

}  // namespace slotlab::scenario
