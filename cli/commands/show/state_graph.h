// The state graph by what the nodes believe, or the part of it around a run, as a picture.
#pragma once

#include <string>

#include "models/analysis/check/target.h"
#include "cli/commands/options.h"
#include "sim/trace/trace.h"

namespace slotlab::cli {

struct StateGraph {
  std::string dot;
  std::string gave_up;  // why there is none; empty: there is
};

// `trace` may be null. REQUIRES: it is a run of the subject.
StateGraph state_graph(const Subject& subject, const sim::Trace* trace,
                       const SearchOptions& search);

}  // namespace slotlab::cli
