// Tests the event queue's order, which makes ties in virtual time deterministic. The last test
// compares it with a stable sort of the entries that were not cancelled.
#include "sim/time/event_queue.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>
#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

namespace slotlab::sim {
namespace event_queue_test {

std::string drain(EventQueue<char>& queue) {
  std::string order;
  while (!queue.empty()) order += queue.pop().second;
  return order;
}

TEST(EventQueue, OrdersByTimeThenPriorityThenInsertion) {
  EventQueue<char> queue;
  queue.push(Instant{5}, 1, 'd');
  queue.push(Instant{5}, 0, 'b');
  queue.push(Instant{9}, 0, 'f');
  queue.push(Instant{5}, 1, 'e');
  queue.push(Instant{5}, 0, 'c');
  queue.push(Instant{2}, 9, 'a');
  EXPECT_EQ(queue.next_time(), Instant{2});
  EXPECT_EQ(drain(queue), "abcdef");
}

TEST(EventQueue, NeverPopsCancelledEntry) {
  EventQueue<char> queue;
  queue.push(Instant{1}, 0, 'a');
  const TimerHandle b = queue.push(Instant{1}, 0, 'b');
  queue.push(Instant{1}, 0, 'c');
  EXPECT_TRUE(queue.contains(b));
  EXPECT_TRUE(queue.cancel(b));
  EXPECT_FALSE(queue.contains(b));
  EXPECT_FALSE(queue.cancel(b));
  EXPECT_EQ(drain(queue), "ac");
}

TEST(EventQueue, CancelIgnoresStaleAndNullHandles) {
  EventQueue<char> queue;
  const TimerHandle a = queue.push(Instant{0}, 0, 'a');
  EXPECT_EQ(queue.pop().first, a);
  queue.push(Instant{0}, 0, 'b');
  EXPECT_FALSE(queue.cancel(a));
  EXPECT_FALSE(queue.cancel(TimerHandle{}));
  EXPECT_FALSE(TimerHandle{});
  EXPECT_EQ(drain(queue), "b");
}

TEST(EventQueue, AssertsOnAccessWhenEmpty) {
  EventQueue<char> queue;
  EXPECT_THROW(queue.next_time(), InternalError);
  EXPECT_THROW(queue.pop(), InternalError);
}

// One queue uses reschedule() wherever the other uses cancel() and push().
RC_GTEST_PROP(EventQueue, RescheduleEqualsCancelAndPush, ()) {
  EventQueue<int> moving, pushing;
  std::vector<std::tuple<TimerHandle, TimerHandle, int>> handles;
  for (int i = 0; i < 60; ++i) {
    const Instant at{*rc::gen::inRange<std::uint64_t>(0, 20)};
    const auto which = *rc::gen::inRange<std::size_t>(0, 12);
    if (which >= handles.size()) {
      handles.emplace_back(moving.push(at, 0, i), pushing.push(at, 0, i), i);
    } else if (auto& [moved, pushed, entry] = handles[which]; !moving.contains(moved)) {
      RC_ASSERT(!pushing.contains(pushed));
    } else if (i % 5 == 0) {
      RC_ASSERT(moving.pop().second == pushing.pop().second);
    } else {
      moved = moving.reschedule(moved, at);
      pushing.cancel(pushed);
      pushed = pushing.push(at, 0, entry);
    }
    RC_ASSERT(moving.size() == pushing.size());
  }
  while (!pushing.empty()) {
    RC_ASSERT(moving.next_time() == pushing.next_time());
    RC_ASSERT(moving.pop().second == pushing.pop().second);
  }
  RC_ASSERT(moving.empty());
}

RC_GTEST_PROP(EventQueue, PopsLiveEntriesInStableSortedOrder,
              (std::vector<std::tuple<std::uint8_t, std::uint8_t, bool>> entries)) {
  EventQueue<std::size_t> queue;
  std::vector<std::size_t> expected;
  std::vector<TimerHandle> cancelled;
  const auto key = [&](std::size_t i) {
    const auto& [at, priority, cancel] = entries[i];
    return std::pair(at % 4, priority % 3);
  };
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const auto [at, priority] = key(i);
    const TimerHandle handle =
        queue.push(Instant{static_cast<std::uint64_t>(at)}, static_cast<std::uint8_t>(priority), i);
    if (std::get<2>(entries[i])) {
      cancelled.push_back(handle);
    } else {
      expected.push_back(i);
    }
  }
  for (const TimerHandle handle : cancelled) RC_ASSERT(queue.cancel(handle));
  std::stable_sort(expected.begin(), expected.end(),
                   [&](std::size_t a, std::size_t b) { return key(a) < key(b); });
  std::vector<std::size_t> order;
  while (!queue.empty()) order.push_back(queue.pop().second);
  RC_ASSERT(order == expected);
}

}  // namespace event_queue_test
}  // namespace slotlab::sim
