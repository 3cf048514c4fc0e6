// Loads and validates scenario files. Unknown keys, out-of-range values, undefined names and
// properties without an expected verdict are errors: ignoring them would check a different scenario
// than the author intended.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "models/scenario/scenario.h"
#include "models/scenario/schema_node.h"
#include "models/scenario/tree.h"

namespace slotlab::scenario {

// ERRORS: throws InputError (sim/base/input_error.h).
Scenario load_file(const std::string& path);

// Loads a scenario from memory. `name` is the file name used in errors. `defaults`, a result of
// list_defaults() in any version, replace those of this one.
Scenario load_text(std::string_view text, const std::string& name, std::string_view defaults = {});
// Likewise, for a user's text that has been parsed and extended.
Scenario load_tree(const Tree& tree, const std::string& name, std::string_view defaults = {});
// Records in `schema` the types that the loader requests.
Scenario load_text(std::string_view text, const std::string& name, SchemaNode* schema);

// Returns all defaults that are in force in load_text() or load_for_serving(); see defaults.h.
std::string list_defaults(std::string_view text, const std::string& name,
                          std::string_view defaults = {});

// Like load_text(), but as if the file's 'cluster' had these values for 'masters' and 'replicas'.
// Returns nullopt if it lists its nodes instead.
std::optional<Scenario> load_resized(std::string_view text, const std::string& name,
                                     std::optional<std::uint32_t> masters,
                                     std::optional<std::uint32_t> replicas);

// Like load_text(), but 'check' and 'expect' are optional, because `serve` and `test` ignore them.
// The result has no ranges, and neither has any scenario with a script; see ranges.h.
Scenario load_for_serving(std::string_view text, const std::string& name,
                          std::string_view defaults = {});

// Checks that each replica follows a master and that slots and ids are unique. Public for callers
// that read nodes from another file format.
// ERRORS: throws InputError with a position in `file`.
void check_nodes(const std::string& file, const std::vector<NodeSpec>& nodes);

// Adds the views that NodeSpec::joined implies. Idempotent.
// REQUIRES: every unjoined node has an epoch.
// ERRORS: throws InputError if a replica or a view refers to a node that it cannot know.
void separate_unjoined_nodes(Scenario& scenario);

}  // namespace slotlab::scenario
