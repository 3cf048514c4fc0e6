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
#include <iterator>

#include "sim/os/clock.h"

namespace slotlab::live {
namespace {

constexpr sim::Duration kLongest = sim::seconds(3600);  // longer sleeps take real time
constexpr std::int64_t kSecondsMax = 1'000'000'000'000;

#if defined(__x86_64__)
constexpr std::uint32_t kMachine = AUDIT_ARCH_X86_64;
#elif defined(__aarch64__)
constexpr std::uint32_t kMachine = AUDIT_ARCH_AARCH64;
#else
constexpr std::uint32_t kMachine = 0;  // the filter matches no system call
#endif

// Installs the seccomp filter and returns its listener, or -1. It matches only clock_nanosleep,
// which implements sleep(), and not nanosleep, which the Go runtime uses internally.
int ask_for_sleeps() {
  static sock_filter steps[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kMachine, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_clock_nanosleep, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  const sock_fprog filter = {.len = std::size(steps), .filter = steps};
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
struct Parcel {
  char byte = 0;
  iovec data = {.iov_base = &byte, .iov_len = 1};
  alignas(cmsghdr) char room[CMSG_SPACE(sizeof(int))] = {};
  msghdr message = {};
  Parcel() {
    message.msg_iov = &data;
    message.msg_iovlen = 1;
    message.msg_control = room;
    message.msg_controllen = sizeof room;
  }
  Parcel(const Parcel&) = delete;
  Parcel& operator=(const Parcel&) = delete;
};

// The time remaining until an absolute deadline depends on scheduling latency. Rounding it up to a
// commonly used duration makes it reproducible.
sim::Duration rounded_up(sim::Duration rest) {
  for (std::uint64_t unit = 100;; unit *= 10) {
    for (const std::uint64_t times : {10U, 20U, 25U, 30U, 50U}) {
      if (rest.us <= unit * times) return sim::microseconds(unit * times);
    }
  }
}

// Kernel ABI of clock_nanosleep(clock, flags, request, remain).
struct Time {
  std::int64_t seconds = 0, nanoseconds = 0;
};
constexpr std::uint64_t kMonotonic = 1;  // the clock of monotonic_us()
constexpr std::uint64_t kUntil = 1;  // flag: `request` is an absolute time

}  // namespace

Sleeps::Sleeps() {
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends_) != 0) ends_[0] = ends_[1] = -1;
}

Sleeps::~Sleeps() {
  for (const int file : {ends_[0], ends_[1], listener_}) {
    if (file >= 0) close(file);
  }
}

void Sleeps::share() const {
  const int listener = ask_for_sleeps();
  Parcel parcel;
  if (listener < 0) {
    parcel.message.msg_control = nullptr;
    parcel.message.msg_controllen = 0;
  } else {
    cmsghdr* const head = CMSG_FIRSTHDR(&parcel.message);
    head->cmsg_level = SOL_SOCKET;
    head->cmsg_type = SCM_RIGHTS;
    head->cmsg_len = CMSG_LEN(sizeof listener);
    std::memcpy(CMSG_DATA(head), &listener, sizeof listener);
  }
  sendmsg(ends_[1], &parcel.message, MSG_NOSIGNAL);
}

int Sleeps::take() {
  close(ends_[1]);  // so that recvmsg() returns if the child has exited
  ends_[1] = -1;
  Parcel parcel;
  if (recvmsg(ends_[0], &parcel.message, MSG_CMSG_CLOEXEC) != 1) return -1;
  const cmsghdr* const head = CMSG_FIRSTHDR(&parcel.message);
  if (head != nullptr) std::memcpy(&listener_, CMSG_DATA(head), sizeof listener_);
  return listener_;
}

int Sleeps::looked_at() const {
  pollfd look = {.fd = listener_, .events = POLLIN, .revents = 0};
  return poll(&look, 1, 0) == 1 ? look.revents : 0;
}

bool Sleeps::are_over() const { return (looked_at() & POLLHUP) != 0; }

std::optional<Sleeps::Sleep> Sleeps::next() const {
  if ((looked_at() & POLLIN) == 0) return std::nullopt;
  seccomp_notif asked = {};
  if (ioctl(listener_, SECCOMP_IOCTL_NOTIF_RECV, &asked) != 0) return std::nullopt;
  Time time;
  const iovec here = {.iov_base = &time, .iov_len = sizeof time};
  // The argument points into the child's address space.
  const iovec there = {.iov_base = reinterpret_cast<void*>(asked.data.args[2]),  // NOLINT
                       .iov_len = sizeof time};
  const auto pid = static_cast<pid_t>(asked.pid);
  const bool is_read = process_vm_readv(pid, &here, 1, &there, 1, 0) == sizeof time;
  const bool until = (asked.data.args[1] & kUntil) != 0;
  const bool is_known = !until || asked.data.args[0] == kMonotonic;
  if (!is_read || !is_known || time.seconds < 0 || time.seconds > kSecondsMax) {
    answer(asked.id, SECCOMP_USER_NOTIF_FLAG_CONTINUE);
    return std::nullopt;
  }
  const auto typed = static_cast<std::uint64_t>(time.seconds * 1'000'000 + time.nanoseconds / 1000);
  const std::uint64_t now = until ? real_microseconds() : 0;
  const sim::Duration rest = sim::microseconds(typed > now ? typed - now : 0);
  if (rest > kLongest) {
    answer(asked.id, SECCOMP_USER_NOTIF_FLAG_CONTINUE);
    return std::nullopt;
  }
  return Sleep{.id = asked.id, .time = until ? rounded_up(rest) : rest};
}

void Sleeps::end(const Sleep& sleep) const { answer(sleep.id, 0); }

void Sleeps::answer(std::uint64_t id, std::uint32_t flags) const {
  seccomp_notif_resp answer = {};
  answer.id = id;
  answer.flags = flags;
  ioctl(listener_, SECCOMP_IOCTL_NOTIF_SEND, &answer);  // may fail if the child has exited
}

}  // namespace slotlab::live
