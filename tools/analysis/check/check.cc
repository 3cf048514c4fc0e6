#include "tools/analysis/check/check.h"

#include <fmt/format.h>

#include "models/scenario/ranges.h"
#include "models/scenario/write.h"
#include "sim/base/assert.h"
#include "sim/base/text.h"
#include "sim/trace/trace_keywords.h"
#include "tools/analysis/cause/run_summary.h"
#include "tools/analysis/search/engines.h"
#include "tools/analysis/search/stages.h"
#include "tools/analysis/search/step_coverage.h"
#include "tools/analysis/search/trace_replay.h"
#include "tools/analysis/search/variation.h"
#include "tools/analysis/search/violation.h"
#include "tools/cluster/run/run_request.h"

namespace slotlab {
namespace {

bool has_found_no_failure(const SearchResult& result) {
  return result.answer != Answer::fail && result.status == Status::passed;
}

// Like search_target(), but takes the work from the budget of `question`.
SearchResult search_within_budget(const CheckTarget& target, const SearchOptions& options,
                                  Question& question, const AnalysisContext& context) {
  SearchResult result = search_target(target, options, context);
  question.search.work = subtract_work(question.search.work, result.work);
  return result;
}

// With two more shards, the masters that a migration does not involve are a majority, and can elect
// a replica that has heard from neither the source nor the destination.
SearchResult search_larger_cluster(Question& question, SearchResult small,
                                   const AnalysisContext& context) {
  const CheckTarget& target = *question.target;
  const auto masters = static_cast<std::uint32_t>(small.scope.masters + 2);
  CheckTarget larger = make_target(add_shards(target.whole(), masters), target.dialect,
                                   target.search, {.keeps_all = question.is_unreduced});
  if (!question.is_unreduced) prune_bystanders(larger);
  SearchOptions options = question.search;
  options.max_delays = std::min(small.max_delays.value_or(kRequiredDelays), kRequiredDelays);
  SearchResult large = search_within_budget(larger, options, question, context);
  if (large.answer == Answer::fail ||
      (is_documented(large.answer) && large.answer > small.answer)) {
    large.scope.other_masters = small.scope.masters;
    question.target = std::move(larger);
    return large;
  }
  if (large.status == Status::passed) {
    small.scope.other_masters = masters;
    small.scope.other_kept_masters = large.scope.kept_masters;
    small.scope.other_delays = *options.max_delays;
    if (!larger.kept_nodes.empty())
      small.assumptions.push_back(
          {"larger-cluster", fmt::format("on {} masters, {}", masters, larger.kept_nodes)});
    return small;
  }
  mark_inconclusive(
      fmt::format("the search on {} masters has no result ({}); use --masters {} to accept that",
                  masters, describe_inconclusive(large), small.scope.masters),
      small);
  draw_conclusions(target, small);
  return small;
}

// Searches what the question states, and then what it leaves open. In this order, a failure needs
// nothing that the user has not asked about unless there is no other. Updates the target to match.
SearchResult search_question(Question& question, const AnalysisContext& context) {
  CheckTarget& target = *question.target;
  SearchResult result = search_within_budget(target, question.search, question, context);
  if (!target.scenario || question.goal || !has_found_no_failure(result)) return result;
  if (const auto refusing = add_refusal(*target.scenario)) {
    const bool has_expectations = target.has_expectations;
    target = replace_searched_scenario(target, *refusing);
    target.has_expectations = has_expectations;
    result = search_within_budget(target, question.search, question, context);
    const auto is_refusal = [](sim::Action action) {
      return action.kind() == sim::ActionKind::fault &&
             action.fault_kind() == sim::FaultKind::out_of_memory;
    };
    const std::optional<std::size_t> shown = find_reported_property(result);
    result.scope.needs_refusal =
        shown && std::ranges::any_of(result.search.properties[*shown].run->actions, is_refusal);
  }
  if (!question.has_open_size || !has_found_no_failure(result)) return result;
  return search_larger_cluster(question, std::move(result), context);
}

// Prepares the target as the question asks, and searches it.
SearchResult prepare_and_search(Question& question, const AnalysisContext& context) {
  CheckTarget& target = *question.target;
  if (target.unreduced && (question.goal || question.is_unreduced)) {
    target = make_target(
        target.whole(), target.dialect, target.search,
        {question.is_unreduced, properties::list_goal_operands(question.goal.value_or(""))});
  }
  if (question.goal) set_reachability_goal(*question.goal, target);
  std::map<std::string, std::string> idle;
  if (target.scenario && !question.goal && target.scenario->expects.empty())
    sim::run_within(question.search.budget, [&] { idle = find_idle_tools(target); });
  if (!idle.empty() && target.scenario->operators.size() == 1) {  // There is nothing to check.
    target.obstacle = idle.begin()->second;
    question.timed_runs = TimedRuns::none;
  }
  if (!question.is_unreduced && !question.goal)
    prune_bystanders(target);                                    // A goal may name any node.
  if (question.search.fail_on) target.has_expectations = false;  // They count every violation.
  std::optional<std::size_t> selected;
  if (question.goal) selected = 0;  // The goal is then the only property.
  if (question.property)
    selected = find_property_index(*target.space, *question.property, "--property");
  SearchResult result = search_question(question, context);
  if (!idle.empty() && result.answer != Answer::fail) {
    mark_inconclusive(idle.begin()->second, result);
    draw_conclusions(target, result);
  }
  target.idle_tools = std::move(idle);
  result.selected_property = selected;
  return result;
}

// The counterexamples of a question, by the outcome of their permanent damage. A search of the
// default properties ends at its first failure, so each other outcome takes a search of its own.
class Counterexamples {
 public:
  Counterexamples(Question& question, const SearchResult& first, const AnalysisContext& context)
      : question_(question), context_(context), first_(first) {
    const OutcomeKind known = make_brief_answer(first).outcome.permanent;
    if (known == OutcomeKind::done || question.property || !has_default_checks(*question.target))
      return;
    results_[known] = first;
    for (const OutcomeKind kind : properties::kOutcomesWorstFirst) {
      if (has_counterexample(kind)) break;
      const SearchResult& without = results_.at(kind);
      if (without.search.stopped_by != sim::StopCause::delays)
        unsearched = fmt::format("the search for {} is incomplete ({})", outcome_name(kind),
                                 describe_inconclusive(without));
    }
  }

