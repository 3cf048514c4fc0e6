#include "tools/analysis/crash_points/order_analysis.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/suggestion.h"
#include "sim/explain/outcome.h"
#include "sim/parallel/batch.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/step_coverage.h"
#include "tools/analysis/crash_points/quiescent_states.h"
#include "tools/analysis/crash_points/tools.h"

namespace slotlab::crash_points {
namespace {

constexpr std::size_t kMaxPermutedSteps = 10;
constexpr std::size_t kMaxOrders = 5040;     // All orders of 7 steps.
constexpr std::size_t kOrderBatchSize = 16;  // Orders checked between two progress reports.

using StepOrder = std::vector<std::size_t>;  // Step indices in execution order.

struct OrderTarget {
  scenario::Scenario scenario;
  std::string dialect;
  std::size_t operator_index = 0;

  const oper::Plan& steps() const { return scenario.operators[operator_index].steps; }
};

template <class T>
bool precedes(const std::vector<T>& order, const T& first, const T& second) {
  return std::ranges::find(order, first) < std::ranges::find(order, second);
}

OrderTarget make_order_target(scenario::Scenario scenario, const std::string& dialect) {
  const auto& operators = scenario.operators;
  const auto has_steps = [](const scenario::OperatorSpec& op) { return op.steps.size() >= 2; };
  if (!operators.empty() && operators.front().tool && std::ranges::none_of(operators, has_steps)) {
    expand_tool(scenario, dialect, 0);
  }
  const auto selected = std::ranges::find_if(operators, has_steps);
  if (selected == operators.end()) {
    throw InputError(scenario.file, operators.empty() ? Position{1, 1} : operators.front().name.at,
                     "no steps to reorder, expected an operator with at least two steps");
  }
  if (std::ranges::all_of(scenario.checks, [](const scenario::CheckSpec& check) {
        return check.modality == sim::Modality::sometimes;
      })) {
    throw InputError(scenario.file, {1, 1},
                     "no property decides whether an order is safe, expected an 'always', "
                     "'eventually-always' or 'leads-to' check");
  }
  const auto index = static_cast<std::size_t>(selected - operators.begin());
  return {.scenario = std::move(scenario), .dialect = dialect, .operator_index = index};
}

std::size_t find_step_index(const oper::Plan& steps, const std::string& label) {
  std::vector<std::string> labels;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].label.value == label) return i;
    labels.push_back(steps[i].label.value);
  }
  throw InputError(fmt::format("unknown step '{}' in an ordering constraint{}", label,
                               format_name_hint(label, labels)));
}

