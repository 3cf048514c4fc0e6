// A reader-writer lock with cheap read locking. std::shared_mutex has a single reader count, whose
// cache line is heavily contended at millions of acquisitions per second. Here each thread sets a
// flag on its own cache line, and a writer scans all flags.
#pragma once

#include <array>
#include <atomic>
#include <mutex>

namespace slotlab::sim {

inline constexpr unsigned kMaxReaderThreads = 128;
// Two cache lines, because CPUs prefetch lines in pairs.
inline constexpr std::size_t kFalseSharingBytes = 128;

// Assigns the calling thread an index, which is released at thread exit. See this_thread_index().
unsigned acquire_thread_index();
inline constinit thread_local unsigned cached_thread_index = kMaxReaderThreads;

// Returns an index below kMaxReaderThreads that is unique among live threads.
// ERRORS: fails an assertion if more than kMaxReaderThreads live threads have called it.
inline unsigned this_thread_index() {
  return cached_thread_index < kMaxReaderThreads ? cached_thread_index : acquire_thread_index();
}

class ReadMostlyLock {
 public:
  void lock_shared() {
    ReaderFlag& reader = readers_[this_thread_index()];
    while (true) {
      // Both sides use sequential consistency, so if a reader and a writer race, at least one of
      // them sees the other's flag.
      reader.reading.store(true);
      if (!writing_.load()) return;
      reader.reading.store(false);
      writing_.wait(true);
    }
  }
  void unlock_shared() {
    readers_[this_thread_index()].reading.store(false, std::memory_order_release);
  }
  void lock();
  void unlock();

 private:
  struct alignas(kFalseSharingBytes) ReaderFlag {
    std::atomic<bool> reading{false};
  };
  std::array<ReaderFlag, kMaxReaderThreads> readers_;
  std::atomic<bool> writing_{false};
  std::mutex writers_;
};

}  // namespace slotlab::sim
