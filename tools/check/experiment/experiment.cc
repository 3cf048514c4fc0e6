#include "tools/check/experiment/experiment.h"

#include <fmt/format.h>

#include <cmath>

#include "sim/base/quantities.h"

namespace slotlab {

std::vector<SeedRange> plan_batch(const SeedPlan& seeds, std::uint64_t done) {
  const std::uint64_t workers = seeds.workers.count(), most = workers * seeds.max_batch;
  // The batches start small, so that an early failure leaves time for its example.
  const std::uint64_t size = std::clamp(done / seeds.per_task, workers, most);
  const std::uint64_t last = std::min(seeds.count - 1, UINT64_MAX - seeds.first);
  std::vector<SeedRange> tasks;
  for (; done <= last && tasks.size() < size; done += tasks.back().count) {
    const std::uint64_t seed = seeds.first + done;
    tasks.push_back({seed, std::min(seeds.per_task - seed % seeds.per_task, last - done + 1)});
  }
  return tasks;
}

void show_progress(const SeedPlan& seeds, std::uint64_t done, double seconds,
                   const AnalysisContext& context) {
  if (seeds.count == UINT64_MAX) return context.on_progress(format_count(done, seeds.noun));
  const std::string count = format_number(done) + " of " + format_count(seeds.count, seeds.noun);
  if (done == 0) return context.on_progress(count);
  const double left = seconds * static_cast<double>(seeds.count - done) / static_cast<double>(done);
  context.on_progress(fmt::format("{}, about {} left", count, format_seconds(std::ceil(left))));
}

void shrink_failures(const SeedPlan& seeds, const std::function<void(Ending&)>& shrink,
                     const AnalysisContext& context, Sample& sample) {
  if (!has_failure(sample.endings)) return;
  context.after_failure().on_progress("shrinking the examples");
  const sim::BudgetScope for_all(seeds.budget, sim::kGraceSeconds);
  const std::vector<const Ending*> failures = list_worst_first(sample.endings);
  auto shrunk = sim::run_local_batch(seeds.workers, failures.size(), [&](std::size_t i) {
    Ending ending = *failures[i];
    sim::finish_within(seeds.budget, [&] { shrink(ending); });
    return ending;
  });
  for (std::size_t i = 0; i < failures.size(); ++i)
    sample.endings[std::size_t(failures[i] - sample.endings.data())] = std::move(shrunk[i]);
}

}  // namespace slotlab
