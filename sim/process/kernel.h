// The state of the simulated kernel, in memory that the coordinator shares with all its processes
// (the guests). Only one of them runs at a time, so nothing is locked. Objects refer to each other
// by offset, because the mapping's address differs between processes.
//
// This code is also compiled into the preload library, which has no C++ runtime.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <string_view>

namespace slotlab::sim::process {

inline constexpr std::int64_t kNoDeadline = INT64_MAX;
inline constexpr int kMaxDescriptors = 1024;                            // per process
inline constexpr std::size_t kMaxPathBytes = 240;                       // including the final NUL
inline constexpr std::size_t kKernelBytes = std::size_t{2} << 30;       // reserved, not committed
inline constexpr std::size_t kStreamCapacity = std::size_t{256} << 10;  // written and not yet read
inline constexpr std::uint32_t kLoopbackIp = 0x7f000001;

// Ends the run with a SimulationError. The coordinator and the library each define it.
[[noreturn]] void fail_simulation(const char* reason);

template <class T>
struct Ref {
  std::uint32_t offset = 0;  // from the start of the Kernel; 0 is null
  explicit operator bool() const { return offset != 0; }
  bool operator==(const Ref&) const = default;
};

// A byte queue that occupies [begin, end) of a block.
struct Buffer {
  std::uint32_t block = 0, capacity = 0, begin = 0, end = 0;
  std::size_t size() const { return end - begin; }
};

struct Inode {
  Buffer data;
  Buffer synced;                 // the contents that survive a power loss
  std::size_t clean_prefix = 0;  // `data` and `synced` agree up to this offset
  std::uint32_t references = 0;  // directory entries and open files
  bool is_directory = false;
  bool was_synced = false;
};

struct DirectoryEntry {
  Ref<DirectoryEntry> next;
  Ref<Inode> inode;
  char path[kMaxPathBytes] = {};  // relative to the working directory, which is ""
};

// The system calls that take virtual time on a machine. Its process does nothing else meanwhile.
struct CallTimes {
  struct Range {
    std::int64_t min = 0, max = 0;  // microseconds, uniformly distributed
  };
  // For a file that was opened by a path with this prefix: its first write, and each fsync.
  char path_prefix[32] = {};
  Range file_write, file_sync;
  // Each write, in either direction, to a connection to this port of the machine.
  std::uint16_t port = 0;
  Range socket_write;
  Range fork;  // only in the child
  std::uint64_t random = 0;
};

struct Machine {
  std::int64_t clock_offset = 0;       // microseconds
  std::int64_t wall_clock_offset = 0;  // of CLOCK_REALTIME from the other clocks, in microseconds
  // Whether data from another machine has arrived since it last ran, or just before it last ran.
  bool has_new_peer_data = false, has_read_peer_data = false;
  std::uint64_t changes = 0;  // incremented whenever a blocked call might be able to continue
  Ref<DirectoryEntry> entries;
  std::uint32_t ip = kLoopbackIp;
  CallTimes call_times;
};

// An open file description.
struct File {
  enum class Kind : std::uint8_t {
    input,
    output,
    null,
    random,
    regular,
    directory,
    library,
    socket,
    pipe,
    event,
    epoll
  };
  enum class State : std::uint8_t { unconnected, listening, connecting, connected };

