// The processes and the event loop of a Simulation.
#include <csignal>
#include <cstring>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/process/simulation.h"

namespace slotlab::sim::process {
namespace {

constexpr std::size_t kMaxOutputBytes = std::size_t{8} << 20;

std::vector<ScheduledProcess> copy_processes(const std::vector<ScheduledProcess>& processes) {
  return map_to_vector(processes, [](const ScheduledProcess& each) {
    return ScheduledProcess{each.host, each.task, each.guest->copy()};
  });
}

// A child that exits, or that its parent kills, has not failed.
bool is_fatal_error(const Termination& end) {
  constexpr int kErrorSignals[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT};
  if (end.kind == Termination::Kind::signal) return contains(kErrorSignals, end.code);
  return end.kind == Termination::Kind::hang;
}

int encode_wait_status(const Termination& end) {
  if (end.kind == Termination::Kind::exit) return end.code << 8;
  return end.kind == Termination::Kind::hang ? SIGKILL : end.code;
}

}  // namespace

void fail_simulation(const char* reason) { throw SimulationError(reason); }

void Simulation::start(HostId host, const Program& program) {
  SIM_ASSERT(host != kExternalHost && hosts_.at(host).status == Status::down);
  std::unique_ptr<Guest> guest = pool_->load(program);
  Task& task = kernel_.create<Task>();
  task.machine = hosts_[host].machine;
  task.pid = kernel_.next_pid++;
  File& input = kernel_.open(task.machine, File::Kind::input);
  kernel_.append(input.input, program.input.data(), program.input.size());
  task.files[0] = kernel_.ref(input);
  task.files[1] = kernel_.ref(kernel_.open(task.machine, File::Kind::output));
  task.files[2] = kernel_.ref(kernel_.open(task.machine, File::Kind::output));
  processes_.push_back({host, kernel_.ref(task), std::move(guest)});
  hosts_[host].status = Status::up;
  network_.set_powered(host, true);
  run_host(host);
}

void Simulation::crash(HostId host, CrashKind kind) {
  SIM_ASSERT(!before_inspection_);
  if (kind == CrashKind::power_loss) {
    network_.set_powered(host, false);
    kernel_.drop_unsynced(machine(host));
  }
  for (std::size_t i = processes_.size(); i-- > 0;) {
    if (processes_[i].host == host) remove_process(i);
  }
  hosts_.at(host).status = Status::down;
}

void Simulation::send_signal(HostId host, int signal) {
  const ScheduledProcess* process = find_by(processes_, &ScheduledProcess::host, host);
  SIM_ASSERT(process && signal >= 1 && signal <= 64);
  kernel_[process->task].pending_signals |= std::uint64_t{1} << (signal - 1);
  ++machine(host).changes;
}

int Simulation::pid(HostId host) const {
  const ScheduledProcess* process = find_by(processes_, &ScheduledProcess::host, host);
  return process ? process->guest->pid() : 0;
}

std::int64_t Simulation::find_wake_time(const ScheduledProcess& process) const {
  const Task& task = kernel_[process.task];
  // A pause spares the children, and a host that is down has none.
  // SOURCE: Redis 8.8.0 under SIGSTOP, whose child still sends the snapshot of an atomic migration.
  if (hosts_[process.host].status != Status::up && task.parent_pid == 0) return kNoDeadline;
  const Machine& host = kernel_[task.machine];
  if (task.busy_until > kernel_.now) return task.busy_until;
  if (task.seen_changes != host.changes) return kernel_.now;
  if (task.wake_time == kNoDeadline) return kNoDeadline;
  return std::max(kernel_.now, task.wake_time - host.clock_offset);
}

std::optional<Instant> Simulation::next_due() const {
  std::int64_t time = kNoDeadline;
  if (network_.find_next() != nullptr) time = static_cast<std::int64_t>(network_.next_due().us);
  for (const ScheduledProcess& process : processes_) time = std::min(time, find_wake_time(process));
  if (time == kNoDeadline) return std::nullopt;
  return Instant{static_cast<std::uint64_t>(std::max(time, kernel_.now))};
}

// At equal times, processes precede segments, and older processes precede newer ones.
bool Simulation::step(Instant deadline) {
  SIM_ASSERT(!before_inspection_);
  std::int64_t time = kNoDeadline;
  std::size_t next = 0;
  for (std::size_t i = 0; i < processes_.size() && time > kernel_.now; ++i) {
    if (const std::int64_t wake_time = find_wake_time(processes_[i]); wake_time < time) {
      time = wake_time;
      next = i;
    }
  }
  const Stream* const stream = time > kernel_.now ? network_.find_next() : nullptr;
  const std::int64_t arrival =
      stream == nullptr ? kNoDeadline : static_cast<std::int64_t>(network_.next_due().us);
  const std::int64_t first = std::min(time, arrival);
  if (first == kNoDeadline || static_cast<std::uint64_t>(first) > deadline.us) return false;
  kernel_.now = std::max(kernel_.now, first);
  if (arrival < time) {
    network_.deliver(stream->id);
  } else {
    activate(next);
  }
  return true;
}

void Simulation::run_host(HostId host) {
  const auto is_runnable = [&](const ScheduledProcess& process) {
    return process.host == host && find_wake_time(process) == kernel_.now;
  };
  while (const auto index = find_index(processes_, true, is_runnable)) activate(*index);
}

void Simulation::flush(StreamId connection) {
  const Stream& request = *network_.find_stream(connection);
  const Stream& reply = *network_.find_stream(reverse(connection));
  while (!request.in_flight.empty() || !reply.in_flight.empty()) {
    while (!request.in_flight.empty()) network_.deliver(request.id);
    while (!reply.in_flight.empty()) network_.deliver(reply.id);
    run_host(request.to);
  }
}

void Simulation::activate(std::size_t index) {
  const ScheduledProcess& process = processes_[index];
  ++hosts_[process.host].activations;
  Machine& host = machine(process.host);
  const bool continues_call = kernel_[process.task].busy_until != 0;
  host.has_read_peer_data = std::exchange(host.has_new_peer_data, false) || continues_call;
  std::optional<Termination> end = process.guest->run(process.task, hang_cpu_time_);
  handle_requests(process.host, process.guest.get());
  if (!end) return;
  before_inspection_ ? remove_process(index) : handle_termination(index, std::move(*end));
}

void Simulation::handle_requests(HostId host, Guest* sender) {
  for (Request request; kernel_.consume(kernel_.requests, &request, sizeof request) > 0;) {
    std::string payload(std::min(request.size, kernel_.requests.size()), '\0');
    kernel_.consume(kernel_.requests, payload.data(), payload.size());
    if (request.type == Request::Type::output) {
      if (before_inspection_) continue;
      std::string& output = hosts_[host].output;
      output += payload;
      hosts_[host].output_bytes += payload.size();
      if (output.size() > kMaxOutputBytes) output.erase(0, output.size() - kMaxOutputBytes / 2);
    } else if (request.type == Request::Type::fork) {
      SIM_ASSERT(sender != nullptr);
      add_child(host, {request.object}, *sender);
    } else {
      network_.handle(host, request, std::move(payload));
    }
  }
}

// The child starts after a random delay, or as soon as anything happens on its host.
void Simulation::add_child(HostId host, Ref<Task> task, Guest& parent) {
  const auto delay = static_cast<std::int64_t>(network_.sample_latency().us);
  kernel_[task].wake_time = kernel_.now + machine(host).clock_offset + delay;
  kernel_[task].seen_changes = machine(host).changes;
  processes_.push_back({host, task, parent.copy()});
}

void Simulation::handle_termination(std::size_t index, Termination end) {
  const Ref<Task> task = processes_[index].task;
  end.host = processes_[index].host;
  end.is_child = kernel_[task].parent_pid != 0;
  end.time = now();
  if (!end.is_child || is_fatal_error(end)) terminations_.push_back(end);
  if (!end.is_child) return crash(end.host, CrashKind::process_kill);
  for (const ScheduledProcess& process : processes_) {
    for (Task::Child& child : kernel_[process.task].children) {
      if (child.task == task) child = {child.pid, {}, encode_wait_status(end)};
    }
  }
  ++machine(end.host).changes;
  remove_process(index);
}

void Simulation::remove_process(std::size_t index) {
  const HostId host = processes_[index].host;
  Task& task = kernel_[processes_[index].task];
  processes_.erase(processes_.begin() + static_cast<std::ptrdiff_t>(index));
  for (const Ref<File> file : task.files) {
    if (file) kernel_.release(kernel_[file]);
  }
  kernel_.destroy(task);
  handle_requests(host, nullptr);
}

struct Simulation::Snapshot {
  const Kernel* origin;
  std::string kernel;
  Network network;
  std::vector<HostState> hosts;
  std::vector<Termination> terminations;
  std::vector<ScheduledProcess> processes;
};

bool Simulation::is_busy(HostId host) const {
  return std::ranges::any_of(processes_, [&](const ScheduledProcess& process) {
    return process.host == host && kernel_[process.task].busy_until != 0;
  });
}

bool Simulation::is_disturbed_by_inspection(HostId host) const {
  const Machine& state = machine(host);
  const bool has_call_times = state.call_times.port != 0 || state.call_times.path_prefix[0] != '\0';
  return has_call_times && (is_busy(host) || state.has_new_peer_data || state.has_read_peer_data);
}

void Simulation::begin_inspection(HostId host) {
  SIM_ASSERT(status(host) == Status::up && !before_inspection_);
  std::string bytes(reinterpret_cast<const char*>(&kernel_), kernel_.used);
  before_inspection_ = std::make_shared<Snapshot>(
      Snapshot{&kernel_, std::move(bytes), network_, {}, {}, std::exchange(processes_, {})});
  const ScheduledProcess& original =
      *find_by(before_inspection_->processes, &ScheduledProcess::host, host);
  processes_.push_back({host, original.task, original.guest->copy()});
  machine(host).call_times = {};
  Task& task = kernel_[original.task];
  task.busy_until = 0;
  for (const Ref<File> each : task.files) {
    if (each && kernel_[each].state == File::State::connected) kernel_.clear(kernel_[each].input);
  }
}

void Simulation::end_inspection() {
  const std::shared_ptr<Snapshot> before = std::exchange(before_inspection_, nullptr);
  SIM_ASSERT(before != nullptr);
  processes_ = std::move(before->processes);
  std::memcpy(static_cast<void*>(&kernel_), before->kernel.data(), before->kernel.size());
  network_ = std::move(before->network);
}

std::shared_ptr<const Simulation::Snapshot> Simulation::save() {
  SIM_ASSERT(!before_inspection_);
  std::string bytes(reinterpret_cast<const char*>(&kernel_), kernel_.used);
  return std::make_shared<const Snapshot>(Snapshot{&kernel_, std::move(bytes), network_, hosts_,
                                                   terminations_, copy_processes(processes_)});
}

void Simulation::restore(const Snapshot& snapshot) {
  SIM_ASSERT(snapshot.origin == &kernel_);
  before_inspection_.reset();
  processes_.clear();
  std::memcpy(static_cast<void*>(&kernel_), snapshot.kernel.data(), snapshot.kernel.size());
  network_ = snapshot.network;
  hosts_ = snapshot.hosts;
  terminations_ = snapshot.terminations;
  processes_ = copy_processes(snapshot.processes);
}

}  // namespace slotlab::sim::process
