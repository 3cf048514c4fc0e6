// Compares the user's procedure with the documented one, by short searches of both.
#pragma once

#include <string>

#include "tools/check/question/question.h"

namespace slotlab {

struct ProcedureComparison {
  std::vector<std::string> differences = {};  // as clauses: "step 5 runs before step 4"
  std::string effect = {};  // What only the user's steps cause, even without a fault, as a clause.
  // If that is a loop of redirections: the labels of the steps that are pending while it lasts.
  std::vector<std::string> loop_steps = {};
  // Whether the documented steps have the search's failure too. Unset if that is unknown.
  std::optional<bool> shares_failure = {};
  std::optional<sim::StopCause> cancelled_by = {};  // If set, an effect may have been missed.
};

// Compares the only operator's steps with the documented ones. The result is empty unless they
// differ, and the scenario has the default properties.
ProcedureComparison compare_with_documented(const CheckResult& result);

}  // namespace slotlab
