// The text report of `slotlab check` on a scenario or a textbook model: the answer, its cause, the
// run, and what to do. --verbose appends sections to it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/analysis/answer/brief_answer.h"
#include "tools/analysis/answer/search_result.h"
#include "tools/analysis/check/procedure_comparison.h"

namespace slotlab::cli {

// What the report needs besides the result of the check. Every part is optional.
struct AnswerParts {
  ProcedureComparison comparison = {};  // Of the user's steps with the documented ones.
  BriefAnswer verdict = {};             // Of all jobs.
  std::string server = {};              // Lines on what a server binary has done.
  bool is_confirmed_failure = false;    // The binary fails in the run that is shown.
  std::string trace = {};               // The file to which the run was saved.
  bool verbose = false;                 // Appends every verdict, event and bound.
  bool quiet = false;                   // With a binary, prints only the first paragraph.
  // The commands to which a report adds a seed: they repeat a random run, and show a timed run.
  std::string check_command = {}, show_command = {};
};

// Returns the start of the report.
// REQUIRES: explain_violations() has completed `result`.
std::string format_answer(const CheckTarget& target, const SearchResult& result,
                          const AnswerParts& parts);

// Returns what --verbose adds about the search: its assumptions, verdicts, events and bounds.
std::string format_search_details(const CheckTarget& target, const SearchResult& result);

std::string format_causes(const std::vector<std::string>& causes);  // a blank line and a list
std::string format_answer_line(const char* label, const std::string& text);  // "" without a text
// Returns the line "Assumes", with only those that leave a part of this scenario unchecked, or "".
std::string format_unchecked_assumptions(const std::vector<scenario::Assumption>& assumptions);
std::string format_run_table(const RunTable& table);  // Returns "" for a table without rows.

// Returns the first lines of a report: the verdict `word`, such as green("PASS"), and then `text`.
// Each line of `text` becomes a paragraph.
std::string format_banner(const std::string& word, const std::string& text);

// Returns a line for each rule in which the checked server differs from its release.
std::string describe_modified_rules(const CheckTarget& target);
// Returns " modelled as Redis 8.8.0" for "redis-8.12", and "" for a release that the model has.
std::string format_stand_in(const std::string& dialect);
// Returns "Redis 7.0" for "redis-7.0", and "modified Redis 7.0" if a rule is added or removed.
// Includes the stand-in, because a report with a failure lists no assumptions.
std::string format_dialect(const std::string& dialect);

// Explains in a sentence which runs a delay-bounded search with this bound explores.
const char* explain_delay_bound(std::uint32_t max_delays);

}  // namespace slotlab::cli
