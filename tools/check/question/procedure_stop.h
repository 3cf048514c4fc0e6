// Finds out whether a scenario's operators finish their steps. A "stop" is a run in which one gets
// no further, because of an error reply or a condition that stays false.
#pragma once

#include "tools/check/question/evidence.h"

namespace slotlab {

// Returns the stop to report, if the target has the default properties. `main` is about them, and
// `termination` about Variant::Check::termination.
std::optional<ProcedureStop> find_procedure_stop(const SearchEvidence& main,
                                                 const SearchEvidence& termination,
                                                 const sim::SearchCoverage& coverage);

// Says how a command of the scenario's own clients fails in some run of `main`, or returns "".
std::string describe_client_error(const SearchEvidence& main);

// Whether all runs without delays were searched, and the procedure finishes in no run of `main`.
bool is_never_done(const SearchEvidence& main);

// Returns why the absence of a failure does not show that the procedure works, or "".
// `timed` may be null.
std::string describe_procedure_gap(const SearchEvidence& main,
                                   const std::optional<ProcedureStop>& stop,
                                   const timed::Estimate* timed);

}  // namespace slotlab
