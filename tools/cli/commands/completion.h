// Shell completion. The scripts in tools/cli/completion/ get their candidates from `slotlab
// --complete`.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace slotlab::cli {

// Returns one line "CANDIDATE\tDESCRIPTION" per completion of the last element of `args`, which may
// be an empty string. Returns no lines where a file name is expected.
std::string format_completions(const CLI::App& program, const std::vector<std::string>& args);

}  // namespace slotlab::cli
