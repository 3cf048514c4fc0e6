// Replacements for libc functions. The seccomp filter traps every system call, so a replacement is
// needed only where libc uses the vDSO. The others save the cost of a signal on frequent calls.
#include <errno.h>
#include <sys/syscall.h>

#include "sim/process/guest/system_call.h"

namespace {

long call_with_errno(const slotlab::sim::process::guest::SystemCall& call) {
  const long result = simulate(call);
  if (result >= 0) return result;
  errno = static_cast<int>(-result);
  return -1;
}

}  // namespace

// On x86-64, the first six arguments are in registers, so reading unused ones is harmless.
#define SLOTLAB_INTERPOSE(function, system_call)                             \
  extern "C" long function(long a, long b, long c, long d, long e, long f) { \
    return call_with_errno({SYS_##system_call, {a, b, c, d, e, f}});         \
  }

#pragma GCC visibility push(default)

SLOTLAB_INTERPOSE(clock_gettime, clock_gettime)
SLOTLAB_INTERPOSE(gettimeofday, gettimeofday)
SLOTLAB_INTERPOSE(time, time)
SLOTLAB_INTERPOSE(getrandom, getrandom)
extern "C" int sched_getcpu() { return 0; }

SLOTLAB_INTERPOSE(accept, accept)
SLOTLAB_INTERPOSE(accept4, accept4)
SLOTLAB_INTERPOSE(bind, bind)
SLOTLAB_INTERPOSE(close, close)
SLOTLAB_INTERPOSE(connect, connect)
SLOTLAB_INTERPOSE(epoll_ctl, epoll_ctl)
SLOTLAB_INTERPOSE(epoll_wait, epoll_wait)
SLOTLAB_INTERPOSE(fcntl, fcntl)
SLOTLAB_INTERPOSE(fcntl64, fcntl)
SLOTLAB_INTERPOSE(fdatasync, fdatasync)
SLOTLAB_INTERPOSE(fsync, fsync)
SLOTLAB_INTERPOSE(getpeername, getpeername)
SLOTLAB_INTERPOSE(getpid, getpid)
SLOTLAB_INTERPOSE(getrusage, getrusage)
SLOTLAB_INTERPOSE(getsockname, getsockname)
SLOTLAB_INTERPOSE(getsockopt, getsockopt)
SLOTLAB_INTERPOSE(open, open)
SLOTLAB_INTERPOSE(open64, open)
SLOTLAB_INTERPOSE(poll, poll)
SLOTLAB_INTERPOSE(read, read)
SLOTLAB_INTERPOSE(recv, recvfrom)
SLOTLAB_INTERPOSE(send, sendto)
SLOTLAB_INTERPOSE(setsockopt, setsockopt)
SLOTLAB_INTERPOSE(socket, socket)
SLOTLAB_INTERPOSE(write, write)
SLOTLAB_INTERPOSE(writev, writev)

#pragma GCC visibility pop
