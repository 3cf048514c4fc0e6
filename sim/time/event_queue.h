// A priority queue of events in virtual time. Entries are popped in ascending order of (time,
// priority, sequence number). Sequence numbers are unique and follow insertion order, so ties are
// broken deterministically. push() returns a handle for cancelling or rescheduling the entry.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <utility>
#include <vector>

#include "sim/base/assert.h"
#include "sim/time/instant.h"

namespace slotlab::sim {

// Identifies a queue entry and holds its sort key. A default-constructed handle is null.
struct TimerHandle {
  Instant at;
  std::uint8_t priority = 0;
  std::uint64_t sequence = 0;  // 0 for a null handle
  std::uint32_t entry = 0;     // position in the queue's entry table

  auto operator<=>(const TimerHandle&) const = default;
  explicit operator bool() const { return sequence != 0; }
};

// A binary heap of handles plus a table of entries. Cancelling and postponing are lazy: the stale
// handle stays in the heap and is dropped or reinserted when it reaches the top. This is cheap for
// typical timers, which are postponed many times and expire once. A handle that precedes the whole
// heap, as that of a message usually does, is kept in a short sorted list instead.
template <class Payload>
class EventQueue {
 public:
  TimerHandle push(Instant at, std::uint8_t priority, Payload payload) {
    if (free_.empty()) {
      free_.push_back(static_cast<std::uint32_t>(entries_.size()));
      entries_.emplace_back();
    }
    const std::uint32_t entry = free_.back();
    free_.pop_back();
    const TimerHandle handle{at, priority, ++last_sequence_, entry};
    entries_[entry] = {.handle = handle, .payload = std::move(payload)};
    add(handle);
    return handle;
  }

  // Returns false if the handle is null or its entry was already popped or cancelled.
  bool cancel(TimerHandle handle) {
    if (!contains(handle)) return false;
    release(handle.entry);
    discard_stale();
    return true;
  }
  bool contains(TimerHandle handle) const {
    return handle && handle.entry < entries_.size() &&
           entries_[handle.entry].handle.sequence == handle.sequence;
  }
  // Equivalent to cancel() followed by push(). Returns the new handle. REQUIRES: contains(handle).
  TimerHandle reschedule(TimerHandle handle, Instant at) {
    SIM_ASSERT(contains(handle));
    HeapEntry& entry = entries_[handle.entry];
    entry.handle = {at, handle.priority, ++last_sequence_, handle.entry};
    if (at < entry.in_heap_at) add(entry.handle);
    discard_stale();
    return entry.handle;
  }

  bool empty() const { return size() == 0; }
  std::size_t size() const { return entries_.size() - free_.size(); }

  // The time of the first entry. REQUIRES: !empty().
  Instant next_time() const {
    SIM_ASSERT(!empty());
    return first().at;
  }

  // Removes and returns the first entry. REQUIRES: !empty().
  std::pair<TimerHandle, Payload> pop() {
    SIM_ASSERT(!empty());
    std::pair<TimerHandle, Payload> out{first(), std::move(entries_[first().entry].payload)};
    release(first().entry);
    discard_stale();
    return out;
  }

 private:
  struct HeapEntry {
    TimerHandle handle = {};    // null if this entry is free
    std::uint64_t in_heap = 0;  // sequence number of this entry's handle in the heap
    Payload payload = {};
    Instant in_heap_at = handle.at;
  };
  struct IsLater {  // a functor, so that the heap algorithms inline it
    bool operator()(const TimerHandle& a, const TimerHandle& b) const {
      if (a.at != b.at) return b.at < a.at;
      return a.priority != b.priority ? b.priority < a.priority : b.sequence < a.sequence;
    }
  };

  static constexpr std::size_t kMaxEarly = 32;

  const TimerHandle& first() const { return early_.empty() ? heap_.front() : early_.back(); }
  void add(TimerHandle handle) {
    entries_[handle.entry].in_heap = handle.sequence;
    entries_[handle.entry].in_heap_at = handle.at;
    if (heap_.empty() || IsLater{}(heap_.front(), handle)) {
      early_.push_back(handle);
      auto at = early_.end() - 1;
      for (; at != early_.begin() && IsLater{}(handle, at[-1]); --at) *at = at[-1];
      *at = handle;
      if (early_.size() <= kMaxEarly) return;
      handle = early_.front();
      early_.erase(early_.begin());
    }
    // Many timers are cancelled long before they are due. They would make the heap ever deeper.
    if (heap_.size() > 2 * entries_.size()) {
      std::erase_if(heap_, [&](const TimerHandle& each) {
        return entries_[each.entry].in_heap != each.sequence;
      });
      std::make_heap(heap_.begin(), heap_.end(), IsLater{});
    }
    heap_.push_back(handle);
    std::push_heap(heap_.begin(), heap_.end(), IsLater{});
  }
  void release(std::uint32_t entry) {
    entries_[entry].handle = {};
    entries_[entry].in_heap = 0;
    free_.push_back(entry);
  }
  // Drops or reinserts stale handles until the first is current.
  void discard_stale() {
    while (!early_.empty() || !heap_.empty()) {
      const std::uint64_t sequence = first().sequence;
      HeapEntry& entry = entries_[first().entry];
      if (entry.handle.sequence == sequence) return;
      if (early_.empty()) std::pop_heap(heap_.begin(), heap_.end(), IsLater{});
      (early_.empty() ? heap_ : early_).pop_back();
      if (entry.in_heap == sequence) add(entry.handle);
    }
  }

  std::vector<TimerHandle> early_;  // in descending order, and earlier than all of `heap_`
  std::vector<TimerHandle> heap_;
  std::vector<HeapEntry> entries_;
  std::vector<std::uint32_t> free_;
  std::uint64_t last_sequence_ = 0;
};

}  // namespace slotlab::sim
