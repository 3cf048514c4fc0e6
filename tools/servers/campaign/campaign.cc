// Runs many seeds on server binaries, and reduces their failures to a few findings:
//   1. search() executes the runs, and groups similar failures.
//   2. shrink_failures() removes operations from failing runs for as long as they still fail.
//   3. collect_findings() repeats and records each distinct shrunk run.
#include "tools/servers/campaign/campaign.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "sim/parallel/batch.h"
#include "sim/parallel/budget.h"
#include "sim/parallel/task_result.h"
#include "tools/servers/campaign/coverage.h"
#include "tools/servers/campaign/failure.h"

namespace slotlab::run {
namespace {

constexpr std::uint64_t kMaxGroupsPerWorker = 4;  // per batch
// If a crash or hang remains larger than this, other runs with the same signature are shrunk too.
constexpr std::size_t kTargetOperations = 6;
constexpr std::size_t kMaxDistinctTexts = 20;

struct RunSummary {  // the parts of a RunOutcome that the campaign needs, in a serializable form
  std::uint64_t seed = 0;
  sim::Duration duration;
  std::vector<FailingRun> failures;
  std::vector<std::string> operations, unchecked, unchecked_keys, errors;
  std::vector<Goal> achieved;
  std::vector<std::string> ignored_errors;  // by script step; "" if it had none
  bool has_verdict = false, has_failed_step = false;
  auto members() {
    return std::tie(seed, duration, failures, operations, unchecked, unchecked_keys, errors,
                    achieved, ignored_errors, has_verdict, has_failed_step);
  }
};

// Returns the counter of `text`, or that of `overflow` if there are too many distinct texts.
Occurrences& find_counter(std::map<std::string, Occurrences>& counters, const std::string& text,
                          const std::string& overflow) {
  const bool fits = counters.size() < kMaxDistinctTexts || counters.contains(text);
  return counters[fits ? text : overflow];
}

void run_to_breakpoint(const CampaignOptions& options) {
  const sim::BudgetScope scope(options.budget);
  RunRequest request = options.make_request(options.seed);
  request.records = true;
  request.breakpoint = options.breakpoint;
  const scenario::Scenario scenario = options.make_scenario(request.seed);
  const RunOutcome outcome = Runner(scenario, options.binaries, request.seed / kSeedsPerGroup,
                                    /*debuggable=*/true)
                                 .run(scenario, request);
  if (outcome.events.size() >= request.breakpoint->event) return;
  throw InputError(fmt::format("cannot stop at event {}: the run has {}", request.breakpoint->event,
                               format_count(outcome.events.size(), "event")));
}

RunSummary run_seed(const CampaignOptions& options, Runner& runner, std::uint64_t seed) try {
  RunOutcome outcome = runner.run(options.make_scenario(seed), options.make_request(seed));
  RunSummary summary;
  summary.seed = seed;
  summary.duration = outcome.duration;
  summary.has_verdict = outcome.is_complete;
  for (const RunViolation& violation : outcome.violations) {
    if (options.is_failure(violation.property, violation.severity)) summary.has_verdict = true;
    summary.failures.push_back({seed, violation, make_signature(options, violation, outcome)});
  }
  summary.operations = outcome.operations;
  if (options.is_from_file()) {  // the steps of a generated scenario need not succeed
    summary.errors.assign(outcome.errors.begin(), outcome.errors.end());
    summary.ignored_errors = outcome.ignored_errors;
    summary.has_failed_step = outcome.has_failed_step;
  }
  summary.unchecked.assign(outcome.unchecked.begin(), outcome.unchecked.end());
  summary.unchecked_keys = outcome.unchecked_keys;
  summary.achieved.assign(outcome.achieved.begin(), outcome.achieved.end());
  return summary;
} catch (const InputError& error) {
  throw InputError(fmt::format("run with seed {}: {}", seed, error.what()));
}

bool is_reportable(const CampaignOptions& options, const FailingRun& failure) {
  return options.is_failure(failure.signature.check, failure.signature.severity);
}

// REQUIRES: options.runs > 0. The seeds do not wrap around.
std::uint64_t get_last_seed(const CampaignOptions& options) {
  return options.seed + std::min(options.runs - 1, UINT64_MAX - options.seed);
}

// A group is kSeedsPerGroup consecutive seeds, for which a Runner starts the servers only once.
void run_group(const CampaignOptions& options, std::uint64_t group, std::vector<RunSummary>& runs) {
  std::uint64_t seed = std::max(options.seed, group * kSeedsPerGroup);
  Runner runner(options.make_scenario(seed), options.binaries, group);
  for (; seed / kSeedsPerGroup == group && seed <= get_last_seed(options); ++seed) {
    runs.push_back(run_seed(options, runner, seed));
    const auto is_reported = [&](const FailingRun& each) { return is_reportable(options, each); };
    if (options.is_from_file() && std::ranges::any_of(runs.back().failures, is_reported)) return;
  }
}

class Campaign {
 public:
  Campaign(const CampaignOptions& options, const AnalysisContext& context)
      : options_(options), context_(context) {}

