// Some commands run `check` many times: once per dialect, crash point or order of steps. These
// functions combine the results, each reduced to a CheckAnswer, into one report. Its `answer` is
// what was found. Its `status` decides the exit status, and is `passed` for an expected FAIL.
#pragma once

#include <span>
#include <string>

#include "tools/check/answer/check_answer.h"
#include "tools/cli/report/check_report.h"

namespace slotlab::cli {

std::string colour_answer(const CheckAnswer& brief, std::string_view text);

// Records one answer in `report`: a violation as a finding, or an inconclusive one as unchecked.
// `question` says what was checked, such as {"dialect": "redis-8"}. Returns it with the answer.
Json add_brief_answer(const CheckAnswer& brief, Json question, CommandReport& report);

// Sets the status and the first line from the worst answer. With the noun "order" and the subject
// "of the steps", it is "FAIL  In 3 of 14 orders of the steps." REQUIRES: `answers` is not empty.
void conclude_answers(std::span<const CheckAnswer> answers, const char* noun,
                      const std::string& subject, CommandReport& report);

// Returns a report with one line for each dialect, and the worst answer first.
// REQUIRES: `cases` is not empty, and each has a result.
CommandReport make_dialects_report(std::span<const CaseReport> cases);

}  // namespace slotlab::cli
