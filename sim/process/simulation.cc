#include "sim/process/simulation.h"

#include <algorithm>

#include "sim/base/assert.h"

namespace slotlab::sim::process {
namespace {

// Without latency, two programs could exchange messages forever at one instant.
constexpr std::uint64_t kMaxEventsPerInstant = 1'000'000;

}  // namespace

Simulation::Simulation(const SimulationOptions& options)
    : pool_(GuestPool::create(options.debuggable)),
      hang_cpu_time_(options.hang_cpu_time),
      kernel_(pool_->kernel()),
      network_(kernel_) {
  kernel_.start_unix_seconds = options.start_unix_seconds;
  add_host();  // kExternalHost
  reseed(options.seed, options.latency);
}

HostId Simulation::add_host(const std::vector<std::uint16_t>& ports, IpAddress ip) {
  Machine& added = kernel_.create<Machine>();
  added.ip = ip;
  kernel_.create_file(added, "").is_directory = true;
  const auto host = static_cast<HostId>(hosts_.size());
  hosts_.push_back({kernel_.ref(added)});
  for (const std::uint16_t port : ports) network_.route({ip, port}, host);
  return host;
}

void Simulation::set_address(HostId host, const std::vector<std::uint16_t>& ports, IpAddress ip) {
  SIM_ASSERT(status(host) == Status::down);
  const HostId silent = add_host();
  network_.set_powered(silent, false);
  network_.reroute(host, silent);
  machine(host).ip = ip;
  for (const std::uint16_t port : ports) network_.route({ip, port}, host);
}

void Simulation::set_paused(HostId host, bool paused) {
  if (status(host) == Status::down) return;
  hosts_[host].status = paused ? Status::paused : Status::up;
}

std::string_view Simulation::output_since(HostId host, std::size_t start) const {
  const std::string_view kept = output(host);
  return kept.substr(kept.size() - std::min(kept.size(), output_bytes(host) - start));
}

std::vector<std::string> Simulation::debugger_command(HostId host) const {
  const std::string process = std::to_string(pid(host));
  const std::string find_library = "set solib-search-path /proc/" + process + "/fd";
  return {"gdb", "-p", process, "-iex", find_library, "-ex", "handle SIGSYS nostop noprint"};
}

void Simulation::write_file(HostId host, const std::string& path, std::string_view contents) {
  for (auto slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    const std::string parent = path.substr(0, slash);
    if (kernel_.find(machine(host), parent) == nullptr)
      kernel_.create_file(machine(host), parent).is_directory = true;
  }
  remove_file(host, path);
  Inode& inode = kernel_.create_file(machine(host), path);
  kernel_.write(inode, 0, contents.data(), contents.size());
  kernel_.sync(inode);
}

void Simulation::remove_file(HostId host, const std::string& path) {
  SIM_ASSERT(!path.empty());
  kernel_.remove(machine(host), path);
}

std::optional<std::string> Simulation::read_file(HostId host, const std::string& path,
                                                 bool synced) const {
  const Inode* const inode = kernel_.find(machine(host), path);
  if (inode == nullptr || inode->is_directory) return std::nullopt;
  return std::string(kernel_.view(synced ? inode->synced : inode->data));
}

std::vector<std::string> Simulation::list_files(HostId host) const {
  std::vector<std::string> paths;
  for (auto entry = machine(host).entries; entry; entry = kernel_[entry].next) {
    if (!kernel_[kernel_[entry].inode].is_directory) paths.emplace_back(kernel_[entry].path);
  }
  std::ranges::sort(paths);
  return paths;
}

bool Simulation::advance(Duration time, const std::function<bool()>& until) {
  const Instant deadline = now() + time;
  std::uint64_t events_at_instant = 0;
  while (!until || !until()) {
    const Instant before = now();
    if (!step(deadline)) {
      kernel_.now = static_cast<std::int64_t>(deadline.us);
      return until && until();
    }
    events_at_instant = now() == before ? events_at_instant + 1 : 0;
    if (events_at_instant > kMaxEventsPerInstant) {
      throw SimulationError("the programs keep exchanging data without letting time pass");
    }
  }
  return true;
}

void Simulation::advance_clock(HostId host, Duration time) {
  machine(host).clock_offset += static_cast<std::int64_t>(time.us);
}

void Simulation::step_wall_clock(HostId host, std::int64_t step_us) {
  machine(host).wall_clock_offset += step_us;
}

void Simulation::reseed(std::uint64_t seed, const LatencyProfile& latency) {
  kernel_.entropy = Random(seed).stream("entropy").bits();
  network_.reseed(Random(seed).stream("latency"), latency);
}

void Simulation::write(StreamId connection, std::string_view bytes, Duration work) {
  network_.write(connection, std::string(bytes), work);
  if (network_.is_immediate(connection)) flush(connection);
}

StreamId Simulation::connect(std::uint16_t port, bool immediate, IpAddress ip) {
  return network_.connect({ip, port}, immediate);
}

std::uint64_t Simulation::digest() const {
  std::uint64_t result = network_.digest();
  for (HostId host = 0; host < hosts_.size(); ++host) {
    result = extend_digest(result, output(host));
    for (const std::string& path : list_files(host)) {
      result = extend_digest(extend_digest(result, path), *read_file(host, path));
    }
  }
  return result;
}

std::uint64_t Simulation::event_count() const {
  std::uint64_t count = network_.delivery_count();
  for (const HostState& host : hosts_) count += host.activations;
  return count;
}

}  // namespace slotlab::sim::process
