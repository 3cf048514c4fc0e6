#include "sim/drive/fault_injector.h"

#include <array>
#include <utility>

#include "sim/random/log_uniform.h"

namespace slotlab::sim {
namespace {

std::uint64_t measure_window(const Window& window, const PhaseTimes& times) {
  const std::size_t phases = times.starts.size();
  if (window.first >= phases || window.first > window.last) return 0;
  const Duration end = window.last < phases - 1 ? times.starts[window.last + 1] : times.end;
  return end.us - std::min(end, times.starts[window.first]).us;
}

}  // namespace

Duration measure_windows(std::span<const Window> windows, const PhaseTimes& times) {
  Duration total;
  for (const Window& each : windows) total.us += measure_window(each, times);
  return total;
}

FaultInstant sample_instant(std::span<const Window> windows, const PhaseTimes& times,
                            Random& random) {
  std::uint64_t offset = random.below(measure_windows(windows, times).us);
  auto window = windows.begin();
  for (; offset >= measure_window(*window, times); ++window)
    offset -= measure_window(*window, times);
  return {*window, window->first, {offset}};
}

FaultInstant sample_race(const Window& window, std::uint32_t last, Duration max_delay,
                         Random& random) {
  const auto phase = static_cast<std::uint32_t>(random.between(window.first, last));
  const std::array limits = {Duration(), milliseconds(1), max_delay};
  const Duration limit = limits.at(static_cast<std::size_t>(random.below(limits.size())));
  return {window, phase, sample_duration(random, microseconds(20), limit)};
}

void FaultInjector::update() {
  for (Entry& entry : entries_) {
    const std::uint32_t phase = entry.get_phase();
    if (phase >= entry.instant.phase) arm(entry);
    if (phase > entry.instant.window.last) inject_now(entry);
  }
}

void FaultInjector::arm_remaining() {
  for (Entry& entry : entries_) arm(entry);
}

void FaultInjector::inject_now(Entry& entry) {
  const bool has_opened = entry.get_phase() >= entry.instant.window.first;
  if (has_opened && !std::exchange(entry.is_done, true)) entry.inject();
}

void FaultInjector::schedule(Duration delay, const Task& task) {
  ++pending_;
  set_timer_(delay, [this, task] {
    --pending_;
    task();
  });
}

void FaultInjector::arm(Entry& entry) {
  if (!std::exchange(entry.is_armed, true))
    schedule(entry.instant.offset, [&entry] { inject_now(entry); });
}

}  // namespace slotlab::sim
