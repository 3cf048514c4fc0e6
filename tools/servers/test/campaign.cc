#include "tools/servers/test/campaign.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <memory>

#include "models/scenario/requests.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/parallel/batch.h"
#include "tools/servers/test/accepted_failures.h"
#include "tools/servers/test/fault_plan.h"
#include "tools/servers/test/test_runner.h"

namespace slotlab::test {
namespace {

constexpr double kMaxWorkersPerThread = 16, kMaxWorkers = 64;

std::vector<scenario::Assumption> list_assumptions(const ToolTestOptions& options) {
  std::vector<scenario::Assumption> list;
  if (options.binaries.empty()) {  // model nodes
    scenario::Scenario served = serve::prepare_for_serving(options.scenario);
    served.operators.clear();  // the program is the operator
    list = cluster::list_served_assumptions(std::move(served), options.dialect.value_or(""));
  }
  for (const auto& [name, binary] : options.binaries) {
    list.push_back({"server-binary", binary.description() + " in simulated time"});
  }
  for (const std::string& check : options.scenario.skipped_checks) {
    list.push_back({"skipped-" + check, check + " skipped by the scenario"});
  }
  list.push_back({"one-schedule", "one message schedule per seed while the program runs"});
  if (options.max_faults > 0) list.push_back({"nodes-recover", "crashed nodes restart eventually"});
  return list;
}

// Lists the features, kinds of fault and properties of the scenario that the campaign ignores.
std::vector<std::string> list_untested(const ToolTestOptions& options) {
  using enum scenario::Feature;
  using enum sim::FaultKind;
  const sim::FaultKind faults[] = {crash, pause, drop_reply, abort};  // those that it injects
  std::vector honoured = {client_access, clients};
  if (!options.binaries.empty()) honoured.insert(honoured.end(), {server_options, binaries});
  if (options.binaries.empty()) honoured.push_back(full_sync);  // 'partial-resync: false'
  std::vector<std::string> untested = scenario::list_unhonoured(options.scenario, honoured, faults);
  for (const scenario::CheckSpec& check : list_named_checks(options.scenario)) {
    if (!is_testable(check)) untested.push_back("property " + check.name());
  }
  return untested;
}

// Returns how many runs to execute in parallel. A run that waits in real time leaves its core idle,
// so there can be more runs than cores. The target is 50 % CPU load, so that no program times out.
unsigned count_workers(const ToolTestOptions& options, std::span<const TestRun> baselines,
                       double cpu_seconds) {
  if (!options.adds_threads) return options.threads;
  double waited = 0;
  for (const TestRun& run : baselines) waited += static_cast<double>(run.real_wait_us) / 1e6;
  const double runs_per_core = waited / (2 * std::max(cpu_seconds, 0.01));
  const double workers = std::min(runs_per_core, kMaxWorkersPerThread) * options.threads;
  return std::max(options.threads, static_cast<unsigned>(std::min(workers, kMaxWorkers)));
}

// Several --inject at one command are one fault, such as a pause, and share its name.
std::vector<TestFault> name_requested_faults(std::vector<TestFault> faults,
                                             const TestRun& baseline) {
  std::map<std::uint64_t, std::vector<serve::FaultTrigger>> triggers;
  for (const TestFault& fault : faults) append_range(triggers[fault.command()], fault.triggers);
  for (TestFault& fault : faults)
    fault.name = name_fault(triggers[fault.command()], baseline.faultable_commands());
  return faults;
}

// Only a run without a fault can tell that the scenario is unfit for a check, as for that of keys.
const char* describe_clean_run(const TestRun& run, bool is_known, bool has_all_checks) {
  if (!is_known) return run.timed_out ? "the program times out" : "a check has no result";
  if (!has_all_checks) return "no check fails, but not all are possible";
  if (!run.inapplicable.empty()) return "a fault could not be injected, and nothing is lost";
  if (run.stopped_at != 0) return "the test ends the program early, and nothing is lost";
  return run.has_finished ? "nothing is lost, and no slot is left open"
                          : "the program stops, but nothing is lost or left open";
}

// A run counts for its worst violation. Its other failures are endings too.
std::vector<Ending> list_run_endings(const TestRun& run, std::size_t number, sim::Severity fail_on,
                                     std::span<const TestRun> baselines) {
  const auto is_complete = [](const TestRun& each) { return each.outcome.is_complete; };
  const OutcomeKind end = run.has_finished ? OutcomeKind::done : OutcomeKind::unfinished;
  std::vector<Ending> endings;
  const auto add = [&](Finding finding) -> Ending& {
    finding.story = map_to_vector(run.causes, [](auto& text) { return StoryLine{{}, text}; });
    finding.seed = run.plan.seed;
    return endings.emplace_back(make_sampled_ending(
        {.finding = std::move(finding), .size = run.plan.faults.size(), .number = number}));
  };
  for (const auto* violations : {&run.outcome.violations, &run.accepted}) {
    const bool is_accepted = violations == &run.accepted;
    for (const run::RunViolation& each : *violations) {
      Finding finding = make_sampled_finding(each, !is_accepted && each.severity >= fail_on, end);
      if (finding.is_failure || each.severity != sim::Severity::transient)
        finding.headline = describe_failure(run, each);
      add(std::move(finding)).is_accepted = is_accepted;
    }
  }
  const bool is_known = run.outcome.is_complete || has_failure(endings);
  if (endings.empty() || !is_known) {
    endings.clear();
    Finding plain = make_sampled_finding({}, false, is_known ? end : OutcomeKind::done);
    plain.headline = describe_clean_run(run, is_known, std::ranges::all_of(baselines, is_complete));
    add(plain).is_unknown = !is_known;
    endings.back().cause = plain.headline;
  }
  std::ranges::stable_sort(endings, std::greater(), [](const Ending& each) {
    return std::tuple(each.is_failure, each.is_accepted, each.severity, each.outcome);
  });
  for (Ending& each : endings | std::views::drop(1)) each.runs = 0;
  std::erase_if(endings, [](const Ending& each) { return each.runs == 0 && !each.is_failure; });
  return endings;
}

class Campaign {
 public:
  Campaign(const ToolTestOptions& options, const AnalysisContext& context)
      : options_(options), context_(context), search_(options) {}

