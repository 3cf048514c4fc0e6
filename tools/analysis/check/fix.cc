#include "tools/analysis/check/fix.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/scenario/default_checks.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab {
namespace {

constexpr std::uint64_t kMaxFixStates = 150'000;
constexpr const char* kNewestValkey = "valkey-9";

// Returns whether a violation of the property with at least `severity` remains.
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
  const bool is_complete = result.search.stopped_by == sim::StopCause::delays;
  return is_complete && result.unchecked().empty() ? Status::passed : Status::inconclusive;
}

}  // namespace

std::vector<std::string> find_fixes(const CheckTarget& target, const CheckResult& result,
                                    std::size_t property, SearchOptions options) {
  options.max_states = std::min(options.max_states.value_or(kMaxFixStates), kMaxFixStates);
  options.checkpoint = options.resume = std::nullopt;
  const sim::PropertyResult& violated = result.search.properties[property];
  std::vector<std::string> fixes;
  for (const ViolationSummary::Change& change : result.violations[property]->changes) {
    if (options.budget.exhausted()) return fixes;
    const Status status = check_change(change.scenario, violated, options);
    fixes.push_back(make_sentence(change.advice) +
                    (status == Status::passed ? " The same check then finds no such failure."
                     : status == Status::failed
                         ? " That prevents this run, but not every failure."
                         : " That prevents this run; not all others were checked."));
    if (status == Status::passed) return {fixes.back()};
  }
  const auto newest = protocol::find_dialect(kNewestValkey);
  if (!result.max_delays || violated.severity != sim::Severity::permanent ||
      protocol::find_dialect(target.dialect)->release == newest->release ||
      options.budget.exhausted()) {
    return fixes;
  }
  scenario::Scenario upgraded = *target.scenario;
  upgraded.dialects = {{kNewestValkey, {}}};
  if (check_change(upgraded, violated, options) == Status::passed) {
    fixes.push_back(
        fmt::format("Valkey 9 passes this particular check; see --dialect {}.", kNewestValkey));
  }
  return fixes;
}

}  // namespace slotlab
