// Exports the state graph in DOT format, merging states that have the same local views.
#pragma once

#include <string>

#include "sim/trace/trace.h"
#include "tools/analysis/check/target.h"
#include "tools/analysis/context.h"

namespace slotlab::show {

struct StateGraph {
  std::string dot;
  std::string error;  // why the graph could not be built; empty on success
};

// Builds the whole graph, or only the neighbourhood of `trace` if that is not null.
// REQUIRES: `trace` replays on `target`.
StateGraph build_state_graph(const CheckTarget& target, const sim::Trace* trace,
                             const SearchOptions& search, const AnalysisContext& context = {});

}  // namespace slotlab::show
