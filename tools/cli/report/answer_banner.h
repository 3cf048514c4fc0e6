// The opening of the report of `slotlab check`. A banner is a paragraph that starts with a word
// such as PASS or FAIL. At most one run is shown, which violates a property or reaches a goal.
#pragma once

#include "tools/cli/report/answer_report.h"

namespace slotlab::cli {

// Returns one or more banners, followed by the table of the run that is shown.
std::string format_banners(const CheckTarget& target, const SearchResult& result,
                           const AnswerParts& parts);

// Returns the headline as a sentence with the server, and then the other outcomes.
std::string describe_violation(const CheckTarget& target, const BriefAnswer& brief);
// Returns list_unjudged_damage() as sentences.
std::string describe_unjudged_damage(const BriefAnswer& brief);

bool shows_violation(const SearchResult& result);
// A scenario can state the verdict that it expects for each property. By default, all must hold.
bool shows_unexpected_violation(const CheckTarget& target, const SearchResult& result);
std::string list_unexpected_verdicts(const CheckTarget& target, const SearchResult& result);
// `tolerated` is a violation too mild to fail the default checks. REQUIRES: !shows_violation().
bool is_mentioned_in_banner(const SearchResult& result, const properties::Violation& tolerated);

// Joins the parts that are not empty with newlines.
std::string join_answer_parts(std::vector<std::string> parts);

}  // namespace slotlab::cli
