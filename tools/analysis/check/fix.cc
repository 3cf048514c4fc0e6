#include "tools/analysis/check/fix.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "models/scenario/default_checks.h"
#include "tools/analysis/check/event_clause.h"
#include "tools/analysis/check/violation.h"

namespace slotlab {
namespace {

constexpr std::uint64_t kMaxFixStates = 150'000, kMaxReversedStates = 50'000;
constexpr const char* kNewestValkey = "valkey-9";

// Checks a changed scenario. It passes if no violation as severe as `violated` remains.
Status check_change(scenario::Scenario scenario, const sim::PropertyResult& violated,
                    const SearchOptions& options) {
  scenario.expects.clear();
  if (!scenario::has_default_checks(scenario)) {
    std::erase_if(scenario.checks,
                  [&](const auto& check) { return check.name() != violated.name; });
  }
  CheckTarget target = make_target(scenario);
  prune_bystanders(target);
  const CheckResult result = check_target(target, options);
  const bool is_milder = std::ranges::all_of(result.search.properties, [&](const auto& property) {
    return property.severity && property.severity < violated.severity;
  });
  if (!is_milder) return result.status;
  // Only milder violations remain. That is a pass if the search covered its whole delay bound.
  const bool is_complete = result.search.stopped_by == sim::StopCause::delays;
  return is_complete && result.unchecked().empty() ? Status::passed : Status::inconclusive;
}

SearchOptions limit_variant_search(SearchOptions options) {
  options.max_states = std::min(options.max_states.value_or(kMaxFixStates), kMaxFixStates);
  return options;
}

// Gives the masters the config epochs N down to 1. Returns nullopt if the scenario sets an epoch or
// a view, or has fewer than two masters.
std::optional<scenario::Scenario> reverse_epochs(scenario::Scenario scenario) {
  protocol::Epoch next = 1;
  for (auto node = scenario.nodes.rbegin(); node != scenario.nodes.rend(); ++node) {
    if (node->epoch) return std::nullopt;
    if (!node->replica_of) node->epoch = Sourced<protocol::Epoch>{next++, {}};
  }
  if (next <= 2 || !scenario.views.empty()) return std::nullopt;
  return scenario;
}

}  // namespace

std::vector<std::string> find_fixes(const CheckTarget& target, const CheckResult& result,
                                    std::size_t property, SearchOptions options) {
  options = limit_variant_search(options);
  const sim::PropertyResult& violated = result.search.properties[property];
  std::vector<std::string> fixes;
  for (const ViolationSummary::Change& change : result.violations[property]->changes) {
    if (options.budget.exhausted()) return fixes;
    const Status status = check_change(change.scenario, violated, options);
    const std::string advice = make_sentence(change.advice);
    if (status == Status::passed) return {advice + " The same check then finds no such failure."};
    fixes.push_back(advice + (status == Status::failed
                                  ? " That prevents this run, but not every failure."
                                  : " That prevents this run; not all others were checked."));
  }
  // No change passed. If the violation is permanent and the check has a delay bound, try Valkey 9.
  const auto newest = protocol::find_dialect(kNewestValkey);
  if (!result.max_delays || violated.severity != sim::Severity::permanent ||
      protocol::find_dialect(target.dialect)->release == newest->release ||
      options.budget.exhausted()) {
    return fixes;
  }
  scenario::Scenario upgraded = *target.scenario;
  upgraded.dialects = {{kNewestValkey, {}}};
  if (check_change(upgraded, violated, options) != Status::passed) return fixes;
  const auto reversed = reverse_epochs(upgraded);
  const bool is_partial = reversed && check_change(*reversed, violated, options) == Status::failed;
  fixes.push_back(fmt::format(
      "Valkey 9 passes this particular check (--dialect {}){}.", kNewestValkey,
      is_partial ? ", but fails if the config epochs of the masters are in reverse order" : ""));
  return fixes;
}

std::string qualify_pass(const CheckTarget& target, const SearchOptions& options,
                         CheckResult& result) {
  if (!target.scenario || result.status != Status::passed ||
      !scenario::has_default_checks(*target.scenario) || find_reported_property(result)) {
    return {};
  }
  auto reversed = reverse_epochs(*target.scenario);
  if (!reversed) return {};
  if (result.search.states <= kMaxReversedStates && !options.budget.exhausted()) {
    reversed->dialects = {{target.dialect, {}}};
    reversed->expects.clear();
    CheckTarget other = make_target(*reversed);
    prune_bystanders(other);
    const CheckResult found = check_target(other, limit_variant_search(options));
    const auto property = find_reported_property(found);
    if (found.status == Status::failed && property) {
      const std::string warning =
          "depends on the config epochs that the masters start with: in reverse order, " +
          format_headline(summarize_outcome(other, *property, found.search.properties[*property]));
      result.assumptions.push_back({kEpochOrderAssumption, "the pass " + warning});
      return "But this " + warning + ". Add --all-orders to see that run.";
    }
  }
  return "This is for one order of the masters' config epochs; --all-orders checks all.";
}

}  // namespace slotlab