  TestAnswer run_all() {
    result_.assumptions = list_assumptions(options_);
    const double cpu_before = os::cpu_seconds_with_children();
    const bool may_inject = run_baselines();
    if (const auto ignored = list_untested(options_); !ignored.empty()) {
      run::RunOutcome& first = result_.baselines.front().outcome;
      first.is_complete = false;
      first.unchecked.insert(
          fmt::format("the test ignores the scenario's {}", fmt::join(ignored, ", ")));
    }
    Sample& sample = result_.sample;
    for (const TestRun& run : result_.baselines) {
      for (Ending& each : list_run_endings(run, sample.runs++, options_.fail_on, result_.baselines))
        count_run(std::move(each), sample.endings);
    }
    workers_ =
        count_workers(options_, result_.baselines, os::cpu_seconds_with_children() - cpu_before);
    if (may_inject) run_faults();
    result_.status = sample.decide_status(result_.missing > 0 || result_.exceeds_budget ||
                                          contains(sample.endings, true, &Ending::is_unknown));
    return std::move(result_);
  }

 private:
  std::uint64_t budget() const { return options_.budget.value_or(kDefaultBudget); }

  TestRun run_one(TestRunner& runner, const PlannedRun& plan) const {
    const bool has_faults = !plan.faults.empty();
    const TestRun* baseline = has_faults ? &result_.baselines[plan.seed - options_.seed] : nullptr;
    TestRun result = runner.run(plan, baseline);
    sim::BudgetScope::check();  // The signal may have ended this run.
    // A run with the maximum number of faults is not used to plan more, so free its largest parts.
    if (has_faults && options_.requested.empty() && plan.faults.size() == options_.max_faults) {
      result.commands = std::vector<ToolCommand>();
      result.resolved = std::vector<ViolationPeriod>();
    }
    return result;
  }

  // Every MPI rank executes the fault-free run, so that all detect invalid input. All then use the
  // result of rank 0, so that they derive the same plan even from a nondeterministic program.
  TestRun run_baseline(std::uint64_t seed) {
    context_.on_progress("fault-free run with seed " + std::to_string(seed));
    std::vector<std::optional<TestRun>> results(1);
    std::optional<TestRun>& run = results.front();
    sim::run_pinned([&] {
      TestRunner runner(options_, search_);
      sim::run_within({.interrupt = options_.interrupt},
                      [&] { run = run_one(runner, {.seed = seed}); });
    });
    sim::share_results(context_.communicator, results);
    if (!run) throw sim::BudgetExceeded{sim::StopCause::interrupt};
    run->plan.seed = seed;  // ranks do not exchange the plan
    return std::move(*run);
  }

