// Finds out whether a scenario's operators finish their steps. A "stop" is a run in which one gets
// no further, because of an error reply or a condition that stays false.
#pragma once

#include "tools/analysis/search/order_search.h"

namespace slotlab {

// Returns the stop to report, for a check of the default properties. It may run further searches.
std::optional<ProcedureStop> find_procedure_stop(OrderSearch& main);

// Returns why the absence of a failure does not show that the procedure works, or "".
std::string describe_procedure_gap(OrderSearch& main, const std::optional<ProcedureStop>& stop);

}  // namespace slotlab
