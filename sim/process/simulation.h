// Runs unmodified programs deterministically, with a virtual clock, seeded randomness, and a
// simulated network and file system. One process runs at a time, until all its threads block, and
// computing takes no virtual time; see set_call_times() for what does. No real socket or file is
// created. See docs/internals/architecture.md.
//
// A Simulation must be used and destroyed by the thread that created it; the kernel kills its
// processes when that thread ends. Simulations are independent of each other, and are much faster
// inside os::run_pinned_workers().
//
// ERRORS: functions that run a process throw SimulationError or BudgetExceeded.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/process/guest_pool.h"
#include "sim/process/network.h"
#include "sim/process/types.h"
#include "sim/system/actor.h"
#include "sim/system/environment.h"

namespace slotlab::sim::process {

struct SimulationOptions {
  std::uint64_t seed = 1;  // for latencies and the programs' entropy
  LatencyProfile latency = {};
  // A process that uses this much user CPU time without blocking is terminated as hanging. If it
  // reads its clock, it first gets 30 s of virtual time in which to poll for input.
  Duration hang_cpu_time = seconds(1);
  bool debuggable = false;  // lets any process of the same user attach a debugger
  std::int64_t start_unix_seconds = kStartUnixSeconds;
};

struct HostState {
  Ref<Machine> machine;
  Status status = Status::down;
  std::string output = {};
  std::size_t output_bytes = 0;  // including those that were discarded
  std::uint64_t activations = 0;
};

struct ScheduledProcess {
  HostId host;
  Ref<Task> task;
  std::unique_ptr<Guest> guest;
};

class Simulation {
 public:
  // ERRORS: throws SimulationError on platforms other than Linux on x86-64.
  explicit Simulation(const SimulationOptions& options = {});
  Simulation(const Simulation&) = delete;
  Simulation& operator=(const Simulation&) = delete;

  // Hosts and programs.

  // Connections to `ports` are routed to the new host even while nothing listens there.
  HostId add_host(const std::vector<std::uint16_t>& ports = {}, IpAddress ip = kSharedIp);
  // Starts a program and runs it until it blocks. REQUIRES: the host is down.
  void start(HostId host, const Program& program);
  // Kills the host's processes. A power loss also reverts each file to its last fsync, and the host
  // is silent until the next start(); only the caller's own connections are reset at once.
  void crash(HostId host, CrashKind kind = CrashKind::process_kill);
  // Delivers a signal to the host's program once it runs. REQUIRES: the host is not down.
  void send_signal(HostId host, int signal);
  // Gives the host another address. Connections to its previous one get no response, until that is
  // assigned again. REQUIRES: the host is down.
  void set_address(HostId host, const std::vector<std::uint16_t>& ports, IpAddress ip);
  void set_paused(HostId host, bool paused);  // like SIGSTOP: segments arrive, children run on
  Status status(HostId host) const { return hosts_.at(host).status; }  // up, paused or down
  const std::vector<Termination>& terminations() const { return terminations_; }  // oldest first
  // Returns the standard output and error of all programs that have run on the host. Beyond 8 MiB,
  // the older half is discarded.
  const std::string& output(HostId host) const { return hosts_.at(host).output; }
  // output_bytes() also counts discarded bytes. `start` is such a count, at most the current one.
  std::size_t output_bytes(HostId host) const { return hosts_.at(host).output_bytes; }
  std::string_view output_since(HostId host, std::size_t start) const;
  // Returns the real process ID of the host's program, or 0 if it is down. restore() changes it.
  int pid(HostId host) const;
  // Returns the gdb command line that attaches to the host's program.
  std::vector<std::string> debugger_command(HostId host) const;

  // Files. Paths are relative to the working directory of the host's programs. They also see the
  // file ".hosts" as /etc/hosts.

  void write_file(HostId host, const std::string& path, std::string_view contents);  // and syncs
  void remove_file(HostId host, const std::string& path);                            // if it exists
  // If `synced`, returns what the file would contain after a power loss.
  std::optional<std::string> read_file(HostId host, const std::string& path,
                                       bool synced = false) const;
  std::vector<std::string> list_files(HostId host) const;  // recursive and sorted

  // Time.

