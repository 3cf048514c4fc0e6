// The text around the table of `slotlab check`: the answer and the question above it, and below it
// what else the reader must know, and what to do. The terminal and the page show the same text.
#pragma once

#include <string>
#include <vector>

#include "tools/check/question/check.h"

namespace slotlab::cli {

struct LabelledLine {
  std::string label, text;
};

// What the binaries of a check add to its text.
struct ServerText {
  std::string warning = {};              // for the first paragraph
  std::string coverage = {};             // of the runs with random timing, if they are the answer
  std::vector<std::string> doubts = {};  // why the answer is inconclusive, as clauses
  std::vector<LabelledLine> lines = {};
};
// It is defined in ../commands/report. To repeat a run, the user adds its seed to `command`.
// REQUIRES: the check has binaries, and a model.
ServerText word_servers(const CheckResult& check, const std::string& command, bool verbose);

// REQUIRES, for these: the check has a model.
// Returns a word such as "FAIL", with a paragraph for each line of its text. The first is the
// answer.
std::vector<LabelledLine> list_banners(const CheckResult& check, const ServerText& servers);
std::vector<std::string> list_warnings(const CheckResult& check,
                                       const ServerText& servers);  // among them
std::vector<LabelledLine> list_table_notes(const CheckResult& check);
std::vector<LabelledLine> list_closing_lines(const CheckResult& check, const ServerText& servers);
std::string format_banners(const std::vector<LabelledLine>& banners);
std::string format_lines(const std::vector<LabelledLine>& lines);

// Returns the answer and the story of a single failing run.
std::string format_failed_run(const CheckTarget& target, const Finding& finding);

// Returns the text of the line "Expected", or "" if the exit status needs no explanation.
std::string describe_expected_result(const CheckResult& check);
// REQUIRES: the check has a contradiction.
std::string describe_contradiction(const CheckResult& check);

}  // namespace slotlab::cli
