// Tests where faults are placed, and when they are injected.
#include "sim/drive/fault_injector.h"

#include <gtest/gtest.h>

#include <cmath>
#include <map>

namespace slotlab::sim {
namespace fault_injector_test {

// Phase 1 is much longer than its neighbours, and the procedure never reaches phase 5.
const std::vector<Duration> kStarts = {{0}, {10}, {110}, {130}, {160}};
const PhaseTimes kTimes{kStarts, {200}};

Window make_window(std::uint32_t first, std::uint32_t last) {
  return {.first = first, .last = last};
}

TEST(FaultInjector, AWindowLastsUntilTheNextPhaseOrTheEnd) {
  const auto measure = [](const std::vector<Window>& windows) {
    return measure_windows(windows, kTimes).us;
  };
  EXPECT_EQ(measure({Window()}), 200U);
  EXPECT_EQ(measure({make_window(1, 2)}), 120U);
  EXPECT_EQ(measure({make_window(0, 0), make_window(4, 9)}), 50U);
  EXPECT_EQ(measure({make_window(5, 9), make_window(3, 2)}), 0U);
}

TEST(FaultInjector, EachInstantOfTheWindowsIsEquallyLikely) {
  const std::vector windows = {make_window(0, 1), make_window(3, 3), make_window(7, 7)};
  constexpr int kInstants = 110 + 30, kEach = 1000;
  std::map<std::uint64_t, int> counts;
  Random random(1);
  for (int i = 0; i < kInstants * kEach; ++i) {
    const FaultInstant instant = sample_instant(windows, kTimes, random);
    ++counts[kStarts.at(instant.phase).us + instant.offset.us];
  }
  EXPECT_EQ(counts.size(), kInstants);
  for (const auto& [time, count] : counts) {  // Seven standard deviations. False alarm: below 1e-8.
    EXPECT_TRUE(time < 110 || (time >= 130 && time < 160)) << time;
    EXPECT_NEAR(count, kEach, 7 * std::sqrt(kEach)) << time;
  }
}

// Returns the times at which the injector injects a fault into a procedure that takes kStarts.
std::vector<std::uint64_t> list_injections(const FaultInstant& instant) {
  std::multimap<std::uint64_t, FaultInjector::Task> timers;
  std::vector<std::uint64_t> times;
  std::uint64_t now = 0;
  std::uint32_t phase = 0;
  FaultInjector injector(
      [&](Duration delay, const auto& task) { timers.emplace(now + delay.us, task); });
  injector.add({instant, [&] { return phase; }, [&] { times.push_back(now); }});
  for (std::uint32_t i = 0; i < kStarts.size(); ++i) {
    timers.emplace(kStarts[i].us, [&, i] {
      phase = i;
      injector.update();
    });
  }
  while (!timers.empty()) {
    now = timers.begin()->first;
    timers.extract(timers.begin()).mapped()();
  }
  EXPECT_TRUE(injector.is_idle());
  return times;
}

TEST(FaultInjector, InjectsOnceAndWithinTheWindow) {
  using Times = std::vector<std::uint64_t>;
  EXPECT_EQ(list_injections({make_window(1, 2), 1, {105}}), Times{115});
  EXPECT_EQ(list_injections({make_window(1, 2), 1, {500}}), Times{130});
  EXPECT_EQ(list_injections({make_window(5, 6), 5, {0}}), Times{});
}

}  // namespace fault_injector_test
}  // namespace slotlab::sim
