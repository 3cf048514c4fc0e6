// Converts CLUSTER NODES dumps of a real cluster into the initial state of a scenario: the nodes,
// each node's view of slot ownership, and the open slots. State that the dumps do not contain is
// assumed, and every assumption is listed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/slots.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

struct NodesDump {
  std::string file;  // for errors and notes
  std::string text;  // CLUSTER NODES, or nodes.conf
};

// Splits pasted terminal output into dumps, skipping prompts and unrelated lines. Line numbers are
// preserved. A line that resembles a node line is never skipped.
std::vector<NodesDump> dumps_in(const std::string& file, std::string_view pasted);

struct ImportChoices {
  std::string dialect;
  // Slots to model individually, in addition to open slots and slots on which the dumps disagree.
  std::vector<protocol::SlotRange> slots = {};
};

struct Imported {
  Scenario scenario;  // nodes are named A, A1, B, ...
  std::vector<protocol::SlotRange> told_apart = {};  // includes unassigned slots
  std::set<std::string> heard = {};  // node names
  std::map<std::string, std::string> addresses = {};  // "10.0.0.1:7001", by node
  std::vector<std::string> filled_in;  // assumptions, as complete sentences
};

// ERRORS: throws InputError with file and line if a dump is malformed, does not have exactly one
// `myself` line or comes from the same node as another, or if there are more than 100 nodes.
Imported import_dumps(const std::vector<NodesDump>& dumps, const ImportChoices& choices);

// Returns the scenario as YAML, with the notes in a leading comment.
std::string imported_text(const Imported& imported);

}  // namespace slotlab::scenario
