#include "tools/check/question/question.h"

#include <fmt/format.h>

#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "tools/check/counterexample/step_coverage.h"
#include "tools/check/counterexample/trace_replay.h"

namespace slotlab {

bool allows_timed_runs(const Question& question) {
  return question.target && question.target->scenario && !question.goal &&
         question.timed_runs != TimedRuns::none;
}

bool needs_timed_runs(const Question& question) {
  if (!allows_timed_runs(question)) return false;
  if (question.timed_runs == TimedRuns::always) return true;
  return has_default_checks(*question.target) || !question.target->is_whole() ||
         ((question.runs || question.seed) && !question.servers) ||
         question.target->whole().timing != scenario::TimingSpec();
}

Question prepare_question(Question question) {
  SIM_ASSERT(question.target || (question.servers && !question.file.empty()));
  if (!question.target) return question;
  CheckTarget& target = *question.target;
  question.drops_expect = target.has_dropped_expect ||
                          (target.has_expectations && (question.goal || question.search.fail_on)) ||
                          (question.goal && find_expected_outcome(question));
  if (target.unreduced && (question.goal || question.is_unreduced)) {
    target = make_target(
        target.whole(), target.dialect, target.search,
        {question.is_unreduced, properties::list_goal_operands(question.goal.value_or(""))});
  }
  if (question.goal) set_reachability_goal(*question.goal, target);
  target.judges_ends = has_default_checks(target);
  std::map<std::string, std::string> idle;
  if (target.scenario && !question.goal && target.scenario->expects.empty())
    sim::run_within(question.search.budget, [&] { idle = find_idle_tools(target); });
  if (!idle.empty() && target.scenario->operators.size() == 1) {  // There is nothing to check.
    target.obstacle = idle.begin()->second;
    question.timed_runs = TimedRuns::none;
  }
  if (!question.is_unreduced && !question.goal) reduce_search(target);  // A goal may name any node.
  if (target.system && target.system->link_count() >= sim::kUnfair && target.obstacle.empty()) {
    target.obstacle = fmt::format("the question needs {} nodes, and a search holds about 100",
                                  target.scenario->nodes.size());
  }
  if (question.search.fail_on) target.has_expectations = false;  // They count every violation.
  target.idle_tools = std::move(idle);
  if (question.property) find_property_index(*target.space, *question.property, "--property");
  if (target.is_textbook() && question.search.max_delays) {
    throw InputError(
        fmt::format("the textbook model '{}' is always searched exhaustively; omit the delay bound",
                    target.name));
  }
  if ((question.search.fail_on || question.property) && find_expected_outcome(question)) {
    throw InputError(fmt::format(
        "{} would change what the scenario's 'expect' is compared with; remove one of them",
        question.property ? "--property" : "--fail-on"));
  }
  if (needs_timed_runs(question)) {
    const timed::TimedScenario timed(target);
    require_memory(question.search, timed);
    question.work_per_run = predict_work(timed);
  }
  return question;
}

std::optional<std::uint32_t> find_requested_delays(const Question& question) {
  if (question.search.max_delays || !question.target->scenario) return question.search.max_delays;
  return question.target->scenario->max_delays;
}

Expectation make_expectation(const Question& question) {
  if (!question.target) return {};
  const CheckTarget& target = *question.target;
  Expectation expectation{{}, find_expected_outcome(question), target.has_expectations};
  for (std::size_t i = 0; i < target.space->property_count(); ++i) {
    ExpectedVerdict& expected = expectation.properties[target.space->property_name(i)];
    if (target.has_expectations)
      expected = {target.expected[i], target.expected_severity[i],
                  !target.expected_dialect.empty()};
    expected.is_optional =
        target.is_textbook() && target.space->property_modality(i) == sim::Modality::sometimes;
  }
  return expectation;
}

timed::Backend select_backend(const Question& question) {
  return question.servers ? question.servers->make_backend() : timed::make_model_backend();
}

std::optional<OutcomeKind> find_expected_outcome(const Question& question) {
  if (!question.target || !has_default_checks(*question.target)) return std::nullopt;
  return question.target->whole().expected_outcome;
}

}  // namespace slotlab
