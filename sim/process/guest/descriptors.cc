// The descriptor table, reading, writing and polling.
#include <fcntl.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <span>
#include <utility>

#include "sim/process/guest/guest.h"
#include "sim/random/random.h"

namespace slotlab::sim::process::guest {
namespace {

using Kind = File::Kind;
using Parts = std::span<const iovec>;

// Bounds the memory of an endless loop that logs. Further output of the activation is discarded.
constexpr std::size_t kMaxPendingOutput = std::size_t{32} << 20;

// A descriptor can be registered with one epoll instance, level-triggered.
struct Registration {
  bool active;
  int epoll;
  epoll_event event;
};
Registration registrations[kMaxDescriptors];
int highest_registered = -1;

std::size_t find_space(File& file) {
  const std::size_t used =
      file.bytes_in_flight + (file.peer ? kernel()[file.peer].input.size() : 0);
  if (used < kStreamCapacity) return kStreamCapacity - used;
  file.awaits_space = true;
  return 0;
}

// The POLL and EPOLL constants have the same values.
unsigned find_ready_events(File& file, unsigned events) {
  if (file.error != 0) return (events & (POLLIN | POLLOUT)) | POLLERR | POLLHUP;
  bool readable = true, writable = (events & POLLOUT) != 0;
  if (file.kind == Kind::event) {
    readable = file.position > 0;
  } else if (file.kind == Kind::socket || file.kind == Kind::pipe) {
    readable = file.input.size() > 0 || file.end_of_input;
    writable = writable && file.state == File::State::connected &&
               (file.end_of_output || find_space(file) > 0);
  }
  return events & ((readable ? POLLIN : 0U) | (writable ? POLLOUT : 0U));
}

// Calls `count_ready` until it returns a nonzero value or the timeout expires.
long poll_until_ready(long timeout_ms, auto count_ready) {
  const std::int64_t deadline = timeout_ms < 0 ? kNoDeadline : local_time() + timeout_ms * 1000L;
  throttle_polling();
  while (true) {
    const long ready = count_ready();
    if (ready > 0 || local_time() >= deadline) return ready;
    await_change(deadline);
  }
}

long read_stream(File& file, char* out, std::size_t size) {
  if (file.state < File::State::connecting) return -ENOTCONN;
  if (!await_ready(file, POLLIN, file.receive_timeout)) return -EAGAIN;
  if (file.input.size() == 0) return -file.error;
  note_progress();
  if (file.peer) kernel().notify_space(kernel()[file.peer]);
  const std::size_t count = kernel().consume(file.input, out, size);
  const std::int64_t work = std::exchange(file.input_work, 0);
  spend_time({work, work});
  return static_cast<long>(count);
}

long read_event(File& file, char* out, std::size_t size) {
  if (size < sizeof file.position) return -EINVAL;
  if (!await_ready(file, POLLIN, 0)) return -EAGAIN;
  std::memcpy(out, &file.position, sizeof file.position);
  file.position = 0;
  return sizeof file.position;
}

// Appends the bytes [skip, skip + size) of the concatenated parts.
void gather(Buffer& out, Parts parts, std::size_t skip, std::size_t size) {
  for (const iovec& part : parts) {
    const std::size_t first = std::min(skip, part.iov_len);
    const std::size_t count = std::min(size, part.iov_len - first);
    kernel().append(out, static_cast<const char*>(part.iov_base) + first, count);
    skip -= first;
    size -= count;
  }
}

// Returns 0 once at least one byte can be written, or else an errno value.
int await_space(File& file) {
  if (file.state < File::State::connecting) return EPIPE;
  if (!await_ready(file, POLLOUT, file.send_timeout)) return EAGAIN;
  return file.end_of_output ? EPIPE : file.error;
}

bool is_timed_socket(File& file) {
  const auto is_on_timed_port = [](const File& end) {
    return end.local_port == kernel()[end.machine].call_times.port;
  };
  return file.kind == Kind::socket &&
         (is_on_timed_port(file) || (file.peer && is_on_timed_port(kernel()[file.peer])));
}

long write_stream(File& file, Parts parts, std::size_t size) {
  if (is_timed_socket(file)) spend_time(machine().call_times.socket_write);
  std::size_t written = 0;
  while (written < size) {
    if (const int error = await_space(file))
      return written > 0 ? static_cast<long>(written) : -error;
    const std::size_t count = std::min(size - written, find_space(file));
    if (file.kind == Kind::pipe) {
      gather(kernel()[file.peer].input, parts, written, count);
      kernel().notify(file);
    } else {
      kernel().submit({Request::Type::send, kernel().ref(file).offset, count});
      gather(kernel().requests, parts, written, count);
      file.bytes_in_flight += count;
      note_progress();
    }
    written += count;
  }
  return static_cast<long>(written);
}

void write_regular(File& file, Parts parts) {
  if (file.is_timed && !file.was_written) spend_time(machine().call_times.file_write);
  file.was_written = true;
  Inode& inode = kernel()[file.inode];
  if (file.append) file.position = inode.data.size();
  for (const iovec& part : parts) {
    kernel().write(inode, file.position, part.iov_base, part.iov_len);
    file.position += part.iov_len;
  }
}

long write_event(File& file, Parts parts) {
  std::uint64_t value = 0;
  if (parts.empty() || parts[0].iov_len < sizeof value) return -EINVAL;
  std::memcpy(&value, parts[0].iov_base, sizeof value);
  file.position += value;
  kernel().notify(file);
  return sizeof value;
}

// Stores in `ready` the first `count` descriptors of `set` that have `event`, and counts them.
long select_ready(int count, const fd_set* set, unsigned event, fd_set& ready) {
  long total = 0;
  for (int descriptor = 0; set != nullptr && descriptor < count; ++descriptor) {
    File* const file = find_file(descriptor);
    if (file == nullptr || !FD_ISSET(descriptor, set) || find_ready_events(*file, event) == 0)
      continue;
    FD_SET(descriptor, &ready);
    ++total;
  }
  return total;
}

void set_flags(File& file, int flags) {
  file.nonblocking = (flags & O_NONBLOCK) != 0;
  file.append = (flags & O_APPEND) != 0;
}

}  // namespace

File* find_file(int descriptor) {
  if (descriptor < 0 || descriptor >= kMaxDescriptors || !task->files[descriptor]) return nullptr;
  return &kernel()[task->files[descriptor]];
}

File& open_file(Kind kind, int flags) {
  File& file = kernel().open(task->machine, kind);
  set_flags(file, flags);
  return file;
}

int install(File& file, int lowest) {
  for (int descriptor = std::max(lowest, 0); descriptor < kMaxDescriptors; ++descriptor) {
    if (task->files[descriptor]) continue;
    task->files[descriptor] = kernel().ref(file);
    return descriptor;
  }
  fail_simulation("a process has more than 1024 open files");
}

bool await_ready(File& file, unsigned events, std::int64_t timeout) {
  const std::int64_t deadline = timeout == 0 ? kNoDeadline : local_time() + timeout;
  while (find_ready_events(file, events) == 0) {
    if (file.nonblocking || local_time() >= deadline) return false;
    await_change(deadline);
  }
  return true;
}

long sys_getrandom(char* out, std::size_t size) {
  for (std::size_t i = 0; i < size; i += sizeof(std::uint64_t)) {
    const std::uint64_t bits = splitmix64(kernel().entropy);
    std::memcpy(out + i, &bits, std::min(sizeof bits, size - i));
  }
  return static_cast<long>(size);
}

long sys_read(File& file, char* out, std::size_t size) {
  switch (file.kind) {
    case Kind::socket:
    case Kind::pipe:
      return read_stream(file, out, size);
    case Kind::event:
      return read_event(file, out, size);
    case Kind::random:
      return sys_getrandom(out, size);
    case Kind::input:
    case Kind::null:
      return static_cast<long>(kernel().consume(file.input, out, size));
    default:
      const long count = sys_pread(file, out, size, file.position);
      if (count > 0) file.position += static_cast<std::size_t>(count);
      return count;
  }
}

long sys_write(File& file, void* bytes, std::size_t size) {
  const iovec part{bytes, size};
  return sys_writev(file, &part, 1);
}

long sys_writev(File& file, const iovec* first_part, int count) {
  if (count < 0) return -EINVAL;
  const Parts parts(first_part, static_cast<std::size_t>(count));
  std::size_t size = 0;
  for (const iovec& part : parts) size += part.iov_len;
  switch (file.kind) {
    case Kind::socket:
    case Kind::pipe:
      return write_stream(file, parts, size);
    case Kind::event:
      return write_event(file, parts);
    case Kind::regular:
      write_regular(file, parts);
      break;
    case Kind::output:
      if (kernel().requests.size() + size > kMaxPendingOutput) break;
      kernel().submit({Request::Type::output, 0, size});
      gather(kernel().requests, parts, 0, size);
      break;
    case Kind::null:
      break;
    default:
      return -EBADF;
  }
  return static_cast<long>(size);
}

long sys_close(int descriptor) {
  File* const file = find_file(descriptor);
  if (file == nullptr) return -EBADF;
  if (file->kind == Kind::library && file->references == 1)
    call_native(SYS_close, file->native_descriptor);
  for (int i = 0; file->kind == Kind::epoll && i <= highest_registered; ++i) {
    if (registrations[i].epoll == descriptor) registrations[i] = {};
  }
  registrations[descriptor] = {};
  task->files[descriptor] = {};
  kernel().release(*file);
  return 0;
}

long sys_dup(File& file) { return sys_fcntl(file, F_DUPFD, 0); }

long sys_dup2(File& file, int descriptor) {
  if (descriptor < 0 || descriptor >= kMaxDescriptors) return -EBADF;
  if (find_file(descriptor) == &file) return descriptor;
  sys_close(descriptor);
  return sys_fcntl(file, F_DUPFD, descriptor);
}

long sys_fcntl(File& file, int command, int argument) {
  switch (command) {
    case F_DUPFD:
    case F_DUPFD_CLOEXEC:
      ++file.references;
      return install(file, argument);
    case F_GETFL:
      return O_RDWR | (file.nonblocking ? O_NONBLOCK : 0) | (file.append ? O_APPEND : 0);
    case F_SETFL:
      set_flags(file, argument);
      return 0;
    case F_GETFD:  // close-on-exec is irrelevant without exec
    case F_SETFD:
    case F_SETLKW:  // like flock, a lock has no effect on one program per machine
      return 0;
    case F_GETPIPE_SZ:
    case F_SETPIPE_SZ:
      return kStreamCapacity;
    default:
      terminate(GuestOutcome::escaped, SYS_fcntl);
  }
}

long sys_pipe2(int* descriptors, int flags) {
  File& reader = open_file(Kind::pipe, flags);
  File& writer = open_file(Kind::pipe, flags);
  reader.state = writer.state = File::State::connected;
  reader.peer = kernel().ref(writer);
  writer.peer = kernel().ref(reader);
  descriptors[0] = install(reader);
  descriptors[1] = install(writer);
  return 0;
}

long sys_eventfd2(unsigned value, int flags) {
  if ((flags & EFD_SEMAPHORE) != 0) fail_simulation("EFD_SEMAPHORE is not simulated");
  File& file = open_file(Kind::event, flags);
  file.position = value;
  return install(file);
}

long sys_epoll_ctl(int epoll, int operation, int descriptor, const epoll_event* event) {
  if (find_file(epoll) == nullptr || find_file(descriptor) == nullptr) return -EBADF;
  Registration& entry = registrations[descriptor];
  const bool registered = entry.active && entry.epoll == epoll;
  if (registered == (operation == EPOLL_CTL_ADD)) return registered ? -EEXIST : -ENOENT;
  if (operation == EPOLL_CTL_DEL) {
    entry = {};
    return 0;
  }
  if (entry.active != registered || (event->events & (EPOLLET | EPOLLONESHOT)) != 0) {
    fail_simulation("only level-triggered epoll with one instance per descriptor is simulated");
  }
  entry = {true, epoll, *event};
  highest_registered = std::max(highest_registered, descriptor);
  ++machine().changes;  // another thread may be waiting on this instance
  return 0;
}

long sys_epoll_wait(int epoll, epoll_event* out, int capacity, int timeout_ms) {
  return poll_until_ready(timeout_ms, [&] {
    long count = 0;
    for (int descriptor = 0; descriptor <= highest_registered && count < capacity; ++descriptor) {
      const Registration& entry = registrations[descriptor];
      if (!entry.active || entry.epoll != epoll) continue;
      const unsigned events = find_ready_events(*find_file(descriptor), entry.event.events);
      if (events != 0) out[count++] = {events, entry.event.data};
    }
    return count;
  });
}

long sys_poll(pollfd* entries, unsigned count, int timeout_ms) {
  return poll_until_ready(timeout_ms, [&] {
    long ready = 0;
    for (pollfd& entry : std::span(entries, count)) {
      entry.revents = entry.fd < 0 ? 0 : POLLNVAL;
      if (File* const file = find_file(entry.fd)) {
        entry.revents =
            static_cast<short>(find_ready_events(*file, static_cast<unsigned>(entry.events)));
      }
      if (entry.revents != 0) ++ready;
    }
    return ready;
  });
}

// The timeout is rounded down to milliseconds, so that a crash handler that polls with a very short
// one can finish while the clocks are stopped.
long sys_pselect(int count, fd_set* read, fd_set* write, fd_set* except, const timespec* timeout) {
  fd_set readable = {}, writable = {};
  const long ready =
      poll_until_ready(timeout == nullptr ? -1 : to_microseconds(*timeout) / 1000, [&] {
        return select_ready(count, read, POLLIN, readable) +
               select_ready(count, write, POLLOUT, writable);
      });
  if (read != nullptr) *read = readable;
  if (write != nullptr) *write = writable;
  if (except != nullptr) *except = {};
  return ready;
}

long sys_select(int count, fd_set* read, fd_set* write, fd_set* except, const timeval* timeout) {
  if (timeout == nullptr) return sys_pselect(count, read, write, except, nullptr);
  const timespec time{timeout->tv_sec, timeout->tv_usec * 1000};
  return sys_pselect(count, read, write, except, &time);
}

}  // namespace slotlab::sim::process::guest
