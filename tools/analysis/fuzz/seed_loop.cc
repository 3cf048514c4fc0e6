// Seeds run in batches. MPI ranks split each batch round-robin and exchange all results, including
// the reason for a cancellation, so that they stop after the same batch.
#include "tools/analysis/fuzz/seed_loop.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "sim/parallel/batch.h"

namespace slotlab::fuzz {
namespace {

// Batches start at one seed per worker, because a frequent violation appears within the first few
// seeds, and double up to this size.
constexpr std::uint64_t kMaxSeedsPerWorker = 32;

}  // namespace

void RunStatistics::add(const RunStatistics& other) {
  scenarios += other.scenarios;
  runs += other.runs;
  unsettled_runs += other.unsettled_runs;
  events += other.events;
  for (const FaultCount& fault : other.faults) {
    const auto total = std::ranges::find(faults, fault.name, &FaultCount::name);
    if (total == faults.end()) {
      faults.push_back(fault);
    } else {
      total->injected += fault.injected;
    }
  }
}

void SeedResults::add(const SeedResults& other) {
  statistics.add(other.statistics);
  completed_steps.resize(std::max(completed_steps.size(), other.completed_steps.size()));
  for (std::size_t i = 0; i < other.completed_steps.size(); ++i) {
    completed_steps[i] = std::max(completed_steps[i], other.completed_steps[i]);
  }
  if (approximation.empty()) approximation = other.approximation;
  if (unchecked.empty()) unchecked = other.unchecked;
  failures.insert(failures.end(), other.failures.begin(), other.failures.end());
  for (const ToleratedViolation& violation : other.tolerated) {
    if (std::ranges::count(tolerated, violation) == 0) tolerated.push_back(violation);
  }
  // An interrupt makes the result inconclusive, so a time limit must not hide it.
  if (!stopped_by || other.stopped_by == sim::StopCause::interrupt) {
    stopped_by = other.stopped_by;
  }
}

SeedResults run_seed_loop(const SeedLoopOptions& options,
                          const std::function<SeedResults(std::uint64_t)>& run_seed,
                          const AnalysisContext& context) {
  const sim::Workers workers{.threads = options.threads, .ranks = context.communicator};
  SeedResults total;
  std::uint64_t done = 0;
  while (done < options.seed_count && !total.stopped_by) {
    const std::uint64_t batch_size =
        std::clamp<std::uint64_t>(done, workers.count(), workers.count() * kMaxSeedsPerWorker);
    const std::size_t count = std::min(batch_size, options.seed_count - done);
    const auto batch = sim::run_batch(workers, count, [&](std::size_t i) {
      SeedResults cancelled;
      cancelled.stopped_by = options.budget.exhausted();
      return cancelled.stopped_by ? cancelled : run_seed(options.first_seed + done + i);
    });
    for (const SeedResults& results : batch) {
      total.add(results);
      if (options.stop_at_failure && !total.failures.empty()) return total;
    }
    done += batch.size();
    context.on_progress(fmt::format("{} of {}, {}", format_number(done),
                                    format_count(options.seed_count, "seed"),
                                    format_count(total.statistics.events, "event")));
  }
  return total;
}

}  // namespace slotlab::fuzz
