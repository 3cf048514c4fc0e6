// Generates the page as one self-contained HTML file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tools/check/show/run_selection.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

inline constexpr std::uint16_t kDefaultPagePort = 16384;
std::string format_page_url(std::uint16_t port);  // of `slotlab learn`

// Returns the page of `slotlab learn`. With a `port`, which the links that it copies have, it posts
// its requests to its server. Otherwise it contains the WebAssembly engine.
// ERRORS: throws InputError if that engine is needed and the program was built without it.
std::string render_learn_page(std::optional<std::uint16_t> port = {});

// Returns a page that replays `run`. The user can continue the run only if the program has
// the WebAssembly engine.
// REQUIRES: `target` is a scenario, and `run` replays on it.
std::string render_page(const CheckTarget& target, const show::SelectedRun& run);

// Returns a page that plays a told timed run. For one on a `server`, it has only the story.
std::string render_timed_page(const CheckTarget& target, const Example& example,
                              const std::string& server);

// Returns the page of a check: its answer, and the run of each of its endings.
std::string render_answer_page(const CheckResult& check);

// Returns what that page shows of a check, as JSON text.
std::string serialize_answer(const CheckResult& check);
// Returns that page below a map, in which the user selects the check; see assets/map.js. `answers`
// has a result of serialize_answer() for each cell, or "" for one that was not checked.
std::string render_map_page(Json map, const std::vector<std::string>& answers);

}  // namespace slotlab::cli