  Instant now() const { return {static_cast<std::uint64_t>(kernel_.now)}; }
  std::optional<Instant> next_due() const;  // of the next event; never before now()
  // Runs all events of the next `time`. Stops early and returns true once `until` holds, which is
  // evaluated first and after every event. It may use immediate connections.
  bool advance(Duration time, const std::function<bool()>& until = {});
  // Runs all events that are due now.
  void settle() { advance({}); }
  // Moves one host's clock forward. Its timers fire in the next settle() or advance().
  void advance_clock(HostId host, Duration time);
  // Moves only its CLOCK_REALTIME, in either direction. Waits in progress keep their length.
  void step_wall_clock(HostId host, std::int64_t step_us);
  // Replaces the source of future latencies and entropy, typically after restore().
  void reseed(std::uint64_t seed, const LatencyProfile& latency = {});
  // Lets some of the host's system calls take time, from now on. By default, none does.
  void set_call_times(HostId host, const CallTimes& times) { machine(host).call_times = times; }
  bool is_busy(HostId host) const;  // A process of the host is in such a call.
  void set_hang_cpu_time(Duration limit) { hang_cpu_time_ = limit; }

  // The caller's connections, identified by their outgoing stream. Their buffers are unlimited.

  // An `immediate` connection is for inspection. It has no latency and ignores network faults, and
  // write() runs the receiving host, and no other, until it blocks.
  StreamId connect(std::uint16_t port, bool immediate = false, IpAddress ip = kSharedIp);
  void write(StreamId connection, std::string_view bytes, Duration work = {});  // see Segment
  // Removes and returns the bytes that have arrived.
  std::string read(StreamId connection) { return network_.read(connection); }
  // False once refused, reset or closed by the peer.
  bool is_open(StreamId connection) const { return network_.is_open(connection); }
  void close(StreamId connection) { network_.close(connection); }  // invalidates the ID

  // For faults and interception. It runs no process: call settle() to let the receivers react.
  Network& network() { return network_; }
  const Network& network() const { return network_; }

  // Snapshots.

  // The complete state, including a suspended copy of each process (about 2 MB for a server).
  struct Snapshot;
  std::shared_ptr<const Snapshot> save();
  // A snapshot can be restored any number of times. REQUIRES: this simulation saved it.
  void restore(const Snapshot& snapshot);

  // Inspection. With call times, an immediate connection is not enough: a busy process would not
  // reply, and an idle one might begin work that it has left for its next wakeup.

  // Whether either can be the case. A process leaves such work only after it has heard from a peer.
  bool is_disturbed_by_inspection(HostId host) const;
  // Replaces the host's program with a copy, which ends its call at once, sees no pending input and
  // has no output. Until end_inspection(), no time passes, and only immediate connections to
  // this host may be used. REQUIRES: the host is up, and no inspection has begun.
  void begin_inspection(HostId host);
  void end_inspection();  // Undoes all that has happened since begin_inspection().

  // Returns a hash of every delivered segment with its time, all output and all files.
  std::uint64_t digest() const;
  // Counts deliveries and process activations: a deterministic measure of work.
  std::uint64_t event_count() const;
  // Counts the activations on one host. Its programs change its output and files only in these.
  std::uint64_t activation_count(HostId host) const { return hosts_.at(host).activations; }

 private:
  Machine& machine(HostId host) const { return kernel_[hosts_.at(host).machine]; }
  // Runs the next event. Returns false if there is none up to `deadline`.
  bool step(Instant deadline);
  // Delivers both directions of an immediate connection, and runs its host, until both are idle.
  void flush(StreamId connection);
  std::int64_t find_wake_time(const ScheduledProcess& process) const;
  void run_host(HostId host);
  void activate(std::size_t index);
  void handle_requests(HostId host, Guest* sender);
  void add_child(HostId host, Ref<Task> task, Guest& parent);
  void handle_termination(std::size_t index, Termination end);
  void remove_process(std::size_t index);

  std::shared_ptr<GuestPool> pool_;
  Duration hang_cpu_time_;
  // A snapshot has a copy of each of the following.
  Kernel& kernel_;
  Network network_;
  std::vector<HostState> hosts_;
  std::vector<Termination> terminations_;
  std::vector<ScheduledProcess> processes_;  // oldest first

  std::shared_ptr<Snapshot> before_inspection_;  // has the original processes
};

}  // namespace slotlab::sim::process
