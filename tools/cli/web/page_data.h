// Builds the JSON that the HTML viewer (tools/cli/web/assets/) displays: the states on and near a
// trace, their events, local views and property values. The viewer contains no simulation logic.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/show/run_selection.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/web/page_graph.h"

namespace slotlab::cli {

// Serializes `graph`, in which `path` lists the event indices of `run`.
// REQUIRES: graph.take_delta() has not been called.
Json make_page_data(const CheckTarget& target, PageGraph& graph,
                    const std::vector<std::size_t>& path, const show::SelectedRun& run);

Json page_explanation_to_json(const std::optional<show::TraceExplanation>& explanation);

// Returns a self-contained HTML page for `run`. It includes the WebAssembly engine if `with_engine`
// is set and the program was built with one, and otherwise a fixed set of states near the run.
// REQUIRES: `target` is a scenario, and `run` replays on it.
std::string render_page(const CheckTarget& target, const show::SelectedRun& run, bool with_engine);

}  // namespace slotlab::cli
