// The parts that all text reports share, and what --verbose adds about the search of a check.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/check/question/check.h"

namespace slotlab::cli {

// Returns the verdict of each property, and every event of the reported run.
std::string format_verdicts_and_run(const CheckResult& check);

// Returns what --verbose adds about the search: its assumptions, verdicts, events and bounds.
std::string format_search_details(const CheckResult& check);

std::string format_answer_line(const char* label, const std::string& text);  // "" without a text
// Joins the parts that are not empty with newlines.
std::string join_answer_parts(std::vector<std::string> parts);
// Joins only those that leave a part of this scenario unchecked.
std::string join_unusual_assumptions(const std::vector<scenario::Assumption>& assumptions);

// Returns the first lines of a report: the verdict `word`, such as green("PASS"), and then `text`.
// Each line of `text` becomes a paragraph.
std::string format_banner(const std::string& word, const std::string& text);

// Returns a line for each rule in which the checked server differs from its release.
std::string describe_modified_rules(const CheckTarget& target);
// Returns "Redis 8", or "modified Redis 8". REQUIRES: `target` is a scenario.
std::string name_server(const CheckTarget& target);
// Returns " modelled as Redis 8.8.0" for "redis-8.12", and "" for a release that the model has.
std::string format_stand_in(const std::string& dialect);
// Returns "Redis 7.0" for "redis-7.0", and "modified Redis 7.0" if a rule is added or removed.
// Includes the stand-in, because a report with a failure lists no assumptions.
std::string format_dialect(const std::string& dialect);

// Explains in a sentence which runs a delay-bounded search with this bound explores.
const char* explain_delay_bound(std::uint32_t max_delays);

}  // namespace slotlab::cli
