#include "tools/analysis/check/check.h"

#include <fmt/format.h>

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
  SearchResult large = search_target(larger, options, context);
  if (large.answer == Answer::fail ||
      (large.answer == Answer::documented_loss && small.answer != large.answer)) {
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
  SearchResult result = search_target(target, question.search, context);
  if (!target.scenario || question.goal || !has_found_no_failure(result)) return result;
  if (const auto refusing = add_refusal(*target.scenario)) {
    const bool has_expectations = target.has_expectations;
    target = replace_searched_scenario(target, *refusing);
    target.has_expectations = has_expectations;
    result = search_target(target, question.search, context);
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

// Prepares the target as the question asks, searches it, and finds the causes.
SearchResult search_and_explain(Question& question, const AnalysisContext& context) {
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
  if (result.status == Status::passed ? question.wants.expected_causes : question.wants.causes)
    explain_violations(target, question.search.budget, result);
  return result;
}

// A pass does not count if some work has no result. A loss that was found stands.
BriefAnswer add_unchecked(BriefAnswer verdict, const std::string& reason) {
  if (reason.empty() || verdict.status != Status::passed) return verdict;
  if (verdict.answer != Answer::documented_loss) verdict.answer = Answer::inconclusive;
  verdict.status = Status::inconclusive;
  verdict.unchecked = reason;
  return verdict;
}

BriefAnswer judge_search(const SearchResult& search, const ProcedureComparison& comparison) {
  const std::optional<sim::StopCause> stop = comparison.cancelled_by;
  return add_unchecked(make_brief_answer(search), stop ? format_stop_cause(*stop) : "");
}

// Whether no timed run can change the verdict. On a binary, even expected damage can.
bool is_certain_failure(const Question& question, const BriefAnswer& verdict) {
  return verdict.answer == Answer::fail && (verdict.status == Status::failed || !question.servers);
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

bool is_failed_run(const frequency::OrdinaryRun& timed, const scenario::Scenario& scenario,
                   std::optional<sim::Severity> fail_on) {
  return timed.violation && timed.violation->severity >=
                                run::select_fail_on(scenario, timed.violation->property, fail_on);
}

// Damage in a timed run is the verdict if the earlier stages have missed it.
BriefAnswer judge_timed_runs(BriefAnswer verdict, const frequency::Estimate& estimate,
                             std::optional<sim::Severity> fail_on) {
  const frequency::OrdinaryRun& worst = estimate.worst();
  if (is_failed_run(worst, estimate.scenario, fail_on))
    return {.answer = Answer::fail,
            .status = Status::failed,
            .violation = worst.violation,
            .headline = describe_timed_damage(worst)};
  const std::string stop = estimate.describe_usual_stop();
  if (!stop.empty() && verdict.status == Status::passed && estimate.scenario.expects.empty())
    return {.answer = Answer::inconclusive, .status = Status::inconclusive, .unchecked = stop};
  if (worst.violation && !verdict.violation && verdict.status != Status::failed) {
    verdict.answer = Answer::documented_loss;
    verdict.violation = worst.violation;
    verdict.headline = describe_timed_damage(worst);
  }
  return add_unchecked(verdict, estimate.unchecked);
}

frequency::RecordedRun record_timed_run(const CheckResult& result,
                                        const frequency::OrdinaryRun& known) {
  frequency::RecordedRun run{known};
  const auto stop = sim::finish_within(result.question.search.budget, [&] {
    run = record_ordinary(frequency::TimedScenario(result.target()),
                          select_backend(result.question), result.estimate->pilot, known);
  });
  if (stop) run.causes = {fmt::format("The run was not recorded ({}).", format_stop_cause(*stop))};
  return run;
}

std::optional<frequency::RecordedRun> find_example(const CheckResult& result) {
  const frequency::Estimate& estimate = *result.estimate;
  if (result.has_timed_damage())
    return result.worst_run ? *result.worst_run : record_timed_run(result, estimate.worst());
  const frequency::OrdinaryRun& usual = estimate.worst_runs.at(estimate.find_most_frequent());
  const std::optional<properties::Violation>& shown = result.verdict.violation;
  if (!result.question.wants.usual_example || !usual.violation ||
      (shown && frequency::classify_damage(*shown) == usual.damage))
    return std::nullopt;
  return record_timed_run(result, usual);
}

}  // namespace

CheckResult answer_question(Question question, const AnalysisContext& context,
                            const std::function<void(const CheckResult&)>& on_failure) {
  SIM_ASSERT(question.target || (question.servers && !question.file.empty()));
  CheckResult result{std::move(question)};
  const Question& asked = result.question;

  // Is damage possible, why, and what would avoid it?
  if (asked.target) result.search = search_and_explain(result.question, context);
  if (asked.target && asked.wants.advice) {
    result.fixes = find_fixes(*asked.target, *result.search, asked.search);
    result.comparison = compare_with_documented(*asked.target, *result.search, asked.search);
  }

  // Does the binary do that too?
  if (asked.servers) result.server = asked.servers->confirm(asked, result.search, context);
  result.verdict = result.untimed_verdict =
      result.server ? result.server->verdict : judge_search(*result.search, result.comparison);

  // How often does it happen?
  const bool has_failed = is_certain_failure(asked, result.verdict);
  if (!needs_timed_runs(asked) || (has_failed && !asked.wants.frequency)) return result;
  if (has_failed && on_failure) on_failure(result);
  result.estimate = frequency::estimate_frequency(
      *asked.target, {asked.runs, asked.seed.value_or(1), select_backend(asked)}, asked.search,
      context);
  if (!has_failed)
    result.verdict = judge_timed_runs(result.verdict, *result.estimate, asked.search.fail_on);
  const frequency::Estimate& estimate = *result.estimate;
  if (estimate.runs > 0 &&
      (asked.wants.plot || (asked.wants.advice && !asked.servers && result.has_worse_timed_run())))
    result.worst_run = record_timed_run(result, estimate.worst());
  if (asked.wants.example) result.example = find_example(result);

  // Would another method or server do better?
  if (const auto& request = asked.wants.alternatives;
      request && !asked.servers && result.fixes.empty() &&
      (request->varies_server ? estimate.count_damaged() : estimate.runs) > 0)
    result.alternatives =
        try_alternatives(*asked.target, estimate, *request, asked.search, context);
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
  if (run.violation)
    add("outcome",
        fmt::format("{} ({})", describe_timed_damage(run), severity_name(run.violation->severity)));
  add("cause", join_with_spaces(run.causes));
  std::string unchecked = server.empty() ? describe_unhonoured(target) : "";
  if (unchecked.empty()) unchecked = run.lacks_fault ? "a fault could not occur" : run.unchecked;
  add("unchecked", unchecked);
  return trace;
}

}  // namespace slotlab