  // Returns a search whose counterexample has this outcome, or else the one with the worst. If it
  // needs no more delays, an outage of slots or keys is a better example than mere errors.
  const SearchResult& select(OutcomeKind kind) {
    if (results_.empty()) return first_;
    if (kind == OutcomeKind::done || !has_counterexample(kind)) kind = list().rbegin()->first;
    const BriefAnswer known = make_brief_answer(results_.at(kind));
    const WantedOutcome better{kind, /*damages_slots_or_keys=*/true};
    if (kind == OutcomeKind::outage && !better.accepts(known.outcome)) {
      SearchResult other = search(better, known.delays);
      if (other.answer == Answer::fail) results_[kind] = std::move(other);
    }
    return results_.at(kind);
  }

  std::map<OutcomeKind, BriefAnswer> list() const {
    std::map<OutcomeKind, BriefAnswer> found;
    for (const auto& [kind, result] : results_) {
      if (result.answer == Answer::fail) found[kind] = make_brief_answer(result);
    }
    return found;
  }

  std::string unsearched;  // see CheckResult

 private:
  SearchResult search(WantedOutcome wanted, std::optional<std::uint32_t> delays) const {
    SearchOptions options = question_.search;
    options.max_delays = std::min(delays.value_or(kRequiredDelays), kRequiredDelays);
    options.outcome = wanted;
    if (wanted.damages_slots_or_keys) options.adds_clients = false;
    SearchResult result = search_within_budget(*question_.target, options, question_, context_);
    std::tie(result.scope, result.max_delays, result.stop) =
        std::tie(first_.scope, first_.max_delays, first_.stop);
    return result;
  }

