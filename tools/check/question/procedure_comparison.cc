#include "tools/check/question/procedure_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

#include "models/properties/names.h"
#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/default_checks.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/procedure_difference.h"
#include "tools/check/question/check.h"
#include "tools/check/target/client_probes.h"
#include "tools/check/target/variation.h"

namespace slotlab {
namespace {

constexpr std::uint64_t kMaxVariantStates = 150'000;  // for each search that a check runs
constexpr std::size_t kMaxCorrections = 32;

// Searches the runs of `scenario` with up to `max_delays` delays, in the dialect of `original`.
CheckResult check_variant(scenario::Scenario scenario, const CheckTarget& original,
                          std::uint32_t max_delays, SearchOptions options) {
  options.max_delays = max_delays;
  options.max_states = std::min(options.max_states.value_or(UINT64_MAX), kMaxVariantStates);
  scenario.expects.clear();  // The expected verdicts are those of the original.
  return search_target(make_target(scenario, original.dialect), options);
}

// Adds a client that reads the first key of the scenario, and a missing key of the same slot.
void add_reading_client(scenario::Scenario& scenario) {
  for (const scenario::NodeSpec& node : scenario.nodes) {
    if (node.keys.empty() || node.keys.front().names.empty()) continue;
    const std::string& key = node.keys.front().names.front().value;
    const std::string missing = fmt::format("new{{{}}}", protocol::hash_tag(key));
    constexpr int kUnlimitedAttempts = 0;
    add_client(scenario, {{"GET", key}, {"GET", missing}}, kUnlimitedAttempts);
    scenario.clients.max_redirects = 4;  // Only a loop exceeds this, and is then a violation.
    return;
  }
}

scenario::Scenario make_fault_free(scenario::Scenario scenario) {
  scenario.faults.clear();
  for (scenario::OperatorSpec& op : scenario.operators) op.may_abort = false;
  if (scenario.clients.sessions.empty()) add_reading_client(scenario);
  scenario.checks = scenario::make_default_checks(scenario);
  return scenario;
}

// Returns all violations, including those too mild to fail the check. The most severe come first,
// and among equally mild ones those that a client notices, which the check lists last.
std::vector<properties::Violation> list_found_violations(const CheckResult& result) {
  std::vector<properties::Violation> found(result.tolerated.rbegin(), result.tolerated.rend());
  for (const Ending& ending : result.endings) {
    if (ending.is_failure) found.push_back(ending.finding().violation);
  }
  std::ranges::stable_sort(found, std::greater(), &properties::Violation::severity);
  return found;
}

// Returns the worst violation without faults and delays that `documented` does not have.
std::optional<properties::Violation> find_own_violation(const CheckTarget& target,
                                                        const scenario::Scenario& documented,
                                                        const SearchOptions& options) {
  const CheckResult own = check_variant(make_fault_free(*target.scenario), target, 0, options);
  const CheckResult other = check_variant(make_fault_free(documented), target, 0, options);
  // The comparison needs a baseline that passes. All its violations are then in `tolerated`.
  if (other.decision.status != AnalysisStatus::passed) return {};
  for (const properties::Violation& each : list_found_violations(own)) {
    const auto is_same = [&](const properties::Violation& shared) {
      return shared.property == each.property && shared.severity >= each.severity;
    };
    if (std::ranges::none_of(other.tolerated, is_same)) return each;
  }
  return std::nullopt;
}

// Follows the run without faults and delays. Returns nothing unless its loop ends with a step.
std::vector<std::string> list_loop_steps(const CheckTarget& target) {
  std::vector<std::string> labels;
  bool is_looping_now = false;
  Continuation run(target);
  run.finish(/*is_fair_only=*/false, [&](sim::Action) {
    run.visit([&](const sim::SystemView& view) {
      const oper::Operator& op = properties::get_operator(view, target.roles->operators.front());
      is_looping_now = properties::find_redirection_loop(*target.roles, view).has_value();
      if (is_looping_now && op.is_running())
        append_if_absent(labels, op.plan()[op.phase()].base_label());
    });
  });
  return is_looping_now ? std::vector<std::string>() : labels;
}

// Returns the scenario in which the first operator has the plan of `change`.
scenario::Scenario change_plan(scenario::Scenario scenario, const PlanChange& change) {
  // The default of this setting depends on the plan, so keep the value of the original scenario.
  scenario.servers.failure_detection = scenario::has_failure_detection(scenario);
  scenario::OperatorSpec& spec = scenario.operators.front();
  spec.steps = change.plan;
  // A fault's window is bounded by the labels of two steps, which may be reordered now.
  const auto find = [&](const std::optional<Sourced<std::string>>& label) {
    return label ? std::ranges::find(spec.steps, *label, &oper::PlanStep::label) : spec.steps.end();
  };
  for (scenario::FaultSpec& fault : scenario.faults) {
    if (!fault.window || fault.window->operator_name != spec.name.value) continue;
    for (scenario::WindowSpec* window : list_windows(*fault.window)) {
      if (find(window->after) == spec.steps.end()) window->after.reset();
      if (find(window->before) == spec.steps.end()) window->before.reset();
      if (window->after && find(window->after) > find(window->before))
        std::swap(window->after, window->before);  // The new plan has these steps in reverse order.
    }
  }
  return scenario;
}

// Turns the operator's steps into the documented ones, one correction at a time, as each shifts the
// other steps. Returns a clause for each difference, or nothing if there are too many.
std::vector<std::string> correct_procedure(scenario::Scenario& scenario) {
  std::vector<std::string> differences;
  for (std::size_t count = 0;; ++count) {
    const auto corrections = list_corrections(scenario, scenario.operators.front().steps);
    if (corrections.empty()) return differences;
    if (count == kMaxCorrections) return {};
    scenario = change_plan(scenario, corrections.front());
    append_if_absent(differences, corrections.front().difference);
  }
}

// Whether `documented` fails as badly in the conditions of a counterexample: as many delays, the
// same clients (`check` may have added one), and faults only if it has any. Returns nullopt if the
// search is inconclusive.
std::optional<bool> has_same_failure(scenario::Scenario documented, const CheckTarget& target,
                                     const Example& failure, SearchOptions options) {
  options.fail_on = sim::Severity::permanent;
  documented.clients = failure.searched->target->scenario->clients;
  if (failure.finding.faults == 0) documented.faults.clear();
  documented.checks = scenario::make_default_checks(documented);
  const CheckResult found = check_variant(documented, target, failure.searched->delays, options);
  const auto is_as_bad = [&](const Ending& each) {
    return each.is_failure && each.failure >= failure.finding.kind();
  };
  if (std::ranges::any_of(found.endings, is_as_bad)) return true;
  return found.decision.status == AnalysisStatus::passed ? std::optional(false) : std::nullopt;
}

// ERRORS: throws std::invalid_argument if the corrected steps are not a valid plan, and InputError
// if they do not fit the rest of the scenario.
ProcedureComparison compare_with_corrected(const CheckTarget& target, const Example* failure,
                                           const SearchOptions& options) {
  scenario::Scenario documented = *target.scenario;
  const std::vector<std::string> differences = correct_procedure(documented);
  if (differences.empty()) {  // The steps may still have another form than the documented ones.
    const auto other = failure ? use_documented_steps(documented) : std::nullopt;
    if (!other || has_same_steps(documented.operators[0].steps, other->operators[0].steps))
      return {};
    return {.shares_failure = has_same_failure(*other, target, *failure, options)};
  }

  if (const auto cause = options.budget.exhausted()) return {.cancelled_by = cause};
  ProcedureComparison comparison{differences};
  if (failure) {
    comparison.shares_failure = has_same_failure(documented, target, *failure, options);
    const bool is_fault_free = failure->finding.faults == 0;
    // Such a failure already shows what only the user's steps cause.
    if (is_fault_free && comparison.shares_failure != true) return comparison;
  }
  if (const auto own = find_own_violation(target, documented, options)) {
    // The usual headline would name the client that make_fault_free() has added, and its limit on
    // redirections. The user knows neither, so that case gets a general text.
    const bool is_loop = own->detected_by() == properties::kBoundedRedirects &&
                         target.scenario->clients.sessions.empty();
    comparison.effect = is_loop ? "clients are redirected in a loop" : format_headline(*own);
    if (is_loop) comparison.loop_steps = list_loop_steps(target);
  }
  comparison.cancelled_by = options.budget.exhausted();
  return comparison;
}

}  // namespace

ProcedureComparison compare_with_documented(const CheckResult& result) {
  const CheckTarget& target = result.target();
  if (!has_default_checks(target) || target.scenario->operators.size() != 1) return {};
  try {
    return compare_with_corrected(target, result.find_searched_failure(), result.question.search);
  } catch (const std::invalid_argument&) {
    return {};
  } catch (const InputError&) {
    return {};
  }
}

}  // namespace slotlab
