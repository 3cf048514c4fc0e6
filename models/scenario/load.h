// Loads and validates scenario files. Unknown keys, out-of-range values, undefined names and
// properties without an expected verdict are errors: ignoring them would check a different scenario
// than the author intended. Legacy spellings are accepted; see aliases.h.
#pragma once

#include <string>
#include <string_view>

#include "models/scenario/scenario.h"
#include "models/scenario/schema_node.h"

namespace slotlab::scenario {

// ERRORS: throws InputError (sim/base/input_error.h).
Scenario load_file(const std::string& path);

// Loads a scenario from memory. `name` is the file name used in errors. If `schema` is not null, it
// records the types that the loader requests.
Scenario load_text(std::string_view text, const std::string& name, SchemaNode* schema = nullptr);

// Checks that each replica follows a master and that slots and ids are unique. Public for callers
// that read nodes from another file format.
// ERRORS: throws InputError with a position in `file`.
void check_nodes(const std::string& file, const std::vector<NodeSpec>& nodes);

}  // namespace slotlab::scenario
