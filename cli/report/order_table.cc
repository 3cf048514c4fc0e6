// Checks every permutation of an operator's steps as a separate scenario. Reports the safe orders,
// their end states, and the ordering constraints that separate safe from unsafe orders.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/interrupt.h"
#include "cli/report/assumptions.h"
#include "cli/report/colour.h"
#include "cli/report/crash_table.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "models/analysis/check/check.h"
#include "models/analysis/crash_points/end_states.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/base/suggestion.h"
#include "sim/behaviour/system_space.h"
#include "sim/search/worker_pool.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kMaxOrders = 5040;
constexpr std::size_t kMaxOrdersShown = 6;   // Per group in the text report.
constexpr std::size_t kOrderBatchSize = 16;  // Orders checked between two budget checks.

using StepOrder = std::vector<std::size_t>;  // Step indices in execution order.

struct OrderResult {
  StepOrder order;
  std::vector<sim::Verdict> verdicts;  // Indexed by property.
  std::set<std::string> end_states, end_states_with_faults;
  std::uint64_t states = 0;
  bool complete = false;
  std::set<std::string> unreachable_faults = {};  // Faults that no run of this order injects.
};

enum class OrderSafety : std::uint8_t { safe, unsafe, unknown };

struct OrderTarget {
  scenario::Scenario scenario;
  std::size_t operator_index = 0;
  // Pairs of step indices; the first must precede the second.
  std::vector<std::pair<std::size_t, std::size_t>> constraints;
  std::vector<scenario::Assumption> assumptions = {};

  const std::vector<scenario::StepSpec>& steps() const {
    return scenario.operators[operator_index].steps;
  }
  const std::string& label(std::size_t step) const { return steps()[step].label.value; }
  std::string format_order(const StepOrder& order) const {
    std::vector<std::string> labels;
    for (const std::size_t step : order) labels.push_back(label(step));
    return fmt::format("{}", fmt::join(labels, " "));
  }
};

std::size_t find_step_by_label(const OrderTarget& procedure, const std::string& label) {
  std::vector<std::string> labels;
  for (std::size_t i = 0; i < procedure.steps().size(); ++i) {
    if (procedure.label(i) == label) return i;
    labels.push_back(procedure.label(i));
  }
  throw InputError(
      fmt::format("--keep: unknown step '{}'{}", label, format_name_hint(label, labels)));
}

// Parses constraints such as "1<2<4,3<5" and appends them to procedure.constraints.
void parse_order_constraints(const std::string& text, OrderTarget& procedure) {
  std::size_t begin = 0;
  std::optional<std::size_t> before;
  std::size_t pairs = 0;
  while (begin <= text.size()) {
    const std::size_t end = std::min(text.find_first_of("<,", begin), text.size());
    const std::size_t step = find_step_by_label(procedure, text.substr(begin, end - begin));
    if (before) {
      procedure.constraints.emplace_back(*before, step);
      ++pairs;
    }
    before = end < text.size() && text[end] == '<' ? std::optional(step) : std::nullopt;
    begin = end + 1;
  }
  if (pairs == 0) {
    throw InputError(
        fmt::format("--keep: invalid constraint '{}', expected a form such as 1<2 or "
                    "1<2<4,3<5",
                    text));
  }
}

OrderTarget load_procedure(const CrashPointsOptions& options) {
  OrderTarget procedure{
      .scenario = scenario::load_file(options.file), .operator_index = 0, .constraints = {}};
  const auto& operators = procedure.scenario.operators;
  while (procedure.operator_index < operators.size() &&
         operators[procedure.operator_index].steps.size() < 2) {
    ++procedure.operator_index;
  }
  if (procedure.operator_index == operators.size()) {
    throw InputError(options.file, operators.empty() ? Position{1, 1} : operators.front().name.at,
                     "no steps to reorder, expected an operator with at least two steps");
  }
  if (std::ranges::all_of(procedure.scenario.checks, [](const auto& check) {
        return check.modality == sim::Modality::sometimes;
      })) {
    throw InputError(options.file, {1, 1},
                     "no property decides whether an order is safe, expected an 'always', "
                     "'eventually-always' or 'leads-to' check");
  }
  procedure.assumptions = scenario::assumptions(procedure.scenario, options.dialect.value_or(""));
  for (const std::string& constraint : options.constraints)
    parse_order_constraints(constraint, procedure);
  return procedure;
}