  bool has_counterexample(OutcomeKind kind) {
    if (!results_.contains(kind)) results_[kind] = search({kind}, first_.max_delays);
    return results_.at(kind).answer == Answer::fail;
  }

  Question& question_;
  const AnalysisContext& context_;
  const SearchResult first_;
  std::map<OutcomeKind, SearchResult> results_;
};

// A pass does not count if some work has no result. Documented damage that was found stands.
BriefAnswer add_unchecked(BriefAnswer verdict, const std::string& reason) {
  if (reason.empty() || verdict.status != Status::passed) return verdict;
  if (!is_documented(verdict.answer)) verdict.answer = Answer::inconclusive;
  verdict.status = Status::inconclusive;
  verdict.unchecked = reason;
  return verdict;
}

bool needs_timed_runs(const Question& question) {
  if (!question.target || !question.target->scenario || question.goal) return false;
  if (question.timed_runs != TimedRuns::usual) return question.timed_runs == TimedRuns::always;
  return has_default_checks(*question.target) || !question.target->kept_slots.empty() ||
         ((question.runs || question.seed) && !question.servers) ||
         question.target->whole().timing != scenario::TimingSpec();
}

frequency::Backend select_backend(const Question& question) {
  return question.servers ? question.servers->make_backend() : frequency::make_model_backend();
}

OutcomeCounts count_failures(const std::optional<frequency::Estimate>& estimate) {
  OutcomeCounts counts;
  for (std::size_t i = 0; estimate && i < estimate->runs.size(); ++i)
    ++counts[estimate->runs[i].failure];
  counts.erase(OutcomeKind::done);
  return counts;
}

// Returns the worst timed run, if possible of those with the most frequent failure, or null.
const frequency::OrdinaryRun* select_timed_run(const CheckResult& result) {
  if (!result.estimate) return nullptr;
  const OutcomeCounts failures = count_failures(result.estimate);
  return failures.empty() ? result.estimate->find_worst()
                          : result.estimate->find_worst(find_most_frequent(failures));
}

// REQUIRES: the run has a violation.
BriefAnswer make_timed_answer(const frequency::OrdinaryRun& run, bool has_failed) {
  return {.answer = has_failed ? Answer::fail : make_documented_answer(run.outcome.kind()),
          .status = has_failed ? Status::failed : Status::passed,
          .violation = run.violation,
          .headline = describe_end(run.outcome, *run.violation),
          .outcome = run.outcome,
          .seed = run.seed};
}

// A scenario that lacks a violation that it expects fails, or needs a longer search.
BriefAnswer name_unmet_expectation(BriefAnswer verdict) {
  if (verdict.status != Status::passed && verdict.answer <= Answer::no_failure_found)
    verdict.answer = verdict.status == Status::failed ? Answer::fail : Answer::inconclusive;
  return verdict;
}

// Returns the verdict of all stages. A timed run is explained only if no counterexample is like it.
BriefAnswer merge_verdicts(const CheckResult& result) {
  BriefAnswer verdict = result.untimed_verdict;
  if (!result.estimate) return verdict;
  const frequency::Estimate& estimate = *result.estimate;
  const frequency::OrdinaryRun* const run = select_timed_run(result);
  // On a binary, even damage that the scenario expects is a failure.
  const bool has_failed =
      verdict.answer == Answer::fail && (verdict.status == Status::failed || !result.server);
  const bool can_yield =
      !result.counterexamples.empty() && !(result.server && result.server->shows_runs);
  const std::string stop = estimate.scenario.expects.empty() ? estimate.describe_usual_stop() : "";
  if (run && run->failure != OutcomeKind::done &&
      (!has_failed || (can_yield && run->failure != verdict.kind()))) {
    verdict = make_timed_answer(*run, /*has_failed=*/true);
  } else if (run && run->violation && verdict.answer != Answer::fail &&
             run->outcome.kind() > verdict.outcome.kind() &&
             (!is_documented(verdict.answer) ||
              make_documented_answer(run->outcome.kind()) >= verdict.answer)) {
    verdict = add_unchecked(make_timed_answer(*run, /*has_failed=*/false), verdict.unchecked);
    verdict.status = result.untimed_verdict.status;
  }
  verdict.names_outcome = checks_outcome(result.target());
  verdict.runs = estimate.count_outcomes();
  verdict.failed_runs = count_failures(result.estimate);
  if (has_failed && !result.counterexamples.empty())
    verdict.worst_failure = result.counterexamples.rbegin()->first;
  if (run) verdict.worst_failure = std::max(verdict.worst_failure, estimate.find_worst()->failure);
  const bool has_clients = !estimate.scenario.clients.sessions.empty() || estimate.size.traffic > 0;
  verdict.is_measurable = !verdict.scope.needs_refusal && (has_clients || !verdict.has_client);
  return has_failed ? verdict : add_unchecked(verdict, stop.empty() ? estimate.unchecked : stop);
}

frequency::RecordedRun record_timed_run(const CheckResult& result,
                                        const frequency::OrdinaryRun& known) {
  frequency::RecordedRun run{known};
  const auto stop = sim::finish_within(result.question.search.budget, [&] {
    run =
        record_ordinary(frequency::TimedScenario(result.target()), select_backend(result.question),
                        result.estimate->pilot, known, result.question.wants.plot);
  });
  if (stop) run.causes = {fmt::format("The run was not recorded ({}).", format_stop_cause(*stop))};
  return run;
}

// Whether one operator moves slots, and the scenario has no recovery of its own.
bool has_one_migration(const scenario::Scenario& scenario) {
  const auto recovers = [](const auto& op) { return op.tool && op.tool->is_recovery(); };
  const auto migrates = [&](const auto& op) { return !list_planned_moves(scenario, op).empty(); };
  return std::ranges::none_of(scenario.operators, recovers) &&
         std::ranges::count_if(scenario.operators, migrates) == 1;
}

// A counterexample has a target of its own, with its epochs, its node IDs and any added client.
frequency::Recoveries recover_runs(const CheckResult& result, const AnalysisContext& context) {
  const frequency::Estimate& estimate = *result.estimate;
  const SearchOptions& options = result.question.search;
  const auto shown = result.verdict.seed ? std::nullopt : find_reported_property(*result.search);
  if (!shown || estimate.count([](auto& run) { return run.outcome.needs_recovery(); }) > 0)
    return frequency::try_recoveries(result.target(), estimate, nullptr, options, context);
  return frequency::try_recoveries(find_run_target(result.target(), *result.search, *shown), {},
                                   &*result.search->search.properties[*shown].run, options,
                                   context);
}

// Returns "" if the recoveries and the alternatives have their results.
std::string describe_incomplete_advice(const CheckResult& result) {
  if (const auto stop = result.recoveries.stopped_by) return format_stop_cause(*stop);
  for (const auto& [resume, fix] : result.recoveries.runs) {
    if (!resume.has_outcome || !fix.has_outcome) return "the end of a recovery is unknown";
  }
  for (const Alternative& each : result.alternatives) {
    if (each.estimate.is_stopped) return each.estimate.unchecked;
  }
  return {};
}

}  // namespace

CheckResult answer_question(Question question, AnalysisContext context) {
  SIM_ASSERT(question.target || (question.servers && !question.file.empty()));
  CheckResult result{std::move(question)};
  const Question& asked = result.question;
  const WantedEvidence& wants = asked.wants;
  if (asked.target) {
    // Which outcomes are possible, and how often do they occur?
    SearchResult& search = result.search.emplace(prepare_and_search(result.question, context));
    if (search.answer == Answer::fail) context = context.after_failure();
    Counterexamples found(result.question, search, context);
    if (needs_timed_runs(asked) &&
        (wants.frequency || asked.servers || search.answer != Answer::fail))
      result.estimate = frequency::estimate_frequency(
          *asked.target,
          {asked.runs, asked.seed.value_or(1), select_backend(asked), asked.max_default_runs},
          asked.search, context);
    search = found.select(find_most_frequent(count_failures(result.estimate)));
    result.counterexamples = found.list();
    result.unsearched = found.unsearched;

    // Why, and what would avoid it?
    if (!count_failures(result.estimate).empty()) context = context.after_failure();
    context.on_progress("explaining the result");
    if (search.status == Status::passed ? wants.expected_causes : wants.causes)
      explain_violations(*asked.target, asked.search.budget, search);
    if (wants.advice) result.fixes = find_fixes(*asked.target, search, asked.search);
    if (wants.advice)
      result.comparison = compare_with_documented(*asked.target, search, asked.search);
    const std::optional<sim::StopCause> stop = result.comparison.cancelled_by;
    result.untimed_verdict =
        add_unchecked(make_brief_answer(search), stop ? format_stop_cause(*stop) : "");
  }

  // Does the binary do that too?
  if (asked.servers) result.server = asked.servers->confirm(asked, result.search, context);
  if (asked.servers) result.untimed_verdict = result.server->verdict;
  result.verdict = merge_verdicts(result);
  const frequency::OrdinaryRun* const run = select_timed_run(result);
  if (run && (wants.any_example || (wants.example && result.verdict.seed)))
    result.example = record_timed_run(result, *run);

  // What does the next command do?
  if (run && wants.recoveries && !asked.servers && has_one_migration(asked.target->whole()))
    result.recoveries = recover_runs(result, context);

  // Would another method or server do better?
  if (run && wants.alternatives && !asked.servers && result.fixes.empty() &&
      (wants.alternatives->varies_server ? result.estimate->count_damaged()
                                         : result.estimate->runs.size()) > 0)
    result.alternatives = try_alternatives(*asked.target, *result.estimate, *wants.alternatives,
                                           asked.search, context);
  result.verdict = add_unchecked(result.verdict, describe_incomplete_advice(result));
  result.verdict = name_unmet_expectation(result.verdict);
  result.untimed_verdict = name_unmet_expectation(result.untimed_verdict);
  return result;
}

sim::Trace make_timed_trace(const CheckTarget& target, const frequency::RecordedRun& run,
                            const std::string& server, std::optional<sim::Severity> fail_on) {
  sim::Trace trace = make_trace(target, sim::kTimedRunDriver);
  trace.settings.resize(1);  // The dialect remains. A timed run has all keys.
  if (target.unreduced) trace.scenario_text = scenario::to_yaml(target.whole());
  trace.seed = run.seed;
  trace.events = run.events;
  if (is_failed_run(run, *target.scenario, fail_on)) trace.property = run.violation->property;
  const auto add = [&](const char* name, const std::string& text) {
    if (!text.empty()) trace.settings.emplace_back(name, text);
  };
  add("backend", server.empty() ? "the model of " + target.dialect : server);
  if (run.violation) {
    BriefAnswer answer = make_timed_answer(run, !trace.property.empty());
    answer.names_outcome = checks_outcome(target);
    add("answer", answer_name(answer.answer));
    add("outcome",
        describe_headline(answer) +
            (answer.names_outcome ? ""
                                  : fmt::format(" ({})", severity_name(run.violation->severity))));
  } else if (run.unchecked.empty()) {
    add("outcome", outcome_name(run.outcome.kind()) +
                       (run.stop.empty() ? "" : ": the procedure stops " + run.stop));
  }
  add("cause", join_with_spaces(run.causes));
  std::string unchecked = server.empty() ? describe_unhonoured(target) : "";
  if (unchecked.empty()) unchecked = run.lacks_fault ? "a fault could not occur" : run.unchecked;
  add("unchecked", unchecked);
  return trace;
}

}  // namespace slotlab
