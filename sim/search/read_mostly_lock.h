// A reader-writer lock with cheap read locking. std::shared_mutex has a single reader count, whose
// cache line is heavily contended at millions of acquisitions per second. Here each thread sets a
// flag on its own cache line, and a writer scans all flags.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <mutex>

namespace slotlab::sim {

inline constexpr unsigned kSeats = 128;
// Two cache lines, because CPUs prefetch lines in pairs.
inline constexpr std::size_t kOwnLines = 128;

// Assigns the calling thread an index, which is released at thread exit. See this_thread_index().
unsigned take_seat();
inline constinit thread_local unsigned seat_of_this_thread = kSeats;

// Returns an index below kMaxReaderThreads that is unique among live threads.
// ERRORS: fails an assertion if more than kMaxReaderThreads live threads have called it.
inline unsigned my_seat() {
  return seat_of_this_thread < kSeats ? seat_of_this_thread : take_seat();
}

class ReadMostlyLock {
 public:
  void lock_shared() {
    Seat& seat = seats_[my_seat()];
    while (true) {
      // Both sides use sequential consistency, so if a reader and a writer race, at least one of
      // them sees the other's flag.
      seat.reading.store(true);
      if (!writing_.load()) return;
      seat.reading.store(false);
      writing_.wait(true);
    }
  }
  void unlock_shared() { seats_[my_seat()].reading.store(false, std::memory_order_release); }
  void lock();
  void unlock();

 private:
  struct alignas(kOwnLines) Seat {
    std::atomic<bool> reading{false};
  };
  std::array<Seat, kSeats> seats_;
  std::atomic<bool> writing_{false};
  std::mutex writers_;
};

}  // namespace slotlab::sim
