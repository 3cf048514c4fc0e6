// Startup, turn-taking and termination of a guest.
#include <dlfcn.h>
#include <execinfo.h>
#include <linux/futex.h>
#include <sched.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include <algorithm>
#include <span>

#include "sim/process/guest/guest.h"

namespace slotlab::sim::process {
namespace guest {
namespace {

constexpr int kMaxFrames = 48;

ControlBlock* control = nullptr;
std::uint32_t mailbox = 0;
std::size_t counter_count = 0;
GuestOutcome final_outcome = GuestOutcome::none;

[[noreturn]] void exit_natively() {
  while (true) call_native(SYS_exit_group, 127);
}

// The totals are mapped only when they are needed, so that they do not slow down each fork.
std::span<Counter> map_counters() {
  if (counter_count == 0) return {};
  const long memory =
      call_native(SYS_mmap, 0, counter_count * sizeof(Counter), PROT_READ | PROT_WRITE,
                  MAP_SHARED | MAP_POPULATE, kCoverageDescriptor);
  if (memory < 0) exit_natively();
  return {reinterpret_cast<Counter*>(memory), counter_count};
}

// A copy of a process inherits its counters, so it counts the events before the copy once more.
void add_counters_to_totals() {
  const std::uint64_t entry = getauxval(AT_ENTRY);
  for (Counter& counter : map_counters()) {
    const std::uint64_t count = *reinterpret_cast<const std::uint64_t*>(entry + counter.offset);
    if (count != 0) __atomic_fetch_add(&counter.total, count, __ATOMIC_RELAXED);
  }
}

void set_counters_to_totals() {
  const std::uint64_t entry = getauxval(AT_ENTRY);
  for (const Counter& counter : map_counters())
    *reinterpret_cast<std::uint64_t*>(entry + counter.offset) = counter.total;
}

void report(GuestOutcome outcome) {
  __atomic_store(&control->outcome, &outcome, __ATOMIC_SEQ_CST);
  call_native(SYS_futex, &control->outcome, FUTEX_WAKE, 1);
}

[[noreturn]] void report_final_outcome() {
  report(final_outcome);
  exit_natively();
}

void bind_to_coordinator() {
  call_native(SYS_prctl, PR_SET_PDEATHSIG, SIGKILL);
  if (call_native(SYS_getppid) != control->coordinator_pid) exit_natively();
  if (control->debuggable) call_native(SYS_prctl, PR_SET_PTRACER, PR_SET_PTRACER_ANY);
}

// With CLONE_PARENT, the copy is a child of the coordinator, which reaps it.
void copy_process() {
  const std::uint32_t new_mailbox = control->new_mailbox;
  const long pid = call_native(SYS_clone, CLONE_PARENT | SIGCHLD);
  if (pid < 0) fail_simulation("cannot create a process; check the memory and 'ulimit -u'");
  if (pid == 0) {
    mailbox = new_mailbox;
    bind_to_coordinator();
  } else {
    control->code = static_cast<int>(pid);
    report(GuestOutcome::copied);
  }
}

GuestOrder await_order() {
  GuestOrder* const word = &control->mailboxes[mailbox];
  GuestOrder none = GuestOrder::none, order = none;
  while (true) {
    __atomic_exchange(word, &none, &order, __ATOMIC_SEQ_CST);
    if (order == GuestOrder::exit) {
      add_counters_to_totals();
      exit_natively();
    }
    if (order != none) return order;
    call_native(SYS_futex, word, FUTEX_WAIT, none);
  }
}

void append_text(const char* text) {
  std::strncat(control->text, text, sizeof control->text - std::strlen(control->text) - 1);
}

void record_stack() {
  void* frames[kMaxFrames];
  const int count = backtrace(frames, kMaxFrames);
  Dl_info program, frame;
  if (dladdr(reinterpret_cast<void*>(getauxval(AT_ENTRY)), &program) == 0) return;
  // Skip the frames of the program's own crash handler.
  const auto faulting = std::find(frames, frames + count, fault_address) - frames;
  for (auto i = faulting < count ? faulting : 0; i < count; ++i) {
    // A return address may already belong to the next function.
    if (dladdr(static_cast<char*>(frames[i]) - (i == faulting ? 0 : 1), &frame) == 0) continue;
    if (frame.dli_fbase != program.dli_fbase || frame.dli_sname == nullptr) continue;
    append_text(frame.dli_sname);
    append_text("\n");
  }
}

// Linked with -z initfirst, this runs before the constructors of all other libraries.
[[gnu::constructor]] void initialize() {
  // The random stack canary would show in stack dumps. No protected function is active yet.
  asm volatile("movq $0x51071a00, %fs:0x28");
  if (task == nullptr && is_simulated) attach();
}

}  // namespace

void attach() {
  const long memory =
      call_native(SYS_mmap, 0, kSharedBytes, PROT_READ | PROT_WRITE, MAP_SHARED, kMemoryDescriptor);
  if (memory < 0) exit_natively();
  control = reinterpret_cast<ControlBlock*>(memory);
  shared_kernel = reinterpret_cast<Kernel*>(memory + long{kKernelOffset});
  mailbox = control->new_mailbox;
  counter_count = control->counter_count;
  bind_to_coordinator();
  if (control->saves_coverage) {
    is_simulated = false;
    return set_counters_to_totals();
  }
  call_native(SYS_prctl, PR_SET_THP_DISABLE, 1);  // huge pages are expensive to copy on write
  install_signal_handlers();
  install_filter();
  suspend();
  initialize_threads();
}

void suspend() {
  if (final_outcome != GuestOutcome::none) report_final_outcome();
  report(GuestOutcome::blocked);
  while (await_order() == GuestOrder::copy) copy_process();
  task = &kernel()[control->task];
}

// Recording the stack of a broken process may crash, block or hang. The first outcome stands.
void terminate(GuestOutcome outcome, int code) {
  if (final_outcome == GuestOutcome::none) {
    final_outcome = outcome;
    hang_detected = false;
    in_system_call = false;
    control->code = code;
    control->text[0] = '\0';
    add_counters_to_totals();
    if (outcome != GuestOutcome::exited) record_stack();
  }
  report_final_outcome();
}

}  // namespace guest

void fail_simulation(const char* reason) {
  guest::control->text[0] = '\0';
  guest::append_text(reason);
  guest::final_outcome = GuestOutcome::failed;
  guest::report_final_outcome();
}

}  // namespace slotlab::sim::process
