// Interactive exploration of a scenario, compiled to WebAssembly for the HTML viewer. In addition
// to the scenario's faults, the user can crash or pause any node, partition any link and abort any
// operator at any time. States are computed on demand.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/trace/trace.h"
#include "tools/analysis/check/target.h"
#include "tools/cli/web/page_data.h"
#include "tools/cli/web/page_graph.h"

namespace slotlab::cli {

class Playground {
 public:
  // REQUIRES: `target` is a scenario.
  explicit Playground(CheckTarget target);
  Playground(const Playground&) = delete;
  Playground& operator=(const Playground&) = delete;

  // Returns the page data for `run`. State ids depend only on the scenario and the events, so the
  // engine reproduces the ids that the native program embedded in the page.
  // REQUIRES: no other method has been called.
  // ERRORS: throws InputError if an event is not enabled.
  Json make_initial_data(const show::SelectedRun& run);
  // Computes the successors of `state` and returns the graph delta.
  // ERRORS: throws InputError for an unknown state.
  Json expand(std::size_t state);
  // Replays events from the initial state. Returns the graph delta plus "run" (event indices) and,
  // if the replay stopped early, "not_enabled" (the event at which it stopped). `ignore_payload`
  // matches messages by type and endpoints, for replay under another dialect.
  Json replay(const std::vector<sim::TraceEvent>& events, bool ignore_payload = false);
  // Searches for a counterexample from the end of `run`, using only the scenario's own faults.
  // Returns {"verdict", "inconclusive_reason", "events", "explanation", "property", "origin",
  // "assumptions"}. ERRORS: throws InputError if `run` is not a path in the graph.
  Json find_counterexample(const std::vector<std::size_t>& run, const AnalysisContext& context);
  // Converts event indices to a trace. It embeds the original scenario if that permits the run, and
  // the scenario with the added faults otherwise.
  // ERRORS: throws InputError if `run` is not a path in the graph.
  sim::Trace to_trace(const std::vector<std::size_t>& run);

 private:
  // ERRORS: throws InputError if `run` is not a path in the graph.
  std::vector<sim::TraceEvent> collect_events(const std::vector<std::size_t>& run);

  CheckTarget original_;  // the scenario as written
  CheckTarget extended_;  // with the playground's additional faults
  PageGraph graph_;
};

// The JSON interface between the page and a Playground. A request such as {"op": "expand", "state":
// 3} names one of the operations open, validate, search, load, expand, replay and save. A failed
// request returns {"error": {"text", "line", "column"}}. "events" lists event ids, which the page
// treats as opaque; "run" lists the index of each event among those enabled in its state.
class PlaygroundApi {
 public:
  explicit PlaygroundApi(AnalysisContext context = {}) : context_(std::move(context)) {}
  std::string handle(const std::string& request);

 private:
  Json dispatch(const Json& request);
  AnalysisContext context_;
  std::unique_ptr<Playground> playground_;  // null until a scenario is opened
};

}  // namespace slotlab::cli
