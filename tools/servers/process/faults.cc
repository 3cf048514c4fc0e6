// Injected faults and spontaneous server failures in a ProcessCluster.
#include <fmt/format.h>

#include <csignal>
#include <utility>

#include "models/scenario/fault_syntax.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"
#include "tools/servers/process/cluster_state.h"

namespace slotlab::cluster {
namespace {

using sim::process::HostId;
using sim::process::Link;
using sim::process::Termination;

constexpr std::size_t kMaxQuotedLogBytes = 200;

// Returns the rest of the line after the last occurrence of `marker`, or "".
std::string find_log_message(std::string_view log, std::string_view marker) {
  const std::size_t position = log.rfind(marker);
  if (position == std::string_view::npos) return {};
  log.remove_prefix(position + marker.size());
  return printable(log.substr(0, std::min(log.find('\n'), kMaxQuotedLogBytes)));
}

// Returns a rejected config directive with its error, or else the last warning or the last line.
std::string find_exit_reason(std::string_view log) {
  log = log.substr(0, log.find_last_not_of('\n') + 1);
  const std::string last_line = find_log_message("\n" + std::string(log), "\n");
  const std::string directive = find_log_message(log, "\n>>> ");
  if (!directive.empty()) return directive + ": " + last_line;
  if (const auto unknown = find_log_message(log, "Unresolved Configuration(s) Detected:\n");
      !unknown.empty()) {
    return "unknown directive " + find_log_message(unknown, ">>> ");
  }
  const std::string warning = find_log_message(log, " # ");
  return warning.empty() ? last_line : warning;
}

std::string format_signal(int signal) {
  const std::map<int, std::string> names = {{SIGSEGV, "SIGSEGV"},
                                            {SIGBUS, "SIGBUS"},
                                            {SIGFPE, "SIGFPE"},
                                            {SIGILL, "SIGILL"},
                                            {SIGABRT, "SIGABRT"}};
  return find_or_default(names, signal, fmt::format("signal {}", signal));
}

// SOURCE: Redis 7.0.15, _serverAssert and _serverPanic in src/debug.c.
std::pair<ServerFailure::Kind, std::string> classify_termination(const Termination& end,
                                                                 std::string_view log) {
  using Kind = ServerFailure::Kind;
  if (end.kind == Termination::Kind::hang)
    return {Kind::hang, "endless loop: the server computes without ever blocking"};
  if (const auto text = find_log_message(log, "# ==> "); !text.empty())
    return {Kind::assertion, "assertion failed: " + text};
  if (const auto text = find_log_message(log, "# Guru Meditation: "); !text.empty())
    return {Kind::assertion, "panic: " + text};
  if (end.kind == Termination::Kind::exit) {
    return {Kind::exit, fmt::format("exit status {}: {}", end.code, find_exit_reason(log))};
  }
  return {Kind::crash, "crashed with " + format_signal(end.code) +
                           (end.stack.empty() ? "" : " in " + end.stack.front())};
}

// Returns the hosts at the two ends of a network fault. An empty peer means the external host.
std::pair<HostId, HostId> find_ends(const ProcessCluster& cluster, const sim::Fault& fault) {
  const HostId from = cluster.host(fault.actor);
  const HostId to = fault.peer.empty() ? sim::process::kExternalHost : cluster.host(fault.peer);
  if (from == to) throw FaultError("expected two different nodes");
  return {from, to};
}

// Sets one attribute of the links that a fault affects. Returns false if nothing changed.
template <class T>
bool set_links(ProcessCluster& cluster, const sim::Fault& fault, T Link::* attribute, T value) {
  bool changed = false;
  const auto set = [&](HostId from, HostId to) {
    Link link = cluster.network().link(from, to);
    changed |= std::exchange(link.*attribute, value) != value;
    cluster.network().set_link(from, to, link);
  };
  const auto [actor, peer] = find_ends(cluster, fault);
  set(actor, peer);
  if (!fault.one_way) set(peer, actor);
  return changed;
}

}  // namespace

const std::vector<ServerFailure>& ProcessCluster::failures() {
  while (state_->seen_terminations < simulation_.terminations().size()) {
    const Termination& end = simulation_.terminations()[state_->seen_terminations++];
    if (end.kind == Termination::Kind::exit && end.code == 0) continue;  // SHUTDOWN
    // The SIGTERM of terminate() kills a server that has not yet installed its signal handler.
    if (end.kind == Termination::Kind::signal && end.code == SIGTERM) continue;
    for (const auto& [name, member] : state_->members) {
      if (member.host != end.host || member.setup == nullptr) continue;  // a tool has no setup
      const std::string_view output = simulation_.output_since(member.host, member.log_start);
      auto [kind, summary] = classify_termination(end, output);
      if (end.is_child) summary += " (in a child process)";
      state_->failures.push_back({kind, name, end.time, summary, end.stack});
    }
  }
  return state_->failures;
}

// Applies one kind of fault, or the recovery from it. inject() refuses a kind not in kTable.
struct ProcessCluster::Injector {
  sim::FaultKind kind;
  void (*apply)(ProcessCluster&, const sim::Fault&);

