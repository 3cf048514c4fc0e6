#include "tools/servers/campaign/campaign.h"

#include <fmt/ranges.h>

#include "models/scenario/write.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/trace/trace_keywords.h"
#include "tools/servers/campaign/coverage.h"
#include "tools/servers/campaign/reduction.h"

namespace slotlab::run {
namespace {

constexpr std::uint64_t kMaxGroupsPerWorker = 4;  // per batch
constexpr std::size_t kMaxDistinctTexts = 20;
// A crash or hang gets more runs, because it is rarer than other violations and cheaper to repeat.
constexpr std::uint64_t kServerFailureShrinkRuns = 400, kViolationShrinkRuns = 80;
constexpr std::uint64_t kWorkPerShrinkRun = 6000;  // simulation events; above a run's average

struct RandomRun {
  std::uint64_t seed = 0, operations = 0;
  RunOutcome outcome = {};
  std::optional<OutcomeKind> end = {};
  auto members() { return std::tie(seed, operations, outcome, end); }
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

RandomRun run_seed(const CampaignOptions& options, Runner& runner, std::uint64_t seed) try {
  const scenario::Scenario scenario = options.make_scenario(seed);
  RandomRun run{seed, count_operations(scenario), runner.run(scenario, options.make_request(seed))};
  if (run.outcome.end) run.end = run.outcome.get_end_kind();
  return run;
} catch (const InputError& error) {
  throw InputError(fmt::format("run with seed {}: {}", seed, error.what()));
}

bool has_failing_violation(const CampaignOptions& options, const RunOutcome& outcome) {
  return std::ranges::any_of(outcome.violations, [&](const RunViolation& each) {
    return options.is_failure(each.property, each.severity);
  });
}

Ending make_violation_ending(const CampaignOptions& options, const RandomRun& run,
                             const RunViolation& violation) {
  const bool is_failure = options.is_failure(violation.property, violation.severity);
  Example example{
      make_sampled_finding(violation, is_failure, run.end.value_or(OutcomeKind::unfinished))};
  example.size = static_cast<std::size_t>(run.operations);
  example.finding.seed = run.seed;
  add_cause(violation, example.finding);
  std::vector<std::string> cause = {format_defect(violation)};
  if (is_failure) cause.push_back(violation.mechanism);
  if (is_failure && options.is_from_file() && !violation.other_checks.empty())
    cause.push_back(fmt::format("also violates {}", fmt::join(violation.other_checks, ", ")));
  std::erase(cause, "");
  return make_sampled_ending(std::move(example), join(cause, "; "));
}

// A run counts for its worst violation. Its others are endings too.
std::vector<Ending> list_run_endings(const CampaignOptions& options, const RandomRun& run) {
  std::vector<Ending> endings = map_to_vector(run.outcome.violations, [&](const auto& each) {
    return make_violation_ending(options, run, each);
  });
  std::ranges::stable_sort(endings, std::greater(), [](const Ending& each) {
    return std::tuple(each.is_failure, each.severity, each.outcome);
  });
  const bool is_known = (run.end && run.outcome.is_complete) || has_failure(endings);
  if (endings.empty() || !is_known) {
    Finding plain = make_sampled_finding({}, false, is_known ? *run.end : OutcomeKind::done);
    plain.seed = run.seed;
    plain.headline = is_known ? "no check fails" : "a check has no result";
    endings.insert(endings.begin(), make_sampled_ending({plain}))->is_unknown = !is_known;
  }
  for (Ending& each : endings | std::views::drop(1)) each.runs = 0;
  return endings;
}

// Returns the steps of a script, which are shorter, or else the end of the run.
std::vector<StoryLine> list_events(const scenario::Scenario& scenario, const RunOutcome& outcome,
                                   bool has_cause) {
  constexpr std::size_t kMaxEvents = 10;
  std::vector<StoryLine> lines;
  if (scenario.operators.empty() && scenario.faults.empty() && scenario.clients.sessions.empty()) {
    for (scenario::Step step : scenario::script_steps(scenario)) {
      step.background = step.is_optional = false;  // These modifiers are noise.
      lines.push_back({{},
                       fmt::format("Step {}: {}", lines.size() + 1,
                                   printable(scenario::format_script_step(step))),
                       StoryLine::Kind::step});
    }
    return lines;
  }
  const std::size_t count = has_cause ? 0 : std::min(outcome.events.size(), kMaxEvents);
  for (const sim::TraceEvent& event : std::span(outcome.events).last(count)) {
    lines.push_back({sim::Duration{event.at.value_or(sim::Instant{}).us}, printable(event.text()),
                     StoryLine::Kind::step});
  }
  return lines;
}

// Removes operations from the example for as long as its run has the ending.
struct RunShrinker {
  const CampaignOptions& options;
  const std::string& server;
  Ending& ending;
  Example& example = ending.examples.front();
  const SeededScenario original = {options.make_scenario(*example.finding.seed),
                                   *example.finding.seed};
  const bool is_server_failure = RunViolation{example.finding.violation}.is_server_failure();
  Runner runner{original.scenario, options.binaries, original.seed / kSeedsPerGroup};

