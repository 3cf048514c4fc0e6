// Runs many seeds on server binaries, and reduces their failures to a few findings:
//   1. search() sorts the failures by signature: the violation, and its cause or else the kinds of
//      operation in the run.
//   2. shrink_unexplained_failures() removes operations from a run for as long as it still fails.
//      The result "explains" each failure with the same violation and at least its operations: a
//      key loss with {migration} explains one with {migration, crash}.
//   3. collect_findings() repeats and records each shrunk run that no simpler one explains.
// A failure's origin tells whether the old binary (--against) has it too. Workers are threads or
// MPI ranks; members() lists the fields of a result that are sent between ranks.
// A group is kSeedsPerGroup consecutive seeds. They share a Runner, which starts the servers once.
// A coverage goal is something that at least one run must do for a pass, such as complete a step.
#include "tools/analysis/fuzz/server/campaign.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/scenario/write.h"
#include "sim/base/quantities.h"
#include "sim/os/clock.h"
#include "sim/parallel/batch.h"
#include "sim/trace/trace_keywords.h"
#include "tools/analysis/fuzz/server/generator.h"
#include "tools/analysis/fuzz/server/origin.h"
#include "tools/analysis/fuzz/server/reduction.h"
#include "tools/analysis/fuzz/server/scope.h"

namespace slotlab::fuzz::server {
namespace {

constexpr std::uint64_t kMaxGroupsPerWorker = 4;  // per batch
// Shrinking budgets. A server failure (a crash or hang) gets more runs, because it is rarer than
// other violations and cheaper to repeat.
constexpr std::uint64_t kServerFailureShrinkRuns = 400;
constexpr std::uint64_t kViolationShrinkRuns = 80;
constexpr std::uint64_t kWorkPerShrinkRun = 6000;  // simulation events; above a run's average
// If a server failure remains larger than this, other runs with the same signature are shrunk too.
constexpr std::size_t kTargetOperations = 6;
constexpr std::size_t kMaxShrinkAttempts = 3;
constexpr std::size_t kMaxUncheckedReasons = 20;
// A kind of generated migration that was tried this often must have succeeded at least once.
constexpr std::uint64_t kMaxFailedMigrations = 20;

// The result of a worker's task. Errors are values, so that all ranks stop together.
template <class Value>
struct TaskResult {
  Value value = {};
  std::optional<sim::StopCause> stopped_by = {};
  std::string error = {};
  auto members() { return std::tie(value, stopped_by, error); }
};

struct FailingRun {
  std::uint64_t seed = 0;
  RunViolation violation;
  Signature signature;
  Origin origin = Origin::new_binary;
  auto members() { return std::tie(seed, violation, signature, origin); }
};

struct StepError {
  std::size_t index = 0;  // of the script step
  std::string text;
  auto members() { return std::tie(index, text); }
};

struct RunSummary {  // the parts of a RunOutcome that the campaign needs, in a serializable form
  std::uint64_t seed = 0;
  sim::Duration duration;
  std::vector<FailingRun> failures;
  std::vector<std::string> operations, unchecked, errors, covered;
  std::vector<StepError> ignored_errors;
  bool has_verdict = false;
  auto members() {
    return std::tie(seed, duration, failures, operations, unchecked, errors, covered,
                    ignored_errors, has_verdict);
  }
};

struct ShrunkRun {
  FailingRun original;
  Reduction reduction;
  Signature signature;
  auto members() { return std::tie(original, reduction, signature); }
};

// Returns the counter of `text`, or that of `overflow` if there are too many distinct texts.
Occurrences& find_counter(std::map<std::string, Occurrences>& counters, const std::string& text,
                          const std::string& overflow) {
  const bool fits = counters.size() < kMaxUncheckedReasons || counters.contains(text);
  return counters[fits ? text : overflow];
}

class Campaign {
 public:
  Campaign(const CampaignOptions& options, const AnalysisContext& context)
      : options_(options),
        context_(context),
        workers_{.threads = options.threads, .ranks = context.communicator, .is_pinned = true} {}

