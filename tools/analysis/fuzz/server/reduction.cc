#include "tools/analysis/fuzz/server/reduction.h"

#include <algorithm>
#include <utility>

#include "models/scenario/script.h"

namespace slotlab::fuzz::server {
namespace {

// With at most this many removable operations, the costly passes (other seeds, pairs) are skipped.
constexpr std::size_t kSmallReduction = 4;

class Reducer {
 public:
  using Predicate = std::function<bool(const scenario::Scenario&, std::uint64_t)>;

  Reducer(const scenario::Scenario& scenario, std::uint64_t seed, const ReductionOptions& options,
          const Predicate& fails)
      : scenario_(scenario),
        fails_(fails),
        fixed_(options.keeps_script ? scenario::script_steps(scenario).size() : 0),
        options_(options),
        earlier_work_(options.count_work()),
        best_(make_identity_reduction(scenario, seed)) {}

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
    return best_;
  }

 private:
  std::size_t removable() const { return best_.operations.size() - fixed_; }

  bool has_budget() const {
    return runs_ < options_.max_runs && options_.count_work() - earlier_work_ < options_.max_work;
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
    ++runs_;
    if (!fails_(apply_reduction(scenario_, candidate), candidate.seed)) return false;
    best_ = candidate;
    return true;
  }

  // Tries the seeds that share the started servers (the group) and the latency range (the profile).
  void try_other_seeds(Reduction candidate) {
    const std::uint64_t group_start = best_.seed / kSeedsPerGroup * kSeedsPerGroup;
    for (auto offset = kProfilesPerGroup; offset < kSeedsPerGroup; offset += kProfilesPerGroup) {
      candidate.seed = group_start + (best_.seed + offset) % kSeedsPerGroup;
      if (adopt_if_failing(candidate)) return;
    }
  }

  // Starts at the end, where a removal does not disturb the earlier part of the run.
  bool remove_chunks(std::size_t length, bool changes_seed = false) {
    const std::size_t before = removable();
    for (std::size_t end = before; end >= length; end -= length) {
      Reduction candidate = best_;
      for (std::size_t i = 0; i < length; ++i) remove_operation(candidate, fixed_ + end - length);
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
    for (std::size_t i = fixed_; i < best_.operations.size(); ++i) {
      if (best_.operations[i].after <= sim::seconds(1)) continue;
      Reduction candidate = best_;
      candidate.operations[i].after = sim::milliseconds(200);
      adopt_if_failing(candidate);
    }
  }

  bool remove_pair() {
    for (std::size_t second = fixed_ + 1; second < best_.operations.size(); ++second) {
      for (std::size_t first = fixed_; first < second && has_budget(); ++first) {
        Reduction candidate = best_;
        remove_operation(candidate, second);
        remove_operation(candidate, first);
        if (adopt_if_failing(candidate)) return true;
      }
    }
    return false;
  }

  const scenario::Scenario& scenario_;
  const Predicate& fails_;
  std::size_t fixed_;  // the number of leading operations that must remain
  const ReductionOptions& options_;
  const std::uint64_t earlier_work_;  // the value of count_work() before this reduction
  std::uint64_t runs_ = 0;
  Reduction best_;
};

}  // namespace

Reduction make_identity_reduction(const scenario::Scenario& scenario, std::uint64_t seed) {
  const std::vector<scenario::ScriptStep>& steps = scenario::script_steps(scenario);
  Reduction reduction{seed, {}};
  for (std::size_t i = 0; i < steps.size() + scenario.faults.size(); ++i) {
    reduction.operations.push_back({i, i < steps.size() ? steps[i].after : sim::Duration{}});
  }
  return reduction;
}

scenario::Scenario apply_reduction(scenario::Scenario scenario, const Reduction& reduction) {
  const std::vector<scenario::ScriptStep>& steps = scenario::script_steps(scenario);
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
                          const ReductionOptions& options, const Reducer::Predicate& fails) {
  return Reducer(scenario, seed, options, fails).reduce();
}

}  // namespace slotlab::fuzz::server