  const RunViolation* find_recurrence(const RunOutcome& outcome) const {
    return find_first_if(outcome.violations, [&](const RunViolation& each) {
      return EndingKind(make_violation_ending(options, {}, each)) == EndingKind(ending);
    });
  }

  SeededScenario reduce(bool waits_briefly) {
    const std::uint64_t max_runs =
        is_server_failure ? kServerFailureShrinkRuns : kViolationShrinkRuns;
    const std::uint64_t max_work = runner.count_work() + max_runs * kWorkPerShrinkRun;
    std::uint64_t runs = 0;
    RunRequest request = options.make_request(original.seed);
    request.is_provisional = waits_briefly;
    const auto fails = [&](const SeededScenario& candidate) {
      if (++runs > max_runs || runner.count_work() >= max_work) return false;
      request.seed = candidate.seed;
      const RunOutcome outcome = runner.run(candidate.scenario, request);
      if (find_recurrence(outcome) == nullptr) return false;
      // A later candidate is abandoned if it runs much longer without its crash or hang.
      if (is_server_failure) request.horizon = outcome.duration + sim::seconds(3);
      return true;
    };
    SeededScenario best = original;
    const bool keeps_script = options.is_from_file() && !is_server_failure;
    sim::run_within(options.budget, [&] { reduce_scenario(best, keeps_script, fails); });
    return best;
  }

  // Returns whether the run has the ending again.
  bool record(const SeededScenario& run) {
    RunRequest request = options.make_request(run.seed);
    request.records = true;
    const RunOutcome outcome = runner.run(run.scenario, request);
    const RunViolation* const again = find_recurrence(outcome);
    const RunViolation violation = again ? *again : RunViolation{example.finding.violation};
    example.saved = save_random_run(run.scenario, run.seed, server, outcome, &violation);
    if (again == nullptr) return false;
    Finding& finding = example.finding;
    finding.violation = violation;
    finding.headline = finding.reason = format_with_excuse(violation);
    finding.story = list_events(run.scenario, outcome, !violation.mechanism.empty());
    add_cause(violation, finding);
    example.shrunk_size = count_operations(run.scenario);
    return true;
  }

