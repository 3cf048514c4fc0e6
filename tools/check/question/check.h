// Answers a question: how the runs of a scenario end, how often, and why. The commands, the page
// and the public API all get their answer here. See docs/reference/results.md.
//
//   question -> plan -> jobs -> endings and coverage -> decide -> explain
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/check/question/alternatives.h"
#include "tools/check/question/evidence.h"
#include "tools/check/question/procedure_comparison.h"

namespace slotlab {

struct CheckResult {
  std::vector<Ending> endings = {};
  Coverage coverage = {};
  Decision decision = {};

  Question question = {};                             // see prepare_question()
  std::shared_ptr<const CheckTarget> searched = {};   // It is null for Question::file.
  std::optional<std::size_t> told = {};               // the ending whose story a report has
  std::vector<SearchedRun> mild_runs = {};            // Their violations are too mild to fail.
  std::vector<properties::Violation> tolerated = {};  // those violations
  // Set if a timed run fails although the search has a proof. It says how that run leaves the
  // assumptions of the proof. If it does not, Slotlab has a bug.
  std::optional<run::Departure> contradiction = {};

  std::vector<JobResult> jobs = {};
  std::shared_ptr<const timed::Estimate> estimate = {};  // may be null

  // The advice that the caller wants. It never changes the decision.
  ProcedureComparison comparison = {};
  timed::Recoveries recoveries = {};
  std::vector<Alternative> alternatives = {};

  // The cluster that the answer is about.
  const CheckTarget& target() const {
    SIM_ASSERT(searched != nullptr);
    return *searched;
  }
  // These return null if there is none.
  const Example* told_example() const { return told ? &endings[*told].examples.front() : nullptr; }
  const Finding* told_finding() const { return told ? &endings[*told].finding() : nullptr; }
  const Example* asked_witness() const {
    return coverage.asked_witness ? &coverage.witnesses[*coverage.asked_witness] : nullptr;
  }
  // A goal that is reached against the expectation is told too.
  const Example* told_witness() const {
    const bool is_told =
        decision.answer == Answer::found || (decision.answer == Answer::fail && !told);
    return is_told ? asked_witness() : nullptr;
  }
  const ServerResult* server() const {
    return jobs.empty() || !jobs.back().server ? nullptr : &*jobs.back().server;
  }
  // Returns the failing run of the search that a report prefers.
  const Example* find_searched_failure() const;
  // Returns that run first, and then the counterexample of each other property that is named.
  std::vector<const Example*> list_searched_failures() const;
  // Returns the counterexample or the witness of a property.
  const Example* find_run(const std::string& property) const;

  std::vector<sim::PropertyResult> verdicts() const { return list_verdicts(endings, coverage); }
  bool names_outcome() const { return searched && checks_outcome(*searched); }
};

// REQUIRES: the question has a target, or a file and servers.
// ERRORS: throws as prepare_question() and Servers do, and InputError if it has no such ending.
CheckResult answer_question(Question question, const AnalysisContext& context = {});

// Answers a question without timed runs or binaries.
CheckResult search_target(CheckTarget target, const SearchOptions& options,
                          const AnalysisContext& context = {}, bool is_unreduced = false);

// The two halves of answer_question(), without the advice. REQUIRES: the question is prepared.
std::vector<JobResult> run_jobs(const Question& question, const AnalysisContext& context = {});
CheckResult make_result(const Question& question, JobResults results,
                        const AnalysisContext& context = {});

// Returns the trace of a searched run, or of a timed run that has been told.
std::optional<sim::Trace> make_example_trace(const CheckResult& result, const Example& example);

}  // namespace slotlab
