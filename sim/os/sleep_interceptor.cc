#include "sim/os/sleep_interceptor.h"

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cstddef>
#include <cstring>
#include <ctime>
#include <iterator>

#include "sim/os/clock.h"

namespace slotlab::os {
namespace {

constexpr sim::Duration kMaxSleep = sim::seconds(3600);  // longer sleeps take real time
constexpr std::int64_t kMaxSeconds = 1'000'000'000'000;

#if defined(__x86_64__)
constexpr std::uint32_t kAuditArch = AUDIT_ARCH_X86_64;
#elif defined(__aarch64__)
constexpr std::uint32_t kAuditArch = AUDIT_ARCH_AARCH64;
#else
constexpr std::uint32_t kAuditArch = 0;  // the filter matches no system call
#endif

// Installs the seccomp filter and returns its listener, or -1. It matches only clock_nanosleep,
// which implements sleep(), and not nanosleep, which the Go runtime uses internally.
int install_sleep_filter() {
  static sock_filter instructions[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kAuditArch, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_clock_nanosleep, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  const sock_fprog filter = {.len = std::size(instructions), .filter = instructions};
  const auto install = [&] {
    return static_cast<int>(
        syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter));
  };
  const int listener = install();
  if (listener >= 0) return listener;
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);  // required for unprivileged processes
  return install();
}

// A one-byte message that carries a file descriptor (SCM_RIGHTS).
struct FdMessage {
  char byte = 0;
  iovec data = {.iov_base = &byte, .iov_len = 1};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
  msghdr message = {};
  FdMessage() {
    message.msg_iov = &data;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof control;
  }
  FdMessage(const FdMessage&) = delete;
  FdMessage& operator=(const FdMessage&) = delete;
};

// The time remaining until an absolute deadline depends on scheduling latency. Rounding it up to a
// commonly used duration makes it reproducible.
sim::Duration round_up_duration(sim::Duration remaining) {
  for (std::uint64_t unit = 100;; unit *= 10) {
    for (const std::uint64_t factor : {10U, 20U, 25U, 30U, 50U}) {
      if (remaining.us <= unit * factor) return sim::microseconds(unit * factor);
    }
  }
}

}  // namespace

SleepInterceptor::SleepInterceptor() {
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets_) != 0)
    sockets_[0] = sockets_[1] = -1;
}

SleepInterceptor::~SleepInterceptor() {
  for (const int fd : {sockets_[0], sockets_[1], listener_}) {
    if (fd >= 0) close(fd);
  }
}

void SleepInterceptor::install() const {
  const int listener = install_sleep_filter();
  FdMessage fd_message;
  if (listener < 0) {
    fd_message.message.msg_control = nullptr;
    fd_message.message.msg_controllen = 0;
  } else {
    cmsghdr* const header = CMSG_FIRSTHDR(&fd_message.message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(sizeof listener);
    std::memcpy(CMSG_DATA(header), &listener, sizeof listener);
  }
  sendmsg(sockets_[1], &fd_message.message, MSG_NOSIGNAL);
}

int SleepInterceptor::receive_listener() {
  close(sockets_[1]);  // so that recvmsg() returns if the child has exited
  sockets_[1] = -1;
  FdMessage fd_message;
  if (recvmsg(sockets_[0], &fd_message.message, MSG_CMSG_CLOEXEC) != 1) return -1;
  const cmsghdr* const header = CMSG_FIRSTHDR(&fd_message.message);
  if (header != nullptr) std::memcpy(&listener_, CMSG_DATA(header), sizeof listener_);
  return listener_;
}

int SleepInterceptor::poll_events() const {
  pollfd entry = {.fd = listener_, .events = POLLIN, .revents = 0};
  return poll(&entry, 1, 0) == 1 ? entry.revents : 0;
}

bool SleepInterceptor::has_child_exited() const { return (poll_events() & POLLHUP) != 0; }

std::optional<SleepInterceptor::Sleep> SleepInterceptor::next() const {
  if ((poll_events() & POLLIN) == 0) return std::nullopt;
  seccomp_notif notification = {};
  if (ioctl(listener_, SECCOMP_IOCTL_NOTIF_RECV, &notification) != 0) return std::nullopt;
  timespec time = {};  // the `request` of clock_nanosleep(clock, flags, request, remain)
  const iovec local = {.iov_base = &time, .iov_len = sizeof time};
  // The argument points into the child's address space.
  const iovec remote = {.iov_base = reinterpret_cast<void*>(notification.data.args[2]),  // NOLINT
                        .iov_len = sizeof time};
  const auto pid = static_cast<pid_t>(notification.pid);
  const bool is_read = process_vm_readv(pid, &local, 1, &remote, 1, 0) == sizeof time;
  const bool is_absolute = (notification.data.args[1] & TIMER_ABSTIME) != 0;
  const bool is_supported = !is_absolute || notification.data.args[0] == CLOCK_MONOTONIC;
  if (!is_read || !is_supported || time.tv_sec < 0 || time.tv_sec > kMaxSeconds) {
    respond(notification.id, SECCOMP_USER_NOTIF_FLAG_CONTINUE);
    return std::nullopt;
  }
  const auto requested_us =
      static_cast<std::uint64_t>(time.tv_sec * 1'000'000 + time.tv_nsec / 1000);
  const std::uint64_t now = is_absolute ? monotonic_us() : 0;
  const sim::Duration remaining = sim::microseconds(requested_us > now ? requested_us - now : 0);
  if (remaining > kMaxSleep) {
    respond(notification.id, SECCOMP_USER_NOTIF_FLAG_CONTINUE);
    return std::nullopt;
  }
  return Sleep{.id = notification.id,
               .time = is_absolute ? round_up_duration(remaining) : remaining};
}

void SleepInterceptor::complete(const Sleep& sleep) const { respond(sleep.id, 0); }

void SleepInterceptor::release(const Sleep& sleep) const {
  respond(sleep.id, SECCOMP_USER_NOTIF_FLAG_CONTINUE);
}

void SleepInterceptor::respond(std::uint64_t id, std::uint32_t flags) const {
  seccomp_notif_resp response = {.id = id, .val = 0, .error = 0, .flags = flags};
  ioctl(listener_, SECCOMP_IOCTL_NOTIF_SEND, &response);  // may fail if the child has exited
}

}  // namespace slotlab::os
