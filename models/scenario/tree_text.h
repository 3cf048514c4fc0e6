// Writes a Tree as YAML.
#pragma once

#include <string>

#include "models/scenario/tree.h"

namespace slotlab::scenario {

// parse_tree() of the result has the same texts. The result does not end with a newline.
std::string format_yaml(const Tree& tree);

// Returns the text in double quotes, for any place in a YAML file.
std::string format_scalar(const std::string& text);

}  // namespace slotlab::scenario
