#include "models/analysis/explain/reordering.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "sim/base/quantities.h"
#include "models/scenario/build.h"
#include "models/scenario/bystander_reduction.h"
#include "models/scenario/load.h"
#include "sim/behaviour/system_space.h"

namespace slotlab::cli {
namespace {

// Moves the late step directly before the early one. Returns false if it already precedes that
// step, or if the steps belong to a built-in tool.
bool change_order(scenario::Scenario& scenario, const Cause& cause) {
  const auto op = std::find_if(scenario.operators.begin(), scenario.operators.end(),
                               [&](const auto& each) { return each.name.value == cause.who; });
  if (op == scenario.operators.end()) return false;
  const auto step = [&](const std::string& label) {
    return std::find_if(op->steps.begin(), op->steps.end(),
                        [&](const scenario::StepSpec& one) { return one.label.value == label; });
  };
  const auto early = step(cause.early), late = step(cause.late);
  if (early >= late || late == op->steps.end()) return false;
  std::rotate(early, late, late + 1);
  for (scenario::FaultSpec& fault : scenario.faults) {
    if (!fault.window || fault.window->operator_name != cause.who) continue;
    for (auto* label : {&fault.window->after, &fault.window->before}) {
      if (!*label) continue;
      std::string& name = (*label)->value;
      name = name == cause.early ? cause.late : name == cause.late ? cause.early : name;
    }
  }
  return true;
}

// Requires that the reordered procedure can complete and loses no keys.
void add_checks(scenario::Scenario& scenario) {
  const auto add = [&](const char* name, sim::Modality modality) {
    const bool known = std::any_of(scenario.checks.begin(), scenario.checks.end(),
                                   [&](const auto& check) { return check.property.value == name; });
    if (known) return;
    scenario.checks.push_back(
        {.property = {.value = name, .at = {}}, .then = {}, .modality = modality});
    scenario.expects.push_back({.check = {.value = scenario.checks.back().name(), .at = {}},
                                .dialect = {},
                                .expectation = scenario::Expectation::holds});
  };
  add("no-key-loss", sim::Modality::always);
  add("procedure-done", sim::Modality::sometimes);
}

class Trial {
 public:
  Trial(const Subject& subject, const sim::ExploreResult& found, std::size_t property,
        std::uint64_t states_max, const sim::Budget& budget)
      : subject_(subject),
        found_(found),
        property_(property),
        states_max_(states_max),
        budget_(budget) {}

  std::vector<std::string> faults(const scenario::Scenario& scenario) const {
    std::vector<std::string> names;
    const scenario::Built built = scenario::build(scenario, {.dialect = subject_.dialect});
    for (const sim::FaultRule& rule : built.system->spec().faults) names.push_back(rule.name);
    return names;
  }

  // Checks the reordered scenario. Returns its state count if it passes, otherwise nullopt.
  std::optional<std::uint64_t> states(const scenario::Scenario& scenario) const {
    const auto few = scenario::focus(scenario, subject_.dialect);
    const scenario::Built built =
        scenario::build(few ? few->scenario : scenario, {.dialect = subject_.dialect});
    sim::SystemSpace space(built.system, built.properties, {.drop_inert = true});
    sim::ExploreOptions how;
    how.states_max = states_max_;
    how.budget = budget_;
    const sim::ExploreResult result = sim::explore(space, how);
    for (std::size_t i = 0; i < result.properties.size(); ++i) {
      const sim::PropertyResult& now = result.properties[i];
      // Ignore the scenario's own reachability properties: they may depend on a removed fault.
      const bool asked = i == property_ || i >= found_.properties.size();
      if (now.modality == sim::Modality::sometimes && !asked) continue;
      const bool good = now.verdict == sim::Verdict::holds;
      const bool as_before =
          i < found_.properties.size() && now.verdict == found_.properties[i].verdict;
      if (!good && (i == property_ || !as_before)) return std::nullopt;
    }
    return result.states;
  }

 private:
  const Subject& subject_;
  const sim::ExploreResult& found_;
  const std::size_t property_;
  const std::uint64_t states_max_;
  const sim::Budget& budget_;
};

}  // namespace

std::string other_order(const Subject& subject, const sim::ExploreResult& found,
                        std::size_t property, const Cause& cause, std::uint64_t states_max,
                        const sim::Budget& budget) {
  if (cause.late.empty()) return {};
  scenario::Scenario scenario = scenario::load_text(subject.scenario_text, subject.name);
  if (!change_order(scenario, cause)) return {};
  add_checks(scenario);
  const Trial trial(subject, found, property, states_max, budget);
  const auto text = [&](std::uint64_t states) {
    return fmt::format("run step {} before step {}. {} then holds ({})", cause.late, cause.early,
                       found.properties[property].name, counted(states, "state"));
  };
  if (const auto states = trial.states(scenario)) return text(*states) + ".";
  // One fault may defeat every order, so retry without each fault in turn.
  const std::vector<std::string> faults = trial.faults(scenario);
  for (std::size_t i = 0; i < scenario.faults.size() && faults.size() > 1; ++i) {
    scenario::Scenario without = scenario;
    without.faults.erase(without.faults.begin() + static_cast<std::ptrdiff_t>(i));
    const auto states = trial.states(without);
    if (!states) continue;
    const std::vector<std::string> left = trial.faults(without);
    const auto [gone, end] = std::mismatch(faults.begin(), faults.end(), left.begin(), left.end());
    return fmt::format("{}, unless this fault occurs: {}.", text(*states), *gone);
  }
  return {};
}

}  // namespace slotlab::cli
