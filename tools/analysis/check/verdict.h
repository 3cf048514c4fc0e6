// Runs the jobs of a check, and makes its verdict from their results.
#pragma once

#include "tools/analysis/check/evidence.h"

namespace slotlab {

// The first line, the exit status and every other output of a check are read from this.
struct CheckVerdict {
  BriefAnswer verdict = {};          // of all jobs
  BriefAnswer untimed_verdict = {};  // of all but the timed runs

  // These two are unset for Question::file.
  std::shared_ptr<const CheckTarget> searched = {};  // the cluster that the verdict is about
  std::optional<SearchResult> search = {};           // with the run to explain

  std::map<OutcomeKind, BriefAnswer> counterexamples = {};  // by the outcome of their failure
  std::optional<BriefAnswer> unowned_slot = {};             // a counterexample that ends with one
  std::string unsearched = {};  // why the search may have missed a worse outcome, or ""
  // Set if a timed run fails although the search had a proof, which is then withdrawn. It says how
  // that run leaves the assumptions of the proof. If it does not, Slotlab has a bug.
  std::optional<run::Departure> contradiction = {};
  std::optional<ServerResult> server = {};
  std::shared_ptr<const frequency::Estimate> estimate = {};  // may be null
  // One that contradicts a proof, or else the worst, if possible with the most frequent failure.
  std::optional<frequency::OrdinaryRun> timed_run = {};

  const CheckTarget& target() const {
    SIM_ASSERT(searched != nullptr);
    return *searched;
  }
  bool is_decided_by_timed_runs() const {
    return verdict.seed || verdict.answer != untimed_verdict.answer ||
           verdict.status != untimed_verdict.status;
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
BriefAnswer make_timed_answer(const frequency::OrdinaryRun& run, bool has_failed);
frequency::Backend select_backend(const Question& question);

}  // namespace slotlab
