// Answers a question: whether a scenario can do damage, why, and how often. The commands, the page
// and the public API all get their answer here. See docs/reference/results.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/check/question/alternatives.h"
#include "tools/check/question/procedure_comparison.h"
#include "tools/check/question/timed_trace.h"
#include "tools/check/question/verdict.h"

namespace slotlab {

// A verdict with the jobs that it was made from, and the advice that the caller wants. Advice never
// changes the verdict.
struct CheckResult : CheckVerdict {
  Question question;  // see prepare_question()
  std::vector<JobResult> jobs;

  // The record of `timed_run`. It has no events if the budget ended before it.
  std::optional<timed::RecordedRun> example = {};
  ProcedureComparison comparison = {};
  timed::Recoveries recoveries = {};
  std::vector<Alternative> alternatives = {};
};

// REQUIRES: the question has a target, or a file and servers.
// ERRORS: throws as prepare_question() and Servers do.
CheckResult answer_question(Question question, const AnalysisContext& context = {});

}  // namespace slotlab
