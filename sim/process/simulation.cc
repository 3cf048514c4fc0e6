#include "sim/process/simulation.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/process/scheduler.h"

namespace slotlab::sim::process {
namespace {

// Without latency, two programs could exchange messages forever at one instant.
constexpr std::uint64_t kMaxEventsPerInstant = 1'000'000;

}  // namespace

Simulation::Simulation(const SimulationOptions& options)
    : scheduler_(std::make_unique<Scheduler>(options)) {
  reseed(options.seed, options.latency);
}

Simulation::~Simulation() = default;

HostId Simulation::add_host(const std::vector<std::uint16_t>& ports, IpAddress ip) {
  const HostId host = scheduler_->add_host();
  scheduler_->machine(host).ip = ip;
  for (const std::uint16_t port : ports) scheduler_->network().route({ip, port}, host);
  return host;
}

void Simulation::start(HostId host, const Program& program) { scheduler_->start(host, program); }

void Simulation::crash(HostId host, CrashKind kind) { scheduler_->crash(host, kind); }

void Simulation::send_signal(HostId host, int signal) { scheduler_->send_signal(host, signal); }

void Simulation::set_address(HostId host, const std::vector<std::uint16_t>& ports, IpAddress ip) {
  SIM_ASSERT(status(host) == Status::down);
  const HostId silent = scheduler_->add_host();
  scheduler_->network().set_powered(silent, false);
  scheduler_->network().reroute(host, silent);
  scheduler_->machine(host).ip = ip;
  for (const std::uint16_t port : ports) scheduler_->network().route({ip, port}, host);
}

void Simulation::set_paused(HostId host, bool paused) {
  if (status(host) == Status::down) return;
  scheduler_->state().hosts[host].status = paused ? Status::paused : Status::up;
}

Status Simulation::status(HostId host) const { return scheduler_->state().hosts.at(host).status; }

const std::vector<Termination>& Simulation::terminations() const {
  return scheduler_->state().terminations;
}

const std::string& Simulation::output(HostId host) const {
  return scheduler_->state().hosts.at(host).output;
}

int Simulation::pid(HostId host) const { return scheduler_->pid(host); }

std::vector<std::string> Simulation::debugger_command(HostId host) const {
  const std::string process = std::to_string(pid(host));
  const std::string find_library = "set solib-search-path /proc/" + process + "/fd";
  return {"gdb", "-p", process, "-iex", find_library, "-ex", "handle SIGSYS nostop noprint"};
}

void Simulation::write_file(HostId host, const std::string& path, std::string_view contents) {
  Kernel& kernel = scheduler_->kernel();
  Machine& machine = scheduler_->machine(host);
  for (auto slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    const std::string parent = path.substr(0, slash);
    if (kernel.find(machine, parent) == nullptr)
      kernel.create_file(machine, parent).is_directory = true;
  }
  remove_file(host, path);
  Inode& inode = kernel.create_file(machine, path);
  kernel.write(inode, 0, contents.data(), contents.size());
  kernel.sync(inode);
}

void Simulation::remove_file(HostId host, const std::string& path) {
  SIM_ASSERT(!path.empty());
  scheduler_->kernel().remove(scheduler_->machine(host), path);
}

std::optional<std::string> Simulation::read_file(HostId host, const std::string& path) const {
  const Inode* const inode = scheduler_->kernel().find(scheduler_->machine(host), path);
  if (inode == nullptr || inode->is_directory) return std::nullopt;
  return std::string(scheduler_->kernel().view(inode->data));
}

std::optional<std::string> Simulation::read_synced_file(HostId host,
                                                        const std::string& path) const {
  const Inode* const inode = scheduler_->kernel().find(scheduler_->machine(host), path);
  if (inode == nullptr || inode->is_directory) return std::nullopt;
  return std::string(scheduler_->kernel().view(inode->synced));
}

std::vector<std::string> Simulation::list_files(HostId host) const {
  Kernel& kernel = scheduler_->kernel();
  std::vector<std::string> paths;
  for (auto entry = scheduler_->machine(host).entries; entry; entry = kernel[entry].next) {
    if (!kernel[kernel[entry].inode].is_directory) paths.emplace_back(kernel[entry].path);
  }
  std::ranges::sort(paths);
  return paths;
}

Instant Simulation::now() const { return {static_cast<std::uint64_t>(scheduler_->kernel().now)}; }

std::optional<Instant> Simulation::next_due() const { return scheduler_->next_due(); }

bool Simulation::advance(Duration time, const std::function<bool()>& until) {
  const Instant deadline = now() + time;
  std::uint64_t events_at_instant = 0;
  while (!until || !until()) {
    const Instant before = now();
    if (!scheduler_->step(deadline)) {
      scheduler_->kernel().now = static_cast<std::int64_t>(deadline.us);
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
  scheduler_->machine(host).clock_offset += static_cast<std::int64_t>(time.us);
}

void Simulation::step_wall_clock(HostId host, std::int64_t step_us) {
  scheduler_->machine(host).wall_clock_offset += step_us;
}

void Simulation::reseed(std::uint64_t seed, const LatencyProfile& latency) {
  scheduler_->kernel().entropy = Random(seed).stream("entropy").bits();
  scheduler_->network().reseed(Random(seed).stream("latency"), latency);
}

void Simulation::set_hang_cpu_time(Duration limit) { scheduler_->set_hang_cpu_time(limit); }

void Simulation::write(StreamId connection, std::string_view bytes) {
  scheduler_->network().write(connection, std::string(bytes));
  if (scheduler_->network().is_immediate(connection)) scheduler_->flush(connection);
}

StreamId Simulation::connect(std::uint16_t port, bool immediate, IpAddress ip) {
  return scheduler_->network().connect({ip, port}, immediate);
}

std::string Simulation::read(StreamId connection) { return scheduler_->network().read(connection); }

bool Simulation::is_open(StreamId connection) const {
  return scheduler_->network().is_open(connection);
}

void Simulation::close(StreamId connection) { scheduler_->network().close(connection); }

const std::set<StreamId>& Simulation::readable() const { return scheduler_->network().readable(); }

void Simulation::set_intercepting(bool intercepting) {
  scheduler_->network().set_intercepting(intercepting);
}

std::optional<AcceptedConnection> Simulation::accept() { return scheduler_->network().accept(); }

std::uint64_t Simulation::external_events() const {
  return scheduler_->network().external_events();
}

Link Simulation::link(HostId from, HostId to) const { return scheduler_->network().link(from, to); }

void Simulation::set_link(HostId from, HostId to, Link link) {
  scheduler_->network().set_link(from, to, link);
}

void Simulation::drop_next_reply(std::uint16_t port, HostId client, IpAddress ip) {
  scheduler_->network().drop_next_reply({ip, port}, client);
}

void Simulation::hold_port(std::uint16_t port, bool held) {
  scheduler_->network().hold_port(port, held);
}

std::vector<const Stream*> Simulation::streams(HostId from, HostId to) const {
  return scheduler_->network().streams(from, to);
}

const Stream* Simulation::find_stream(StreamId stream) const {
  return scheduler_->network().find_stream(stream);
}

void Simulation::reset(StreamId stream) { scheduler_->network().reset(stream); }

std::shared_ptr<const Simulation::Snapshot> Simulation::save() { return scheduler_->save(); }

void Simulation::restore(const Snapshot& snapshot) { scheduler_->restore(snapshot); }

std::uint64_t Simulation::digest() const {
  std::uint64_t result = scheduler_->network().digest();
  for (HostId host = 0; host < scheduler_->state().hosts.size(); ++host) {
    result = extend_digest(result, output(host));
    for (const std::string& path : list_files(host)) {
      result = extend_digest(extend_digest(result, path), *read_file(host, path));
    }
  }
  return result;
}

std::uint64_t Simulation::event_count() const {
  return scheduler_->state().activations + scheduler_->network().delivery_count();
}

std::uint64_t Simulation::activation_count(HostId host) const {
  return scheduler_->state().hosts.at(host).activations;
}

}  // namespace slotlab::sim::process
