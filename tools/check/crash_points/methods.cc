#include "tools/check/crash_points/methods.h"

#include <algorithm>

#include "sim/base/assert.h"

namespace slotlab::crash_points {
namespace {

CheckTarget make_method_target(const Method& method, const Variation& variation) {
  if (!method.scenario) return load_varied_target({}, variation, method.dialect, {});
  scenario::Scenario scenario = load_target(method.scenario, method.dialect, {}).whole();
  scenario.dialects = {{method.dialect, {}}};
  scenario.checks.clear();  // All methods are judged by the default properties.
  drop_expectations(scenario);
  if (variation.masters) scenario = add_shards(std::move(scenario), *variation.masters);
  return make_varied_target(scenario, variation);
}

// The three faults have the same window, so their runs form one sample.
std::optional<MethodRisk> measure_risk(std::size_t method, std::span<const Cell> cells) {
  std::uint64_t damaged = 0, runs = 0;
  for (const Cell& cell : cells) {
    if (cell.estimate().runs.empty() || !cell.estimate().unchecked.empty()) return std::nullopt;
    damaged += cell.estimate().count_damaged();
    runs += cell.estimate().runs.size();
  }
  const auto [low, high] = timed::compute_interval(damaged, runs);
  const timed::Estimate& first = cells.front().estimate();
  return MethodRisk{method, first.scale_window(low), first.scale_window(high)};
}

}  // namespace

Variation make_method_variation(Variation load, std::size_t cell) {
  const std::size_t fault = cell % kFaultsPerMethod;
  if (fault < 2) load.crash = {fault == 0 ? "A" : "B"};
  if (fault == 2) load.failover = {"A,B"};
  load.atomic = kMethods.at(cell / kFaultsPerMethod).is_atomic;
  return load;
}

std::vector<Cell> check_methods(const Variation& load, const CellOptions& options,
                                const AnalysisContext& context) {
  const auto make_question = [&](std::size_t i) {
    Question question = make_cell_question(
        make_method_target(kMethods[i / kFaultsPerMethod], make_method_variation(load, i)),
        options.search, options.runs);
    question.has_open_size = !load.masters;
    return question;
  };
  return check_cells(kMethods.size() * kFaultsPerMethod, make_question, options, context);
}

std::vector<MethodRisk> rank_methods(std::span<const Cell> cells) {
  SIM_ASSERT(cells.size() == kMethods.size() * kFaultsPerMethod);
  std::vector<MethodRisk> risks;
  for (std::size_t i = 0; i < kMethods.size(); ++i) {
    const auto risk = measure_risk(i, cells.subspan(i * kFaultsPerMethod, kFaultsPerMethod));
    if (risk && !kMethods[i].is_proposal()) risks.push_back(*risk);
  }
  std::ranges::stable_sort(risks, {}, &MethodRisk::low);
  sim::Duration highest;
  for (std::size_t i = 1; i < risks.size(); ++i) {
    highest = std::max(highest, risks[i - 1].high);
    risks[i].rank = risks[i - 1].rank + (risks[i].low > highest ? 1 : 0);
  }
  return risks;
}

}  // namespace slotlab::crash_points
