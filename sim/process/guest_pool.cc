#include "sim/process/guest_pool.h"

#include <fmt/format.h>
#include <linux/futex.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <ctime>

#include "sim/base/assert.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/parallel/budget.h"
#include "sim/process/control_block.h"
#include "sim/process/embedded.h"
#include "sim/process/launch.h"

namespace slotlab::sim::process {
namespace {

// The interval at which the coordinator checks on a guest that has not reported.
constexpr timespec kWatchdogInterval = {0, 20'000'000};
// The CPU time that a hanging guest gets to record its stack, and the number of attempts.
constexpr Duration kHangReportTime = milliseconds(500);
constexpr int kMaxHangSignals = 4;
constexpr std::size_t kMaxMessageBytes = 400;

// System time is excluded, because page faults become slow when memory is scarce.
// SOURCE: Linux, make_process_cpuclock(pid, CPUCLOCK_VIRT) in include/linux/posix-timers.h.
Duration read_user_cpu_time(int pid) {
  timespec time = {};
  clock_gettime(static_cast<clockid_t>(~static_cast<unsigned>(pid) << 3 | 1), &time);
  return microseconds(static_cast<std::uint64_t>(time.tv_sec * 1'000'000 + time.tv_nsec / 1000));
}

struct LinuxPool final : GuestPool, std::enable_shared_from_this<LinuxPool> {
  explicit LinuxPool(bool debuggable) {
    void* mapping = MAP_FAILED;
    if (ftruncate(memory.descriptor(), kSharedBytes) == 0) {
      mapping =
          mmap(nullptr, kSharedBytes, PROT_READ | PROT_WRITE, MAP_SHARED, memory.descriptor(), 0);
    }
    if (mapping == MAP_FAILED) {
      throw_system_error(fmt::format(
          "cannot reserve the {} GiB of address space that each simulation needs; see 'ulimit -v'",
          kSharedBytes >> 30));
    }
    control = static_cast<ControlBlock*>(mapping);
    control->coordinator_pid = getpid();
    control->debuggable = debuggable;
    shared_kernel = new (static_cast<char*>(mapping) + kKernelOffset) Kernel();
  }
  ~LinuxPool() override { munmap(control, kSharedBytes); }

  Kernel& kernel() override { return *shared_kernel; }
  std::unique_ptr<Guest> load(const Program& program) override;

  int start(const Program& program, const MemoryFile& output) {
    control->counter_count = program.coverage ? program.coverage->counter_count : 0;
    return launch(program, memory, output);
  }

  MemoryFile memory{"slotlab-kernel"};
  ControlBlock* control = nullptr;
  Kernel* shared_kernel = nullptr;
  std::vector<bool> used_mailboxes = std::vector<bool>(kMaxGuests);
};

class LinuxGuest final : public Guest {
 public:
  // Reserves a mailbox for the process that is created next.
  LinuxGuest(std::shared_ptr<LinuxPool> pool, std::string name, bool has_coverage)
      : pool_(std::move(pool)),
        control_(*pool_->control),
        name_(std::move(name)),
        has_coverage_(has_coverage) {
    while (pool_->used_mailboxes[mailbox_]) {
      if (++mailbox_ == kMaxGuests) fail("too many processes and snapshots");
    }
    pool_->used_mailboxes[mailbox_] = true;
    control_.mailboxes[mailbox_] = GuestOrder::none;
    control_.new_mailbox = mailbox_;
    control_.outcome = GuestOutcome::none;
  }

  ~LinuxGuest() override {
    if (pid_ != 0) {
      if (has_coverage_ && awaits_order_) {
        send(GuestOrder::exit);
      } else {
        kill(pid_, SIGKILL);
      }
      while (waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) continue;
    }
    pool_->used_mailboxes[mailbox_] = false;
  }

  int pid() const override { return pid_; }

  void load(const Program& program) {
    const MemoryFile loader_output("slotlab-loader");
    pid_ = pool_->start(program, loader_output);
    while (poll_outcome() == GuestOutcome::none) {
      BudgetScope::check();
      // The loader only warns if it cannot preload the library.
      const std::string output = loader_output.read();
      const std::string message = output.substr(0, std::min(output.find('\n'), kMaxMessageBytes));
      if (pid_ == 0 || message.find("LD_PRELOAD") != std::string::npos) {
        fail("cannot be loaded into the simulation: " + (message.empty() ? "it ended" : message));
      }
    }
  }

  std::optional<Termination> run(Ref<Task> task, Duration hang_cpu_time) override {
    BudgetScope::poll();
    control_.task = task;
    send(GuestOrder::run);
    GuestOutcome outcome = poll_outcome();
    if (outcome == GuestOutcome::none) outcome = await_slow_guest(hang_cpu_time);
    if (outcome == GuestOutcome::blocked) return std::nullopt;
    return describe_end(outcome);
  }

  std::unique_ptr<Guest> copy() override {
    auto result = std::make_unique<LinuxGuest>(pool_, name_, has_coverage_);
    send(GuestOrder::copy);
    while (poll_outcome() == GuestOutcome::none) {
      if (pid_ == 0) fail_killed();
    }
    result->pid_ = control_.code;
    result->awaits_order_ = true;
    return result;
  }

