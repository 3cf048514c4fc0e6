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
struct Ticket {
  Instant at;
  std::uint8_t priority = 0;
  std::uint64_t sequence = 0;  // 0 for a null handle
  std::uint32_t seat = 0;  // position in the queue's entry table

  auto operator<=>(const Ticket&) const = default;
  explicit operator bool() const { return sequence != 0; }
};

// A binary heap of handles plus a table of entries. Cancelling and postponing are lazy: the stale
// handle stays in the heap and is dropped or reinserted when it reaches the top. This is cheap for
// typical timers, which are postponed many times and expire once.
template <class Payload>
class EventQueue {
 public:
  Ticket push(Instant at, std::uint8_t priority, Payload payload) {
    std::uint32_t seat = 0;
    if (free_.empty()) {
      seat = static_cast<std::uint32_t>(seats_.size());
      seats_.emplace_back();
    } else {
      seat = free_.back();
      free_.pop_back();
    }
    const Ticket ticket{at, priority, ++last_sequence_, seat};
    seats_[seat] = {ticket, ticket.sequence, std::move(payload)};
    add(ticket);
    return ticket;
  }

  // Returns false if the handle is null or its entry was already popped or cancelled.
  bool cancel(Ticket ticket) {
    if (!holds(ticket)) return false;
    leave(ticket.seat);
    settle();
    return true;
  }
  bool holds(Ticket ticket) const {
    return ticket && ticket.seat < seats_.size() &&
           seats_[ticket.seat].ticket.sequence == ticket.sequence;
  }
  // Equivalent to cancel() followed by push(). Returns the new handle. REQUIRES: contains(handle).
  Ticket move(Ticket ticket, Instant at) {
    SIM_ASSERT(holds(ticket));
    Seat& seat = seats_[ticket.seat];
    const bool later = seat.in_heap_at <= at;
    seat.ticket = {at, ticket.priority, ++last_sequence_, ticket.seat};
    if (!later) {
      seat.in_heap = seat.ticket.sequence;
      add(seat.ticket);
    }
    settle();
    return seat.ticket;
  }

  bool empty() const { return size() == 0; }
  std::size_t size() const { return seats_.size() - free_.size(); }

  // The time of the first entry. REQUIRES: !empty().
  Instant next_time() const {
    SIM_ASSERT(!empty());
    return heap_.front().at;
  }

  // Removes and returns the first entry. REQUIRES: !empty().
  std::pair<Ticket, Payload> pop() {
    SIM_ASSERT(!empty());
    const Ticket first = heap_.front();
    std::pair<Ticket, Payload> out{first, std::move(seats_[first.seat].payload)};
    leave(first.seat);
    settle();
    return out;
  }

 private:
  struct Seat {
    Ticket ticket = {};  // null if this entry is free
    std::uint64_t in_heap = 0;  // sequence number of this entry's handle in the heap
    Payload payload = {};
    Instant in_heap_at = ticket.at;
  };
  struct IsLater {  // a functor, so that the heap algorithms inline it
    bool operator()(const Ticket& a, const Ticket& b) const {
      if (a.at != b.at) return b.at < a.at;
      return a.priority != b.priority ? b.priority < a.priority : b.sequence < a.sequence;
    }
  };

  void add(const Ticket& ticket) {
    seats_[ticket.seat].in_heap_at = ticket.at;
    heap_.push_back(ticket);
    std::push_heap(heap_.begin(), heap_.end(), IsLater{});
  }
  void leave(std::uint32_t seat) {
    seats_[seat].ticket = {};
    seats_[seat].in_heap = 0;
    free_.push_back(seat);
  }
  // Drops or reinserts stale handles until the top of the heap is current.
  void settle() {
    while (!heap_.empty()) {
      const Ticket first = heap_.front();
      Seat& seat = seats_[first.seat];
      if (seat.ticket.sequence == first.sequence) return;
      std::pop_heap(heap_.begin(), heap_.end(), IsLater{});
      heap_.pop_back();
      if (seat.in_heap != first.sequence) continue;
      seat.in_heap = seat.ticket.sequence;
      add(seat.ticket);
    }
  }

  std::vector<Ticket> heap_;
  std::vector<Seat> seats_;
  std::vector<std::uint32_t> free_;
  std::uint64_t last_sequence_ = 0;
};

}  // namespace slotlab::sim
