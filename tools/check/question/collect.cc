#include "tools/check/question/collect.h"

#include <fmt/format.h>

#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "tools/check/answer/searched_run.h"
#include "tools/check/question/decision_text.h"
#include "tools/check/question/search_coverage.h"

namespace slotlab {
namespace {

// A sample is saved with one property. For a loss, that must be about data, since the others can
// hold while the key is still lost.
const Example& select_failing_example(const Question& question, const Ending& ending) {
  const auto is_about_data = [](const Example& each) {
    return find_scope(each.searched->result.name) == properties::Scope::data;
  };
  const bool is_sampled_loss = question.search.sample && ending.outcome == OutcomeKind::data_loss;
  const Example* const loss =
      is_sampled_loss ? find_first_if(ending.examples, is_about_data) : nullptr;
  return loss ? *loss : ending.examples.front();
}

// Returns the runs of the search that a report may have: the failures, and the worst damage that
// is none. Beside a failure, the latter is only of interest if it is worse.
std::vector<Example> select_searched_examples(const Question& question, JobResults results,
                                              const CheckResult& search, bool has_timed_failure) {
  std::vector<Example> examples;
  const Finding* worst = nullptr;
  const Example* documented = nullptr;
  for (const Ending& each : search.endings) {
    const auto rank = [](const Finding& run) {
      return std::pair(run.outcome.rank(), run.violation.rank());
    };
    if (each.is_failure) examples.push_back(select_failing_example(question, each));
    if (each.is_failure || (worst && rank(each.finding()) <= rank(*worst))) continue;
    documented = &each.examples.front();
    worst = &each.finding();
  }
  if (examples.empty() && !has_timed_failure)
    return documented ? std::vector{*documented} : examples;
  if (question.property) return examples;
  const auto leaves_slot = [](const Example& each) {
    return has_unowned_slot(each.finding.outcome);
  };
  if (const auto run = find_unowned_slot(question, results);
      run && std::ranges::none_of(examples, leaves_slot))
    examples.push_back(make_example(*run));
  if (const auto run = find_worst_known_risk(question, results)) {
    Example& risk = examples.emplace_back(make_example(*run));
    risk.finding.is_failure = run->severity() == sim::Severity::permanent;
    risk.is_side_risk = true;
  }
  return examples;
}

void add_searched_examples(std::vector<Example> examples, const sim::Budget& budget,
                           CheckResult& result) {
  const Question& question = result.question;
  const WantedEvidence& wants = question.wants;
  const bool tells =
      result.decision.status == AnalysisStatus::passed && !has_failure(result.endings)
          ? wants.expected_causes
          : wants.causes;
  const bool names_properties = !has_default_checks(result.target()) || question.property;
  for (Example& example : examples) {
    const auto is_as_bad = [&](const Ending& each) {
      return each.outcome >= example.finding.worst_kind();
    };
    if (example.is_side_risk && std::ranges::any_of(result.endings, is_as_bad)) continue;
    const bool is_only_counted = question.search.sample && !tells;  // Shrinking takes longer.
    if (!is_only_counted &&
        (names_properties || wants.joined_runs || !find_ending(result.endings, example)))
      explain_example(result.target(), budget, tells, example);
    if (!names_properties) report_by_damage(example);
    add_example(std::move(example), result.endings);
  }
  for (Example& witness : result.coverage.witnesses)
    explain_example(result.target(), budget, tells, witness);
  for (const SearchedRun& run : result.mild_runs)
    result.tolerated.push_back(
        select_reported_violation(*run.target, run.property, *run.result.run));
}

// A run counts only if it replays, so a search has no result if there is no time for that.
void discard_search(sim::StopCause cause, const std::vector<Example>& examples,
                    sim::Severity fail_on, Coverage& coverage) {
  for (sim::PropertyResult& each : coverage.search.properties)
    each = {.name = each.name, .modality = each.modality, .explanation = format_stop_cause(cause)};
  for (const Example& each : examples) {
    if (each.searched->result.severity >= fail_on)
      coverage.unconfirmed_property = each.searched->result.name;
  }
  coverage.search.stopped_by = cause;
  coverage.search.complete = false;
  coverage.scope = {};
  coverage.witnesses.clear();
  coverage.asked_witness.reset();
}

// A failure ends the search at the usual level, unless the scenario expects it.
std::uint32_t count_delays_after_failure(const Question& question) {
  const std::uint32_t delays = find_requested_delays(question).value_or(kUsualDelays);
  return find_expected_outcome(question) ? delays : std::min(delays, kUsualDelays);
}

// Returns why the search may have missed something worse than its failures, or "".
std::string describe_unsearched(const Question& question, JobResults results, Endings endings) {
  const Failures failures = list_failures(question, results);
  if (failures.empty() || question.property) return {};
  const bool has_loss = failures.contains(OutcomeKind::data_loss);
  Variant variant = failures.begin()->second.result->job.variant;
  variant.added_command.clear();
  const std::optional<sim::StopCause> cause = find_cancellation(results);
  const std::uint32_t delays = count_delays_after_failure(question);
  if ((has_loss && contains(endings, true, &Ending::has_unowned_slot)) ||
      (!cause && gather_evidence(results, variant).has_level(delays)))
    return {};
  return fmt::format("the search is incomplete, so rare endings may be missing; {}",
                     cause ? format_stop_cause(*cause)
                     : find_requested_delays(question)
                         ? "a greater --max-states extends it"
                         : fmt::format("--delays {} extends it", delays));
}

// Returns what the timed runs have left unchecked, or "". Those that only try a proof need not be
// possible, nor finish the procedure.
std::string describe_timed_gap(const Question& question, const timed::Estimate& estimate) {
  if (!needs_timed_runs(question) && !estimate.is_stopped) return {};
  const std::string stop = estimate.scenario.expects.empty() && !estimate.scenario.expected_outcome
                               ? estimate.describe_usual_stop()
                               : "";
  return stop.empty() ? estimate.unchecked : stop;
}

// After a failure, the other jobs no longer say why the check may have missed a worse outcome.
std::string describe_outcome_gap(const CheckResult& result, const Decision& of_search) {
  const Coverage& coverage = result.coverage;
  if (!coverage.unsearched.empty())
    return coverage.unsearched + ", or state 'max-delays' to bound it";
  if (of_search.status == AnalysisStatus::inconclusive) return describe_inconclusive(coverage);
  if (!coverage.describe_unmodelled().empty()) return coverage.describe_unmodelled();
  const scenario::Scenario& scenario = result.question.target->whole();
  if (has_failure(result.endings) && add_refusal(scenario))
    return "the steps go on if MIGRATE is refused, which was not tried; list the fault "
           "'out-of-memory' for the destination";
  if (!result.estimate) return {};
  // Without a fault, such a stop is what the scenario is about.
  const std::string stop = scenario.faults.empty() ? "" : result.estimate->describe_usual_stop();
  return stop.empty() ? result.estimate->unchecked : stop;
}

// Returns the least departure from the assumptions of a proof among the timed runs that refute it.
// The default properties ask a single question, so one of them alone is no such claim.
std::optional<run::Departure> find_contradiction(const CheckResult& result, bool is_proof) {
  const auto is_proved = [&](const properties::Violation& each) {
    const auto* own =
        find_by(result.coverage.search.properties, &sim::PropertyResult::name, each.property);
    return own && own->verdict == sim::Verdict::holds && !is_goal(*own);
  };
  std::optional<run::Departure> least;
  for (const auto* runs : {&result.estimate->runs, &result.estimate->other_runs}) {
    for (const timed::OrdinaryRun& run : *runs) {
      if (run.failure != OutcomeKind::done &&
          (is_proof || std::ranges::any_of(run.named_violations, is_proved)))
        least = std::min(run.departure, least.value_or(run.departure));
    }
  }
  return least;
}

void add_gaps(JobResults results, const Decision& of_search, CheckResult& result) {
  const Question& question = result.question;
  Coverage& coverage = result.coverage;
  coverage.unsearched = describe_unsearched(question, results, result.endings);
  if (result.estimate) {
    coverage.timed_gap = describe_timed_gap(question, *result.estimate);
    coverage.lacks_requested_runs = question.runs && result.estimate->is_stopped;
    result.contradiction = find_contradiction(result, of_search.answer == Answer::pass);
    if (result.contradiction) coverage.scope.all_states.reset();
  }
  if (!find_expected_outcome(question)) return;
  coverage.outcome_gap = describe_outcome_gap(result, of_search);
  if (coverage.unsearched.empty() && !list_failures(question, results).empty())
    coverage.scope.delays = count_delays_after_failure(question);
}

// Whether a full destination, which no fault of the scenario lists, causes the failure.
bool needs_added_refusal(const CheckResult& result) {
  const auto is_refusal = [](sim::Action action) {
    return action.kind() == sim::ActionKind::fault &&
           action.fault_kind() == sim::FaultKind::out_of_memory;
  };
  const Example* const failure = result.find_searched_failure();
  return failure && result.target().scenario && add_refusal(result.question.target->whole()) &&
         std::ranges::any_of(failure->searched->result.run->actions, is_refusal);
}

std::size_t find_named_ending(Endings endings, const std::string& name) {
  std::vector<std::string> names;
  while (names.size() < endings.size()) names.push_back(name_ending(endings, names.size()));
  if (const std::optional<std::size_t> index = find_index(names, name)) return *index;
  throw InputError(
      fmt::format("--ending: no run ends as {}; {}", quote_input(name),
                  names.empty() ? "there is no ending" : "expected " + join_with_or(names)));
}

// The run to tell is that of the property that the user has asked for, or of an unexpected
// violation. Otherwise it is the worst failure of the timed runs, if they have one. A property that
// the scenario names is told by its counterexample.
void select_told_example(CheckResult& result) {
  const Question& question = result.question;
  const bool names_properties = !result.coverage.has_default_checks || question.property;
  const auto rank_example = [&](const Example& each) {  // The greater is better.
    if (!each.searched)
      return std::tuple(!names_properties, false, false, sim::Severity(), false, std::int64_t{0});
    const sim::PropertyResult& run = each.searched->result;
    return std::tuple(
        false, run.name == question.property, contains(result.decision.unexpected, run.name),
        run.severity.value_or(sim::Severity::permanent), run.modality == sim::Modality::always,
        -std::int64_t{sim::count_faults(*run.run)});
  };
  const auto rank = [&](const Ending& each) {
    const auto is_unexpected = [&](auto& name) { return each.violated.contains(name); };
    const bool is_counted = each.is_failure && each.runs > 0 && !names_properties;
    const auto severities = std::views::values(each.violated);
    return std::tuple(
        each.is_failure && each.violated.contains(question.property.value_or("")),
        each.is_failure && std::ranges::any_of(result.decision.unexpected, is_unexpected),
        each.is_failure, !each.examples.front().is_side_risk,
        result.coverage.is_server_sample && each.finding().source == Finding::Source::random_run,
        is_counted, severities.empty() ? sim::Severity() : std::ranges::max(severities),
        each.is_failure ? each.failure : each.outcome, each.runs,
        rank_example(each.examples.front()));
  };
  for (std::size_t i = 0; i < result.endings.size(); ++i) {
    Ending& ending = result.endings[i];
    if (names_properties) std::ranges::stable_sort(ending.examples, std::greater(), rank_example);
    const bool is_notable = ending.is_failure || ending.has_documented_damage();
    if (is_notable && (!result.told || rank(ending) > rank(result.endings[*result.told])))
      result.told = i;
  }
  if (result.decision.answer == Answer::found) result.told.reset();
  if (!result.told || names_properties || !result.coverage.server.empty()) return;
  // A rare failure must not hide worse damage that ordinary runs have.
  for (std::size_t i = 0; i < result.endings.size(); ++i) {
    const Ending &each = result.endings[i], &told = result.endings[*result.told];
    const bool is_worse =
        each.runs > 0 && each.has_documented_damage() && each.outcome > told.outcome;
    if (is_worse && (told.runs == 0 || !told.is_failure)) result.told = i;
  }
}

}  // namespace

CheckResult collect_results(const Question& question, JobResults all,
                            const AnalysisContext& context, bool has_timed_runs) {
  const JobResult* const binaries = all.empty() || !all.back().server ? nullptr : &all.back();
  const JobResults results = select_relevant_results(all);
  CheckResult search;
  if (binaries && binaries->model) search = *binaries->model;
  if (!binaries) search = summarize_search(question, results);

  CheckResult result = search;
  result.question = question;
  result.endings.clear();
  result.told.reset();
  if (has_timed_runs && result.searched)
    result.estimate = find_estimate(results, result.coverage.scope.needs_more_masters());
  if (result.estimate) result.endings = result.estimate->endings;
  if (binaries) {
    for (const Example& each : binaries->server->examples) add_example(each, result.endings);
    result.coverage.server = binaries->server->name;
    result.coverage.is_server_sample = binaries->server->shows_runs;
    result.coverage.has_server_doubt = binaries->server->has_doubt;
    result.coverage.is_whole |= !result.searched;  // A trace is its own whole.
    result.coverage.search.complete |= !result.searched;
  } else {
    context.on_progress("explaining the result");
    const std::vector<Example> examples =
        select_searched_examples(question, results, search, has_failure(result.endings));
    const sim::Budget budget = select_replay_budget(question.search, context);
    CheckResult explained = result;
    const auto stop =
        sim::finish_within(budget, [&] { add_searched_examples(examples, budget, explained); });
    const sim::Severity fail_on = question.search.fail_on.value_or(sim::Severity::permanent);
    stop ? discard_search(*stop, examples, fail_on, result.coverage)
         : void(result = std::move(explained));
  }
  sort_endings(result.endings);
  if (result.searched) add_gaps(results, search.decision, result);
  Expectation expectation = make_expectation(question);
  if (!has_timed_runs) expectation.outcome.reset();
  result.decision = decide(result.endings, result.coverage, expectation);
  select_told_example(result);
  if (question.ending && has_timed_runs)
    result.told = find_named_ending(result.endings, *question.ending);
  if (!binaries) result.coverage.scope.needs_refusal = needs_added_refusal(result);
  return result;
}

}  // namespace slotlab
