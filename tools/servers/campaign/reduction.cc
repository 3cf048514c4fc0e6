#include "tools/servers/campaign/reduction.h"

#include <algorithm>
#include <utility>

namespace slotlab::run {
namespace {

// With at most this many removable operations, the costly passes (other seeds, pairs) are skipped.
constexpr std::size_t kSmallReduction = 4;

struct Reducer {
  const scenario::Scenario& original;
  const ReductionOptions& options;
  const FailureTest& fails;
  Reduction best;
  // The number of leading operations that must remain.
  const std::size_t fixed = options.keeps_script ? scenario::script_steps(original).size() : 0;
  const std::uint64_t earlier_work = options.count_work();
  std::uint64_t runs = 0;

  Reduction reduce() {
    for (std::size_t length = removable() / 2; length > 1; length /= 2) remove_chunks(length);
    shorten_waits();
    for (bool has_progress = true; has_progress;) {
      has_progress = remove_chunks(1);
      if (has_progress || removable() <= kSmallReduction) continue;
      // Removing a step shifts all later latencies, so a race may need another seed. Two steps may
      // also cancel each other, like a migration and its reverse.
      has_progress = remove_chunks(1, /*changes_seed=*/true) || remove_pair();
    }
    shorten_waits();
    return best;
  }

  std::size_t removable() const { return best.operations.size() - fixed; }

  bool has_budget() const {
    return runs < options.max_runs && options.count_work() - earlier_work < options.max_work;
  }

  // Adds the wait of the removed operation to the next one, so later steps keep their start times.
  static void remove_operation(Reduction& reduction, std::size_t position) {
    auto& operations = reduction.operations;
    const sim::Duration wait = operations[position].after;
    const auto next = operations.erase(operations.begin() + static_cast<std::ptrdiff_t>(position));
    if (next == operations.end()) return;
    next->after = std::min(next->after + wait, scenario::kMaxScriptDuration);
  }

  bool adopt_if_failing(const Reduction& candidate) {
    if (!has_budget()) return false;
    ++runs;
    if (!fails(apply_reduction(original, candidate), candidate.seed)) return false;
    best = candidate;
    return true;
  }

  // Tries the seeds that share the started servers (the group) and the latency range (the profile).
  void try_other_seeds(Reduction candidate) {
    const std::uint64_t group_start = best.seed / kSeedsPerGroup * kSeedsPerGroup;
    for (auto offset = kProfilesPerGroup; offset < kSeedsPerGroup; offset += kProfilesPerGroup) {
      candidate.seed = group_start + (best.seed + offset) % kSeedsPerGroup;
      if (adopt_if_failing(candidate)) return;
    }
  }

  // Starts at the end, where a removal does not disturb the earlier part of the run.
  bool remove_chunks(std::size_t length, bool changes_seed = false) {
    const std::size_t before = removable();
    for (std::size_t end = before; end >= length; end -= length) {
      Reduction candidate = best;
      for (std::size_t i = 0; i < length; ++i) remove_operation(candidate, fixed + end - length);
      if (changes_seed) {
        try_other_seeds(candidate);
      } else {
        adopt_if_failing(candidate);
      }
    }
    return removable() < before;
  }

  // Long waits make all later candidates expensive, and are rarely needed.
  void shorten_waits() {
    for (std::size_t i = fixed; i < best.operations.size(); ++i) {
      if (best.operations[i].after <= sim::seconds(1)) continue;
      Reduction candidate = best;
      candidate.operations[i].after = sim::milliseconds(200);
      adopt_if_failing(candidate);
    }
  }

  bool remove_pair() {
    for (std::size_t second = fixed + 1; second < best.operations.size(); ++second) {
      for (std::size_t first = fixed; first < second && has_budget(); ++first) {
        Reduction candidate = best;
        remove_operation(candidate, second);
        remove_operation(candidate, first);
        if (adopt_if_failing(candidate)) return true;
      }
    }
    return false;
  }
};

}  // namespace

Reduction make_identity_reduction(const scenario::Scenario& scenario, std::uint64_t seed) {
  const std::vector<scenario::Step>& steps = scenario::script_steps(scenario);
  Reduction reduction{seed, {}};
  for (std::size_t i = 0; i < steps.size() + scenario.faults.size(); ++i) {
    reduction.operations.push_back({i, i < steps.size() ? steps[i].after : sim::Duration{}});
  }
  return reduction;
}

scenario::Scenario apply_reduction(scenario::Scenario scenario, const Reduction& reduction) {
  const std::vector<scenario::Step>& steps = scenario::script_steps(scenario);
  const std::vector<scenario::FaultSpec> faults = std::exchange(scenario.faults, {});
  auto script = std::make_shared<scenario::Script>();
  for (const auto& [index, after] : reduction.operations) {
    if (index < steps.size()) {
      script->steps.emplace_back(steps[index]).after = after;
      if (auto* log = std::get_if<scenario::LogAction>(&script->steps.back().action)) {
        // It searches the log from step `since` (1-based). Renumber that for the remaining steps.
        const auto precedes = [&](const auto& each) { return each.index < log->since; };
        log->since = std::size_t(std::ranges::count_if(reduction.operations, precedes));
      }
    } else {
      scenario.faults.push_back(faults[index - steps.size()]);
    }
  }
  if (scenario.script) scenario.script = std::move(script);
  return scenario;
}

Reduction reduce_scenario(const scenario::Scenario& scenario, std::uint64_t seed,
                          const ReductionOptions& options, const FailureTest& fails) {
  return Reducer{scenario, options, fails, make_identity_reduction(scenario, seed)}.reduce();
}

}  // namespace slotlab::run
