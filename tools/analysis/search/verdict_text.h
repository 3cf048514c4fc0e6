// The wording of verdicts and counterexamples, shared by the command line and the public API.
#pragma once

#include <string>

#include "tools/analysis/search/search.h"

namespace slotlab {

// Returns "holds", "VIOLATED", "reached", "UNREACHABLE", "bounded" or "inconclusive".
const char* verdict_label(sim::Modality modality, sim::Verdict verdict);

// Returns the text that follows the verdict of the property at `index`, such as "in all 2,691
// states (as expected)".
std::string describe_verdict(const CheckTarget& target, const SearchResult& result,
                             std::size_t index);

// Returns what the scenario expects of a property, as 'expect' spells it.
std::string describe_expectation(const CheckTarget& target, std::size_t index);

// Returns a text such as "all runs with up to 1 delay (64,000 states); 500 random runs".
std::string describe_bounded_search(const sim::BoundedSummary& summary);

// Formats the counterexample or witness of find_reported_property(); empty if there is none.
std::string format_counterexample(const SearchResult& result);

// Describes how far the search went for a property whose violation is not permanent: "no worse
// violation found with up to 1 delay".
std::string describe_severity_search(const SearchResult& result);

// Whether no shorter counterexample or witness exists. REQUIRES: property.run is set.
bool is_shortest_run(const sim::PropertyResult& property);

// Returns a clause such as "the procedure can stop at step 3 with CLUSTERDOWN ...".
std::string format_procedure_stop(const ProcedureStop& stop);

}  // namespace slotlab
