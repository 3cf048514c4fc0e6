#include "models/analysis/explain/reordering.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "models/scenario/build.h"
#include "models/scenario/bystander_reduction.h"
#include "models/scenario/load.h"
#include "sim/base/quantities.h"
#include "sim/behaviour/system_space.h"

namespace slotlab::cli {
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
                        [&](const scenario::StepSpec& spec) { return spec.label.value == label; });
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
  const auto add = [&](const char* name, sim::Modality modality) {
    const bool present =
        std::any_of(scenario.checks.begin(), scenario.checks.end(),
                    [&](const auto& check) { return check.property.value == name; });
    if (present) return;
    scenario.checks.push_back(
        {.property = {.value = name, .at = {}}, .then = {}, .modality = modality});
    scenario.expects.push_back({.check = {.value = scenario.checks.back().name(), .at = {}},
                                .dialect = {},
                                .expectation = scenario::Expectation::holds});
  };
  add("no-key-loss", sim::Modality::always);
  add("procedure-done", sim::Modality::sometimes);
}

class ReorderingVerifier {
 public:
  ReorderingVerifier(const CheckTarget& target, const sim::ExploreResult& baseline,
                     std::size_t property, std::uint64_t max_states, const sim::Budget& budget)
      : target_(target),
        baseline_(baseline),
        property_(property),
        max_states_(max_states),
        budget_(budget) {}

  std::vector<std::string> list_faults(const scenario::Scenario& scenario) const {
    std::vector<std::string> names;
    const scenario::CompiledScenario compiled =
        scenario::build(scenario, {.dialect = target_.dialect});
    for (const sim::FaultRule& rule : compiled.system->spec().faults) names.push_back(rule.name);
    return names;
  }

  // Checks the reordered scenario. Returns its state count if it passes, otherwise nullopt.
  std::optional<std::uint64_t> verify(const scenario::Scenario& scenario) const {
    const auto reduction = scenario::reduce_bystanders(scenario, target_.dialect);
    const scenario::CompiledScenario compiled =
        scenario::build(reduction ? reduction->scenario : scenario, {.dialect = target_.dialect});
    sim::SystemSpace space(compiled.system, compiled.properties, {.drop_inert = true});
    sim::ExploreOptions options;
    options.max_states = max_states_;
    options.budget = budget_;
    const sim::ExploreResult result = sim::explore(space, options);
    for (std::size_t i = 0; i < result.properties.size(); ++i) {
      const sim::PropertyResult& current = result.properties[i];
      // Ignore the scenario's own reachability properties: they may depend on a removed fault.
      const bool required = i == property_ || i >= baseline_.properties.size();
      if (current.modality == sim::Modality::sometimes && !required) continue;
      const bool holds = current.verdict == sim::Verdict::holds;
      const bool unchanged =
          i < baseline_.properties.size() && current.verdict == baseline_.properties[i].verdict;
      if (!holds && (i == property_ || !unchanged)) return std::nullopt;
    }
    return result.states;
  }

 private:
  const CheckTarget& target_;
  const sim::ExploreResult& baseline_;
  const std::size_t property_;
  const std::uint64_t max_states_;
  const sim::Budget& budget_;
};

}  // namespace

std::string suggest_reordering(const CheckTarget& target, const sim::ExploreResult& baseline,
                               std::size_t property, const Cause& cause, std::uint64_t max_states,
                               const sim::Budget& budget) {
  if (cause.late_step.empty()) return {};
  scenario::Scenario scenario = scenario::load_text(target.scenario_text, target.name);
  if (!reorder_steps(scenario, cause)) return {};
  add_sanity_checks(scenario);
  const ReorderingVerifier verifier(target, baseline, property, max_states, budget);
  const auto format_suggestion = [&](std::uint64_t states) {
    return fmt::format("run step {} before step {}. {} then holds ({})", cause.late_step,
                       cause.early_step, baseline.properties[property].name,
                       format_count(states, "state"));
  };
  if (const auto states = verifier.verify(scenario)) return format_suggestion(*states) + ".";
  // One fault may defeat every order, so retry without each fault in turn.
  const std::vector<std::string> faults = verifier.list_faults(scenario);
  for (std::size_t i = 0; i < scenario.faults.size() && faults.size() > 1; ++i) {
    scenario::Scenario variant = scenario;
    variant.faults.erase(variant.faults.begin() + static_cast<std::ptrdiff_t>(i));
    const auto states = verifier.verify(variant);
    if (!states) continue;
    const std::vector<std::string> remaining = verifier.list_faults(variant);
    const auto [removed, end] =
        std::mismatch(faults.begin(), faults.end(), remaining.begin(), remaining.end());
    return fmt::format("{}, unless this fault occurs: {}.", format_suggestion(*states), *removed);
  }
  return {};
}

}  // namespace slotlab::cli
