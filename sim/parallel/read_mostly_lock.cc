// A thread gets the lowest free index on first use and releases it when it exits.
#include "sim/parallel/read_mostly_lock.h"

#include <thread>

#include "sim/base/assert.h"

namespace slotlab::sim {

namespace {

std::mutex thread_index_mutex;
std::array<bool, kMaxReaderThreads> thread_index_used{};

struct ThreadRegistration {
  unsigned thread_index = 0;
  ThreadRegistration() {
    const std::lock_guard lock(thread_index_mutex);
    while (thread_index < kMaxReaderThreads && thread_index_used[thread_index]) ++thread_index;
    SIM_ASSERT(thread_index < kMaxReaderThreads, "too many reader threads");
    thread_index_used[thread_index] = true;
  }
  ~ThreadRegistration() {
    const std::lock_guard lock(thread_index_mutex);
    thread_index_used[thread_index] = false;
  }
  ThreadRegistration(const ThreadRegistration&) = delete;
  ThreadRegistration& operator=(const ThreadRegistration&) = delete;
};

}  // namespace

unsigned acquire_thread_index() {
  thread_local const ThreadRegistration registration;
  cached_thread_index = registration.thread_index;
  return registration.thread_index;
}

void ReadMostlyLock::lock() {
  writers_.lock();
  writing_.store(true);
  for (ReaderFlag& reader : readers_) {
    // Readers hold the lock for about a microsecond, so spin briefly before yielding.
    for (unsigned spin = 0; spin < 1000 && reader.reading.load(); ++spin) {
    }
    while (reader.reading.load()) std::this_thread::yield();
  }
}

void ReadMostlyLock::unlock() {
  writing_.store(false);
  writing_.notify_all();
  writers_.unlock();
}

}  // namespace slotlab::sim
