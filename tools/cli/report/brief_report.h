// Some commands run `check` many times: once per dialect, crash point or order of steps. These
// functions combine the results, each reduced to a BriefAnswer, into one report.
#pragma once

#include <span>
#include <string>

#include "tools/analysis/check/brief_answer.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// Returns `text` in the colour of the answer.
std::string colour_answer(const BriefAnswer& brief, std::string_view text);

// Adds the violation of `brief` to the findings, and its reason for being inconclusive to
// `unchecked`. Returns the object `question` with the keys answer, status, outcome and delays.
Json add_brief_answer(const BriefAnswer& brief, Json question, Report& report);

// Sets the status from the worst answer and from `report.unchecked`, and the text to a banner such
// as "FAIL  In 3 of 14 cases: `subject`." REQUIRES: `answers` is not empty.
void conclude_answers(std::span<const BriefAnswer> answers, const char* noun,
                      const std::string& subject, Report& report);

// Returns a report with one line for each dialect, and the worst answer first.
// REQUIRES: both lists have the same size, and are not empty.
Report make_dialects_report(std::span<const std::string> dialects,
                            std::span<const CheckResult> results);

}  // namespace slotlab::cli
