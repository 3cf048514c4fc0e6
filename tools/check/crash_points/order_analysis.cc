#include "tools/check/crash_points/order_analysis.h"

#include <fmt/format.h>

#include <numeric>

#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "sim/parallel/budget.h"
#include "tools/check/crash_points/tools.h"
#include "tools/check/question/check.h"

namespace slotlab::crash_points {
namespace {

constexpr std::size_t kMaxPermutedSteps = 10;
constexpr std::size_t kMaxOrders = 5040;  // All orders of 7 steps.

using StepOrder = std::vector<std::size_t>;  // Step indices in execution order.

template <class T>
bool precedes(const std::vector<T>& order, const T& first, const T& second) {
  return std::ranges::find(order, first) < std::ranges::find(order, second);
}

std::size_t find_step_index(const oper::Plan& steps, const std::string& label) {
  const auto labels =
      map_to_vector(steps, [](const oper::PlanStep& step) { return step.label.value; });
  if (const auto found = find_index(labels, label)) return *found;
  throw InputError(fmt::format("unknown step '{}' in an ordering constraint{}", label,
                               format_name_hint(label, labels)));
}

std::vector<StepOrder> enumerate_orders(const scenario::Scenario& scenario,
                                        const std::vector<OrderConstraint>& constraints) {
  const oper::Plan& steps = scenario.operators.front().steps;
  const auto fail = [&](const std::string& message) {
    throw InputError(scenario.file, steps.front().label.at, message);
  };
  std::vector<std::pair<std::size_t, std::size_t>> pairs;
  for (const OrderConstraint& constraint : constraints) {
    const std::size_t before = find_step_index(steps, constraint.before);
    pairs.emplace_back(before, find_step_index(steps, constraint.after));
  }
  if (steps.size() < 2) fail("no steps to reorder, expected an operator with at least two steps");
  if (steps.size() > kMaxPermutedSteps) {
    fail(fmt::format("{} steps have too many orders, expected at most {} steps", steps.size(),
                     kMaxPermutedSteps));
  }
  StepOrder order(steps.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  const auto is_met = [&](const auto& pair) { return precedes(order, pair.first, pair.second); };
  std::vector<StepOrder> orders;
  do {
    if (std::ranges::all_of(pairs, is_met)) orders.push_back(order);
    if (orders.size() > kMaxOrders) {
      fail(fmt::format("the steps have more than {} orders; add constraints such as --keep '1<2'",
                       kMaxOrders));
    }
  } while (std::next_permutation(order.begin(), order.end()));
  if (orders.empty()) throw InputError("no order satisfies all constraints; remove the cycle");
  return orders;
}

void check_order(const scenario::Scenario& scenario, const StepOrder& order,
                 const SearchOptions& options, std::optional<std::uint64_t> runs,
                 bool has_open_size, OrderAnalysis& analysis) {
  OrderResult& result = analysis.orders.emplace_back();
  scenario::Scenario permuted = scenario;
  scenario::OperatorSpec& op = permuted.operators.front();
  for (std::size_t i = 0; i < order.size(); ++i) {
    op.steps[i] = scenario.operators.front().steps[order[i]];
    result.steps.push_back(op.steps[i].label.value);
  }
  const auto has_empty_window = [&](const scenario::FaultSpec& fault) {
    const auto& window = fault.window;  // It may occur `after` one step and `before` another.
    return window && window->operator_name == op.name.value && window->after && window->before &&
           precedes(result.steps, window->before->value, window->after->value);
  };
  result.omits_fault = std::erase_if(permuted.faults, has_empty_window) > 0;
  if (const auto cause = options.budget.exhausted()) {
    result.check.decision.gap = format_stop_cause(*cause);
    return;
  }
  result.check = answer_question({.target = make_target(permuted),
                                  .search = options,
                                  .has_open_size = has_open_size,
                                  .timed_runs = runs == 0u ? TimedRuns::none : TimedRuns::usual,
                                  .runs = runs});
  result.check.jobs.clear();
  const Coverage& check = result.check.coverage;
  result.is_blocked =
      result.check.decision.status == AnalysisStatus::inconclusive && !check.unreached_step.empty();
  if (result.check.decision.answer != Answer::fail && !result.is_blocked)
    merge_assumptions(check.assumptions, analysis.assumptions);
}

// Records the constraint if it is necessary. REQUIRES: each order is decided or blocked.
void evaluate_constraint(const OrderConstraint& constraint, OrderAnalysis& analysis) {
  bool excludes_failure = false, admits_success = false, admits_only_proofs = true;
  for (const OrderResult& order : analysis.orders) {
    if (order.is_blocked) continue;
    const bool fails = order.check.decision.status == AnalysisStatus::failed;
    if (precedes(order.steps, constraint.before, constraint.after)) {
      if (!fails) admits_success = true;
      if (order.check.decision.answer != Answer::pass) admits_only_proofs = false;
    } else if (fails) {
      excludes_failure = true;
    } else {
      return;  // An order breaks the constraint and does not fail.
    }
  }
  if (!excludes_failure || !admits_success) return;
  analysis.necessary.push_back(constraint);
  if (admits_only_proofs) analysis.sufficient.push_back(constraint);
}

}  // namespace

OrderAnalysis analyze_orders(const CheckTarget& target,
                             const std::vector<OrderConstraint>& constraints,
                             const SearchOptions& options, std::optional<std::uint64_t> runs,
                             bool has_open_size, const AnalysisContext& context) {
  SIM_ASSERT(target.scenario);
  const scenario::Scenario scenario = make_procedure_scenario(target);  // Expands a tool to steps.
  const std::vector<StepOrder> orders = enumerate_orders(scenario, constraints);
  OrderAnalysis analysis;
  for (const StepOrder& order : orders) {
    context.on_progress(fmt::format("order {} of {}", analysis.orders.size() + 1, orders.size()));
    check_order(scenario, order, options, runs, has_open_size, analysis);
  }
  if (std::ranges::all_of(analysis.orders, &OrderResult::omits_fault)) {
    analysis.unchecked.emplace_back("every order reverses the steps between which a fault occurs");
  }
  const auto is_undecided = [](const OrderResult& order) {
    return order.check.decision.status == AnalysisStatus::inconclusive && !order.is_blocked;
  };
  if (std::ranges::any_of(analysis.orders, is_undecided)) return analysis;
  const oper::Plan& steps = scenario.operators.front().steps;
  for (const oper::PlanStep& before : steps) {
    for (const oper::PlanStep& after : steps) {
      evaluate_constraint({before.label.value, after.label.value}, analysis);
    }
  }
  return analysis;
}

}  // namespace slotlab::crash_points