  CampaignResult run() {
    describe_setup();
    if (options_.breakpoint) run_to_breakpoint();
    if (options_.runs > 0) search();
    while (shrink_unexplained_failures()) merge_shrunk_runs();
    collect_findings();
    if (!result_.findings.empty()) {
      result_.status = Status::failed;
    } else if (result_.runs > 0) {
      report_failing_steps();
      result_.coverage_gap = find_coverage_gap();
      if (result_.coverage_gap.empty() && !is_interrupted()) result_.status = Status::passed;
    }
    return std::move(result_);
  }

 private:
  struct RunsWithSignature {
    std::vector<FailingRun> examples;  // the first kMaxShrinkAttempts runs
    std::uint64_t runs = 0;
  };

  // REQUIRES: options_.runs > 0. The seeds do not wrap around.
  std::uint64_t last_seed() const {
    return options_.seed + std::min(options_.runs - 1, UINT64_MAX - options_.seed);
  }
  bool is_from_file() const { return options_.scenario.has_value(); }  // or else generated
  bool is_interrupted() const { return result_.stopped_by == sim::StopCause::interrupt; }
  scenario::Scenario make_scenario(std::uint64_t seed) const {
    return options_.scenario ? *options_.scenario : generate_scenario(seed, options_.binaries);
  }
  RunRequest make_request(std::uint64_t seed) const {  // transient violations need mid-run samples
    return {.seed = seed, .samples_every_run = options_.fail_on == sim::Severity::transient};
  }
  bool is_reportable(const FailingRun& failure) const {
    return failure.signature.severity >= options_.fail_on && failure.origin == Origin::new_binary;
  }

  // Returns why the runs have tested too little to pass, or "".
  std::string find_coverage_gap() const {
    if (has_unknown_origin_) return "a failure is too rare to tell whether it is new";
    const bool is_generated = !is_from_file();
    const std::string ignored_part = is_generated ? "" : describe_unhonoured(*options_.scenario);
    if (!ignored_part.empty()) return ignored_part;
    for (const auto& goal : list_coverage_goals(make_scenario(options_.seed), is_generated)) {
      if (!covered_.contains(goal)) return "no run " + goal;
    }
    if (is_generated) return find_migration_gap();
    if (runs_without_verdict_ > 0)
      return format_count(runs_without_verdict_, "run") +
             " did not reach the final state or a verdict";
    return describe_unexpected_goal(*options_.scenario, options_.binaries.at("").dialect, covered_);
  }

  std::string find_migration_gap() const {
    for (const auto& [kind, count] : result_.operations) {
      const std::string goal = make_operation_goal(kind);
      const bool must_succeed = kind.ends_with("migration") && count >= kMaxFailedMigrations;
      if (must_succeed && !covered_.contains(goal)) return "no run " + goal;
    }
    return "";
  }

  // Lists the script steps whose errors are ignored and that failed in every run.
  void report_failing_steps() {
    for (const auto& [index, error] : ignored_errors_) {
      if (covered_.contains(make_step_goal(index))) continue;
      result_.errors[fmt::format("step {} never succeeded ({})", index + 1, error)] = {
          .runs = result_.runs, .seed = options_.seed};
    }
  }

  void run_to_breakpoint() const {
    RunRequest request = make_request(options_.seed);
    request.records = true;
    request.breakpoint = options_.breakpoint;
    const scenario::Scenario scenario = make_scenario(request.seed);
    const RunOutcome outcome = Runner(scenario, options_.binaries, request.seed / kSeedsPerGroup,
                                      options_.budget.interrupt, /*debuggable=*/true)
                                   .run(scenario, request);
    if (outcome.events.size() >= request.breakpoint->event) return;
    throw InputError(fmt::format("cannot stop at event {}: the run has {}",
                                 request.breakpoint->event,
                                 format_count(outcome.events.size(), "event")));
  }

