#include "tools/analysis/explain/reordering.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "models/scenario/fault_syntax.h"
#include "sim/base/quantities.h"
#include "tools/analysis/check/check.h"

namespace slotlab::explain {
namespace {

// Moves the late step directly before the early one. Returns false if it already precedes that
// step, or if the steps belong to a built-in tool.
bool reorder_steps(scenario::Scenario& scenario, const Cause& cause) {
  const auto op =
      std::find_if(scenario.operators.begin(), scenario.operators.end(),
                   [&](const auto& spec) { return spec.name.value == cause.operator_name; });
  if (op == scenario.operators.end()) return false;
  const auto find_step = [&](const std::string& label) {
    return std::find_if(op->steps.begin(), op->steps.end(),
                        [&](const oper::Step& spec) { return spec.label.value == label; });
  };
  const auto early = find_step(cause.early_step), late = find_step(cause.late_step);
  if (early >= late || late == op->steps.end()) return false;
  std::rotate(early, late, late + 1);
  for (scenario::FaultSpec& fault : scenario.faults) {
    if (!fault.window || fault.window->operator_name != cause.operator_name) continue;
    for (auto* label : {&fault.window->after, &fault.window->before}) {
      if (!*label) continue;
      std::string& name = (*label)->value;
      name = name == cause.early_step  ? cause.late_step
             : name == cause.late_step ? cause.early_step
                                       : name;
    }
  }
  return true;
}

// Requires that the reordered procedure can complete and loses no keys.
void add_sanity_checks(scenario::Scenario& scenario) {
  const auto add = [&](const char* name, sim::Modality modality,
                       scenario::Expectation expectation) {
    const bool present =
        std::any_of(scenario.checks.begin(), scenario.checks.end(),
                    [&](const auto& check) { return check.property.value == name; });
    if (present) return;
    scenario.checks.push_back(
        {.property = {.value = name, .at = {}}, .then = {}, .modality = modality});
    scenario.expects.push_back({.check = {.value = scenario.checks.back().name(), .at = {}},
                                .dialect = {},
                                .expectation = expectation});
  };
  add("no-key-loss", sim::Modality::always, scenario::Expectation::holds);
  add("procedure-done", sim::Modality::sometimes, scenario::Expectation::reached);
}

// Returns true if `property` now holds and no other verdict is worse than in `baseline`.
bool is_improvement(const sim::ExploreResult& result, const sim::ExploreResult& baseline,
                    std::size_t property) {
  for (std::size_t i = 0; i < result.properties.size(); ++i) {
    const sim::PropertyResult& current = result.properties[i];
    if (current.verdict == sim::Verdict::holds) continue;
    if (i == property || i >= baseline.properties.size()) return false;
    // Other reachability properties may depend on a fault that was removed.
    if (current.modality == sim::Modality::sometimes && current.name != "procedure-done") continue;
    if (current.verdict != baseline.properties[i].verdict) return false;
  }
  return true;
}

}  // namespace

std::string suggest_reordering(const CheckTarget& target, const sim::ExploreResult& baseline,
                               std::size_t property, const Cause& cause, std::uint64_t max_states,
                               const sim::Budget& budget) {
  if (cause.late_step.empty() || !target.scenario) return {};
  scenario::Scenario reordered = *target.scenario;
  if (!reorder_steps(reordered, cause)) return {};
  add_sanity_checks(reordered);
  SearchOptions options;
  options.max_states = max_states;
  options.budget = budget;
  const auto verify = [&](const scenario::Scenario& variant) -> std::optional<std::string> {
    CheckTarget candidate = make_target(variant, target.dialect);
    prune_bystanders(candidate);
    const sim::ExploreResult result = check_target(candidate, options).search;
    if (!is_improvement(result, baseline, property)) return std::nullopt;
    return fmt::format("run step {} before step {}. {} then holds ({})", cause.late_step,
                       cause.early_step, baseline.properties[property].name,
                       format_count(result.states, "state"));
  };
  if (const auto suggestion = verify(reordered)) return *suggestion + ".";
  // One of several faults may defeat every order, so retry without each fault in turn.
  if (target.system->spec().faults.size() < 2) return {};
  for (std::size_t i = 0; i < reordered.faults.size(); ++i) {
    scenario::Scenario variant = reordered;
    variant.faults.erase(variant.faults.begin() + static_cast<std::ptrdiff_t>(i));
    if (const auto suggestion = verify(variant)) {
      return fmt::format("{}, except in runs with the {}.", *suggestion,
                         scenario::format_fault_name(reordered.faults[i]));
    }
  }
  return {};
}

}  // namespace slotlab::explain
