// The protocol by which the coordinator and the guests take turns. The coordinator writes an order
// to a guest's mailbox and waits for the outcome; both words are futexes. The control block
// precedes the Kernel in the shared mapping, and is not part of a snapshot.
#pragma once

#include <cstddef>
#include <cstdint>

#include "sim/process/kernel.h"

namespace slotlab::sim::process {

// The real descriptors with which a guest starts.
inline constexpr int kLibraryDescriptor = 3;
inline constexpr int kMemoryDescriptor = 4;
inline constexpr int kCoverageDescriptor = 5;  // an array of ControlBlock::counter_count Counters

inline constexpr std::uint32_t kMaxGuests = 8192;  // including the copies in snapshots

enum class GuestOrder : int {
  none,
  run,   // continue as ControlBlock::task until all threads block
  copy,  // create a suspended copy that uses ControlBlock::new_mailbox
  exit,  // add the coverage counters to their totals, and exit without an outcome
};

enum class GuestOutcome : int {
  none,
  blocked,
  copied,    // `code` is the real process ID
  exited,    // `code` is the exit status
  signaled,  // `code` is the signal; `text` has one function name per line
  hung,      // `text` as above
  escaped,   // `code` is the number of an unsupported system call; `text` as above
  failed,    // `text` is the reason
};

// One of the 64-bit execution counters in a coverage build.
struct Counter {
  std::uint64_t offset;  // its address minus that of the program's entry point, modulo 2^64
  std::uint64_t total;   // over all processes that have ended
};

struct ControlBlock {
  GuestOutcome outcome;
  int code;
  int coordinator_pid;
  bool debuggable;
  std::uint32_t new_mailbox;  // also of a program that is starting
  std::size_t counter_count;  // of a program that is starting
  bool saves_coverage;        // that program starts with the totals, and is not simulated
  Ref<Task> task;
  char text[1024];
  GuestOrder mailboxes[kMaxGuests];
};

inline constexpr std::size_t kKernelOffset = std::size_t{36} << 10;
inline constexpr std::size_t kSharedBytes = kKernelOffset + kKernelBytes;
static_assert(sizeof(ControlBlock) <= kKernelOffset);

}  // namespace slotlab::sim::process
