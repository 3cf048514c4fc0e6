// Interactive exploration of a scenario, compiled to WebAssembly for the HTML viewer. In addition
// to the scenario's faults, the user can crash or pause any node, partition any link and abort any
// operator at any time. States are computed on demand.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/web/page_data.h"
#include "cli/web/page_graph.h"
#include "models/analysis/check/target.h"
#include "sim/trace/trace.h"

namespace slotlab::cli {

class Playground {
 public:
  // Loads the scenario YAML `text`. ERRORS: throws InputError with a location in `name`.
  Playground(const std::string& name, const std::string& text,
             const std::optional<std::string>& dialect);
  Playground(const Playground&) = delete;
  Playground& operator=(const Playground&) = delete;

  // Returns the page data for the initial state. REQUIRES: no other method has been called.
  Json initial_data();
  // Computes the successors of `state` and returns the graph delta.
  // ERRORS: throws InputError for an unknown state.
  Json expand(std::size_t state);
  // Replays events from the initial state. Returns the graph delta plus "run" (event indices) and,
  // if the replay stopped early, "not_enabled" (the label at which it stopped). `ignore_payload`
  // matches messages by type and endpoints, for replay under another dialect.
  Json replay(const std::vector<std::string>& labels, bool ignore_payload = false);
  // Searches for a counterexample from the end of `run`, using only the scenario's own faults.
  // Returns {"holds", "violated", "labels", "explanation", "property", "origin", "assumptions"}.
  // The result is inconclusive if both "holds" and "violated" are false.
  // ERRORS: throws InputError if `run` is not a path in the graph.
  Json find_counterexample(const std::vector<std::size_t>& run);
  // Converts event indices to a trace. It embeds the original scenario if that permits the run, and
  // the scenario with the added faults otherwise.
  // ERRORS: throws InputError if `run` is not a path in the graph.
  sim::Trace to_trace(const std::vector<std::size_t>& run);

 private:
  // ERRORS: throws InputError if `run` is not a path in the graph.
  std::vector<sim::TraceEvent> collect_events(const std::vector<std::size_t>& run);
  // Returns a target whose initial state is the end of `run`. ERRORS: as collect_events().
  CheckTarget make_continuation(const std::vector<std::size_t>& run);

  CheckTarget original_;  // the scenario as written
  CheckTarget extended_;  // with the playground's additional faults
  PageGraph graph_;
};

// The JSON interface between the page and a Playground. A request such as {"op": "expand", "state":
// 3} names one of the operations open, validate, search, load, expand, replay and save. A failed
// request returns {"error": {"text", "line", "column"}}.
class PlaygroundApi {
 public:
  std::string handle(const std::string& request);

 private:
  Json dispatch(const Json& request);
  std::unique_ptr<Playground> playground_;  // null until a scenario is opened
};

}  // namespace slotlab::cli
