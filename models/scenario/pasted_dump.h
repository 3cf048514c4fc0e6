// Finds the output of CLUSTER NODES in text that a person has pasted from a terminal, a log or a
// ticket. Nothing is skipped silently, and nothing is skipped that looks like a part of a node.
#pragma once

#include <string>
#include <string_view>

#include "models/protocol/nodes_text.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// A parsed dump.
struct NodesTable {
  std::string file;  // for errors
  protocol::NodesText text;
  DumpNotes notes = {};
};

// If any ID is shortened or redacted, all nodes get made-up ones, whose order means nothing.
// ERRORS: throws InputError with the line of a damaged node, or of a second dump that differs from
// the first.
NodesTable parse_pasted_dump(std::string_view bytes, const std::string& file);

// Returns a sentence about each part of the text that was not read as it stands, or "".
std::string describe_skipped_text(const DumpNotes& notes);

}  // namespace slotlab::scenario