  // To save time, the runs first wait only briefly for the cluster to recover.
  void shrink() {
    if (!is_server_failure && record(reduce(/*waits_briefly=*/true))) return;
    if (!record(reduce(/*waits_briefly=*/false)))
      example.finding.headline += " (this did not recur when the run was repeated)";
  }
};

// `ignored_errors` gets the first error of each step that may fail.
void add_run(const CampaignOptions& options, const RandomRun& run,
             std::map<std::size_t, std::string>& ignored_errors, CampaignResult& result) {
  const RunOutcome& outcome = run.outcome;
  if (!outcome.is_complete && !has_failing_violation(options, outcome))
    ++result.runs_without_verdict;
  result.virtual_time = result.virtual_time + outcome.duration;
  for (const std::string& kind : outcome.operations) ++result.operations[kind];
  for (const std::string& reason : outcome.unchecked)
    find_counter(result.unchecked, reason, "further checks").add(run.seed);
  result.unchecked_keys.insert(outcome.unchecked_keys.begin(), outcome.unchecked_keys.end());
  result.achieved.insert(outcome.achieved.begin(), outcome.achieved.end());
  if (!options.is_from_file()) return;  // The steps of a generated scenario need not succeed.
  if (outcome.has_failed_step) ++result.runs_with_failed_step;
  for (const std::string& error : outcome.errors)
    find_counter(result.errors, error, "other errors").add(run.seed);
  for (std::size_t i = 0; i < outcome.ignored_errors.size(); ++i) {
    if (!outcome.ignored_errors[i].empty()) ignored_errors.emplace(i, outcome.ignored_errors[i]);
  }
}

CampaignResult describe_setup(const CampaignOptions& options) {
  CampaignResult result;
  result.title = options.scenario ? options.scenario->title : "Random cluster operations";
  for (const auto& [name, binary] : options.binaries)
    result.server += (name.empty() ? "" : ", " + name + " = ") + binary.description();
  const scenario::Scenario scenario = options.make_scenario(options.seed);
  // Reject an unknown binary name now: a run would silently skip a restart with that binary.
  cluster::require_bound_binaries(scenario, options.binaries);
  result.checks = list_checks(scenario, /*is_generated=*/!options.is_from_file());
  result.assumptions = list_assumptions(options);
  return result;
}

}  // namespace

CampaignResult fuzz_servers(const CampaignOptions& options, const AnalysisContext& context) {
  CampaignResult result = describe_setup(options);
  if (options.breakpoint) run_to_breakpoint(options);
  // A scenario from a file runs only until its first failure.
  const auto is_last = [&](const RandomRun& run) {
    return options.is_from_file() && has_failing_violation(options, run.outcome);
  };
  Experiment<RandomRun> experiment{{.first = options.seed,
                                    .count = options.runs,
                                    .workers = {options.threads, context.communicator, true},
                                    .budget = options.budget,
                                    .per_task = kSeedsPerGroup,
                                    .max_batch = options.is_from_file() ? 1 : kMaxGroupsPerWorker}};
  experiment.make = [&](std::uint64_t seed, std::uint64_t count, std::vector<RandomRun>& made) {
    Runner runner(options.make_scenario(seed), options.binaries, seed / kSeedsPerGroup);
    do {
      made.push_back(run_seed(options, runner, seed + made.size()));
    } while (made.size() < count && !is_last(made.back()));
  };
  std::map<std::size_t, std::string> ignored_errors;
  experiment.add = [&](const RandomRun& run) {
    add_run(options, run, ignored_errors, result);
    if (is_last(run)) experiment.seeds.count = result.runs;
    return list_run_endings(options, run);
  };
  experiment.shrink = [&](Ending& ending) { RunShrinker{options, result.server, ending}.shrink(); };
  run_experiment(experiment, context, result);
  if (!has_failure(result.endings)) {
    for (const auto& [index, error] : ignored_errors) {
      if (result.achieved.contains({Goal::step_completed, name_step(index)})) continue;
      result.errors[fmt::format("step {} never succeeded ({})", index + 1, error)] = {result.runs,
                                                                                      options.seed};
    }
    result.coverage_gap = find_coverage_gap(options, result);
  }
  result.status =
      result.decide_status(!result.coverage_gap.empty() || options.is_cut_short(result.stopped_by));
  return result;
}

SavedRun save_random_run(const scenario::Scenario& scenario, std::uint64_t seed,
                         const std::string& server, RunOutcome outcome,
                         const RunViolation* violation) {
  SavedRun saved{.scenario = scenario::to_yaml(scenario), .logs = std::move(outcome.logs)};
  if (violation == nullptr) return saved;
  sim::Trace& trace = saved.trace.emplace();
  trace.driver = sim::kServerDriver;
  trace.seed = seed;
  trace.property = violation->property;
  const std::string known =
      violation->entry ? fmt::format(" (Known: docs/findings.md, finding {}.)", *violation->entry)
                       : "";
  trace.settings = {{"server", server},
                    {"severity", sim::severity_name(violation->severity)},
                    {"outcome", format_with_excuse(*violation)},
                    {"cause", join_with_spaces(violation->causes) + known}};
  trace.events = std::move(outcome.events);
  trace.scenario_text = saved.scenario;
  return saved;
}

void add_cause(const RunViolation& violation, Finding& finding) {
  finding.mechanism = violation.mechanism;
  finding.entry = violation.entry;
  finding.chain.clear();
  for (const std::string& sentence : violation.causes) {
    finding.story.push_back({{}, sentence});
    finding.chain.push_back({.text = sentence});
  }
}

}  // namespace slotlab::run