  static const std::vector<Injector> kTable;
};

const std::vector<ProcessCluster::Injector> ProcessCluster::Injector::kTable = {
    {sim::FaultKind::crash,
     [](ProcessCluster& cluster, const sim::Fault& fault) { cluster.inject_crash(fault); }},
    {sim::FaultKind::pause,
     [](ProcessCluster& cluster, const sim::Fault& fault) {
       cluster.simulation().set_paused(cluster.host(fault.actor), !fault.recovery);
     }},
    {sim::FaultKind::partition,
     [](ProcessCluster& cluster, const sim::Fault& fault) {
       if (set_links(cluster, fault, &Link::blocked, !fault.recovery)) return;
       throw FaultError(fault.recovery ? "the nodes are not partitioned"
                                       : "the nodes are already partitioned");
     }},
    {sim::FaultKind::delay,
     [](ProcessCluster& cluster, const sim::Fault& fault) {
       set_links(cluster, fault, &Link::delay, fault.recovery ? sim::Duration{} : fault.delay);
     }},
    {sim::FaultKind::drop_reply,
     [](ProcessCluster& cluster, const sim::Fault& fault) {
       const HostId caller = find_ends(cluster, fault).second;
       const std::uint16_t port = cluster.endpoint(fault.actor).port;
       cluster.network().drop_next_reply({cluster.find_member(fault.actor).ip, port}, caller);
     }},
    {sim::FaultKind::reset,
     [](ProcessCluster& cluster, const sim::Fault& fault) {
       const auto [from, to] = find_ends(cluster, fault);
       std::vector<sim::process::StreamId> ids;  // collected first, since reset() may erase streams
       for (const auto* stream : cluster.network().streams(from, to)) ids.push_back(stream->id);
       for (const sim::process::StreamId id : ids) cluster.network().reset(id);
     }},
};

std::vector<sim::FaultKind> ProcessCluster::list_fault_kinds() {
  return map_to_vector(Injector::kTable, &Injector::kind);
}

void ProcessCluster::inject(const sim::Fault& fault) {
  const Injector* const injector = find_by(Injector::kTable, &Injector::kind, fault.kind);
  if (!injector) throw FaultError("this backend does not support this kind of fault");
  if (fault.recovery && !scenario::fault_syntax(fault.kind).has_recovery()) {
    throw FaultError("this kind of fault has no recovery");
  }
  if (is_process_fault(fault.kind)) check_process_fault(fault, *this);
  report_log_events();  // the listener must see earlier events before the fault
  if (listener_ != nullptr) listener_->on_fault(fault);
  end_inspection();
  injector->apply(*this, fault);
}

void ProcessCluster::inject_crash(const sim::Fault& fault) {
  if (!fault.recovery) {
    find_member(fault.actor).is_permanently_down = fault.is_permanent;
    const auto kind = fault.power_loss ? sim::CrashKind::power_loss : sim::CrashKind::process_kill;
    return simulation_.crash(host(fault.actor), kind);
  }
  const ServerSetup& setup = find_setup(fault.actor);  // throws for a tool, such as redis-cli
  if (!fault.binary.empty()) {
    try {
      find_binary(options_.binaries, fault.binary);
    } catch (const InputError& error) {
      throw FaultError(error.message());
    }
    find_member(fault.actor).binary = fault.binary;
  } else if (setup.upgrade) {                 // the scenario upgrades this node at its restart
    find_member(fault.actor).binary.clear();  // the empty name selects the default binary
  }
  start_node(fault.actor);
  if (state_->is_timed_run) skip_startup_sleep(fault.actor);
}

// A model node accepts commands once it has restarted, and an operator that waits for it then sends
// at once. Valkey 9.1 sleeps for 30 ms before it listens, and the operator would have backed off by
// then. Only the node's monotonic clock advances, since other nodes and faults must not wait.
void ProcessCluster::skip_startup_sleep(const std::string& node) {
  constexpr sim::Duration kStep = sim::milliseconds(1);
  constexpr int kMaxSteps = 1000;
  const sim::process::SocketAddress address{find_member(node).ip, endpoint(node).port};
  const auto is_asleep = [&] {
    return status(node) == sim::Status::up && !is_busy(node) && !network().has_listener(address);
  };
  for (int step = 0; step < kMaxSteps && is_asleep(); ++step) {
    simulation_.advance_clock(host(node), kStep);
    simulation_.step_wall_clock(host(node), -static_cast<std::int64_t>(kStep.us));
    simulation_.settle();
  }
}

void ProcessCluster::terminate(const std::string& node) {
  check_process_fault({.kind = sim::FaultKind::crash, .actor = node}, status(node));
  simulation_.send_signal(host(node), SIGTERM);
}

bool ProcessCluster::is_permanently_down(const std::string& node) const {
  return find_member(node).is_permanently_down;
}

void ProcessCluster::delete_files(const std::string& node, scenario::DeletedFiles files) {
  using enum scenario::DeletedFiles;
  SIM_ASSERT(status(node) == sim::Status::down);
  for (const std::string& path : simulation_.list_files(host(node))) {
    const scenario::DeletedFiles kind = path == "nodes.conf" ? nodes_conf : data;
    if (files == all || files == kind) simulation_.remove_file(host(node), path);
  }
}

bool ProcessCluster::edit_nodes_conf(const std::string& node, const std::string& old_text,
                                     const std::string& new_text) {
  SIM_ASSERT(status(node) == sim::Status::down);
  std::string text = read_nodes_conf(node);
  if (old_text.empty() || text.find(old_text) == std::string::npos) return false;
  replace_all(text, old_text, new_text);
  simulation_.write_file(host(node), "nodes.conf", text);
  return true;
}

}  // namespace slotlab::cluster
