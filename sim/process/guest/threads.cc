// Threads, child processes and time. Threads are coroutines on one kernel thread, which makes their
// order deterministic and lets fork copy them all. libc still allocates their stacks and
// thread-local storage, and builds its locks on the simulated futex.
#include <asm/prctl.h>
#include <linux/futex.h>
#include <sched.h>
#include <sys/wait.h>

#include <algorithm>
#include <bit>
#include <span>

#include "sim/process/guest/guest.h"
#include "sim/random/random.h"

asm(R"(
  .pushsection .text
  .globl switch_stack, return_zero
  .hidden switch_stack, return_zero
switch_stack:
  push %rbp; push %rbx; push %r12; push %r13; push %r14; push %r15
  mov %rsp, (%rdi)
  mov %rsi, %rsp
  pop %r15; pop %r14; pop %r13; pop %r12; pop %rbx; pop %rbp
  ret
return_zero:
  xor %eax, %eax
  ret
  .popsection
)");
extern "C" void switch_stack(long** save, long* load);
extern "C" void return_zero();

namespace slotlab::sim::process::guest {
namespace {

constexpr std::size_t kMaxThreads = 64;
constexpr std::int64_t kSecond = 1'000'000;
// Limits per activation, after which busy waiting lets time pass.
constexpr unsigned kMaxIdlePolls = 200;
constexpr unsigned kMaxClockReads = 1'000'000;
constexpr std::int64_t kPollingPause = 1000;
constexpr unsigned kPollsBetweenPauses = 10;
// A process is busy once it exceeds kMaxClockReads, or its CPU time with kMinBusyClockReads. Until
// it waits for input again, each read of the clock takes at least kBusyPause. It hangs if it does
// not poll for kMaxBusyTime, which exceeds the servers' default busy-reply-threshold of 5 s.
constexpr unsigned kMinBusyClockReads = 20;
constexpr std::int64_t kBusyPause = 5000;
constexpr std::int64_t kMaxBusyTime = 30 * kSecond;

struct Thread {
  int tid = 0;  // 0: the entry is unused
  long tls = 0;
  long* stack = nullptr;
  int* exit_futex = nullptr;
  std::int64_t wake_time = 0;
  int* awaited_futex = nullptr;
  bool awaits_change = false;
  std::uint64_t seen_changes = 0;
  std::uint64_t pending_signals = 0;
};

Thread thread_table[kMaxThreads];
std::span<Thread> threads(thread_table, 1);
Thread* current = thread_table;
unsigned idle_polls = 0, clock_reads = 0;
volatile bool is_busy = false;
std::int64_t busy_time = 0;  // since the last poll

bool is_runnable(const Thread& thread) {
  if (thread.tid == 0) return false;
  return thread.wake_time <= local_time() ||
         (thread.pending_signals | task->pending_signals) != 0 ||
         (thread.awaits_change && thread.seen_changes != machine().changes);
}

// Selects round-robin, and suspends the process while no thread can run.
Thread& await_runnable_thread() {
  const auto position = static_cast<std::size_t>(current - thread_table);
  while (true) {
    task->wake_time = kNoDeadline;
    for (std::size_t i = 1; i <= threads.size(); ++i) {
      Thread& thread = threads[(position + i) % threads.size()];
      if (is_runnable(thread)) return thread;
      if (thread.tid != 0) task->wake_time = std::min(task->wake_time, thread.wake_time);
    }
    task->seen_changes = machine().changes;
    idle_polls = clock_reads = 0;
    suspend();
  }
}

// As in the kernel, a handler sees the address of the system call that will be restarted. From
// version 2.41, glibc cancels a blocked thread only if this address is a cancellation point.
void raise_pending(std::uint64_t& signals) {
  constexpr greg_t kSystemCallBytes = 2;
  while (signals != 0) {
    const int signal = std::countr_zero(signals) + 1;
    signals &= ~signal_bit(signal);
    ucontext_t context = {};
    if (trap_context != nullptr) {
      context.uc_mcontext = trap_context->uc_mcontext;
      context.uc_mcontext.gregs[REG_RIP] -= kSystemCallBytes;
    }
    ucontext_t* const own_context = trap_context;  // the handler may make system calls
    raise_signal(signal, &context);
    trap_context = own_context;
  }
}

void block(std::int64_t deadline, bool until_change = false) {
  Thread& self = *current;
  self.wake_time = deadline;
  self.awaits_change = until_change;
  self.seen_changes = machine().changes;
  current = &await_runnable_thread();
  if (current != &self) {
    call_native(SYS_arch_prctl, ARCH_SET_FS, current->tls);
    in_system_call = false;  // a new thread continues in the program
    ucontext_t* const own_context = trap_context;
    switch_stack(&self.stack, current->stack);
    trap_context = own_context;
    in_system_call = true;
  }
  raise_pending(self.pending_signals);
  raise_pending(task->pending_signals);
}

// The pauses grow, because the program may compute for a long time between two reads.
void spend_busy_time() {
  const std::int64_t pause = std::max(kBusyPause, busy_time / 16);
  const std::int64_t deadline = local_time() + pause;
  while (local_time() < deadline) block(deadline);
  busy_time += pause;
  if (busy_time > kMaxBusyTime) hang_detected = true;
}

// Returns what the clock shows at local time 0.
std::int64_t clock_origin(int clock) {
  const bool is_wall_clock = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  return kernel().start_unix_seconds * kSecond + (is_wall_clock ? machine().wall_clock_offset : 0);
}

std::int64_t to_deadline(const timespec& time, int clock, bool absolute) {
  return to_microseconds(time) + (absolute ? -clock_origin(clock) : local_time());
}

long wake_futex(const int* word, int limit) {
  long woken = 0;
  for (Thread& thread : threads) {
    if (thread.tid == 0 || thread.awaited_futex != word || woken == limit) continue;
    thread.awaited_futex = nullptr;
    thread.wake_time = 0;
    ++woken;
  }
  return woken;
}

long create_thread(long* stack, int* parent_tid, int* child_tid, long tls) {
  Thread* const thread = std::ranges::find(thread_table, 0, &Thread::tid);
  if (thread == std::end(thread_table)) fail_simulation("a process has more than 64 threads");
  if (thread == thread_table + threads.size()) threads = {thread_table, threads.size() + 1};
  // Build a frame for switch_stack() that continues after the system call, with result 0.
  const greg_t* const registers = trap_context->uc_mcontext.gregs;
  *--stack = registers[REG_RIP];
  *--stack = to_register(return_zero);
  for (const int saved : {REG_RBP, REG_RBX, REG_R12, REG_R13, REG_R14, REG_R15})
    *--stack = registers[saved];
  *thread = {.tid = kernel().next_pid++, .tls = tls, .stack = stack, .exit_futex = child_tid};
  return *parent_tid = thread->tid;
}

Task& create_child_task() {
  Task::Child* const entry = std::ranges::find(task->children, 0, &Task::Child::pid);
  if (entry == std::end(task->children)) fail_simulation("a process has more than 16 children");
  Task& child = kernel().create<Task>();
  child.machine = task->machine;
  child.pid = kernel().next_pid++;
  child.parent_pid = task->pid;
  std::ranges::copy(task->files, child.files);
  for (const Ref<File> file : child.files) {
    if (file) ++kernel()[file].references;
  }
  *entry = {child.pid, kernel().ref(child)};
  return child;
}

// The coordinator copies the suspended process, and runs the copy as the new task.
long fork_process(int* child_tid) {
  const Task& child = create_child_task();
  const int pid = child.pid;
  kernel().submit({Request::Type::fork, kernel().ref(child).offset});
  task->wake_time = 0;
  suspend();
  if (task->pid != pid) return pid;
  for (Thread& thread : threads) thread.tid = 0;
  current->tid = pid;
  if (child_tid != nullptr) *child_tid = pid;
  spend_time(machine().call_times.fork);
  raise_pending(task->pending_signals);
  return 0;
}

}  // namespace

void initialize_threads() {
  current->tid = task->pid;
  call_native(SYS_arch_prctl, ARCH_GET_FS, &current->tls);
}

std::int64_t to_microseconds(const timespec& time) {
  return std::min(time.tv_sec, kNoDeadline / kSecond / 2) * kSecond + (time.tv_nsec + 999) / 1000;
}

void await_change(std::int64_t deadline) {
  is_busy = false;
  busy_time = 0;
  block(deadline, true);
}

void spend_time(CallTimes::Range range) {
  if (range.max == 0) return;
  const auto count = static_cast<std::uint64_t>(range.max - range.min + 1);
  const auto extra = static_cast<std::int64_t>(splitmix64(machine().call_times.random) % count);
  task->busy_until = kernel().now + range.min + extra;
  task->wake_time = 0;
  while (kernel().now < task->busy_until) suspend();
  task->busy_until = 0;
}

bool start_busy_period() {
  if (is_busy || clock_reads < kMinBusyClockReads) return false;
  is_busy = true;
  return true;
}

void throttle_polling() {
  busy_time = 0;
  if (++idle_polls <= kMaxIdlePolls) return;
  await_change(local_time() + kPollingPause);
  idle_polls = kMaxIdlePolls - kPollsBetweenPauses;
}

void note_progress() { idle_polls = 0; }

long sys_clock_gettime(int clock, timespec* time) {
  if (++clock_reads > kMaxClockReads) is_busy = true;
  if (is_busy) spend_busy_time();
  *time = {};
  if (clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID) return 0;
  const std::int64_t now = clock_origin(clock) + local_time();
  time->tv_sec = now / kSecond;
  time->tv_nsec = now % kSecond * 1000;
  return 0;
}

long sys_clock_nanosleep(int clock, int flags, const timespec* time) {
  const std::int64_t deadline = to_deadline(*time, clock, (flags & TIMER_ABSTIME) != 0);
  if (deadline <= local_time()) return sys_sched_yield();
  while (local_time() < deadline) block(deadline);
  return 0;
}

long sys_sched_yield() {
  throttle_polling();
  block(0);
  return 0;
}

long sys_futex(int* word, int operation, int value, const timespec* timeout) {
  const int clock = (operation & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  operation &= FUTEX_CMD_MASK;
  if (operation == FUTEX_WAKE) return wake_futex(word, value);
  if (operation != FUTEX_WAIT && operation != FUTEX_WAIT_BITSET)
    terminate(GuestOutcome::escaped, SYS_futex);
  if (*word != value) return -EAGAIN;
  const std::int64_t deadline = timeout == nullptr
                                    ? kNoDeadline
                                    : to_deadline(*timeout, clock, operation == FUTEX_WAIT_BITSET);
  current->awaited_futex = word;
  block(deadline);
  const bool woken = current->awaited_futex == nullptr;
  current->awaited_futex = nullptr;
  return woken || local_time() < deadline ? 0 : -ETIMEDOUT;
}

long sys_clone(unsigned long flags, long* stack, int* parent_tid, int* child_tid, long tls) {
  constexpr unsigned long kThread =
      CLONE_THREAD | CLONE_SETTLS | CLONE_PARENT_SETTID | CLONE_CHILD_CLEARTID;
  constexpr unsigned long kFork = CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID | SIGCHLD;
  if ((flags & kThread) == kThread) return create_thread(stack, parent_tid, child_tid, tls);
  if ((flags & ~kFork) != 0 || stack != nullptr) terminate(GuestOutcome::escaped, SYS_clone);
  return fork_process((flags & CLONE_CHILD_SETTID) != 0 ? child_tid : nullptr);
}

long sys_exit(int status) {
  current->tid = 0;
  if (std::ranges::all_of(threads, [](const Thread& thread) { return thread.tid == 0; })) {
    terminate(GuestOutcome::exited, status & 0xff);
  }
  if (current->exit_futex != nullptr) {
    *current->exit_futex = 0;
    wake_futex(current->exit_futex, 1);
  }
  while (true) block(kNoDeadline);
}

long sys_gettid() { return current->tid; }

long sys_tgkill(int pid, int tid, int signal) {
  // libc recorded the real ID of the main thread before the library was loaded.
  const auto thread = std::ranges::find(threads, std::max(tid, task->pid), &Thread::tid);
  if (pid != task->pid || thread == threads.end()) return -ESRCH;
  if (!is_signal(signal)) return signal == 0 ? 0 : -EINVAL;
  if (&*thread == current) {
    raise_signal(signal, trap_context);
  } else {
    thread->pending_signals |= signal_bit(signal);
  }
  return 0;
}

long sys_wait4(int pid, int* status, int options) {
  throttle_polling();
  while (true) {
    bool has_child = false;
    for (Task::Child& child : task->children) {
      if (child.pid == 0 || (pid > 0 && pid != child.pid)) continue;
      has_child = true;
      if (child.task) continue;
      if (status != nullptr) *status = child.wait_status;
      const int reaped = child.pid;
      child = {};
      return reaped;
    }
    if (!has_child) return -ECHILD;
    if ((options & WNOHANG) != 0) return 0;
    await_change(kNoDeadline);
  }
}

}  // namespace slotlab::sim::process::guest