std::vector<StepOrder> enumerate_orders(const OrderTarget& procedure, const std::string& file) {
  const Position location = procedure.steps().front().label.at;
  StepOrder order(procedure.steps().size());
  for (std::size_t i = 0; i < order.size(); ++i) order[i] = i;
  if (order.size() > 10) {
    throw InputError(
        file, location,
        fmt::format("{} steps have too many orders, expected at most 10 steps", order.size()));
  }
  std::vector<StepOrder> orders;
  do {
    std::vector<std::size_t> position(order.size());
    for (std::size_t i = 0; i < order.size(); ++i) position[order[i]] = i;
    const bool allowed = std::all_of(
        procedure.constraints.begin(), procedure.constraints.end(), [&](const auto& constraint) {
          return position[constraint.first] < position[constraint.second];
        });
    if (allowed) orders.push_back(order);
    if (orders.size() > kMaxOrders) {
      throw InputError(file, location,
                       fmt::format("the steps have more than {} orders; add constraints "
                                   "such as --keep '1<2'",
                                   kMaxOrders));
    }
  } while (std::next_permutation(order.begin(), order.end()));
  if (orders.empty())
    throw InputError("--keep: no order satisfies all constraints; remove the cycle");
  return orders;
}

OrderResult check_order(const OrderTarget& procedure, const StepOrder& order,
                        const CrashPointsOptions& options) {
  scenario::Scenario permuted = procedure.scenario;
  auto& steps = permuted.operators[procedure.operator_index].steps;
  for (std::size_t i = 0; i < order.size(); ++i) steps[i] = procedure.steps()[order[i]];
  const scenario::CompiledScenario compiled =
      scenario::build(permuted, {.dialect = options.dialect.value_or("")});
  sim::SystemSpace space(compiled.system, compiled.properties, {.drop_inert = true});
  sim::ExploreOptions search_options = make_explore_options(options.search, kMaxStatesPerSearch);
  search_options.threads = 1;  // The orders are checked in parallel, one per thread.
  const sim::ExploreResult search = sim::explore(space, search_options);
  OrderResult result{
      .order = order, .verdicts = {}, .end_states = {}, .end_states_with_faults = {}};
  for (const auto& property : search.properties) result.verdicts.push_back(property.verdict);
  result.states = search.states;
  result.complete = search.complete;
  if (!search.complete) return result;
  const std::vector<sim::FaultRule>& faults = compiled.system->spec().faults;
  for (std::size_t rule = 0; rule < faults.size(); ++rule) {
    if (!space.was_injected(rule)) result.unreachable_faults.insert(faults[rule].name);
  }
  const EndStates ends = collect_end_states(space, *compiled.roles, search_options.budget);
  result.complete = ends.complete;
  result.end_states = ends.without_faults;
  result.end_states_with_faults = ends.with_faults;
  return result;
}

// Reordering can make a fault unreachable, which the report notes for that order. A fault that is
// unreachable in every order was never tested, so every "holds" becomes inconclusive.
void require_reachable_faults(std::vector<OrderResult>& results) {
  const auto is_never_injected = [&](const std::string& fault) {
    return std::ranges::all_of(results, [&](const OrderResult& result) {
      return result.unreachable_faults.contains(fault);
    });
  };
  if (results.empty() ||
      std::ranges::none_of(results.front().unreachable_faults, is_never_injected))
    return;
  for (OrderResult& result : results)
    std::ranges::replace(result.verdicts, sim::Verdict::holds, sim::Verdict::inconclusive);
}

OrderSafety classify_order(const OrderTarget& procedure, const OrderResult& result) {
  bool undecided = result.verdicts.empty();
  for (std::size_t i = 0; i < result.verdicts.size(); ++i) {
    if (procedure.scenario.checks[i].modality == sim::Modality::sometimes) continue;
    if (result.verdicts[i] == sim::Verdict::violated) return OrderSafety::unsafe;
    undecided = undecided || result.verdicts[i] == sim::Verdict::inconclusive;
  }
  return undecided ? OrderSafety::unknown : OrderSafety::safe;
}