  void describe_setup() {
    result_.title = options_.scenario ? options_.scenario->title : "Random cluster operations";
    for (const auto& [name, binary] : options_.binaries) {
      result_.server += (name.empty() ? "" : ", " + name + " = ") + binary.description();
    }
    const scenario::Scenario scenario = make_scenario(options_.seed);
    // Reject an unknown binary name now: a run would silently skip a restart with that binary.
    cluster::require_bound_binaries(scenario, options_.binaries);
    result_.checks = list_checks(scenario, /*is_generated=*/!is_from_file());
    result_.assumptions = list_assumptions(options_);
  }

  // A failure without a known defect or cause is identified by the kinds of operation in its run.
  Signature make_signature(const RunViolation& violation, const RunOutcome& outcome) const {
    const std::string defect = format_defect(violation);  // such as a failed assertion, or ""
    Signature signature{violation.property, violation.severity, defect, {}};
    if (violation.severity < options_.fail_on) return signature;  // it is only counted
    signature.detail = describe_failure(violation, is_from_file());
    if (!defect.empty() || !violation.cause.signature.empty()) return signature;
    std::set<std::string> kinds;
    for (const auto& [kind, count] : outcome.operations) {
      const bool delays_messages =
          kind == "partition" || kind == "pause" || kind == "delay" || kind == "reset";
      kinds.insert(delays_messages ? "message-delay" : kind);
    }
    if (is_from_file()) kinds.insert("scenario '" + options_.scenario->title + "'");
    signature.operations.assign(kinds.begin(), kinds.end());
    return signature;
  }

  // A task that stops early keeps the value that it has produced so far.
  template <class Value>
  std::vector<TaskResult<Value>> run_tasks(std::size_t count,
                                           const std::function<void(std::size_t, Value&)>& task) {
    return sim::run_batch(workers_, count, [&](std::size_t i) {
      TaskResult<Value> result;
      try {
        task(i, result.value);
      } catch (const os::Interrupted&) {
        result.stopped_by = sim::StopCause::interrupt;
      } catch (const sim::BudgetExceeded& exceeded) {
        result.stopped_by = exceeded.reason;
      } catch (const InputError& error) {
        result.error = error.what();
      }
      return result;
    });
  }
  template <class Value>
  void propagate_error_or_stop(const TaskResult<Value>& task) {
    if (!task.error.empty()) throw InputError(task.error);
    if (task.stopped_by && !is_interrupted()) result_.stopped_by = task.stopped_by;
  }

  RunSummary run_seed(Runner& runner, std::uint64_t seed) const try {
    RunOutcome outcome = runner.run(make_scenario(seed), make_request(seed));
    RunSummary summary;
    summary.seed = seed;
    summary.duration = outcome.duration;
    for (const RunViolation& violation : outcome.violations) {
      summary.failures.push_back({seed, violation, make_signature(violation, outcome)});
    }
    for (const auto& [kind, count] : outcome.operations) {
      summary.operations.insert(summary.operations.end(), count, kind);
    }
    summary.has_verdict = outcome.has_final_state || !outcome.violations.empty();
    if (is_from_file()) {  // the steps of a generated scenario need not succeed
      summary.errors.assign(outcome.errors.begin(), outcome.errors.end());
      for (const auto& [index, text] : outcome.ignored_errors) {
        summary.ignored_errors.push_back({index, text});
      }
    }
    summary.unchecked.assign(outcome.unchecked.begin(), outcome.unchecked.end());
    summary.covered.assign(outcome.covered.begin(), outcome.covered.end());
    return summary;
  } catch (const InputError& error) {
    throw InputError(fmt::format("run with seed {}: {}", seed, error.what()));
  }

  void run_group(std::uint64_t group, std::vector<RunSummary>& runs) const {
    options_.budget.check();
    std::uint64_t seed = std::max(options_.seed, group * kSeedsPerGroup);
    Runner runner(make_scenario(seed), options_.binaries, group, options_.budget.interrupt);
    OriginTest origins{options_.binaries, options_.old_binaries, options_.budget, is_from_file()};
    for (; seed / kSeedsPerGroup == group && seed <= last_seed(); ++seed) {
      options_.budget.check();
      RunSummary run = run_seed(runner, seed);
      for (FailingRun& failure : run.failures) {
        if (!options_.old_binaries.empty() && failure.signature.severity >= options_.fail_on) {
          failure.origin = origins.find_origin(make_scenario(seed), make_request(seed),
                                               failure.violation, failure.signature);
        }
      }
      runs.push_back(std::move(run));
      const auto is_new = std::bind_front(&Campaign::is_reportable, this);
      if (is_from_file() && std::ranges::any_of(runs.back().failures, is_new)) return;
    }
  }