std::vector<StepOrder> enumerate_orders(const OrderTarget& target,
                                        const std::vector<OrderConstraint>& constraints) {
  const oper::Plan& steps = target.steps();
  const auto fail = [&](const std::string& message) {
    throw InputError(target.scenario.file, steps.front().label.at, message);
  };
  std::vector<std::pair<std::size_t, std::size_t>> pairs;
  for (const OrderConstraint& constraint : constraints) {
    const std::size_t before = find_step_index(steps, constraint.before);
    pairs.emplace_back(before, find_step_index(steps, constraint.after));
  }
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

// Summarizes the quiescent states of the subgraph that `allowed` selects.
std::set<properties::ClusterSummary> summarize_end_states(const sim::SystemSpace& space,
                                                          const properties::ActorRoles& roles,
                                                          const sim::EventGraph& graph,
                                                          const sim::LabelMask& allowed) {
  std::set<properties::ClusterSummary> summaries;
  for (const std::uint32_t state : find_quiescent_states(graph, allowed)) {
    space.visit_state(graph.state(state), [&](const sim::SystemView& view) {
      summaries.insert(properties::summarize_cluster(roles, view));
    });
  }
  return summaries;
}

void check_with_delay_bound(CheckTarget target, const sim::ExploreOptions& limits,
                            OrderResult& result) {
  SearchOptions options;
  options.allow_bounded = true;
  options.max_states = limits.max_states;
  options.budget = limits.budget;
  const CheckResult check = check_target(target, options);
  for (const sim::PropertyResult& property : check.search.properties) {
    result.verdicts.push_back(property.verdict);
    result.severity = std::max(result.severity, property.severity);
  }
  result.unchecked = check.unchecked();
  result.states = check.search.states;
  result.complete = check.search.stopped_by == sim::StopCause::delays ||
                    check.search.stopped_by == sim::StopCause::decided;
  // Only a search that covered its whole delay bound shows that a step is unreachable.
  if (check.search.stopped_by != sim::StopCause::delays) return;
  result.blocked_reason = describe_unreached_step(*target.scenario, [&](std::size_t i) {
    return check.bounded->coverage.max_phase[sim::index(target.roles->operators[i])];
  });
}

OrderResult check_order(const OrderTarget& target, const StepOrder& order,
                        const sim::ExploreOptions& options) {
  OrderResult result;
  scenario::Scenario permuted = target.scenario;
  oper::Plan& steps = permuted.operators[target.operator_index].steps;
  for (std::size_t i = 0; i < order.size(); ++i) {
    steps[i] = target.steps()[order[i]];
    result.steps.push_back(steps[i].label.value);
  }
  if (permuted.max_delays) {
    check_with_delay_bound(make_target(permuted, target.dialect), options, result);
    return result;
  }
  const CheckTarget compiled = make_target(permuted, target.dialect);
  const CheckResult check =
      slotlab::search(compiled, ExhaustiveSearch{.options = options, .requires_coverage = false});
  const sim::ExploreResult& search = check.search;
  const auto& space = static_cast<const sim::SystemSpace&>(*compiled.space);
  result.unchecked = check.unchecked();
  for (const auto& property : search.properties) result.verdicts.push_back(property.verdict);
  result.states = search.states;
  if (!search.complete) return result;
  result.blocked_reason = describe_unreached_step(
      permuted, [&](std::size_t i) { return space.max_phase(compiled.roles->operators[i]); });
  const std::vector<sim::FaultRule>& faults = compiled.system->spec().faults;
  for (std::size_t rule = 0; rule < faults.size(); ++rule) {
    if (!space.was_injected(rule)) result.unreachable_faults.insert(faults[rule].name);
  }
  sim::EventGraph graph;
  // build_event_graph() returns its reason for stopping early, or "" if the graph is complete.
  if (!sim::build_event_graph(space, {.budget = options.budget}, graph).empty()) return result;
  const properties::ActorRoles& roles = *compiled.roles;
  result.end_states = summarize_end_states(space, roles, graph, sim::allow_faults(graph, {}));
  result.end_states_with_faults = summarize_end_states(space, roles, graph, sim::allow_all(graph));
  result.complete = true;
  return result;
}

std::vector<OrderResult> check_orders(const OrderTarget& target,
                                      const std::vector<StepOrder>& orders,
                                      const SearchOptions& options,
                                      const AnalysisContext& context) {
  const sim::ExploreOptions explore = make_worker_options(options);
  std::vector<OrderResult> results;
  for (std::size_t first = 0; first < orders.size(); first += kOrderBatchSize) {
    if (options.budget.exhausted()) break;
    std::vector<OrderResult> batch = sim::run_local_batch(
        {.threads = options.threads}, std::min(kOrderBatchSize, orders.size() - first),
        [&](std::size_t i) { return check_order(target, orders[first + i], explore); });
    if (options.budget.exhausted()) {
      std::erase_if(batch, [](const OrderResult& result) { return !result.complete; });
    }
    results.insert(results.end(), batch.begin(), batch.end());
    context.on_progress(
        fmt::format("{} of {}", results.size(), format_count(orders.size(), "order")));
  }
  return results;
}

// Reordering can make a fault or a step unreachable. Describes what no order tested, if anything.
std::string find_coverage_gap(const std::vector<OrderResult>& results) {
  if (results.empty()) return {};
  for (const OrderResult& result : results) {
    if (!result.unchecked.empty()) return result.unchecked;
  }
  const auto is_never_injected = [&](const std::string& fault) {
    return std::ranges::all_of(results, [&](const OrderResult& result) {
      return result.unreachable_faults.contains(fault);
    });
  };
  for (const std::string& fault : results.front().unreachable_faults) {
    if (is_never_injected(fault)) return fmt::format("no order reaches the fault '{}'", fault);
  }
  const auto is_blocked = [](const OrderResult& result) { return !result.blocked_reason.empty(); };
  return std::ranges::all_of(results, is_blocked) ? "no order completes all steps" : "";
}

OrderSafety classify_order(const scenario::Scenario& scenario, const OrderResult& result) {
  bool undecided = result.verdicts.empty();
  for (std::size_t i = 0; i < result.verdicts.size(); ++i) {
    if (scenario.checks[i].modality == sim::Modality::sometimes) continue;
    if (result.verdicts[i] == sim::Verdict::violated) return OrderSafety::unsafe;
    undecided = undecided || result.verdicts[i] == sim::Verdict::inconclusive;
  }
  // Under a delay bound, check_target() makes the verdicts of a blocked order inconclusive. Such an
  // order counts as blocked, not as unknown.
  const bool is_blocked = !result.blocked_reason.empty();
  if (undecided && !(is_blocked && scenario.max_delays)) return OrderSafety::unknown;
  return is_blocked ? OrderSafety::blocked : OrderSafety::safe;
}

// Records the constraint if it is necessary for safety. REQUIRES: every order is decided.
void evaluate_constraint(const OrderConstraint& constraint, OrderAnalysis& analysis) {
  SIM_ASSERT(analysis.status == Status::passed);
  const auto has_order = [&](OrderSafety safety, bool satisfied) {
    return std::ranges::any_of(analysis.orders, [&](const OrderResult& order) {
      return order.safety == safety &&
             precedes(order.steps, constraint.before, constraint.after) == satisfied;
    });
  };
  const bool all_safe_orders_satisfy_it =
      has_order(OrderSafety::safe, true) && !has_order(OrderSafety::safe, false);
  if (!all_safe_orders_satisfy_it || !has_order(OrderSafety::unsafe, false)) return;
  analysis.necessary.push_back(constraint);
  if (!analysis.max_delays && !has_order(OrderSafety::unsafe, true)) {
    analysis.sufficient.push_back(constraint);
  }
}

}  // namespace

