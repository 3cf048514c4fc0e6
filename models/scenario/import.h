// Converts CLUSTER NODES dumps of a real cluster into the initial state of a scenario: the nodes,
// each node's view of slot ownership, and the open slots. State that the dumps do not contain is
// assumed, and every assumption is listed.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/protocol/nodes_text.h"
#include "models/protocol/slots.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

struct NodesDump {
  std::string file;  // for errors and notes
  std::string text;  // CLUSTER NODES, or nodes.conf
};

// A parsed dump.
struct NodesTable {
  std::string file;
  protocol::NodesText text;
};

struct ImportOptions {
  std::string dialect;
  // Slots to model individually, in addition to open slots and slots on which the dumps disagree.
  std::vector<protocol::SlotRange> slots = {};
  // Node names by id, for all nodes or for none. Default: A, A1, B and so on.
  std::map<std::string, std::string> names = {};
  bool keep_unassigned = false;  // also model those of `slots` that no dump assigns
};

struct ImportResult {
  Scenario scenario;
  std::vector<std::string> notes;  // assumptions, as complete sentences
};

// Lines with the flag `handshake` are ignored.
// ERRORS: throws InputError with file and line if a dump does not have exactly one `myself` line
// or comes from the same node as another, or if there are more than 100 nodes.
ImportResult import_tables(std::vector<NodesTable> tables, const ImportOptions& options);

// Returns the scenario as YAML, with the notes in a leading comment.
std::string format_import(const ImportResult& imported);

}  // namespace slotlab::scenario