// Returns the pairs (a, b) for which "a before b" is necessary and sufficient for safety.
std::vector<std::pair<std::size_t, std::size_t>> find_decisive_pairs(
    const OrderTarget& procedure, const std::vector<OrderResult>& results) {
  std::vector<std::pair<std::size_t, std::size_t>> pairs;
  const std::size_t steps = procedure.steps().size();
  for (std::size_t a = 0; a < steps; ++a) {
    for (std::size_t b = 0; b < steps; ++b) {
      bool separates = a != b;
      bool any_safe = false;
      bool any_unsafe = false;
      for (const OrderResult& result : results) {
        const auto position = [&](std::size_t step) {
          return std::find(result.order.begin(), result.order.end(), step);
        };
        const OrderSafety safety = classify_order(procedure, result);
        if (safety == OrderSafety::unknown) continue;
        any_safe = any_safe || safety == OrderSafety::safe;
        any_unsafe = any_unsafe || safety == OrderSafety::unsafe;
        separates = separates && (position(a) < position(b)) == (safety == OrderSafety::safe);
      }
      if (separates && any_safe && any_unsafe) pairs.emplace_back(a, b);
    }
  }
  return pairs;
}

// Returns the pairs (a, b) for which "a before b" holds in every safe order, but not in every
// checked order.
std::vector<std::pair<std::size_t, std::size_t>> find_necessary_pairs(
    const OrderTarget& procedure, const std::vector<OrderResult>& results) {
  std::vector<std::pair<std::size_t, std::size_t>> pairs;
  const std::size_t steps = procedure.steps().size();
  for (std::size_t a = 0; a < steps; ++a) {
    for (std::size_t b = 0; b < steps; ++b) {
      bool in_all_safe = a != b;
      bool any_safe = false;
      bool any_reversed = false;
      for (const OrderResult& result : results) {
        const auto position = [&](std::size_t step) {
          return std::find(result.order.begin(), result.order.end(), step);
        };
        const bool a_precedes_b = position(a) < position(b);
        any_reversed = any_reversed || !a_precedes_b;
        if (classify_order(procedure, result) != OrderSafety::safe) continue;
        any_safe = true;
        in_all_safe = in_all_safe && a_precedes_b;
      }
      if (in_all_safe && any_safe && any_reversed) pairs.emplace_back(a, b);
    }
  }
  return pairs;
}

const char* format_safety(OrderSafety safety) {
  switch (safety) {
    case OrderSafety::safe:
      return "safe";
    case OrderSafety::unsafe:
      return "UNSAFE";
    case OrderSafety::unknown:
      return "inconclusive";
  }
  return "";
}

std::string format_coloured_safety(OrderSafety safety) {
  const std::string text = fmt::format("{:<13}", format_safety(safety));
  return safety == OrderSafety::safe     ? green(text)
         : safety == OrderSafety::unsafe ? red(text)
                                         : yellow(text);
}

