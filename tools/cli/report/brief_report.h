// Some commands run `check` many times: once per dialect, crash point or order of steps. These
// functions combine the results into one report. Its `answer` is what was found. Its `status`
// decides the exit status, and is `passed` for an expected FAIL.
#pragma once

#include <span>
#include <string>

#include "tools/check/question/decision_text.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

using CheckResults = std::vector<const CheckResult*>;
// Returns the first of the worst. REQUIRES, here and below: there is a result.
std::size_t find_worst_result(const CheckResults& results);

std::string colour_answer(const CheckResult& result);  // its first word

// Records one result in `report`: a violation as a finding, or an inconclusive one as unchecked.
// `question` says what was checked, such as {"dialect": "redis-8"}. Returns it with the answer.
Json add_brief_answer(const CheckResult& result, Json question, CommandReport& report);

// Sets the status and the first line from the worst result. With the noun "order" and the subject
// "of the steps", it is "FAIL  In 3 of 14 orders of the steps."
void conclude_answers(const CheckResults& results, const char* noun, const std::string& subject,
                      CommandReport& report);

// Returns a report with a line and a column for each dialect. The worst has the first line.
CommandReport make_dialects_report(const std::vector<std::string>& dialects,
                                   std::span<const CheckResult> results, bool is_quiet);

}  // namespace slotlab::cli
