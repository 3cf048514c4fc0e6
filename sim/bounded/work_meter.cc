#include "sim/bounded/work_meter.h"

#include <utility>

#include "sim/os/memory.h"
#include "sim/search/communicator.h"

namespace slotlab::sim {

WorkMeter::WorkMeter(const BoundedOptions& options, std::function<std::string()> describe)
    : options_(options),
      describe_(std::move(describe)),
      reported_seconds_(options.budget.stopwatch.seconds()) {}

void WorkMeter::poll(std::uint64_t extra_bytes) {
  constexpr std::uint64_t kWorkBetweenPolls = 4096;
  constexpr double kSecondsBetweenReports = 0.5;
  next_poll_ = total_ + kWorkBetweenPolls;
  const Budget& budget = options_.budget;
  std::optional<StopCause> cause = budget.exhausted();
  if (!cause && extra_bytes != 0 && budget.max_memory_bytes != 0 &&
      os::resident_bytes() + extra_bytes > budget.max_memory_bytes) {
    cause = StopCause::memory;
  }
  if (options_.communicator != nullptr) {
    SendBuffer outgoing;
    put(outgoing, cause);
    for (const std::string_view buffer : options_.communicator->all_gather(outgoing)) {
      cause = BufferReader(buffer).take<std::optional<StopCause>>();
      if (cause) break;
    }
  }
  if (cause) throw BudgetExceeded{*cause};
  const double now = budget.stopwatch.seconds();
  if (!options_.progress || now - reported_seconds_ < kSecondsBetweenReports) return;
  reported_seconds_ = now;
  options_.progress(describe_());
}

}  // namespace slotlab::sim