  void add_run(const RunSummary& run) {
    ++result_.runs;
    if (!run.has_verdict) ++runs_without_verdict_;
    result_.virtual_time = result_.virtual_time + run.duration;
    for (const std::string& kind : run.operations) ++result_.operations[kind];
    for (const std::string& reason : run.unchecked)
      find_counter(result_.unchecked, reason, "further checks").add(run.seed);
    for (const std::string& error : run.errors)
      find_counter(result_.errors, error, "other errors").add(run.seed);
    covered_.insert(run.covered.begin(), run.covered.end());
    for (const StepError& error : run.ignored_errors)
      ignored_errors_.emplace(error.index, error.text);
    for (const FailingRun& failure : run.failures) add_failure(failure, run.seed);
  }

  void add_failure(const FailingRun& failure, std::uint64_t seed) {
    const Signature& signature = failure.signature;
    if (is_reportable(failure)) {
      RunsWithSignature& alike = failures_[signature];
      if (++alike.runs <= kMaxShrinkAttempts) alike.examples.push_back(failure);
    } else if (failure.origin == Origin::old_binary) {
      result_.known[{signature.check, signature.severity, signature.detail, {}}].add(seed);
    } else if (failure.origin == Origin::unknown) {
      has_unknown_origin_ = true;
      result_.unchecked["whether the old binary also violates " + signature.check].add(seed);
    } else {
      result_.tolerated[signature].add(seed);  // milder than fail_on
      result_.tolerated_outcomes.try_emplace(signature, failure.violation);
      properties::Violation& example = result_.tolerated_outcomes.at(signature);
      if (failure.violation.is_documented_loss() && !example.is_documented_loss())
        example = failure.violation;  // lost data matters most to the user
    }
  }

  void search() {  // a worker's task is one group
    const std::uint64_t first_group = options_.seed / kSeedsPerGroup;
    const std::uint64_t groups = last_seed() / kSeedsPerGroup - first_group + 1;
    const std::uint64_t workers = workers_.count();
    for (std::uint64_t done = 0; done < groups && !result_.stopped_by;) {
      context_.on_progress(fmt::format("{}, {} before shrinking", format_count(result_.runs, "run"),
                                       format_count(failures_.size(), "distinct failure")));
      // The first batches are small, because a scenario's search ends at its first failure.
      const std::uint64_t size =
          std::min(std::clamp(done, workers, workers * kMaxGroupsPerWorker), groups - done);
      const auto batch = run_tasks<std::vector<RunSummary>>(
          size, [&](std::size_t i, auto& runs) { run_group(first_group + done + i, runs); });
      for (const auto& task : batch) {
        for (const RunSummary& run : task.value) add_run(run);
        propagate_error_or_stop(task);
        if (is_from_file() && !failures_.empty()) return;
      }
      done += size;
    }
  }

  // Shrinking removes only the faults of a user's scenario, unless a server has crashed or hung.
  bool keeps_script(const FailingRun& failure) const {
    return is_from_file() && !failure.violation.is_server_failure();
  }