  CampaignResult run() {
    describe_setup();
    if (options_.breakpoint) run_to_breakpoint(options_);
    search();
    shrink_failures();
    collect_findings();
    if (!result_.findings.empty()) {
      result_.status = AnalysisStatus::failed;
    } else {
      report_failing_steps();
      result_.coverage_gap = find_coverage_gap(options_, result_);
      if (result_.coverage_gap.empty() && !options_.is_cut_short(result_.stopped_by))
        result_.status = AnalysisStatus::passed;
    }
    return std::move(result_);
  }

 private:
  bool is_interrupted() const { return result_.stopped_by == sim::StopCause::interrupt; }

  // Lists the script steps whose errors are ignored and that failed in every run.
  void report_failing_steps() {
    for (const auto& [index, error] : ignored_errors_) {
      if (result_.achieved.contains({Goal::step_completed, name_step(index)})) continue;
      result_.errors[fmt::format("step {} never succeeded ({})", index + 1, error)] = {
          .runs = result_.runs, .seed = options_.seed};
    }
  }

  void describe_setup() {
    result_.title = options_.scenario ? options_.scenario->title : "Random cluster operations";
    for (const auto& [name, binary] : options_.binaries) {
      result_.server += (name.empty() ? "" : ", " + name + " = ") + binary.description();
    }
    const scenario::Scenario scenario = options_.make_scenario(options_.seed);
    // Reject an unknown binary name now: a run would silently skip a restart with that binary.
    cluster::require_bound_binaries(scenario, options_.binaries);
    result_.checks = list_checks(scenario, /*is_generated=*/!options_.is_from_file());
    result_.assumptions = list_assumptions(options_);
  }

  template <class Value>
  void propagate_error_or_stop(const sim::TaskResult<Value>& task) {
    if (!task.error.empty()) throw InputError(task.error);
    if (task.stopped_by && !is_interrupted()) result_.stopped_by = task.stopped_by;
  }

  void add_run(const RunSummary& run) {
    ++result_.runs;
    if (!run.has_verdict) ++result_.runs_without_verdict;
    if (run.has_failed_step) ++result_.runs_with_failed_step;
    result_.virtual_time = result_.virtual_time + run.duration;
    for (const std::string& kind : run.operations) ++result_.operations[kind];
    for (const std::string& reason : run.unchecked)
      find_counter(result_.unchecked, reason, "further checks").add(run.seed);
    result_.unchecked_keys.insert(run.unchecked_keys.begin(), run.unchecked_keys.end());
    for (const std::string& error : run.errors)
      find_counter(result_.errors, error, "other errors").add(run.seed);
    result_.achieved.insert(run.achieved.begin(), run.achieved.end());
    for (std::size_t i = 0; i < run.ignored_errors.size(); ++i) {
      if (!run.ignored_errors[i].empty()) ignored_errors_.emplace(i, run.ignored_errors[i]);
    }
    for (const FailingRun& failure : run.failures) add_failure(failure);
  }

  void add_failure(const FailingRun& failure) {
    const auto& [seed, violation, signature] = failure;
    if (is_reportable(options_, failure)) {
      failures_.add_failure(failure);
    } else {
      result_.tolerated[signature].add(seed);  // milder than fail_on
      result_.tolerated_outcomes.try_emplace(signature, violation);
      properties::Violation& example = result_.tolerated_outcomes.at(signature);
      if (violation.rank() > example.rank()) example = violation;
    }
  }

