#include "tools/analysis/crash_points/methods.h"

#include <algorithm>
#include <tuple>

namespace slotlab::crash_points {
namespace {

struct Method {
  const char *name, *dialect;
  bool is_atomic = false;
  const char* scenario = nullptr;  // a built-in one; by default, the documented migration
};

// In each scenario, A is the source and B the destination.
constexpr Method kMethods[] = {
    {"six steps", "redis-8"},
    {"six steps", "valkey-9"},
    {"atomic migration", "redis-8", true},
    {"atomic migration", "valkey-9", true},
    {"guarded procedure", "redis-8", false, "failover/guarded"},
    {"six steps", "handover"},
};

CheckTarget make_method_target(const Method& method, const char* crashed, std::uint16_t keys) {
  const Variation variation{.crash = {crashed}, .atomic = method.is_atomic, .keys = keys};
  if (!method.scenario) return load_varied_target({}, variation, method.dialect, {});
  scenario::Scenario scenario = *load_target(method.scenario, method.dialect, {}).scenario;
  scenario.dialects = {{method.dialect, {}}};
  scenario.checks.clear();  // All methods are judged by the default properties.
  drop_expectations(scenario);
  return make_varied_target(scenario, variation);
}

auto rank_method(const MethodRow& row) {
  std::uint64_t permanent = 0, unavailable = 0, failures = 0, documented = 0;
  for (const auto& [answer, estimate] : row.cells) {
    if (answer.status != Status::passed) ++failures;
    if (estimate.runs == 0) continue;
    const auto to_time = [&e = estimate](std::uint64_t n) { return e.scale_window(e.share(n)).us; };
    permanent += to_time(estimate.count_permanent());
    unavailable += to_time(estimate.count(frequency::Damage::unavailable));
    documented += to_time(estimate.count(frequency::Damage::documented_loss));
  }
  return std::tuple(permanent, unavailable, failures, documented);
}

}  // namespace

std::vector<MethodRow> compare_methods(std::uint16_t keys, const SearchOptions& search,
                                       const frequency::EstimateOptions& runs,
                                       const AnalysisContext& context) {
  std::vector<MethodRow> rows;
  for (const Method& method : kMethods) {
    MethodRow& row = rows.emplace_back(MethodRow{method.name, method.dialect});
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
      CheckTarget target = make_method_target(method, i == 0 ? "A" : "B", keys);
      auto& [answer, estimate] = row.cells[i];
      estimate = frequency::estimate_frequency(target, runs, search, context);
      if (estimate.worst().damage < frequency::Damage::unavailable)
        answer = make_brief_answer(check_pruned_target(target, search, context));
      answer = frequency::combine_answers(answer, estimate, search.fail_on);
    }
  }
  std::ranges::stable_sort(rows, {}, rank_method);
  return rows;
}

}  // namespace slotlab::crash_points
