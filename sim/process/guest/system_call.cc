// The table of simulated system calls, and the calls that describe the machine.
#include "sim/process/guest/system_call.h"

#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/utsname.h>

#include <array>
#include <utility>

#include "sim/process/guest/guest.h"

namespace slotlab::sim::process::guest {
namespace {

constexpr long kUserId = 1000;
constexpr long kClone3 = 435;  // missing from older kernel headers

long sys_gettimeofday(timeval* out, struct timezone* zone) {
  timespec time;
  sys_clock_gettime(CLOCK_REALTIME, &time);
  if (out != nullptr) *out = {time.tv_sec, time.tv_nsec / 1000};
  if (zone != nullptr) *zone = {};
  return 0;
}

long sys_time(long* out) {
  timespec time;
  sys_clock_gettime(CLOCK_REALTIME, &time);
  if (out != nullptr) *out = time.tv_sec;
  return time.tv_sec;
}

long sys_setitimer(int, const itimerval* timer, itimerval* previous) {
  if (timerisset(&timer->it_value)) terminate(GuestOutcome::escaped, SYS_setitimer);
  if (previous != nullptr) *previous = {};
  return 0;
}

long sys_getrusage(int, rusage* out) {
  *out = {};
  return 0;
}

long sys_prlimit(int, int resource, const rlimit*, rlimit* out) {
  rlim_t limit = RLIM_INFINITY;
  if (resource == RLIMIT_NOFILE) limit = kMaxDescriptors;
  if (resource == RLIMIT_STACK) limit = 8 << 20;
  if (out != nullptr) *out = {limit, limit};
  return 0;
}

long sys_uname(utsname* out) {
  *out = {"Linux", "slotlab", "6.1.0", "simulated", "x86_64", ""};
  return 0;
}

long sys_sysinfo(struct sysinfo* out) {
  std::memset(out, 0, sizeof *out);
  out->totalram = out->freeram = 16UL << 30;
  out->mem_unit = 1;
  return 0;
}

long sys_sched_getaffinity(int, std::size_t size, std::uint64_t* mask) {
  if (size < sizeof *mask) return -EINVAL;
  *mask = 1;
  return sizeof *mask;
}

long sys_rt_sigprocmask(int, const void*, std::uint64_t* previous) {
  if (previous != nullptr) *previous = 0;
  return 0;
}

long sys_ioctl(File&, unsigned request) {
  constexpr unsigned kTcgets2 = 0x802c542a;  // its header conflicts with those of libc
  if (request == TCGETS || request == kTcgets2 || request == TIOCGWINSZ) return -ENOTTY;
  terminate(GuestOutcome::escaped, SYS_ioctl);
}

long sys_nanosleep(const timespec* time) { return sys_clock_nanosleep(CLOCK_MONOTONIC, 0, time); }
long sys_pipe(int* descriptors) { return sys_pipe2(descriptors, 0); }
long sys_accept(File& listener, void* address, socklen_t* size) {
  return sys_accept4(listener, address, size, 0);
}
long sys_epoll_create() { return install(open_file(File::Kind::epoll, 0)); }
long sys_getpid() { return task->pid; }
long sys_getppid() { return task->parent_pid == 0 ? 1 : task->parent_pid; }
long sys_exit_group(int status) { terminate(GuestOutcome::exited, status & 0xff); }

template <class T>
T from_register(long value) {
  if constexpr (std::is_same_v<T, File&>) {
    return *find_file(static_cast<int>(value));
  } else if constexpr (std::is_pointer_v<T>) {
    return reinterpret_cast<T>(value);
  } else {
    return static_cast<T>(value);
  }
}

// Converts the registers to the parameters of `function`. Only the first may be a File&.
template <class... Parameters>
long invoke(long (*function)(Parameters...), const SystemCall& call) {
  constexpr bool kTakesFile = (std::is_same_v<Parameters, File&> || ...);
  if (kTakesFile && find_file(static_cast<int>(call.args[0])) == nullptr) return -EBADF;
  const auto apply = [&]<std::size_t... kIndex>(std::index_sequence<kIndex...>) {
    return function(from_register<Parameters>(call.args[kIndex])...);
  };
  return apply(std::index_sequence_for<Parameters...>());
}

template <auto kFunction>
long calls(const SystemCall& call) {
  return invoke(kFunction, call);
}

template <long kResult>
long returns(const SystemCall&) {
  return kResult;
}

using Handler = long (*)(const SystemCall&);

constexpr std::pair<std::size_t, Handler> kHandlerList[] = {
    // Time, threads, processes and signals.
    {SYS_clock_gettime, calls<sys_clock_gettime>},
    {SYS_gettimeofday, calls<sys_gettimeofday>},
    {SYS_time, calls<sys_time>},
    {SYS_nanosleep, calls<sys_nanosleep>},
    {SYS_clock_nanosleep, calls<sys_clock_nanosleep>},
    {SYS_setitimer, calls<sys_setitimer>},
    {SYS_sched_yield, calls<sys_sched_yield>},
    {SYS_futex, calls<sys_futex>},
    {SYS_clone, calls<sys_clone>},
    {SYS_exit, calls<sys_exit>},
    {SYS_exit_group, calls<sys_exit_group>},
    {SYS_wait4, calls<sys_wait4>},
    {SYS_getpid, calls<sys_getpid>},
    {SYS_getppid, calls<sys_getppid>},
    {SYS_gettid, calls<sys_gettid>},
    {SYS_kill, calls<sys_kill>},
    {SYS_tgkill, calls<sys_tgkill>},
    {SYS_rt_sigaction, calls<sys_rt_sigaction>},
    {SYS_rt_sigprocmask, calls<sys_rt_sigprocmask>},
    // Descriptors.
    {SYS_read, calls<sys_read>},
    {SYS_write, calls<sys_write>},
    {SYS_writev, calls<sys_writev>},
    {SYS_close, calls<sys_close>},
    {SYS_dup, calls<sys_dup>},
    {SYS_dup2, calls<sys_dup2>},
    {SYS_dup3, calls<sys_dup2>},
    {SYS_fcntl, calls<sys_fcntl>},
    {SYS_ioctl, calls<sys_ioctl>},
    {SYS_pipe, calls<sys_pipe>},
    {SYS_pipe2, calls<sys_pipe2>},
    {SYS_eventfd2, calls<sys_eventfd2>},
    {SYS_epoll_create, calls<sys_epoll_create>},
    {SYS_epoll_create1, calls<sys_epoll_create>},
    {SYS_epoll_ctl, calls<sys_epoll_ctl>},
    {SYS_epoll_wait, calls<sys_epoll_wait>},
    {SYS_epoll_pwait, calls<sys_epoll_wait>},
    {SYS_poll, calls<sys_poll>},
    {SYS_select, calls<sys_select>},
    {SYS_pselect6, calls<sys_pselect>},
    // Sockets.
    {SYS_socket, calls<sys_socket>},
    {SYS_bind, calls<sys_bind>},
    {SYS_listen, calls<sys_listen>},
    {SYS_connect, calls<sys_connect>},
    {SYS_accept, calls<sys_accept>},
    {SYS_accept4, calls<sys_accept4>},
    {SYS_getsockname, calls<sys_getsockname>},
    {SYS_getpeername, calls<sys_getpeername>},
    {SYS_getsockopt, calls<sys_getsockopt>},
    {SYS_setsockopt, calls<sys_setsockopt>},
    {SYS_shutdown, calls<sys_shutdown>},
    {SYS_recvfrom, calls<sys_recvfrom>},
    {SYS_sendto, calls<sys_sendto>},
    // Files.
    {SYS_open, calls<sys_open>},
    {SYS_openat, calls<sys_openat>},
    {SYS_pread64, calls<sys_pread>},
    {SYS_lseek, calls<sys_lseek>},
    {SYS_fstat, calls<sys_fstat>},
    {SYS_stat, calls<sys_stat>},
    {SYS_lstat, calls<sys_stat>},
    {SYS_newfstatat, calls<sys_newfstatat>},
    {SYS_access, calls<sys_access>},
    {SYS_chmod, calls<sys_access>},
    {SYS_ftruncate, calls<sys_ftruncate>},
    {SYS_truncate, calls<sys_truncate>},
    {SYS_fsync, calls<sys_fsync>},
    {SYS_fdatasync, calls<sys_fsync>},
    {SYS_rename, calls<sys_rename>},
    {SYS_unlink, calls<sys_unlink>},
    {SYS_mkdir, calls<sys_mkdir>},
    {SYS_rmdir, calls<sys_rmdir>},
    {SYS_getdents64, calls<sys_getdents64>},
    {SYS_getcwd, calls<sys_getcwd>},
    {SYS_chdir, calls<sys_chdir>},
    {SYS_mmap, calls<sys_mmap>},
    {SYS_readlink, returns<-ENOENT>},
    {SYS_readlinkat, returns<-ENOENT>},
    {SYS_umask, returns<022>},
    // The machine.
    {SYS_getrandom, calls<sys_getrandom>},
    {SYS_getrusage, calls<sys_getrusage>},
    {SYS_prlimit64, calls<sys_prlimit>},
    {SYS_uname, calls<sys_uname>},
    {SYS_sysinfo, calls<sys_sysinfo>},
    {SYS_sched_getaffinity, calls<sys_sched_getaffinity>},
    {SYS_getuid, returns<kUserId>},
    {SYS_geteuid, returns<kUserId>},
    {SYS_getgid, returns<kUserId>},
    {SYS_getegid, returns<kUserId>},
    // Hints, and settings without an effect on one program per machine.
    {SYS_flock, returns<0>},
    {SYS_fchmod, returns<0>},
    {SYS_fadvise64, returns<0>},
    {SYS_sync_file_range, returns<0>},
    {SYS_sched_setaffinity, returns<0>},
    {SYS_set_robust_list, returns<0>},
    {SYS_sigaltstack, returns<0>},
    // Optional features, for which callers have a fallback.
    {SYS_prctl, returns<-EINVAL>},
    {SYS_statfs, returns<-ENOSYS>},
    {SYS_statx, returns<-ENOSYS>},
    {kClone3, returns<-ENOSYS>},
};

constexpr auto kHandlers = [] {
  std::array<Handler, kClone3 + 1> table = {};
  for (const auto& [number, handler] : kHandlerList) table[number] = handler;
  return table;
}();

}  // namespace

long simulate(const SystemCall& call) {
  if (task == nullptr && is_simulated) attach();
  if (!is_simulated) return native_syscall(call.number, call.args);
  const auto number = static_cast<std::size_t>(call.number);
  if (number >= kHandlers.size() || kHandlers[number] == nullptr) {
    terminate(GuestOutcome::escaped, static_cast<int>(number));
  }
  in_system_call = true;
  trap_context = static_cast<ucontext_t*>(call.context);
  const long result = kHandlers[number](call);
  in_system_call = false;
  if (hang_detected) terminate(GuestOutcome::hung, 0);
  return result;
}

}  // namespace slotlab::sim::process::guest