 private:
  [[noreturn]] void fail(const std::string& reason) const {
    throw SimulationError(printable(name_ + ": " + reason));
  }

  [[noreturn]] void fail_killed() const {
    if (WTERMSIG(wait_status_) == SIGSYS) fail("a system call escaped the simulation");
    fail(
        fmt::format("killed from outside the simulation (signal {}); check whether the machine "
                    "is out of memory",
                    WTERMSIG(wait_status_)));
  }

  std::string read_text() const {
    return {control_.text, strnlen(control_.text, sizeof control_.text)};
  }

  void send(GuestOrder order) {
    awaits_order_ = false;
    std::atomic_ref(control_.mailboxes[mailbox_]).store(order);
    syscall(SYS_futex, &control_.mailboxes[mailbox_], FUTEX_WAKE, 1);
  }

  // Waits for at most kWatchdogInterval. Clears `pid_` if the process has ended.
  GuestOutcome poll_outcome() {
    const std::atomic_ref word(control_.outcome);
    if (word.load() == GuestOutcome::none) {
      syscall(SYS_futex, &control_.outcome, FUTEX_WAIT, 0, &kWatchdogInterval);
    }
    if (word.load() == GuestOutcome::none && pid_ != 0 &&
        waitpid(pid_, &wait_status_, WNOHANG) != 0) {
      pid_ = 0;
    }
    const GuestOutcome outcome = word.exchange(GuestOutcome::none);
    awaits_order_ = outcome == GuestOutcome::blocked || outcome == GuestOutcome::copied;
    if (outcome == GuestOutcome::failed) fail(read_text());
    return outcome;
  }

  // There is no limit on wall time: the machine may be overloaded, or a debugger attached. Returns
  // `none` if the process ends without reporting.
  GuestOutcome await_slow_guest(Duration hang_cpu_time) {
    Duration limit = read_user_cpu_time(pid_) + hang_cpu_time;
    int signals = 0;
    while (pid_ != 0) {
      BudgetScope::check();
      if (const Duration used = read_user_cpu_time(pid_); used > limit) {
        if (++signals > kMaxHangSignals) fail("hangs inside a simulated system call");
        kill(pid_, SIGXCPU);
        limit = used + kHangReportTime;
      }
      if (const GuestOutcome outcome = poll_outcome(); outcome != GuestOutcome::none)
        return outcome;
    }
    return GuestOutcome::none;
  }

  Termination describe_end(GuestOutcome outcome) const {
    if (outcome == GuestOutcome::none) {
      // After a stack overflow, no signal handler can run.
      if (WTERMSIG(wait_status_) != SIGSEGV) fail_killed();
      return {.kind = Termination::Kind::signal, .code = SIGSEGV};
    }
    Termination end{.code = control_.code};
    end.stack = map_to_vector(split_whitespace(read_text()), printable);
    if (outcome == GuestOutcome::escaped) {
      fail(fmt::format(
          "system call {} ({}){} would escape the simulation; disable the feature that uses it",
          system_call_name(end.code), end.code,
          end.stack.empty() ? "" : " in " + end.stack.front()));
    }
    if (outcome == GuestOutcome::signaled) end.kind = Termination::Kind::signal;
    if (outcome == GuestOutcome::hung) end.kind = Termination::Kind::hang;
    return end;
  }

  std::shared_ptr<LinuxPool> pool_;
  ControlBlock& control_;
  std::string name_;
  bool has_coverage_;
  bool awaits_order_ = false;  // false while it runs, and once it has reported its end
  std::uint32_t mailbox_ = 0;
  int pid_ = 0;
  int wait_status_ = 0;
};

std::unique_ptr<Guest> LinuxPool::load(const Program& program) {
  auto guest =
      std::make_unique<LinuxGuest>(shared_from_this(), program.path, program.coverage != nullptr);
  guest->load(program);
  return guest;
}

}  // namespace

std::shared_ptr<GuestPool> GuestPool::create(bool debuggable) {
  return std::make_shared<LinuxPool>(debuggable);
}

// libgcov merges and locks the files. It reports a file that it cannot open only on standard error.
// SOURCE: GCC 12, gcov_exit_open_gcda_file in libgcc/libgcov-driver-system.c.
void save_coverage(const Program& program) {
  SIM_ASSERT(program.coverage != nullptr);
  LinuxPool pool(/*debuggable=*/false);
  pool.control->saves_coverage = true;
  const MemoryFile output("slotlab-output");
  const int pid = pool.start(program, output);
  int status = 0;
  while (waitpid(pid, &status, 0) < 0 && errno == EINTR) continue;
  const std::string text = output.read();
  const std::size_t complaint = text.find("profiling:");
  if (status == 0 && complaint == text.npos) return;
  const std::string reason =
      complaint == text.npos ? "the program has failed" : text.substr(complaint);
  throw SimulationError(printable(fmt::format("{}: cannot save its coverage counters: {}",
                                              program.path, reason.substr(0, reason.find('\n')))));
}

}  // namespace slotlab::sim::process
