// Registry of textbook models, used by the command line, tests and benchmarks. They show that the
// checker is independent of Redis, and their known state counts validate it.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sim/search/space.h"

namespace slotlab::textbook {

// Builds the model given as NAME[/PARAMETERS], such as "two-phase-commit/9", "peterson" or
// "migrate-core/3-right-1-1". `drop_inert` affects only actor models, since the others have no
// message channels.
// ERRORS: throws InputError for an unknown name or invalid parameters.
std::unique_ptr<sim::Space> make_textbook_space(std::string_view spec, bool drop_inert = false);

struct TextbookModel {
  std::string name;
  std::string parameters;   // parameter syntax; empty if the model has no parameters
  std::string description;  // one line
};
// Returns all models, sorted by name.
std::vector<TextbookModel> textbook_models();

}  // namespace slotlab::textbook
