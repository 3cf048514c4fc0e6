// The results of the jobs of a check, and what several of them show together. Nothing here runs a
// search or changes a result.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/check/question/question.h"
#include "tools/check/search/order_search.h"

namespace slotlab {

struct JobResult {
  SearchJob job;
  std::shared_ptr<const CheckTarget> target;  // of the job's variant; null for Question::file
  // Only the member for the job's engine is set.
  SearchRecord search = {};
  std::shared_ptr<const timed::Estimate> estimate = {};
  std::optional<ServerResult> server = {};
  std::shared_ptr<const CheckResult> model = {};  // the answer that `server` refers to, or null
};
using JobResults = std::span<const JobResult>;

// A run of some job. It points into the results.
struct KeptRun {
  const JobResult* result = nullptr;
  const FoundRun* found = nullptr;
  std::size_t property = 0;
  std::uint32_t min_delays = 0;   // The deviations from the default schedule that it needs.
  bool has_exact_delays = false;  // If false, `min_delays` is only a lower bound.

  const sim::Run& run() const { return *found->result.run; }
  std::optional<sim::Severity> severity() const { return found->result.severity; }
  // Returns the outcome of its permanent damage. REQUIRES: it has some.
  OutcomeKind kind() const { return found->end->outcome.permanent; }
};

// Keeps `run` if it is the first, or more severe.
void keep_worse_run(const KeptRun& run, std::optional<KeptRun>& kept);

struct PropertyEvidence {
  std::string name;
  sim::Modality modality = sim::Modality::always;
  std::optional<KeptRun> kept = {};  // The worst counterexample, or a witness.
  // The verdicts of the complete exhaustive job, and of the highest complete level.
  std::optional<sim::PropertyResult> exhaustive_verdict = {}, bounded_verdict = {};
  std::string gap = {};  // Why even a complete job may have missed a violation, or "".

  std::optional<sim::Severity> severity() const { return kept ? kept->severity() : std::nullopt; }
  // Whether the exhaustive job has shown that there is no counterexample or witness.
  bool is_proved() const;
  // Whether no further run can change the verdict or the severity.
  bool is_final() const { return kept ? kept->found->is_final() : is_proved(); }
};

// What the searches of one variant have found.
struct SearchEvidence {
  std::vector<const JobResult*> results;
  std::vector<PropertyEvidence> properties;  // The target's own. Empty without results.
  std::vector<PropertyEvidence> goals;       // Those of ProcedureGoals, if it has any.
  std::vector<const JobResult*> levels;      // The complete ones that omit no run, from 0 upwards.
  const JobResult* exhaustive = nullptr;     // If it is complete.
  std::uint64_t work = 0;
  std::optional<KeptRun> worst_end = {};  // of the runs whose damage violates no invariant
  // It is proved that no run has damage in its end, or the target does not ask that.
  bool has_harmless_ends = false;

  std::vector<KeptRun> list_kept_runs() const;  // of the properties, and last `worst_end`
  bool is_final() const;                        // No further run can change a verdict.
  bool has_level(std::uint32_t delays) const { return delays < levels.size(); }
  // Returns the latest job with this engine that omits no run, or null.
  const JobResult* find_latest(Engine engine) const;
};

SearchEvidence gather_evidence(JobResults results, const Variant& variant);

// Returns the interrupt, or the limit on time or memory, that has ended a search.
std::optional<sim::StopCause> find_cancellation(JobResults results);

// A failure is a permanent violation. Returns the best example of each outcome that the failures of
// a question with the default properties have. With other properties, it returns none.
using Failures = std::map<OutcomeKind, KeptRun>;
Failures list_failures(const Question& question, JobResults results);
// Returns a failure that leaves a slot without an owner, whether or not it is such an example.
std::optional<KeptRun> find_unowned_slot(const Question& question, JobResults results);
// Returns the run with the worst outage or loss of data that Redis Cluster permits, if any.
std::optional<KeptRun> find_worst_known_risk(const Question& question, JobResults results);

// Returns the timed runs of the cluster with this size, or null.
std::shared_ptr<const timed::Estimate> find_estimate(JobResults results, bool has_more_masters);
// Counts the failing timed runs by the outcome of their failure. `estimate` may be null.
OutcomeCounts count_failures(const timed::Estimate* estimate);

// If a timed run fails, omits the last searches, which add masters or a refusal to the question.
JobResults select_relevant_results(JobResults results);

inline bool has_unowned_slot(const Outcome& outcome) {  // as a part of a failure
  return outcome.permanent >= OutcomeKind::outage && !outcome.unowned_slots.empty();
}

}  // namespace slotlab