  ShrunkRun shrink_run(const FailingRun& failure) const {
    const scenario::Scenario scenario = make_scenario(failure.seed);
    Runner runner(scenario, options_.binaries, failure.seed / kSeedsPerGroup,
                  options_.budget.interrupt);
    const bool is_server_failure = failure.violation.is_server_failure();
    Signature signature = failure.signature;
    RunRequest request = make_request(failure.seed);
    std::optional<Runner> old_runner;  // a shrunk run must not turn into an old failure
    if (!options_.old_binaries.empty()) {
      old_runner.emplace(scenario, options_.old_binaries, failure.seed / kSeedsPerGroup,
                         options_.budget.interrupt);
    }
    // Whether the candidate still has the failure. If so, `signature` becomes that of its run.
    const auto reproduces = [&](const scenario::Scenario& candidate, std::uint64_t seed) {
      request.seed = seed;
      const RunOutcome outcome = runner.run(candidate, request);
      for (const RunViolation& violation : outcome.violations) {
        const Signature reduced = make_signature(violation, outcome);
        if (!reduced.explains(failure.signature)) continue;
        const bool is_old = old_runner && has_violation(old_runner->run(candidate, request),
                                                        violation, is_from_file());
        if (is_old) continue;
        signature = reduced;
        // Abandon later candidates that run much longer than this one needed to fail.
        if (is_server_failure) request.horizon = outcome.duration + sim::seconds(3);
        return true;
      }
      return false;
    };
    const std::uint64_t runs = is_server_failure ? kServerFailureShrinkRuns : kViolationShrinkRuns;
    const ReductionOptions limits{.keeps_script = keeps_script(failure),
                                  .max_runs = runs,
                                  .count_work = [&] { return runner.count_work(); },
                                  .max_work = runs * kWorkPerShrinkRun};
    // To save time, shrink first with only a short wait for the violation to disappear.
    request.is_provisional = !is_server_failure;
    Reduction reduction = reduce_scenario(scenario, failure.seed, limits, reproduces);
    // If the violation disappears during the full wait, shrink again with the full wait.
    request.is_provisional = false;
    if (!is_server_failure && !reproduces(apply_reduction(scenario, reduction), reduction.seed)) {
      signature = failure.signature;
      reduction = reduce_scenario(scenario, failure.seed, limits, reproduces);
    }
    return {.original = failure, .reduction = reduction, .signature = signature};
  }

  // Sets `best` to the smallest shrunk run with the signature of `first`. It is an output parameter
  // so that an interrupt keeps the result so far.
  void shrink(const FailingRun& first, ShrunkRun& best) const {
    best = {first, make_identity_reduction(make_scenario(first.seed), first.seed), first.signature};
    if (is_interrupted() || (keeps_script(first) && options_.scenario->faults.empty())) return;
    for (const FailingRun& example : failures_.at(first.signature).examples) {
      ShrunkRun shrunk = shrink_run(example);
      const std::size_t size = shrunk.reduction.operations.size();
      if (size <= best.reduction.operations.size()) best = std::move(shrunk);
      if (size <= kTargetOperations || !first.violation.is_server_failure()) return;
    }
  }

  // Among the failures that no shrunk run explains, shrinks the one with the fewest kinds of
  // operation for each violation. Returns false if all failures are explained.
  bool shrink_unexplained_failures() {
    std::vector<const FailingRun*> round;  // the simplest failure of each violation
    for (const auto& entry : failures_) {
      const FailingRun& failure = entry.second.examples.front();
      if (find_explaining_run(failure.signature)) continue;
      // failures_ is sorted by signature, so failures with the same violation are adjacent.
      if (round.empty() || !round.back()->violation.is_like(failure.violation)) {
        round.push_back(&failure);
      } else if (failure.signature.operations.size() < round.back()->signature.operations.size()) {
        round.back() = &failure;
      }
    }
    if (round.empty()) return false;
    context_.on_progress(
        fmt::format("shrinking, {} done", format_count(shrunk_runs_.size(), "failure")));
    const auto batch = run_tasks<ShrunkRun>(
        round.size(), [&](std::size_t i, ShrunkRun& shrunk) { shrink(*round[i], shrunk); });
    for (const auto& task : batch) {
      propagate_error_or_stop(task);
      shrunk_runs_.push_back(task.value);
    }
    return true;
  }

  std::optional<std::size_t> find_explaining_run(const Signature& signature) const {
    for (std::size_t i = 0; i < shrunk_runs_.size(); ++i) {
      if (shrunk_runs_[i].signature.explains(signature)) return i;
    }
    return std::nullopt;
  }

