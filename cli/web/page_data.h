// Builds the JSON that the HTML viewer (cli/web/assets/) displays: the states on and near a trace,
// their events, local views and property values. The viewer contains no simulation logic.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/report/json_report.h"
#include "cli/web/page_graph.h"
#include "models/analysis/check/target.h"

namespace slotlab::cli {

// The explanation of a violation, with positions relative to the page's trace.
struct PageExplanation {
  std::string property;
  std::string violation;  // e.g. "slot 7 has no owner"
  std::string cause;
  std::string suggestion;                // a safe order of steps; empty if none was found
  std::optional<std::size_t> no_return;  // events until the violation is inevitable
  struct Ordering {
    std::string before, after;  // event labels
    std::string text;
  };
  std::vector<Ordering> orderings;
};

struct PageOptions {
  // Number of states to include in addition to the trace, so that the user can explore branches.
  std::size_t max_branch_states = 700;
  std::optional<PageExplanation> explanation;
  std::string origin;    // e.g. "a counterexample for 'slot-has-owner'"
  std::string property;  // the property that the trace violates or reaches, or empty
};

// REQUIRES: `target` has a system, and each action of `run` is enabled in turn.
Json make_page_data(const CheckTarget& target, const std::vector<sim::Action>& run,
                    const PageOptions& options);
// Overload for a graph that already contains `run`, given as event indices. Adds no states.
// REQUIRES: graph.take_delta() has not been called.
Json make_page_data(const CheckTarget& target, PageGraph& graph,
                    const std::vector<std::size_t>& run, const PageOptions& options);

Json page_explanation_to_json(const std::optional<PageExplanation>& explanation);

// Returns a self-contained HTML page. For a playground, `engine` is the gzip-compressed WebAssembly
// module in base64.
std::string render_page(const Json& data, std::string_view engine = {});

}  // namespace slotlab::cli
