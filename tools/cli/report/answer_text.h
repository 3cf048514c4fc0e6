// The default report of `slotlab check`: the question and its answer, one run, the other outcomes,
// and what to do. The terminal and the page show the same text.
#pragma once

#include <string>
#include <vector>

#include "tools/check/question/check.h"
#include "tools/cli/report/shard_report.h"

namespace slotlab::cli {

struct LabelledLine {
  std::string label, text;
};

struct AnswerText {
  // A word such as "FAIL", and a paragraph for each line of its text. The first is the answer.
  std::vector<LabelledLine> banners = {};
  bool has_warning = false;  // The first has one, although nothing fails.
  std::string needs = {};
  std::string story_heading = {};
  std::vector<StoryLine> story = {};
  RunTable table = {};  // of a run that reaches a goal
  ShardTable shards = {};
  std::vector<LabelledLine> lines = {};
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

// Words an answer that has no advice, such as that for a single run.
AnswerText word_answer(const CheckTarget& target, const CheckAnswer& answer);
// REQUIRES: the check has a model, and has asked for the causes and the example.
AnswerText word_check(const CheckResult& check, const ServerText& servers = {});

std::string format_banners(const AnswerText& text);
std::string format_answer_text(const AnswerText& text);  // It starts with the banners.

// Returns the text of the line "Expected", or "" if the exit status needs no explanation.
std::string describe_expected_result(const CheckResult& check);
// REQUIRES: the check has a contradiction.
std::string describe_contradiction(const CheckResult& check);

}  // namespace slotlab::cli