std::string format_order_verdicts(const OrderTarget& procedure, const OrderResult& result) {
  std::vector<std::string> parts;
  for (std::size_t i = 0; i < result.verdicts.size(); ++i) {
    const scenario::CheckSpec& check = procedure.scenario.checks[i];
    if (check.modality == sim::Modality::sometimes) continue;
    parts.push_back(fmt::format("{} {}", check.name(), verdict_name(result.verdicts[i])));
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string format_step_pairs(const OrderTarget& procedure,
                              const std::vector<std::pair<std::size_t, std::size_t>>& pairs) {
  std::vector<std::string> parts;
  for (const auto& [a, b] : pairs) {
    parts.push_back(fmt::format("step {} before step {}", procedure.label(a), procedure.label(b)));
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

bool is_complete(const OrderTarget& procedure, const std::vector<OrderResult>& results,
                 std::size_t order_count) {
  return results.size() == order_count &&
         std::ranges::all_of(results, [&](const OrderResult& result) {
           return result.complete && classify_order(procedure, result) != OrderSafety::unknown;
         });
}

std::string format_order_conclusion(const OrderTarget& procedure,
                                    const std::vector<OrderResult>& results,
                                    std::size_t order_count) {
  if (!is_complete(procedure, results, order_count))
    return "inconclusive: not every order was fully checked";
  const auto decisive = find_decisive_pairs(procedure, results);
  if (!decisive.empty())
    return "Necessary and sufficient for safety: " + format_step_pairs(procedure, decisive);
  const auto necessary = find_necessary_pairs(procedure, results);
  if (!necessary.empty()) return "Necessary for safety: " + format_step_pairs(procedure, necessary);
  return "";
}

std::string format_order_report(const OrderTarget& procedure,
                                const std::vector<OrderResult>& results, std::size_t order_count) {
  std::map<std::string, std::vector<const OrderResult*>> groups;
  std::vector<std::string> headings;
  for (const OrderResult& result : results) {
    std::string heading =
        fmt::format("{} {}\n", format_coloured_safety(classify_order(procedure, result)),
                    format_order_verdicts(procedure, result));
    for (const std::string& fault : result.unreachable_faults) {
      heading += fmt::format("    Fault:     {} (never injected)\n", fault);
    }
    for (const std::string& end : result.end_states)
      heading += fmt::format("    End state: {}\n", end);
    for (const std::string& end : result.end_states_with_faults) {
      if (!result.end_states.contains(end))
        heading += fmt::format("    End state: {} (with faults)\n", end);
    }
    auto& group = groups[heading];
    if (group.empty()) headings.push_back(heading);
    group.push_back(&result);
  }
  std::string text = fmt::format("{}\n{} of {} checked\n\n", procedure.scenario.title,
                                 format_count(results.size(), "order"), order_count);
  for (const std::string& heading : headings) {
    const auto& group = groups[heading];
    text += fmt::format("{}", heading);
    for (std::size_t i = 0; i < group.size() && i < kMaxOrdersShown; ++i) {
      text += fmt::format("    {:<10} {}\n", i == 0 ? "Orders:" : "",
                          procedure.format_order(group[i]->order));
    }
    if (group.size() > kMaxOrdersShown) {
      text += fmt::format("               and {} more\n", group.size() - kMaxOrdersShown);
    }
    text += "\n";
  }
  const std::string end = format_order_conclusion(procedure, results, order_count);
  return text + (end.empty() ? "" : end + "\n") + format_assumptions(procedure.assumptions);
}

Json order_results_to_json(const OrderTarget& procedure, const std::vector<OrderResult>& results,
                           std::size_t order_count) {
  Json json;
  json["format"] = "slotlab-orders/2";
  json["target"] = procedure.scenario.file;
  json["title"] = procedure.scenario.title;
  json["total_orders"] = order_count;
  json["complete"] = is_complete(procedure, results, order_count);
  json["assumptions"] = assumptions_to_json(procedure.assumptions);
  json["conclusion"] = format_order_conclusion(procedure, results, order_count);
  json["orders"] = Json::array();
  for (const OrderResult& result : results) {
    Json steps = Json::array();
    for (const std::size_t step : result.order) steps.push_back(procedure.label(step));
    Json verdicts = Json::object();
    for (std::size_t i = 0; i < result.verdicts.size(); ++i) {
      verdicts[procedure.scenario.checks[i].name()] = verdict_name(result.verdicts[i]);
    }
    json["orders"].push_back({{"steps", steps},
                              {"safety", format_safety(classify_order(procedure, result))},
                              {"verdicts", verdicts},
                              {"unreachable_faults", result.unreachable_faults},
                              {"end_states", result.end_states},
                              {"end_states_with_faults", result.end_states_with_faults},
                              {"states", result.states}});
  }
  return json;
}

}  // namespace

ExitStatus report_step_orders(const CrashPointsOptions& options) {
  if (is_textbook(options.file)) {
    throw InputError(fmt::format("crash-points: '{}' is a textbook model, expected a scenario file",
                                 options.file));
  }
  static_cast<void>(
      load_target(options.file, options.dialect, SearchKind::exact));  // Validates the dialect.
  const OrderTarget procedure = load_procedure(options);
  const std::vector<StepOrder> orders = enumerate_orders(procedure, options.file);
  std::vector<OrderResult> results;
  {
    const Interrupt interrupt;
    ProgressLine progress_line(true);
    sim::WorkerPool pool(options.search.threads);
    for (std::size_t first = 0; first < orders.size() && !options.search.budget.exhausted();
         first += kOrderBatchSize) {
      std::vector<OrderResult> batch(std::min(kOrderBatchSize, orders.size() - first));
      pool.run(batch.size(), [&](std::size_t i) {
        batch[i] = check_order(procedure, orders[first + i], options);
      });
      // If the budget is exhausted, keep only the orders whose search completed.
      const bool within_budget = !options.search.budget.exhausted();
      std::copy_if(batch.begin(), batch.end(), std::back_inserter(results),
                   [&](const OrderResult& result) { return within_budget || result.complete; });
      progress_line.show_text(
          fmt::format("{} of {}", format_count(results.size(), "order"), orders.size()));
    }
  }
  require_reachable_faults(results);
  write_out(options.json ? format_json(order_results_to_json(procedure, results, orders.size()))
                         : format_order_report(procedure, results, orders.size()));
  return is_complete(procedure, results, orders.size()) ? ExitStatus::success
                                                        : ExitStatus::inconclusive;
}

}  // namespace slotlab::cli
