#include "tools/servers/serve/session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "sim/base/assert.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/servers/serve/control.h"

namespace slotlab::serve {
namespace {

constexpr const char* kPorts = "ports";
constexpr const char* kDialect = "dialect";
constexpr const char* kClock = "clock";
constexpr const char* kStartTimes = "start-times";
constexpr const char* kServers = "servers";

std::string require_setting(const sim::Trace& trace, const std::string& name,
                            const std::string& path) {
  if (const auto value = trace.find_setting(name)) return *value;
  throw InputError(fmt::format("{}: expected the line 'setting {}: ...'", path, name));
}

std::string describe_backend(const cluster::ServerBinaries& binaries) {
  std::vector<std::string> versions;
  for (const auto& [name, binary] : binaries)
    versions.push_back((name.empty() ? "" : name + "=") + binary.description());
  return binaries.empty() ? "model nodes" : fmt::format("{}", fmt::join(versions, ", "));
}

// Returns a clock that yields, one per call, the recorded Unix times at which the cluster was
// started or reset. Returns an empty function if there are none.
std::function<std::uint64_t()> make_recorded_clock(const sim::Trace& trace,
                                                   const std::string& path) {
  constexpr std::uint64_t kMinMs = 1'000'000, kMaxMs = 100'000'000'000'000;  // plausibility bounds
  const std::string text = require_setting(trace, kStartTimes, path);
  std::vector<std::uint64_t> times;
  for (const std::string_view token : split_whitespace(text)) {
    times.push_back(read_number<std::uint64_t>(token).value_or(0));
    if (times.back() < kMinMs || times.back() > kMaxMs)
      throw InputError(fmt::format("{}: {}: expected Unix times in ms", path, kStartTimes));
  }
  if (times.empty()) return {};
  return [times, next = std::size_t{0}]() mutable { return times[next++ % times.size()]; };
}

ClusterServerOptions make_replay_options(const sim::Trace& trace, const std::string& path,
                                         const cluster::ServerBinaries& binaries) {
  const std::string recorded = require_setting(trace, kServers, path);
  if (recorded != describe_backend(binaries)) {
    throw InputError(fmt::format(
        "{}: the session ran on {}, not on {}; use the same --server options as for 'serve'", path,
        printable(recorded), describe_backend(binaries)));
  }
  ClusterServerOptions options{.scenario = prepare_for_serving(scenario::load_for_serving(
                                   trace.scenario_text, path, trace.defaults)),
                               .dialect = require_setting(trace, kDialect, path),
                               .seed = trace.seed.value_or(1),
                               .record = true,
                               .manual_clock = require_setting(trace, kClock, path) == "manual",
                               .wall_clock = make_recorded_clock(trace, path),
                               .binaries = binaries};
  const std::string ports = require_setting(trace, kPorts, path);
  for (const std::string_view token : split(ports, ' ')) {
    const auto port = read_number<std::uint16_t>(token);
    if (port) options.ports.push_back(*port);
  }
  if (options.ports.size() != options.scenario.nodes.size()) {
    throw InputError(fmt::format("{}: ports: expected one for each of {} nodes", path,
                                 options.scenario.nodes.size()));
  }
  return options;
}

// Resubmits the event if it is the input of a client. Replies and closes follow from the inputs.
void replay_client_input(ClusterServer& server, const sim::EventId& event) {
  const auto client = read_number<ConnectionId>(event.actor);  // `event.peer` names the node
  if (!client) return;
  if (event.kind == sim::EventKind::connect) {
    for (std::size_t node = 0; node < server.node_count(); ++node) {
      if (server.name(node) == event.peer) server.connect(*client, node);
    }
  } else if (event.kind == sim::EventKind::disconnect) {
    server.disconnect(*client);
  } else if (event.kind == sim::EventKind::command) {
    if (!event.args.empty() && server.is_ready(*client)) server.submit(*client, event.args);
  }
}

}  // namespace

sim::Trace make_session_trace(const ClusterServer& server, const std::string& text) {
  const ClusterServerOptions& options = server.options();
  SIM_ASSERT(options.record);
  sim::Trace trace;
  trace.scenario_path = options.scenario.file;
  trace.driver = sim::kSessionDriver;
  trace.seed = options.seed;
  trace.settings = {{kDialect, options.dialect},
                    {kClock, options.manual_clock ? "manual" : "auto"},
                    {kPorts, fmt::format("{}", fmt::join(options.ports, " "))},
                    {kServers, describe_backend(options.binaries)},
                    {kStartTimes, fmt::format("{}", fmt::join(server.start_times(), " "))}};
  trace.events = server.session();
  trace.scenario_text = text;
  if (!options.scenario.servers.password.empty()) {
    scenario::Scenario redacted = scenario::load_for_serving(text, options.scenario.file);
    // This yields "(secret-1)", which also stands for this password in the recorded commands.
    redacted.servers.password = Redactor().redact_password(redacted.servers.password);
    trace.scenario_text = scenario::to_yaml(redacted);
  }
  return trace;
}

std::string find_session_servers(const sim::Trace& trace) {
  const std::string servers = trace.find_setting(kServers).value_or("");
  return servers == describe_backend({}) ? "" : servers;
}

std::optional<sim::TraceDifference> replay_session(const sim::Trace& trace, const std::string& path,
                                                   const cluster::ServerBinaries& binaries) {
  Transport transport;  // It discards all output. The recorded events are compared instead.
  ClusterServer server(make_replay_options(trace, path, binaries), transport);
  for (const sim::TraceEvent& event : trace.events) {
    if (!event.at)
      throw InputError(fmt::format("{}: expected a timestamp on every session event", path));
    // If an earlier input has already caused this event, its time has passed and this does nothing.
    server.advance_session_to(*event.at);
    if (event.id.kind == sim::EventKind::control) {
      execute_control(server, /*request_id=*/0, event.id.args);
    } else {
      replay_client_input(server, event.id);
    }
  }
  return sim::find_difference(trace.events, server.session());
}

}  // namespace slotlab::serve