  void search() {  // Runs all seeds in batches. Each task of a batch is one group of seeds.
    const std::uint64_t first_group = options_.seed / kSeedsPerGroup;
    const std::uint64_t groups = get_last_seed(options_) / kSeedsPerGroup - first_group + 1;
    const std::uint64_t workers = workers_.count();
    for (std::uint64_t done = 0; done < groups && !result_.stopped_by;) {
      context_.on_progress(fmt::format("{}, {} before shrinking", format_count(result_.runs, "run"),
                                       format_count(failures_.size(), "distinct failure")));
      // A scenario from a file runs only until its first failure, so a large batch may be wasted.
      // The batches therefore start small: each worker gets 1, 1, 2, 4, 4, ... groups of seeds.
      const std::uint64_t wanted = std::clamp(done, workers, workers * kMaxGroupsPerWorker);
      const std::uint64_t size = std::min(wanted, groups - done);
      const sim::Budget budget =
          options_.budget.scale_time(failures_.size() > 0 ? kSearchShare : 1);
      const auto batch = sim::run_tasks<std::vector<RunSummary>>(
          workers_, size, budget,
          [&](std::size_t i, auto& runs) { run_group(options_, first_group + done + i, runs); });
      for (const auto& task : batch) {
        for (const RunSummary& run : task.value) add_run(run);
        propagate_error_or_stop(task);
        if (options_.is_from_file() && failures_.size() > 0) return;
      }
      done += size;
    }
  }

  // Sets `best` to the smallest shrunk example of the group. It is an output parameter so that an
  // interrupt keeps the result so far.
  void shrink(const FailureGroup& group, ShrunkRun& best) const {
    const FailingRun& first = group.examples.front();
    best = {.original = first,  // At first, nothing is removed.
            .reduction = make_identity_reduction(options_.make_scenario(first.seed), first.seed),
            .signature = first.signature};
    options_.budget.check();
    const sim::BudgetScope scope(options_.budget);
    for (const FailingRun& example : group.examples) {
      ShrunkRun shrunk = shrink_run(options_, example);
      const std::size_t size = shrunk.reduction.operations.size();
      if (size <= best.reduction.operations.size()) best = std::move(shrunk);
      if (size <= kTargetOperations || !first.violation.is_server_failure()) return;
    }
  }

  // One shrunk run often explains many groups, so this shrinks only a few groups at a time.
  void shrink_failures() {
    while (true) {
      const std::vector<const FailureGroup*> groups = failures_.select_unexplained();
      if (groups.empty()) return;
      context_.on_progress(fmt::format("shrinking, {} done",
                                       format_count(failures_.shrunk_runs().size(), "failure")));
      const auto batch = sim::run_tasks<ShrunkRun>(
          workers_, groups.size(), /*budget=*/{},
          [&](std::size_t i, ShrunkRun& shrunk) { shrink(*groups[i], shrunk); });
      for (const auto& task : batch) propagate_error_or_stop(task);
      failures_.add_shrunk_runs(map_to_vector(batch, &sim::TaskResult<ShrunkRun>::value));
    }
  }

  void collect_findings() {
    const sim::BudgetScope for_all(options_.budget, sim::kGraceSeconds);
    const std::vector<ShrunkRun>& shrunk = failures_.shrunk_runs();
    result_.findings = sim::run_local_batch(workers_, shrunk.size(), [&](std::size_t i) {
      ShrunkFailure finding = record_finding(options_, shrunk[i], result_.server);
      finding.occurrences.runs = failures_.count_runs(shrunk[i]);
      return finding;
    });
  }

  const CampaignOptions& options_;
  const AnalysisContext& context_;
  sim::Workers workers_{options_.threads, context_.communicator, /*is_pinned=*/true};
  CampaignResult result_;
  std::map<std::size_t, std::string> ignored_errors_;  // the first one of each script step
  FailureGroups failures_;                             // the reportable ones
};
}  // namespace

std::string format_with_excuse(const ShrunkFailure& finding) {
  return properties::format_with_excuse(finding.violation) +
         (finding.has_recurred ? "" : " (this did not recur when the run was repeated)");
}

CampaignResult fuzz_servers(const CampaignOptions& options, const AnalysisContext& context) {
  return Campaign(options, context).run();
}

}  // namespace slotlab::run
