// Runs one job of a search. A scenario need not say whether A or B starts with the greater config
// epoch, or node ID, although that can change the outcome. So the job is repeated in each such
// order. A counterexample in one order suffices, but the job is complete only if all are.
#pragma once

#include <memory>

#include "tools/check/context.h"
#include "tools/check/counterexample/classifier.h"
#include "tools/check/search/engines.h"
#include "tools/check/search/job.h"

namespace slotlab {

// A counterexample, or the witness of a `sometimes` property. A witness has no severity.
struct FoundRun {
  sim::PropertyResult result;  // `result.run` is set.
  InitialOrder order;
  std::shared_ptr<const CheckTarget> target;  // in that order; the run replays only on this
  std::optional<Classification> end = {};     // set if the violation is more than transient
  bool prefers_fewer_faults = true;

  // Of two runs of a property, the one with the greater rank is reported.
  std::tuple<std::optional<sim::Severity>, OutcomeKind, std::int64_t> rank() const;
  // Whether no further run can change the verdict or the severity of its property.
  bool is_final() const { return !result.severity || result.severity == sim::Severity::permanent; }
};

struct PropertyFinding {
  std::string name;
  sim::Modality modality = sim::Modality::always;
  // The worst run. If ends are judged, one for each class of ends follows it.
  std::vector<FoundRun> runs = {};
  std::optional<sim::PropertyResult> verdict = {};  // of a complete job that has not ignored it
  std::string gap = {};  // Why even a complete job may have missed a violation, or "".
};

// All that a job has done and found.
struct SearchRecord {
  bool is_complete = false;         // It has tried all runs within its bound, or all its walks.
  bool is_nearly_complete = false;  // An exhaustive search would probably fit a greater budget.
  // A counterexample was set aside because it overflows a link whose capacity is left open.
  bool needs_longer_links = false;
  // The totals of all orders, and why the job has stopped. Only a textbook model has `properties`.
  sim::ExploreResult counts = {};
  std::uint64_t work = 0, walks = 0, unsettled_walks = 0;
  InitialOrders orders = {};
  bool has_omitted_orders = false;  // see SearchJob::max_work_for_orders

  // The target's own properties. With the default ones, those of ProcedureGoals follow.
  std::vector<PropertyFinding> properties = {};
  std::vector<FoundRun> ends = {};     // Their damage violates no invariant.
  bool has_harmless_ends = false;      // see SearchFindings
  bool has_unchecked_effects = false;  // see ProcedureGoals::is_truncated()
  sim::SearchCoverage coverage = {};
  std::string ignored_input = {};  // see SearchFindings
  // A property with a permanent violation that there was no time to replay, or "".
  std::string unconfirmed_property = {};

  // Returns the interrupt, or the limit on time or memory, that has ended the job.
  std::optional<sim::StopCause> find_cancellation() const;
  std::optional<sim::Severity> find_worst_severity() const;  // of all its runs
};

// `target` is the job's variant. Takes the threads and the limits on depth, time and memory from
// `options`. REQUIRES: job.is_search(). For a textbook model, the job is exhaustive.
SearchRecord run_search_job(const CheckTarget& target, const SearchJob& job,
                            const SearchOptions& options, const AnalysisContext& context);

// Returns the limits of the work around a search. Under MPI it has none, because the ranks would
// reach them at different points, and then report different runs.
sim::Budget select_replay_budget(const SearchOptions& options, const AnalysisContext& context);

}  // namespace slotlab