OrderAnalysis analyze_orders(const CheckTarget& target,
                             const std::vector<OrderConstraint>& constraints,
                             const SearchOptions& options, const AnalysisContext& context) {
  SIM_ASSERT(target.scenario);
  OrderTarget procedure = make_order_target(*target.scenario, target.dialect);
  if (options.max_delays) procedure.scenario.max_delays = options.max_delays;
  const std::vector<StepOrder> orders = enumerate_orders(procedure, constraints);
  OrderAnalysis analysis;
  analysis.max_delays = procedure.scenario.max_delays;
  analysis.order_count = orders.size();
  analysis.orders = check_orders(procedure, orders, options, context);
  const std::string gap = find_coverage_gap(analysis.orders);
  bool complete = analysis.orders.size() == orders.size();
  if (complete) analysis.coverage_gap = gap;  // A cancelled order might have closed the gap.
  for (OrderResult& order : analysis.orders) {
    if (!gap.empty()) {
      std::ranges::replace(order.verdicts, sim::Verdict::holds, sim::Verdict::inconclusive);
    }
    order.safety = classify_order(procedure.scenario, order);
    complete = complete && order.complete && order.safety != OrderSafety::unknown;
  }
  if (!complete || !gap.empty()) return analysis;
  analysis.status = Status::passed;
  for (const oper::Step& before : procedure.steps()) {
    for (const oper::Step& after : procedure.steps()) {
      evaluate_constraint({before.label.value, after.label.value}, analysis);
    }
  }
  return analysis;
}

}  // namespace slotlab::crash_points
