#include "tools/check/timed/recorded_plan.h"

#include <fmt/format.h>

#include "tools/cluster/run/scenario_faults.h"

namespace slotlab::timed {
namespace {

constexpr const char* kFaultCount = "faults";
constexpr std::string_view kStartPrefix = "start of ";

std::string name_fault_list(std::size_t index) { return fmt::format("fault {}", index + 1); }

// An edited time must not overflow the clock.
sim::Duration limit_time(std::uint64_t us) { return {std::min(us, sim::seconds(86'400).us)}; }

// Returns nullopt unless the scenario has this rule with this window.
std::optional<run::PlannedFault> restore_fault(const TimedScenario& timed,
                                               const std::vector<scenario::FaultSpec>& rules,
                                               const std::vector<std::uint64_t>& values) {
  if (values.size() != 4 || values[0] == 0 || values[0] > rules.size()) return std::nullopt;
  const scenario::FaultSpec& rule = rules[static_cast<std::size_t>(values[0] - 1)];
  const sim::Window window{.first = static_cast<std::uint32_t>(values[1]),
                           .last = static_cast<std::uint32_t>(values[2])};
  const auto is_same = [&](const sim::Window& each) {
    return each.first == window.first && each.last == window.last;
  };
  // A fault without a window can count its time from a step of the first operator.
  const bool is_allowed = rule.window ? std::ranges::any_of(timed.resolve(*rule.window), is_same)
                                      : window.first == 0 || !timed.scenario().operators.empty();
  if (!is_allowed) return std::nullopt;
  return run::PlannedFault{rule, window, limit_time(values[3])};
}

}  // namespace

bool has_plan(const sim::Draws& draws) { return draws.contains(kFaultCount); }

void record_plan(const TimedScenario& timed, const run::OrdinaryTiming& plan, sim::Draws& draws) {
  const std::vector<scenario::FaultSpec> rules = run::list_fault_rules(timed.scenario());
  draws[kFaultCount].append(plan.faults.size());
  for (std::size_t i = 0; i < plan.faults.size(); ++i) {
    const auto& [rule, window, offset] = plan.faults[i];
    draws[name_fault_list(i)] =
        sim::DrawList({find_index(rules, rule).value() + 1, window.first, window.last, offset.us});
  }
  for (const auto& [name, start] : plan.starts)
    draws[fmt::format("{}{}", kStartPrefix, name)].append(start.us);
}

bool restore_plan(const TimedScenario& timed, const sim::Draws& draws, run::OrdinaryTiming& plan) {
  const std::vector<scenario::FaultSpec> rules = run::list_fault_rules(timed.scenario());
  for (std::size_t i = 0; const auto* list = find_or_null(draws, name_fault_list(i)); ++i) {
    if (const auto fault = restore_fault(timed, rules, list->values()))
      plan.faults.push_back(*fault);
  }
  for (const auto& [name, list] : draws) {
    if (name.starts_with(kStartPrefix) && !list.values().empty())
      plan.starts[name.substr(kStartPrefix.size())] = limit_time(list.values()[0]);
  }
  return std::ranges::all_of(rules, [&](const scenario::FaultSpec& rule) {
    return contains(plan.faults, rule, &run::PlannedFault::rule);
  });
}

}  // namespace slotlab::timed