  Kind kind = Kind::null;
  State state = State::unconnected;
  bool nonblocking = false, append = false;
  bool end_of_input = false, end_of_output = false;
  bool is_timed = false, was_written = false;  // of a regular file; see CallTimes
  bool awaits_space = false;                   // a writer found the stream full
  int error = 0;                               // an errno value
  int native_descriptor = -1;                  // of a library
  std::uint32_t references = 0;
  Ref<Machine> machine;
  Ref<Inode> inode;
  Ref<File> peer;  // the other end of a pipe or connection, while a guest has it open
  Buffer input;    // unread bytes; a listener has one Ref<File> per connection to accept
  std::uint64_t position = 0;  // or the counter of an eventfd
  std::uint32_t stream = 0;    // the outgoing StreamId; 0 if there is none
  std::uint32_t remote_ip = kLoopbackIp;
  std::uint16_t local_port = 0, remote_port = 0;
  std::size_t bytes_in_flight = 0;
  std::int64_t input_work = 0;                         // microseconds; see Segment::work
  std::int64_t receive_timeout = 0, send_timeout = 0;  // microseconds; 0 is unlimited
};

// A simulated process.
struct Task {
  struct Child {
    int pid = 0;     // 0: the entry is unused
    Ref<Task> task;  // null once it has ended
    int wait_status = 0;
  };
  Ref<Machine> machine;
  int pid = 0, parent_pid = 0;
  std::int64_t wake_time = 0;      // on the machine's clock
  std::uint64_t seen_changes = 0;  // the task is runnable if Machine::changes differs
  std::int64_t busy_until = 0;     // the end of its call on the kernel's clock, or 0; see CallTimes
  std::uint64_t pending_signals = 0;
  Child children[16];
  Ref<File> files[kMaxDescriptors];
};

// Work that the coordinator does once the guest has blocked. `size` bytes of payload follow.
struct Request {
  enum class Type : std::uint32_t { output, fork, listen, connect, send, shutdown, close };
  Type type = Type::output;
  std::uint32_t object = 0;  // the offset of the socket, or of the new task
  std::size_t size = 0;
};

// The header of the shared heap. A snapshot is a copy of its first `used` bytes.
struct Kernel {
  std::int64_t now = 0;  // microseconds
  std::int64_t start_unix_seconds = 0;
  std::uint64_t entropy = 0;
  int next_pid = 5'000'000;  // above PID_MAX_LIMIT: libc still knows one real thread ID
  std::uint32_t ephemeral_ports = 0;
  Buffer requests;
  std::uint32_t free_blocks[32] = {};  // one list per power of two
  std::size_t used = 256;

  template <class T>
  T& operator[](Ref<T> ref) {
    return *static_cast<T*>(address(ref.offset));
  }
  template <class T>
  Ref<T> ref(const T& object) {
    return {offset_of(&object)};
  }
  template <class T>
  T& create() {
    return *new (address(allocate(sizeof(T)))) T();
  }
  template <class T>
  void destroy(T& object) {
    deallocate(offset_of(&object), sizeof(T));
  }

  char* data(const Buffer& buffer) {
    return static_cast<char*>(address(buffer.block)) + buffer.begin;
  }
  std::string_view view(const Buffer& buffer) { return {data(buffer), buffer.size()}; }
  void append(Buffer& buffer, const void* bytes, std::size_t size);
  std::size_t consume(Buffer& buffer, void* out, std::size_t limit);  // returns the count
  void resize(Buffer& buffer, std::size_t size);                      // pads with zeros
  void clear(Buffer& buffer);

  // The caller appends the payload to `requests`.
  void submit(Request request) { append(requests, &request, sizeof request); }
  std::uint16_t allocate_port();

  File& open(Ref<Machine> machine, File::Kind kind);  // with one reference
  // Drops a reference. A socket is destroyed only when the coordinator handles Request::close.
  void release(File& file);
  void notify(const File& file) { ++(*this)[file.machine].changes; }
  void notify_space(File& writer);

  // Directory operations are durable at once; file contents are durable after sync().
  Inode* find(Machine& machine, std::string_view path);
  Inode& create_file(Machine& machine, std::string_view path);  // REQUIRES: it does not exist
  void remove(Machine& machine, std::string_view path);         // if it exists
  // REQUIRES: `from` exists and differs from `to`.
  void rename(Machine& machine, std::string_view from, std::string_view to);
  void write(Inode& inode, std::size_t position, const void* bytes, std::size_t size);
  void truncate(Inode& inode, std::size_t size);
  void sync(Inode& inode);
  void drop_unsynced(Machine& machine);

 private:
  void* address(std::uint32_t offset);
  std::uint32_t offset_of(const void* object);
  std::uint32_t allocate(std::size_t size);
  void deallocate(std::uint32_t block, std::size_t size);
  char* extend(Buffer& buffer, std::size_t size);
  void link(Machine& machine, std::string_view path, Inode& inode);
  void release(Inode& inode);
};
static_assert(sizeof(Kernel) <= Kernel().used);

inline void* Kernel::address(std::uint32_t offset) {
  return reinterpret_cast<char*>(this) + offset;
}

}  // namespace slotlab::sim::process