  // Sorts the shrunk runs, and removes those that a simpler one explains.
  void merge_shrunk_runs() {
    std::ranges::stable_sort(shrunk_runs_, {}, [](const ShrunkRun& each) {
      const RunViolation& violation = each.original.violation;
      // Crashes and hangs first, then undocumented causes; within a check, the simplest first.
      return std::tuple(!violation.is_server_failure(), !violation.cause.entry.empty(),
                        each.signature.check, each.signature.operations.size());
    });
    for (ShrunkRun& each : std::exchange(shrunk_runs_, {})) {
      if (!find_explaining_run(each.signature)) shrunk_runs_.push_back(std::move(each));
    }
  }

  // Repeats the shrunk run on new servers, as the user will. An interrupt does not cancel this.
  Finding record_finding(const ShrunkRun& shrunk) const {
    const Reduction& reduction = shrunk.reduction;
    const scenario::Scenario original = make_scenario(shrunk.original.seed);
    Finding finding;
    finding.signature = shrunk.signature;
    finding.occurrences.seed = shrunk.original.seed;
    finding.operations_before = make_identity_reduction(original, /*seed=*/0).operations.size();
    finding.operations_after = reduction.operations.size();
    finding.scenario = apply_reduction(original, reduction);
    RunRequest request = make_request(reduction.seed);
    request.records = true;
    RunOutcome outcome =
        Runner(original, options_.binaries, reduction.seed / kSeedsPerGroup, /*interrupt=*/nullptr)
            .run(finding.scenario, request);
    const auto violation = std::ranges::find_if(outcome.violations, [&](const RunViolation& each) {
      return each.is_like(shrunk.original.violation);
    });
    finding.has_recurred = violation != outcome.violations.end();
    const RunViolation& shown = finding.has_recurred ? *violation : shrunk.original.violation;
    finding.violation = shown;
    finding.cause = shown.cause;
    finding.logs = std::move(outcome.logs);
    sim::Trace& trace = finding.trace;
    trace.driver = sim::kServerDriver;
    trace.seed = reduction.seed;
    trace.property = finding.signature.check;
    trace.settings = {{"server", result_.server},
                      {"severity", sim::severity_name(finding.signature.severity)},
                      {"outcome", format_outcome(finding)},
                      {"cause", format_cause(finding.cause)}};
    trace.events = std::move(outcome.events);
    trace.scenario_text = scenario::to_yaml(finding.scenario);
    return finding;
  }

  // Failing runs count for the finding shrunk from them, or else for the first that explains them.
  void collect_findings() {
    result_.findings = sim::run_local_batch(workers_, shrunk_runs_.size(), [&](std::size_t i) {
      return record_finding(shrunk_runs_[i]);
    });
    for (const auto& [signature, failure] : failures_) {
      std::optional<std::size_t> position = find_explaining_run(signature);
      for (std::size_t i = 0; i < shrunk_runs_.size(); ++i) {
        if (shrunk_runs_[i].original.signature == signature) position = i;
      }
      result_.findings[position.value()].occurrences.runs += failure.runs;
    }
  }

  const CampaignOptions& options_;
  const AnalysisContext& context_;
  sim::Workers workers_;
  CampaignResult result_;
  std::set<std::string> covered_;  // the coverage goals that some run has achieved
  std::map<std::size_t, std::string> ignored_errors_;  // the first one of each script step
  std::uint64_t runs_without_verdict_ = 0;
  std::map<Signature, RunsWithSignature> failures_;  // reportable, by signature before shrinking
  bool has_unknown_origin_ = false;  // a failure may or may not exist in the old binaries
  std::vector<ShrunkRun> shrunk_runs_;
};
}  // namespace

std::string format_outcome(const Finding& finding) {
  return properties::format_outcome(finding.violation) +
         (finding.has_recurred ? "" : " (this did not recur when the run was repeated)");
}

CampaignResult fuzz_servers(const CampaignOptions& options, const AnalysisContext& context) {
  return Campaign(options, context).run();
}

}  // namespace slotlab::fuzz::server
