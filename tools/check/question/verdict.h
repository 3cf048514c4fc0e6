// Runs the jobs of a check, and makes its verdict from their results.
#pragma once

#include "tools/check/question/evidence.h"

namespace slotlab {

// The answer to a question, and the results from which it was made.
struct CheckVerdict {
  CheckAnswer answer = {};

  // These two are unset for Question::file.
  std::shared_ptr<const CheckTarget> searched = {};  // the cluster that the answer is about
  std::optional<SearchResult> search = {};           // with its most relevant counterexample

  // By the outcome of their failure, even if timed runs stand for them in the answer.
  std::map<OutcomeKind, Finding> counterexamples = {};
  std::optional<Finding> unowned_slot = {};  // a counterexample that ends with one
  // Set if a timed run fails although the search had a proof, which is then withdrawn. It says how
  // that run leaves the assumptions of the proof. If it does not, Slotlab has a bug.
  std::optional<run::Departure> contradiction = {};
  std::optional<ServerResult> server = {};
  std::shared_ptr<const timed::Estimate> estimate = {};  // may be null
  // One that contradicts a proof, or else a typical one with the most frequent failure or damage.
  std::optional<timed::OrdinaryRun> timed_run = {};

  const CheckTarget& target() const {
    SIM_ASSERT(searched != nullptr);
    return *searched;
  }
  bool tells_timed_run() const {
    return answer.told() && answer.told()->source == Finding::Source::timed_run;
  }
};

// Runs the jobs that choose_next_job() returns, and returns their results in that order.
// REQUIRES: `question` is a result of prepare_question(). ERRORS: throws as Servers does.
std::vector<JobResult> run_jobs(const Question& question, const AnalysisContext& context = {});

// It replays the runs that it reports, but searches no others.
// REQUIRES: `results` is the result of run_jobs(question).
CheckVerdict make_verdict(const Question& question, JobResults results,
                          const AnalysisContext& context = {});

// Returns the search's part of the answer to a question without timed runs or binaries.
SearchResult search_target(CheckTarget target, const SearchOptions& options,
                           const AnalysisContext& context = {}, bool is_unreduced = false);

// REQUIRES: the run has a violation.
Finding make_timed_finding(const timed::OrdinaryRun& run, bool is_failure);
timed::Backend select_backend(const Question& question);

}  // namespace slotlab
