// The internal interface of the preload library, which implements Linux system calls on the
// simulated kernel. A sys_ function follows the call's manual page, and returns a result or a
// negated errno value. The library does not allocate, throw or use the C++ runtime.
#pragma once

#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <ucontext.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <type_traits>

#include "sim/process/control_block.h"
#include "sim/process/guest/system_call.h"

namespace slotlab::sim::process::guest {

// runtime.cc: the connection to the coordinator.

// The only instruction from which the seccomp filter lets restricted calls reach the real kernel.
extern "C" long native_syscall(long number, const long (&args)[6]);

template <class T>
long to_register(T value) {
  if constexpr (std::is_pointer_v<T>) {
    return reinterpret_cast<long>(value);
  } else {
    return static_cast<long>(value);
  }
}
template <class... Args>
long call_native(long number, Args... args) {
  return native_syscall(number, {to_register(args)...});
}

inline Kernel* shared_kernel = nullptr;
inline Task* task = nullptr;
inline bool is_simulated = true;  // false only in the process that writes the coverage files
// The shared state may be inconsistent during a system call, so a hang is reported after it.
inline volatile bool in_system_call = false;
inline volatile bool hang_detected = false;

inline Kernel& kernel() { return *shared_kernel; }
inline Machine& machine() { return kernel()[task->machine]; }

void attach();
// Returns control to the coordinator. Afterwards, this may be a copy of the process.
void suspend();
[[noreturn]] void terminate(GuestOutcome outcome, int code);

// filter.cc

void install_filter();

// threads.cc: threads are coroutines on one kernel thread. Times are in microseconds.

void initialize_threads();
inline std::int64_t local_time() { return kernel().now + machine().clock_offset; }
std::int64_t to_microseconds(const timespec& time);
// Blocks until the deadline or any change on the machine. May return early.
void await_change(std::int64_t deadline);
// Suspends all threads for a random time in `range`. Signals and input wait.
void spend_time(CallTimes::Range range);
// Lets time pass if the process keeps polling without transferring any data.
void throttle_polling();
void note_progress();
// Called in a signal handler when the process has exceeded its CPU time. Returns true if it has
// been reading its clock; time then passes at each read.
bool start_busy_period();
long sys_clock_gettime(int clock, timespec* time);
long sys_clock_nanosleep(int clock, int flags, const timespec* time);
long sys_sched_yield();
long sys_futex(int* word, int operation, int value, const timespec* timeout);
long sys_clone(unsigned long flags, long* stack, int* parent_tid, int* child_tid, long tls);
long sys_exit(int status);
long sys_gettid();
long sys_tgkill(int pid, int tid, int signal);
long sys_wait4(int pid, int* status, int options);

// signals.cc

struct SignalAction;
inline ucontext_t* trap_context = nullptr;  // the registers at the current call, if it was trapped
inline void* fault_address = nullptr;       // the instruction that caused the first hardware fault
void install_signal_handlers();
inline bool is_signal(int signal) { return signal >= 1 && signal <= 64; }
inline std::uint64_t signal_bit(int signal) { return std::uint64_t{1} << (signal - 1); }
void raise_signal(int signal, ucontext_t* context);
long sys_rt_sigaction(int signal, const SignalAction* action, SignalAction* previous);
long sys_kill(int pid, int signal);

// descriptors.cc

File* find_file(int descriptor);
File& open_file(File::Kind kind, int flags);
int install(File& file, int lowest = 0);  // takes over one reference
// Waits for one of the poll events. Returns false if the call must fail with EAGAIN instead.
bool await_ready(File& file, unsigned events, std::int64_t timeout);
long sys_getrandom(char* out, std::size_t size);
long sys_read(File& file, char* out, std::size_t size);
long sys_write(File& file, void* bytes, std::size_t size);
long sys_writev(File& file, const iovec* parts, int count);
long sys_close(int descriptor);
long sys_dup(File& file);
long sys_dup2(File& file, int descriptor);
long sys_fcntl(File& file, int command, int argument);
long sys_pipe2(int* descriptors, int flags);
long sys_eventfd2(unsigned value, int flags);
long sys_epoll_ctl(int epoll, int operation, int descriptor, const epoll_event* event);
long sys_epoll_wait(int epoll, epoll_event* out, int capacity, int timeout_ms);
long sys_poll(pollfd* entries, unsigned count, int timeout_ms);
long sys_select(int count, fd_set* read, fd_set* write, fd_set* except, const timeval* timeout);
long sys_pselect(int count, fd_set* read, fd_set* write, fd_set* except, const timespec* timeout);

// sockets.cc

long sys_socket(int family, int type);
long sys_bind(File& socket, const sockaddr_in* address);
long sys_listen(File& socket);
long sys_connect(File& socket, const sockaddr_in* address);
long sys_accept4(File& listener, void* address, socklen_t* size, int flags);
long sys_getsockname(File& socket, void* address, socklen_t* size);
long sys_getpeername(File& socket, void* address, socklen_t* size);
long sys_getsockopt(File& socket, int level, int name, int* value, socklen_t* size);
long sys_setsockopt(File& socket, int level, int name, const timeval* value);
long sys_shutdown(File& socket, int direction);
long sys_recvfrom(File& socket, char* out, std::size_t size, int flags);
long sys_sendto(File& socket, void* bytes, std::size_t size, int flags);

// files.cc

long sys_open(const char* path, int flags);
long sys_openat(int directory, const char* path, int flags);
long sys_pread(File& file, char* out, std::size_t size, std::size_t position);
long sys_lseek(File& file, long offset, int origin);
long sys_fstat(File& file, struct stat* out);
long sys_stat(const char* path, struct stat* out);
long sys_newfstatat(int directory, const char* path, struct stat* out);
long sys_access(const char* path);
long sys_ftruncate(File& file, long size);
long sys_truncate(const char* path, long size);
long sys_fsync(File& file);
long sys_rename(const char* from, const char* to);
long sys_unlink(const char* path);
long sys_mkdir(const char* path);
long sys_rmdir(const char* path);
long sys_getdents64(File& directory, char* out, unsigned size);
long sys_getcwd(char* out, std::size_t size);
long sys_chdir(const char* path);
long sys_mmap(long address, long size, int protection, int flags, int descriptor, long offset);

}  // namespace slotlab::sim::process::guest
