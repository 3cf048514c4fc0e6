// The options that verbs share, each declared in one place. A verb takes those that it honours.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/interrupt.h"
#include "models/analysis/check/options.h"
#include "sim/explorer.h"

namespace slotlab::cli {

// What bounds and steers a search.
struct SearchOptions {
  unsigned threads = 1;                    // 1..64; add_threads() makes it one per processor
  std::optional<SearchKind> kind;          // none: see load_subject()
  std::optional<std::uint32_t> max_depth;  // events from the start
  std::optional<std::uint64_t> max_states;
  sim::Budget budget = {.interrupt = &Interrupt::flag()};  // of the whole run of the program
  std::optional<std::string> spill;       // folder for what does not fit into memory
  std::optional<std::string> checkpoint;  // where to save the search
  double checkpoint_seconds = 60;         // between two checkpoints
  std::optional<std::string> resume;      // the checkpoint to go on from
};

void add_threads(CLI::App& verb, unsigned& threads);
void add_search_kind(CLI::App& verb, SearchOptions& search);
// Depth, states, memory and time.
void add_limits(CLI::App& verb, SearchOptions& search);
void add_time(CLI::App& verb, sim::Budget& budget);
void add_checkpoints(CLI::App& verb, SearchOptions& search);
// As the engine takes them. `states_max` is for verbs that have a limit of their own.
sim::ExploreOptions explore_options(const SearchOptions& search,
                                    std::uint64_t states_max = UINT64_MAX);

void add_dialect(CLI::App& verb, std::optional<std::string>& dialect);
void add_property(CLI::App& verb, const std::string& flag, std::optional<std::string>& property,
                  const std::string& what);
void add_trace(CLI::App& verb, std::optional<std::string>& trace);
void add_out(CLI::App& verb, std::optional<std::string>& out);
void add_json(CLI::App& verb, bool& json);

// Values with units; each says what it expects.
CLI::Validator count_from(std::uint64_t low, std::uint64_t high = 1'000'000'000'000'000'000);
CLI::Validator size_in_bytes();    // "512M", "4G": 1K is 1024
CLI::Validator time_in_seconds();  // "200ms", "90s", "5m", "2h"
// Known words, for completion and the help; others are judged elsewhere.
CLI::Validator such_as(const std::vector<std::string>& words);

// No file may be written that is read as well, or that is written for another reason.
// ERRORS: throws InputError.
void require_apart(const CLI::App& verb);
// `word` as one argument that a shell reads back: quoted only if it must be.
std::string shell_word(const std::string& word);

}  // namespace slotlab::cli
