#include "tools/analysis/fuzz/server/origin.h"

#include <algorithm>
#include <optional>

namespace slotlab::fuzz::server {

bool has_violation(const RunOutcome& outcome, const RunViolation& violation, bool is_from_file) {
  for (const RunViolation& each : outcome.violations) {
    if (!each.is_like(violation)) continue;  // compares property, severity and defect, not keys
    if (!is_from_file) return true;
    const auto is_listed = [&](const std::string& check) {
      return std::ranges::count(each.other_checks, check) > 0;
    };
    const bool damages_same_keys = std::ranges::includes(each.damaged_keys, violation.damaged_keys);
    if (damages_same_keys && std::ranges::all_of(violation.other_checks, is_listed)) return true;
  }
  return false;
}

Origin OriginTest::find_origin(const scenario::Scenario& scenario, RunRequest request,
                               const RunViolation& violation, const Signature& signature) {
  constexpr std::uint64_t kGroups = 8;  // a group is 32 seeds that share one Runner's servers
  constexpr int kRecurrences = 14;
  if (old_failures.contains({signature, violation.damaged_keys})) return Origin::old_binary;
  const std::uint64_t first_seed = request.seed;
  int recurrences = 0;
  for (std::uint64_t i = 0; i < kGroups; ++i) {
    const std::uint64_t group = first_seed / kSeedsPerGroup + i;
    Runner old_runner(scenario, old_binaries, group, budget.interrupt);
    std::optional<Runner> new_runner;  // most failures do not need it
    for (std::uint64_t j = 0; j < kSeedsPerGroup; ++j) {
      budget.check();
      // The seeds of a group are rotated, so that the failing seed is the first one tried.
      request.seed = group * kSeedsPerGroup + (first_seed + j) % kSeedsPerGroup;
      const auto fails = [&](Runner& runner) {
        return has_violation(runner.run(scenario, request), violation, is_from_file);
      };
      if (fails(old_runner)) {
        if (is_from_file) old_failures.emplace(signature, violation.damaged_keys);
        return Origin::old_binary;
      }
      if (request.seed == first_seed) continue;  // the original failure is not a recurrence
      if (!new_runner) new_runner.emplace(scenario, new_binaries, group, budget.interrupt);
      if (fails(*new_runner) && ++recurrences == kRecurrences) return Origin::new_binary;
    }
  }
  return Origin::unknown;
}

}  // namespace slotlab::fuzz::server
