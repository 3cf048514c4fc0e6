// Compares the user's procedure with the documented one, by short searches of both.
#pragma once

#include <string>

#include "tools/analysis/answer/search_result.h"

namespace slotlab {

struct ProcedureComparison {
  std::string effect = {};  // What only the user's steps cause, even without a fault; may be empty.
  bool shares_failure = false;  // The documented steps have the reported failure too.
  std::optional<sim::StopCause> cancelled_by = {};  // If set, an effect may have been missed.
};

// Compares the first operator's steps with the documented ones. The result is empty unless they
// differ, and the scenario has the default properties.
ProcedureComparison compare_with_documented(const CheckTarget& target, const SearchResult& result,
                                            const SearchOptions& options);

}  // namespace slotlab
