// The wording of verdicts and counterexamples, shared by the command line and the public API.
#pragma once

#include <string>

#include "tools/check/question/check.h"

namespace slotlab {

// Returns "holds", "VIOLATED", "reached", "UNREACHABLE", "bounded" or "inconclusive".
const char* verdict_label(sim::Modality modality, sim::Verdict verdict);

const char* verdict_name(sim::Verdict verdict);  // "holds", "violated", "inconclusive" or "bounded"

// Returns the text that follows one of the verdicts, such as "in all 2,691 states (as expected)".
std::string describe_verdict(const CheckResult& result, const sim::PropertyResult& property);
// Returns what the scenario expects of a property, as 'expect' spells it.
std::string describe_expectation(const CheckResult& result, const sim::PropertyResult& property);
bool is_as_expected(const CheckResult& result, const sim::PropertyResult& property);

// Returns a text such as "all runs with up to 1 delay (64,000 states); 500 random runs".
std::string describe_bounded_search(const sim::BoundedSummary& summary);

// Returns "The search keeps ...", with the nodes, slots and keys of which it has only some, or "".
std::string describe_reductions(const CheckTarget& target);

// Formats every event of a run of the search.
std::string format_counterexample(const Example& example);

// Describes how far the search went for a property whose violation is not permanent: "no worse
// violation found with up to 1 delay".
std::string describe_severity_search(const Coverage& result);

// Whether no shorter counterexample or witness exists. REQUIRES: property.run is set.
bool is_shortest_run(const sim::PropertyResult& property);

// Returns a clause such as "the procedure can stop at step 3 with CLUSTERDOWN ...".
std::string format_procedure_stop(const ProcedureStop& stop);

// A lower bound is rounded down and an upper bound up, so that the printed claim still holds.
enum class Rounding : std::uint8_t { nearest, down, up };

// Returns "58 %". Below 2 % and above 99 %, the distance from 0 or 100 has two significant digits,
// as in "0.012 %" or "99.98 %". Only 0 and 1 are shown as "0 %" and "100 %".
// REQUIRES: 0 <= probability <= 1.
std::string format_percentage(double probability, Rounding rounding = Rounding::nearest);
std::string format_percentage(std::uint64_t count, std::uint64_t total);  // REQUIRES: total > 0.

}  // namespace slotlab