  // Executes one fault-free run per seed, until these runs have used a quarter of the budget.
  // Returns false if one fails, times out or reaches the command limit; no faults are injected in
  // that case.
  bool run_baselines() {
    const unsigned count = options_.requested.empty() ? options_.seed_count : 1;
    std::uint64_t cost = 0;
    for (unsigned i = 0; i < count && cost <= budget() / 4; ++i) {
      const TestRun& run = result_.baselines.emplace_back(run_baseline(options_.seed + i));
      if (run.compute_status(options_.fail_on) == AnalysisStatus::failed) return false;
      if (run.timed_out || run.commands.size() >= kMaxRunCommands) return false;
      cost += kRunOverhead + run.commands.size();
    }
    return true;
  }

  void run_plan(const FaultPlan& plan) {
    const std::size_t count = plan.runs.size(), earlier = result_.runs.size();
    Experiment<TestRun> experiment{{.first = 0,
                                    .count = count,
                                    .workers = {.threads = workers_,
                                                .ranks = context_.communicator,
                                                .is_pinned = true,
                                                .threads_per_rank = true},
                                    .budget = {.interrupt = options_.interrupt},
                                    .max_batch = 64}};
    // Each thread has a copy of the function, and so its own runner, which serves all its runs.
    experiment.make = [&, runner = std::shared_ptr<TestRunner>()](
                          std::uint64_t i, std::uint64_t, std::vector<TestRun>& made) mutable {
      sim::BudgetScope::check();
      if (!runner) runner = std::make_shared<TestRunner>(options_, search_);
      made.emplace_back(run_one(*runner, plan.runs[i])).number = i;
    };
    std::set<std::size_t> groups;
    experiment.add = [&](TestRun made) {
      TestRun& run = result_.runs.emplace_back(std::move(made));
      run.plan = plan.runs[run.number];  // Ranks do not exchange the plan.
      groups.insert(run.plan.group);
      accept_failures(options_, failure_names_, run);
      return list_run_endings(run, result_.sample.runs - 1, options_.fail_on, result_.baselines);
    };
    run_experiment(experiment, context_, result_.sample);
    result_.missing += count - (result_.runs.size() - earlier);
    result_.points += plan.point_count;
    result_.groups += plan.group_count;
    result_.groups_run += groups.size();
    // Groups without a run make the test inconclusive, unless the user has chosen the budget.
    if (!options_.budget && count < plan.group_count) result_.exceeds_budget = true;
  }

  void run_faults() {
    if (!options_.requested.empty()) {  // the user has named the faults
      const PlannedRun run{
          .seed = options_.seed,
          .faults = name_requested_faults(options_.requested, result_.baselines.front())};
      return run_plan({.runs = {run}, .point_count = 1, .group_count = 1});
    }
    if (options_.max_faults >= 1) run_plan(plan_faults(options_, result_.baselines, budget()));
    if (options_.max_faults >= 2 && result_.missing == 0) {
      run_plan(plan_faults(options_, result_.runs, budget()));  // adds a second fault to each run
    }
  }

  const ToolTestOptions& options_;
  const AnalysisContext& context_;
  GossipSearch search_;
  TestAnswer result_;
  std::set<std::string> failure_names_;
  unsigned workers_ = 1;  // the number of runs with faults that execute in parallel
};

}  // namespace

std::vector<const TestRun*> TestAnswer::list_all_runs() const {
  std::vector<const TestRun*> all;
  for (const TestRun& run : baselines) all.push_back(&run);
  for (const TestRun& run : runs) all.push_back(&run);
  return all;
}

std::string describe_failure(const TestRun& run, const run::RunViolation& violation) {
  std::string text = format_violation(violation);
  const std::uint64_t count = violation.key_count;
  if (count > 1 && violation.property == properties::kNoKeyLoss) {
    text = fmt::format("{} are lost, such as {}", format_count(count, "key"),
                       printable(violation.key));
  } else if (count > 1) {
    text += fmt::format(" ({} cannot be read correctly)", format_count(count, "key"));
  }
  if (!run.false_success || violation.property != properties::kGoal) return text;
  return fmt::format("the program exited with status 0{}, but {}",
                     run.false_success->empty() ? "" : " although " + *run.false_success, text);
}

TestAnswer run_campaign(const ToolTestOptions& options, const AnalysisContext& context) {
  return Campaign(options, context).run_all();
}

}  // namespace slotlab::test
