// What the page of a run shows, as numbers and interned strings: the states that the run passes
// through and those near it, the events that lead from each to the next, what every node believes
// and what each property says. The page in cli/web/assets/ reads it; nothing is
// computed there that the simulator knows better.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/web/page_graph.h"
#include "cli/report/json_report.h"
#include "models/analysis/check/target.h"

namespace slotlab::cli {

// What an explanation says, placed in the run of the page.
struct PageExplanation {
  std::string property;
  std::string violation;                 // "slot 7 has no owner"
  std::string why;                       // one sentence
  std::string remedy;                    // another order of steps that holds; empty: none was found
  std::optional<std::size_t> no_return;  // events of the page's run; 0: from the start
  struct Ordering {
    std::string before, after;  // sentences of events
    std::string text;
  };
  std::vector<Ordering> orderings;
};

struct PageOptions {
  // States that are kept besides those of the run, so that branches can be followed: 0 or more.
  std::size_t branch_states_max = 700;
  std::optional<PageExplanation> explanation;
  std::string origin;  // "a shortest run in which 'owned' is violated"
  std::string about;   // the property whose violation or reaching the run shows; empty: none
};

// REQUIRES: each action of `run` is possible in turn; the subject has a system.
Json page_data(const Subject& subject, const std::vector<sim::Action>& run,
               const PageOptions& options);
// The same of a graph that has the run already, as events by their numbers; nothing is added to it.
// REQUIRES: the graph has told no news yet.
Json page_data(const Subject& subject, PageGraph& graph, const std::vector<std::size_t>& run,
               const PageOptions& options);

Json explanation_json(const std::optional<PageExplanation>& explanation);

// The page with the data in it; for a game also the engine, as base64 of what gzip made of it.
std::string page_text(const Json& data, std::string_view engine = {});

}  // namespace slotlab::cli
