// Real clusters have 6, 20 or 100 nodes; a question is about two or three of them. Which others a
// search may leave out follows from the scenario alone: masters that no command, fault or view
// names matter only as voters, as carriers of news, as witnesses and by their epochs, and one of
// each kind does all that for the rest. docs/reductions.md has the argument.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

struct Focus {
  Scenario scenario;                  // the same question without them
  std::vector<std::string> left_out;  // in the order of the file
  std::string told;                   // "D to T (represented by C)"
};

// None: every node matters. ERRORS: throws InputError if there is no such dialect.
std::optional<Focus> focus(const Scenario& scenario, const std::string& dialect);

// How many of each kind of alike masters must stay beside `others`, so that the same coalitions of
// whole kinds with any number of the others are majorities. None if too much would have to be
// tried.
std::optional<std::vector<std::size_t>> same_majorities(std::size_t others,
                                                        const std::vector<std::size_t>& kinds);

}  // namespace slotlab::scenario
