// Hosts, their processes and the event loop. Functions without a comment implement those of the
// same name in Simulation.
#pragma once

#include <memory>
#include <vector>

#include "sim/process/guest_pool.h"
#include "sim/process/network.h"
#include "sim/process/simulation.h"

namespace slotlab::sim::process {

struct HostState {
  Ref<Machine> machine;
  Status status = Status::down;
  std::string output = {};
  std::uint64_t activations = 0;
};

struct ScheduledProcess {
  HostId host;
  Ref<Task> task;
  std::unique_ptr<Guest> guest;
};

// The state that is neither in the Kernel nor in a process.
struct CoordinatorState {
  Network network;
  std::vector<HostState> hosts = {};
  std::vector<Termination> terminations = {};
  std::uint64_t activations = 0;
};

struct Simulation::Snapshot {
  const Kernel* origin;
  std::string kernel;
  CoordinatorState state;
  std::vector<ScheduledProcess> processes;
};

class Scheduler {
 public:
  explicit Scheduler(const SimulationOptions& options);

  Kernel& kernel() { return kernel_; }
  CoordinatorState& state() { return state_; }
  Network& network() { return state_.network; }
  Machine& machine(HostId host) { return kernel_[state_.hosts.at(host).machine]; }
  void set_hang_cpu_time(Duration limit) { hang_cpu_time_ = limit; }

  HostId add_host();
  void start(HostId host, const Program& program);
  void crash(HostId host, CrashKind kind);
  void send_signal(HostId host, int signal);
  int pid(HostId host) const;
  std::optional<Instant> next_due();

  // Runs the next event. Returns false if there is none up to `deadline`.
  bool step(Instant deadline);
  // Delivers both directions of an immediate connection, and runs its host, until both are idle.
  void flush(StreamId connection);

  std::shared_ptr<const Simulation::Snapshot> save();
  void restore(const Simulation::Snapshot& snapshot);

 private:
  std::int64_t find_wake_time(const ScheduledProcess& process);
  void run_host(HostId host);
  void activate(std::size_t index);
  void handle_requests(HostId host, Guest* sender);
  void add_child(HostId host, Ref<Task> task, Guest& parent);
  void handle_termination(std::size_t index, Termination end);
  void remove_process(std::size_t index);

  std::shared_ptr<GuestPool> pool_;
  Kernel& kernel_;
  Duration hang_cpu_time_;
  CoordinatorState state_;
  std::vector<ScheduledProcess> processes_;  // oldest first
};

}  // namespace slotlab::sim::process
